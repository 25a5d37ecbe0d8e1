/** The steps of `kubectl reload uninstall`. No step needs the operator. */

import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Kube, pathIn, pathOf, POLICIES, type Resource, PODS } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { DETACHED_PREFIX, SAFE_TO_EVICT, TEMPLATE_HASH } from '../../lib/kube/pod-marks.ts';
import { type Referring, referencesIn } from '../../lib/kube/pod-spec.ts';
import { BOUND_LABEL, REPLICA_SETS, removeBound } from '../../lib/kube/replica-sets.ts';
import { type RawTemplate, stripTemplate } from '../../lib/kube/workloads.ts';
import { KEPT_LABEL } from '../../lib/sources/revisions.ts';
import { MANAGER, poll } from '../cluster/cluster.ts';

/** Steps with the same description are counted together. A step without `run` is a task for the user. */
export type RemovalStep = { readonly description: string; readonly run?: () => Promise<unknown> };

type Metadata = {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly { readonly uid: string }[];
};
type Listed = { readonly metadata: Metadata };
type Named = { readonly name: string };
type ExternalConfig = Listed & { readonly spec: { readonly to: { readonly configMap?: Named; readonly secret?: Named } } };
type Workload = Listed & { readonly spec: { readonly template: { readonly spec: Referring } } };
type Pod = Listed & {
  readonly spec: Referring;
  readonly status?: { readonly phase?: string };
};

const resource = (apiVersion: string, ...plurals: readonly string[]): readonly Resource[] =>
  plurals.map((plural) => ({ apiVersion, plural }));
const DEPLOYMENTS = { apiVersion: 'apps/v1', plural: 'deployments' };
const WEBHOOKS = { apiVersion: 'admissionregistration.k8s.io/v1', plural: 'mutatingwebhookconfigurations' };
const ADMISSION_POLICY_KINDS = resource(
  'admissionregistration.k8s.io/v1',
  'validatingadmissionpolicybindings',
  'validatingadmissionpolicies',
);
/** The other kinds that the chart installs. */
const CHART_KINDS = [
  ...resource('v1', 'services', 'serviceaccounts', 'configmaps', 'secrets'),
  ...resource('policy/v1', 'poddisruptionbudgets'),
  ...resource('networking.k8s.io/v1', 'networkpolicies'),
  ...resource('rbac.authorization.k8s.io/v1', 'rolebindings', 'roles', 'clusterrolebindings', 'clusterroles'),
  ...resource('monitoring.coreos.com/v1', 'servicemonitors', 'podmonitors', 'prometheusrules'),
  ...resource('cert-manager.io/v1', 'certificates', 'issuers'),
];
const BY_OUR_LABEL = { labelSelector: 'app.kubernetes.io/name=fleet-reload' };
const KEY_PREFIX = 'fleetreload.dev/';
const DELETION_TIMEOUT_MS = 60_000;

/** The phases, in order. Call a phase only after the steps of the previous phase have run. */
export const phases: readonly ((kube: Kube) => Promise<readonly RemovalStep[]>)[] = [
  warnOfFailedEdits,
  async (kube) => (await warnOfRefusedTemplates(kube, null)).map(({ message }) => ({ description: message })),
  // From here on, new pods start without our webhook.
  deleteWebhooks,
  deleteOperators,
  async (kube) =>
    (await Promise.all(ADMISSION_POLICY_KINDS.map((rule) => deleteSteps(kube, rule, 'admission rules', { query: BY_OUR_LABEL })))).flat(),
  removeBounds,
  reattachPods,
  deleteRevisionCopies,
  orphanExternalCopies,
  unlabelNamespaces,
  deleteChartObjects,
  deleteCrds,
];

/** After the uninstall, new pods read the live sources, even if their content failed. */
async function warnOfFailedEdits(kube: Kube): Promise<readonly RemovalStep[]> {
  const policies = await listObjects<ReloadPolicy>(kube, POLICIES);
  return policies
    .filter(({ status }) => status?.phase === 'Degraded' || status?.reasons?.some(({ reason }) => reason === 'HeldByUndo'))
    .map(({ metadata: { namespace, name }, status }) => ({
      description: `mend the sources of policy ${namespace}/${name}, since new pods start on them, and they failed before: ${status?.message}`,
    }));
}

