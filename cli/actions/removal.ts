/**
 * The steps of `kubectl reload uninstall`. No step needs the operator.
 * Each phase lists objects and returns a step for each of them, so the command can count the steps
 * without running them.
 */

import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason, hasRefusedEdit, hasUnfinishedEdit } from '../../lib/inject/claim.ts';
import {
  type Kube,
  type KubeObject,
  LEASES,
  NAMESPACES,
  PODS,
  POLICIES,
  pathIn,
  pathOf,
  type Resource,
  SECRETS,
} from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { migrateIfOld } from '../../lib/policy/migrate-memory.ts';
import { COPY_LABEL } from '../../lib/sources/revisions.ts';
import { hasUsersSafeToEvict } from '../../lib/workloads/pod-config.ts';
import { DETACHED_PREFIX, SAFE_TO_EVICT, TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { type Referring, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { BOUND_LABEL, REPLICA_SETS, removeBound } from '../../lib/workloads/replica-sets.ts';
import { stripTemplate } from '../../lib/workloads/templates.ts';
import { BUILT_IN_WORKLOADS } from '../../lib/workloads/workloads.ts';
import { listAll, patchMetadata, waitUntil, withLeanMetadata } from '../cluster/cluster.ts';
import { CHART_LABEL, CRDS, DEPLOYMENTS, WEBHOOKS } from '../cluster/operators.ts';
import { hasUnseenWrite } from '../cluster/progress.ts';
import { describeStaleWorkload, findStaleWorkloads } from '../cluster/stale-workloads.ts';

/**
 * Steps with the same description are counted together. A step without `run` is a task for the
 * user.
 */
export type RemovalStep = {
  readonly description: string;
  readonly run?: () => Promise<unknown>;
  /** A wait changes no object, so it is not counted. */
  readonly isWait?: true;
};

type Named = { readonly name: string };
type ExternalConfig = KubeObject & {
  readonly spec: { readonly to: { readonly configMap?: Named; readonly secret?: Named } };
};
type Workload = KubeObject & { readonly spec: { readonly template: { readonly spec: Referring } } };
type Pod = KubeObject & { readonly spec: Referring };
type ReplicaSet = KubeObject & { readonly spec: { readonly replicas?: number } };

const resourcesIn = (apiVersion: string, ...plurals: readonly string[]): readonly Resource[] =>
  plurals.map((plural) => ({ apiVersion, plural }));
const CONFIG_MAPS = { apiVersion: 'v1', plural: 'configmaps' };
const SERVICE_ACCOUNTS = { apiVersion: 'v1', plural: 'serviceaccounts' };
const EXTERNAL_CONFIGS = { apiVersion: API_VERSION, plural: 'externalconfigs' };
const ADMISSION_POLICY_KINDS = resourcesIn(
  WEBHOOKS.apiVersion,
  'validatingadmissionpolicybindings',
  'validatingadmissionpolicies',
);
/** The other kinds that the chart installs. */
const CHART_KINDS = [
  ...resourcesIn('v1', 'services', 'serviceaccounts', 'configmaps', 'secrets'),
  ...resourcesIn('policy/v1', 'poddisruptionbudgets'),
  ...resourcesIn('networking.k8s.io/v1', 'networkpolicies'),
  ...resourcesIn('scheduling.k8s.io/v1', 'priorityclasses'),
  ...resourcesIn(
    'rbac.authorization.k8s.io/v1',
    'rolebindings',
    'roles',
    'clusterrolebindings',
    'clusterroles',
  ),
  ...resourcesIn('monitoring.coreos.com/v1', 'servicemonitors', 'podmonitors', 'prometheusrules'),
  ...resourcesIn('cert-manager.io/v1', 'certificates', 'issuers'),
];
const BY_CHART_LABEL = { labelSelector: CHART_LABEL };
const KEY_PREFIX = 'fleetreload.dev/';
const DELETION_TIMEOUT_MS = 60_000;

type Run = { readonly isDryRun: boolean };

/** The phases, in order. Call a phase only after the steps of the previous phase have run. */
export const phases: readonly ((kube: Kube, run: Run) => Promise<readonly RemovalStep[]>)[] = [
  warnOfEdits,
  async (kube) =>
    (await warnOfRefusedTemplates(kube, null)).map(({ message }) => ({ description: message })),
  // From here on, new pods start without our webhook.
  (kube) => deleteSteps(kube, [WEBHOOKS], 'webhook configurations'),
  deleteOperators,
  (kube) => deleteSteps(kube, ADMISSION_POLICY_KINDS, 'admission rules'),
  removeBounds,
  (kube) => reattachPods(kube),
  deleteRevisionCopies,
  orphanExternalCopies,
  unlabelNamespaces,
  deleteChartObjects,
  deleteCrds,
  async (kube) =>
    (await findStaleWorkloads(kube, null)).map((it) => ({
      description: describeStaleWorkload(it),
    })),
];

/** After the uninstall, new pods read the live sources, even if their content has not passed. */
async function warnOfEdits(kube: Kube, { isDryRun }: Run): Promise<readonly RemovalStep[]> {
  const policies = await listAs(kube, POLICIES, withLeanMetadata<ReloadPolicy>);
  const steps = policies.map(migrateIfOld).map(async (policy) => {
    const { message, observedSources = [] } = policy.status ?? {};
    const sources = observedSources.map(({ kind, name }) => `${kind} ${name}`).join(', ');
    // The status advises commands that need the policy, and a real run deletes the policy.
    const details = isDryRun ? message : sources;
    const advice = await adviseOnEdit(kube, policy);
    return advice === null ? [] : { description: details ? `${advice}: ${details}` : advice };
  });
  return (await Promise.all(steps)).flat();
}

async function adviseOnEdit(kube: Kube, policy: ReloadPolicy): Promise<string | null> {
  const { metadata, status: { phase, stableRevision, sourceRevision } = {} } = policy;
  const name = `policy ${metadata.namespace}/${metadata.name}`;
  const areSourcesStable = stableRevision !== undefined && sourceRevision === stableRevision;
  if (areSourcesStable)
    return hasReason(policy, 'TemplateRefused')
      ? `revert the refused pod template of ${name}, since Kubernetes can roll it out`
      : null;

  const hasFailed =
    phase === 'Degraded' || hasReason(policy, 'HeldByUndo') || hasRefusedEdit(policy);
  if (hasFailed)
    return (await hasUnseenWrite(kube, policy))
      ? `check the sources of ${name}, since new pods start on a change that the operator has not seen. The edit before it failed`
      : `fix the sources of ${name}, since new pods start on them, and they failed before`;
  return hasUnfinishedEdit(policy)
    ? `check the unfinished edit of ${name}, since new pods start on it without a canary`
    : null;
}

/**
 * Warns about each ReplicaSet whose pod template has failed. Only our bound (a limit on its size)
 * holds such a ReplicaSet back: once the bound is removed, the Deployment rolls the template out. A
 * null `namespace` means all namespaces.
 */
export async function warnOfRefusedTemplates(kube: Kube, namespace: string | null) {
  const query = { labelSelector: BOUND_LABEL };
  const bounded = await listAll(kube, pathIn(REPLICA_SETS, namespace), stripTemplate, { query });
  const refused = bounded.filter(({ bound }) => bound?.role === 'refused');
  return refused.map((set) => {
    const { name = '', key = '' } = set.owner ?? {};
    const undo = `kubectl rollout undo deployment/${name} -n ${set.namespace}`;
    return {
      set,
      message: `undo the release first, since ${key} would roll out ${set.name}, which failed: ${undo}`,
    };
  });
}

async function removeBounds(kube: Kube): Promise<readonly RemovalStep[]> {
  const replicaSets = await listObjects(kube, REPLICA_SETS, { labelSelector: BOUND_LABEL });
  return replicaSets.map(({ metadata: { namespace = '', name } }) => ({
    description: 'ReplicaSets whose size limits are removed',
    run: () => removeBound(kube, { namespace, name }),
  }));
}

async function deleteOperators(kube: Kube): Promise<readonly RemovalStep[]> {
  const steps = await deleteSteps(kube, [DEPLOYMENTS], 'Deployments of the operator');
  const labelSelector =
    'app.kubernetes.io/name in (fleet-reload, fleet-reload-webhook, fleet-reload-external)';
  const arePodsGone = async () => (await listObjects(kube, PODS, { labelSelector })).length === 0;
  // A running operator would recreate the deleted objects. The wait has a limit: a pod on an
  // unreachable node does no harm.
  const waitStep: RemovalStep = {
    description: 'wait for the operator to stop',
    isWait: true,
    run: () => waitUntil(arePodsGone, DELETION_TIMEOUT_MS),
  };
  return steps.length === 0 ? [] : [...steps, waitStep];
}

/**
 * Gives detached pods back to their ReplicaSet. The operator detaches a pod by adding a prefix to
 * its pod-template-hash label. The ReplicaSet then deletes one surplus pod, and prefers a pod that
 * is not Ready.
 */
export async function reattachPods(kube: Kube, scope?: string): Promise<readonly RemovalStep[]> {
  const filter = { labelSelector: TEMPLATE_HASH, namespace: scope };
  const pods = (await listAs(kube, PODS, readIfDetached, filter)).flat();
  if (pods.length === 0) return [];
  const nameIfWanted = ({ metadata, spec }: ReplicaSet) =>
    (spec.replicas ?? 1) > 0 ? `${metadata.namespace}/${metadata.labels?.[TEMPLATE_HASH]}` : null;
  const wanted = new Set(await listAs(kube, REPLICA_SETS, nameIfWanted, { namespace: scope }));
  return pods.map(({ metadata, hash, hasOurAnnotation }) => {
    const { name, namespace, uid, ownerReferences = [] } = metadata;
    // A ReplicaSet of an older template wants no pods, and would delete this one before its
    // successor serves.
    const isWanted = wanted.has(`${namespace}/${hash}`);
    if (!isWanted)
      return {
        description: `delete pod ${namespace}/${name} when its successor is Ready: no ReplicaSet has it`,
      };
    const restoredMetadata = {
      uid,
      labels: { [TEMPLATE_HASH]: hash },
      ownerReferences: ownerReferences.filter(({ controller }) => !controller),
      ...(hasOurAnnotation && { annotations: { [SAFE_TO_EVICT]: null } }),
    };
    return {
      description: 'pods that their ReplicaSet takes back',
      run: () => patchMetadata(kube, PODS, metadata, restoredMetadata),
    };
  });
}

function readIfDetached(pod: Pod) {
  const label = pod.metadata.labels?.[TEMPLATE_HASH];
  if (!label?.startsWith(DETACHED_PREFIX)) return [];
  const hasOurAnnotation = !hasUsersSafeToEvict(pod.metadata);
  const { metadata } = withLeanMetadata(pod);
  return [{ metadata, hash: label.slice(DETACHED_PREFIX.length), hasOurAnnotation }];
}

/**
 * A copy that is in use gets its pods and workloads as owners, so Kubernetes deletes the copy after
 * them. Other copies are deleted now.
 */
async function deleteRevisionCopies(kube: Kube): Promise<readonly RemovalStep[]> {
  const listCopies = async (kind: Resource, kindName: string, filter: Filter) => {
    const objects = await listObjects(kube, kind, filter);
    return objects.map(({ metadata }) => ({ metadata, kind, ref: `${kindName}/${metadata.name}` }));
  };
  const lists = await Promise.all([
    listCopies(CONFIG_MAPS, 'ConfigMap', { labelSelector: COPY_LABEL }),
    listCopies(CONFIG_MAPS, 'ConfigMap', { fieldSelector: 'metadata.name=fleetreload-ca' }),
    listCopies(SECRETS, 'Secret', { labelSelector: COPY_LABEL }),
  ]);
  const copies = lists.flat();
  const readers = Map.groupBy(copies.length === 0 ? [] : await listReaders(kube), ({ key }) => key);
  return copies.map(({ metadata, kind, ref }) => {
    const ownerReferences =
      readers.get(`${metadata.namespace} ${ref}`)?.map((it) => it.owner) ?? [];
    if (ownerReferences.length === 0)
      return {
        description: 'copies of config that no pod uses',
        run: () => kube.remove(pathOf(kind, metadata)),
      };
    const description = 'copies of config that Kubernetes deletes with the last pod that uses them';
    return { description, run: () => patchMetadata(kube, kind, metadata, { ownerReferences }) };
  });
}

/**
 * Apps read the objects that an ExternalConfig wrote. Without their owner reference, these objects
 * outlive the ExternalConfig.
 */
async function orphanExternalCopies(kube: Kube): Promise<readonly RemovalStep[]> {
  const readTarget = ({ metadata: { namespace = '', uid }, spec: { to } }: ExternalConfig) => ({
    namespace,
    uid,
    to,
  });
  const externalConfigs = await listAs(kube, EXTERNAL_CONFIGS, readTarget);
  const steps = externalConfigs.map(async ({ namespace, uid, to }) => {
    const kind = to.secret === undefined ? CONFIG_MAPS : SECRETS;
    const name = (to.secret ?? to.configMap)?.name ?? '';
    const filter = { fieldSelector: `metadata.name=${name}`, namespace };
    return (await listObjects(kube, kind, filter)).map(({ metadata }) => ({
      description:
        'ConfigMaps and Secrets that were copied from elsewhere, and stay as they are now',
      run: () =>
        patchMetadata(kube, kind, metadata, {
          ownerReferences: (metadata.ownerReferences ?? []).filter((it) => it.uid !== uid),
        }),
    }));
  });
  return (await Promise.all(steps)).flat();
}

/**
 * An entry for each pod or workload, and each ConfigMap or Secret that it refers to. `key` is such
 * as `shop ConfigMap/web`.
 */
async function listReaders(kube: Kube) {
  const listKind = <T extends KubeObject>(
    { kind, ...resource }: Resource & { readonly kind: string },
    specOf: (object: T) => Referring,
  ) =>
    listAs(kube, resource, (object: T) => {
      const { namespace, name, uid } = object.metadata;
      const owner = { apiVersion: resource.apiVersion, kind, name, uid };
      const references = new Set(referencesIn(specOf(object)));
      return [...references].map((ref) => ({ key: `${namespace} ${ref}`, owner }));
    });
  const lists = await Promise.all([
    listKind({ ...PODS, kind: 'Pod' }, (it: Pod) => it.spec),
    ...BUILT_IN_WORKLOADS.map((kind) => listKind(kind, (it: Workload) => it.spec.template.spec)),
  ]);
  return lists.flat(2);
}

async function unlabelNamespaces(kube: Kube): Promise<readonly RemovalStep[]> {
  const removalPatch = (entries: Readonly<Record<string, string>> = {}) =>
    Object.fromEntries(
      Object.keys(entries).flatMap((key) => (key.startsWith(KEY_PREFIX) ? [[key, null]] : [])),
    );
  return (await listObjects(kube, NAMESPACES)).flatMap(({ metadata }) => {
    const labels = removalPatch(metadata.labels);
    const annotations = removalPatch(metadata.annotations);
    if (Object.keys({ ...labels, ...annotations }).length === 0) return [];
    return {
      description: 'Namespaces whose Fleet Reload labels are removed',
      run: () => patchMetadata(kube, NAMESPACES, metadata, { labels, annotations }),
    };
  });
}

/** Also deletes the operator's keys and Lease, and Helm's records of the release. */
async function deleteChartObjects(kube: Kube): Promise<readonly RemovalStep[]> {
  const accounts = await listObjects(kube, SERVICE_ACCOUNTS, BY_CHART_LABEL);
  const releaseByNamespace = new Map(
    accounts.map(({ metadata }) => [
      metadata.namespace ?? '',
      metadata.labels?.['app.kubernetes.io/instance'] ?? '',
    ]),
  );
  const keySteps: RemovalStep[] = [];
  const helmSteps: RemovalStep[] = [];
  for (const [namespace, release] of releaseByNamespace) {
    const baseName = toBaseName(release);
    const secrets = [
      'fleet-reload-ca',
      'fleet-reload-digest-key',
      'fleet-reload-webhook-keys',
      `${baseName}-webhook-keys`,
      `${baseName}-metrics-token`,
    ];
    const paths = [
      ...secrets.map((name) => pathOf(SECRETS, { namespace, name })),
      pathOf(LEASES, { namespace, name: baseName }),
    ];
    const description = 'keys and Leases of the operator';
    for (const path of paths) keySteps.push({ description, run: () => kube.remove(path) });
    const filter = { labelSelector: `owner=helm,name=${release}`, namespace };
    helmSteps.push(
      ...(await deleteSteps(kube, [SECRETS], "Helm's records of the release", filter)),
    );
  }
  return [
    ...(await deleteSteps(kube, CHART_KINDS, 'objects that the chart installed')),
    ...keySteps,
    ...helmSteps,
  ];
}

/** The name that the chart gives the objects of a release: `fleet-reload.name` in _names.tpl. */
function toBaseName(release: string): string {
  if (release.includes('fleet-reload')) return release;
  return `${release.slice(0, 37).replace(/-$/, '')}-fleet-reload`;
}

/**
 * This deletion is last, because it deletes all policies and Reloads. Finalizers are removed first:
 * their controller may be gone.
 */
async function deleteCrds(kube: Kube): Promise<readonly RemovalStep[]> {
  const ourCrds = (await listObjects(kube, CRDS)).filter(({ metadata }) =>
    metadata.name.endsWith('.fleetreload.dev'),
  );
  const finalizerSteps = ourCrds.map(async ({ metadata: { name } }) => {
    const kind = { apiVersion: API_VERSION, plural: name.slice(0, name.indexOf('.')) };
    const withFinalizers = (await listObjects(kube, kind)).filter(
      ({ metadata }) => (metadata.finalizers ?? []).length > 0,
    );
    const description = 'objects with a finalizer, which would block the deletion of their CRD';
    return withFinalizers.map(({ metadata }) => ({
      description,
      run: () => patchMetadata(kube, kind, metadata, { finalizers: null }),
    }));
  });
  const deleteCrd = async ({ metadata }: KubeObject) => {
    await kube.remove(pathOf(CRDS, metadata));
    // The API server deletes the CRD's objects first. Until then, the CRD cannot be installed
    // again.
    const isGone = async () =>
      (await listObjects(kube, CRDS)).every((it) => it.metadata.name !== metadata.name);
    await waitUntil(isGone, DELETION_TIMEOUT_MS);
  };
  const crdSteps = ourCrds.map((crd) => ({
    description: 'definitions, with all policies and Reloads',
    run: () => deleteCrd(crd),
  }));
  return [...(await Promise.all(finalizerSteps)).flat(), ...crdSteps];
}

/** Without `namespace`, all namespaces are listed. */
type Filter = {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  readonly namespace?: string | undefined;
};

/** One step for each object of these kinds that matches. Each step deletes its object. */
async function deleteSteps(
  kube: Kube,
  kinds: readonly Resource[],
  description: string,
  filter: Filter = BY_CHART_LABEL,
) {
  const steps = kinds.map(async (kind) =>
    (await listObjects(kube, kind, filter)).map(({ metadata }) => ({
      description,
      run: () => kube.remove(pathOf(kind, metadata)),
    })),
  );
  return (await Promise.all(steps)).flat();
}

/** Lists only the metadata, so the content of no Secret is fetched. */
function listObjects(kube: Kube, kind: Resource, filter: Filter = {}) {
  const strip = ({ metadata }: KubeObject) => withLeanMetadata({ metadata });
  return listAs(kube, kind, strip, { ...filter, metadataOnly: true });
}

/** Returns an empty list if the cluster does not have the kind. */
async function listAs<Raw, T>(
  kube: Kube,
  kind: Resource,
  convert: (raw: Raw) => T,
  { namespace, metadataOnly = false, ...query }: Filter & { readonly metadataOnly?: boolean } = {},
): Promise<readonly T[]> {
  const list = listAll(kube, pathIn(kind, namespace ?? null), convert, { query, metadataOnly });
  return (await list.catch(nullIf('UnknownKind', 'NotFound'))) ?? [];
}