/** Without its bound, a Deployment rolls out the template that failed. `namespace`: null means all. */
export async function warnOfRefusedTemplates(kube: Kube, namespace: string | null) {
  const { items } = await kube.list<RawTemplate>(pathIn(REPLICA_SETS, namespace), { query: { labelSelector: BOUND_LABEL } });
  const refused = items.map((it) => stripTemplate(it)).filter(({ bound }) => bound?.role === 'refused');
  return refused.map((set) => {
    const undo = `kubectl rollout undo ${set.owner.replace('Deployment ', 'deployment/')} -n ${set.namespace}`;
    return { set, message: `undo the release first, since ${set.owner} would roll out ${set.name}, which failed: ${undo}` };
  });
}

async function removeBounds(kube: Kube): Promise<readonly RemovalStep[]> {
  return (await listObjects<Listed>(kube, REPLICA_SETS, { labelSelector: BOUND_LABEL })).map(({ metadata: { namespace = '', name } }) => ({
    description: 'ReplicaSets whose size is bounded no more',
    run: () => removeBound(kube, { namespace, name }),
  }));
}

async function deleteWebhooks(kube: Kube): Promise<readonly RemovalStep[]> {
  return await deleteSteps(kube, WEBHOOKS, 'webhook configurations', { query: BY_OUR_LABEL });
}

async function deleteOperators(kube: Kube): Promise<readonly RemovalStep[]> {
  const steps = await deleteSteps(kube, DEPLOYMENTS, 'Deployments of the operator', { query: BY_OUR_LABEL });
  const arePodsGone = async () => {
    const pods = await listObjects<Pod>(kube, PODS, {
      labelSelector: 'app.kubernetes.io/name in (fleet-reload, fleet-reload-webhook, fleet-reload-external)',
    });
    return pods.length === 0 ? true : null;
  };
  // A running operator would recreate the deleted objects. The wait has a limit: a pod on an unreachable node does no harm.
  return steps.length === 0
    ? []
    : [...steps, { description: 'operators that have to end first', run: () => poll(arePodsGone, DELETION_TIMEOUT_MS) }];
}

/**
 * Gives detached pods back to their ReplicaSet. The operator detaches a pod by adding a prefix to its pod-template-hash label. The ReplicaSet
 * then deletes one surplus pod, and prefers a pod that is not Ready.
 */
async function reattachPods(kube: Kube): Promise<readonly RemovalStep[]> {
  const pods = (await listObjects<Pod>(kube, PODS, { labelSelector: TEMPLATE_HASH })).filter(({ metadata }) =>
    metadata.labels?.[TEMPLATE_HASH]?.startsWith(DETACHED_PREFIX),
  );
  if (pods.length === 0) return [];
  const replicaSets = await listObjects<Listed & { readonly spec: { readonly replicas?: number } }>(kube, REPLICA_SETS);
  return pods.map(({ metadata }) => {
    const { name, namespace, uid, labels = {} } = metadata;
    const hash = labels[TEMPLATE_HASH]?.slice(DETACHED_PREFIX.length) ?? '';
    // A ReplicaSet of an older template wants no pods, and would delete this one before its successor serves.
    const isWanted = replicaSets.some(
      (set) => set.metadata.namespace === namespace && set.metadata.labels?.[TEMPLATE_HASH] === hash && (set.spec.replicas ?? 1) > 0,
    );
    if (!isWanted) return { description: `delete pod ${namespace}/${name} when its successor is Ready: no ReplicaSet has it` };
    const restoredMetadata = { uid, labels: { [TEMPLATE_HASH]: hash }, ownerReferences: null, annotations: { [SAFE_TO_EVICT]: null } };
    return {
      description: 'pods that their ReplicaSet takes back',
      run: () => kube.patch(objectPath(PODS, metadata), { metadata: restoredMetadata }, 'merge', { query: MANAGER }),
    };
  });
}

/** A copy that is in use gets its pods and workloads as owners, so Kubernetes deletes the copy after them. Other copies are deleted now. */
async function deleteRevisionCopies(kube: Kube): Promise<readonly RemovalStep[]> {
  const copies = (
    await Promise.all(
      Object.entries({ ConfigMap: 'configmaps', Secret: 'secrets' }).map(async ([kind, plural]) => {
        const sourceResource = { apiVersion: 'v1', plural };
        const revisionCopies = await listObjects<Listed>(kube, sourceResource, { labelSelector: KEPT_LABEL });
        const caConfigMaps =
          kind === 'ConfigMap' ? await listObjects<Listed>(kube, sourceResource, {}, 'metadata.name=fleetreload-ca') : [];
        return [...revisionCopies, ...caConfigMaps].map(({ metadata }) => ({
          metadata,
          path: objectPath(sourceResource, metadata),
          ref: `${kind}/${metadata.name}`,
        }));
      }),
    )
  ).flat();
  const namespaces = [...new Set(copies.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const users = new Map(await Promise.all(namespaces.map(async (it) => [it, await findUsers(kube, it)] as const)));
  return copies.map(({ metadata, path, ref }) => {
    const ownerReferences = (users.get(metadata.namespace ?? '') ?? [])
      .filter(({ refersTo }) => refersTo.has(ref))
      .map(({ owner }) => owner);
    return ownerReferences.length === 0
      ? { description: 'copies of config that no pod uses', run: () => kube.remove(path) }
      : {
          description: 'copies of config that Kubernetes deletes with the last pod that uses them',
          run: () => kube.patch(path, { metadata: { ownerReferences } }, 'merge', { query: MANAGER }),
        };
  });
}

/** Apps read the objects that an ExternalConfig wrote. Without their owner reference, these objects outlive the ExternalConfig. */
async function orphanExternalCopies(kube: Kube): Promise<readonly RemovalStep[]> {
  const externalConfigs = await listObjects<ExternalConfig>(kube, { apiVersion: API_VERSION, plural: 'externalconfigs' });
  const steps = externalConfigs.map(async ({ metadata: { namespace = '', uid }, spec: { to } }) => {
    const resource = { apiVersion: 'v1', plural: to.secret === undefined ? 'configmaps' : 'secrets' };
    const name = (to.secret ?? to.configMap)?.name ?? '';
    const copies = await listObjects<Listed>(kube, resource, {}, `metadata.name=${name}`, namespace);
    return copies.map(({ metadata }) => {
      const ownerReferences = (metadata.ownerReferences ?? []).filter((owner) => owner.uid !== uid);
      return {
        description: 'ConfigMaps and Secrets that were copied from elsewhere, and stay as they are now',
        run: () => kube.patch(objectPath(resource, metadata), { metadata: { ownerReferences } }, 'merge', { query: MANAGER }),
      };
    });
  });
  return (await Promise.all(steps)).flat();
}

/** Lists the pods and workloads of a namespace, each with the ConfigMaps and Secrets that it refers to. */
async function findUsers(kube: Kube, namespace: string) {
  const pods = await listObjects<Pod>(kube, PODS, {}, '', namespace);
  const user = (apiVersion: string, kind: string, { name, uid }: Metadata, spec: Referring) => ({
    owner: { apiVersion, kind, name, uid },
    refersTo: new Set(referencesIn(spec)),
  });
  const workloads = await Promise.all(
    Object.entries({ Deployment: 'deployments', StatefulSet: 'statefulsets', DaemonSet: 'daemonsets' }).map(async ([kind, plural]) => {
      const found = await listObjects<Workload>(kube, { apiVersion: 'apps/v1', plural }, {}, '', namespace);
      return found.map(({ metadata, spec }) => user('apps/v1', kind, metadata, spec.template.spec));
    }),
  );
  return [...pods.map(({ metadata, spec }) => user('v1', 'Pod', metadata, spec)), ...workloads.flat()];
}

async function unlabelNamespaces(kube: Kube): Promise<readonly RemovalStep[]> {
  const namespaces = { apiVersion: 'v1', plural: 'namespaces' };
  const removalPatch = (entries: Readonly<Record<string, string>> = {}) =>
    Object.fromEntries(Object.keys(entries).flatMap((key) => (key.startsWith(KEY_PREFIX) ? [[key, null]] : [])));
  return (await listObjects<Listed>(kube, namespaces)).flatMap(({ metadata }) => {
    const [labels, annotations] = [removalPatch(metadata.labels), removalPatch(metadata.annotations)];
    if (Object.keys({ ...labels, ...annotations }).length === 0) return [];
    const run = () => kube.patch(objectPath(namespaces, metadata), { metadata: { labels, annotations } }, 'merge', { query: MANAGER });
    return [{ description: 'Namespaces with our labels', run }];
  });
}

/** Also deletes the operator's keys and Lease, and Helm's records of the release. */
async function deleteChartObjects(kube: Kube): Promise<readonly RemovalStep[]> {
  const accounts = await listObjects<Listed>(kube, { apiVersion: 'v1', plural: 'serviceaccounts' }, BY_OUR_LABEL);
  const releaseByNamespace = new Map(
    accounts.map(({ metadata }) => [metadata.namespace ?? '', metadata.labels?.['app.kubernetes.io/instance'] ?? '']),
  );
  const runtimeObjectPaths = [...releaseByNamespace].flatMap(([namespace, release]) => [
    ...['fleet-reload-ca', 'fleet-reload-digest-key', 'fleet-reload-webhook-keys', `${release}-webhook-keys`].map((name) =>
      objectPath({ apiVersion: 'v1', plural: 'secrets' }, { namespace, name }),
    ),
    objectPath({ apiVersion: 'coordination.k8s.io/v1', plural: 'leases' }, { namespace, name: 'fleet-reload' }),
  ]);
  const helmRecordSteps = await Promise.all(
    [...releaseByNamespace].map(([namespace, release]) =>
      deleteSteps(kube, { apiVersion: 'v1', plural: 'secrets' }, "Helm's records of the release", {
        query: { labelSelector: `owner=helm,name=${release}` },
        namespace,
      }),
    ),
  );
  const chartSteps = await Promise.all(
    CHART_KINDS.map((each) => deleteSteps(kube, each, 'objects that the chart installed', { query: BY_OUR_LABEL })),
  );
  const runtimeObjectSteps = runtimeObjectPaths.map((path) => ({
    description: 'keys and Leases of the operator',
    run: () => kube.remove(path),
  }));
  return [...chartSteps.flat(), ...runtimeObjectSteps, ...helmRecordSteps.flat()];
}

/** This phase is last, because it deletes all policies and Reloads. Finalizers are removed first: their controller may be gone. */
async function deleteCrds(kube: Kube): Promise<readonly RemovalStep[]> {
  const crds = { apiVersion: 'apiextensions.k8s.io/v1', plural: 'customresourcedefinitions' };
  const ourCrds = (await listObjects<Listed>(kube, crds)).filter(({ metadata }) => metadata.name.endsWith('.fleetreload.dev'));
  const finalizerSteps = await Promise.all(
    ourCrds.map(async ({ metadata: { name } }) => {
      const kind = { apiVersion: API_VERSION, plural: name.slice(0, name.indexOf('.')) };
      return (await listObjects<Listed>(kube, kind))
        .filter(({ metadata }) => (metadata.finalizers ?? []).length > 0)
        .map(({ metadata }) => ({
          description: 'objects with a finalizer, which would hold their definition',
          run: () => kube.patch(objectPath(kind, metadata), { metadata: { finalizers: null } }, 'merge', { query: MANAGER }),
        }));
    }),
  );
  const description = 'definitions, with all policies and Reloads';
  const removeAll = async ({ metadata }: Listed) => {
    await kube.remove(objectPath(crds, metadata));
    // The API server deletes the CRD's objects first. Until then, the CRD cannot be installed again.
    const isGone = async () => ((await listObjects<Listed>(kube, crds)).some((it) => it.metadata.name === metadata.name) ? null : true);
    await poll(isGone, DELETION_TIMEOUT_MS);
  };
  return [...finalizerSteps.flat(), ...ourCrds.map((definition) => ({ description, run: () => removeAll(definition) }))];
}

type DeleteScope = { readonly query?: { readonly labelSelector: string }; readonly namespace?: string };

/** One step for each object that matches. Each step deletes its object. */
async function deleteSteps(
  kube: Kube,
  kind: Resource,
  description: string,
  { query = BY_OUR_LABEL, namespace }: DeleteScope,
): Promise<readonly RemovalStep[]> {
  const found = await listObjects<Listed>(kube, kind, query, '', namespace);
  return found.map(({ metadata }) => ({ description, run: () => kube.remove(objectPath(kind, metadata)) }));
}

/** Returns an empty list if the cluster does not have the kind. */
async function listObjects<T>(
  kube: Kube,
  kind: Resource,
  query = {},
  fieldSelector = '',
  namespace: string | null = null,
): Promise<readonly T[]> {
  try {
    const { items } = await kube.list<T>(pathIn(kind, namespace), { query: { ...query, ...(fieldSelector && { fieldSelector }) } });
    return items;
  } catch (error) {
    if (error instanceof KubeError && error.status === 404) return [];
    throw error;
  }
}

function objectPath(kind: Resource, { namespace, name }: Pick<Metadata, 'namespace' | 'name'>): string {
  return pathOf(kind, { name, ...(namespace !== undefined && { namespace }) });
}
