/**
 * Reads what the user's objects tell about their last change: the field manager, the time, and the
 * Helm revision. Kubernetes does not record the person. The operator and the plugin both ask this,
 * each with its own rights. An object that the caller may not read tells nothing.
 */

import { DNS_LABEL } from '../../crds/names.ts';
import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import {
  findByName,
  type Kube,
  type KubeObject,
  type Metadata,
  pathOf,
  SECRETS,
} from '../kube/client.ts';
import { nullIf } from '../kube/errors.ts';
import type { SourceRef } from '../sources/revisions.ts';
import { sourcePath } from '../sources/source-kinds.ts';
import type { Pod } from '../workloads/pods.ts';
import { WORKLOADS } from '../workloads/workloads.ts';
import type { Change } from './advise-revert.ts';
import { rememberedIn } from './policy-status.ts';

export const HELM_RELEASE = 'meta.helm.sh/release-name';
const HELM_NAMESPACE = 'meta.helm.sh/release-namespace';
const RELEASE_NAME = /^[a-z0-9]([-.a-z0-9]{0,51}[a-z0-9])?$/;
/** Flux upgrades a release with Helm's library, which writes the same records. */
export const HELM_MANAGERS: readonly string[] = ['helm', 'helm-controller'];

type ManagedObject = { readonly metadata: Pick<Metadata, 'annotations' | 'managedFields'> };
export type Edit = ReturnType<typeof listEditsOf>[number];

/** Finds out which tool made the last change, from the Reload or else from `managedFields`. */
export async function readChange(
  kube: Pick<Kube, 'get' | 'list'>,
  { metadata, spec, status = {} }: ReloadPolicy,
  reload: Reload | null = null,
  podOwner: Pod['owner'] = null,
): Promise<Change> {
  const { namespace } = metadata;
  // A release is a new pod template. Its owner has a name such as `Deployment web`.
  const released = rememberedIn(status).releases.find(({ isPassed }) => !isPassed)?.owner;
  const owner = spec.targets.workload ?? podOwner;
  const workload = released ?? (owner ? `${owner.kind} ${owner.name}` : undefined);
  const sources = status.observedSources ?? [];
  const edits = await readEdits(kube, namespace, sources, workload ? [workload] : []);
  const last = edits.at(-1);
  const isEditRecorded = reload !== null && reload.spec.revision !== reload.spec.from;
  const manager = isEditRecorded ? reload.spec.changedBy : last?.manager;
  const changed = !isEditRecorded && last?.isTemplate ? workload : released;
  return {
    namespace,
    policy: metadata.name,
    manager,
    helmRelease: undefined,
    ...(manager === 'helm' && (await readHelm(kube, namespace, status, reload?.spec.helm, edits))),
    workload: changed?.toLowerCase().replace(' ', '/'),
    hasEdit: status.sourceRevision !== status.stableRevision,
  };
}

/** What a Reload has recorded needs no right to Helm's Secrets. */
async function readHelm(
  kube: Pick<Kube, 'list'>,
  namespace: string,
  status: ReloadPolicyStatus,
  recorded: Reload['spec']['helm'],
  edits: readonly Edit[],
): Promise<Pick<Change, 'helmRelease' | 'helmNamespace' | 'servingRevision'>> {
  // A source may belong to another Helm release, such as that of a database.
  const last = edits.findLast((it) => it.manager === 'helm');
  const helmRelease = recorded?.release ?? last?.helmRelease;
  const helmNamespace = recorded?.namespace ?? last?.helmNamespace;
  const release = { helmRelease, helmNamespace };
  if (helmRelease === undefined || recorded?.serving !== undefined)
    return { ...release, servingRevision: recorded?.serving };
  const revisions = await listHelmRevisions(kube, helmNamespace ?? namespace, helmRelease);
  return { ...release, servingRevision: findServingRevision(revisions, status, edits) };
}

/** `workloads` has names such as `Deployment web`. The result is oldest first. */
export async function readEdits(
  kube: Pick<Kube, 'get' | 'list'>,
  namespace: string,
  sources: readonly Pick<SourceRef, 'kind' | 'name'>[],
  workloads: readonly string[],
): Promise<readonly Edit[]> {
  const metadataOnly = true;
  const sourceReads = sources.map(({ kind, name }) =>
    kube.get<ManagedObject>(sourcePath(kind, namespace, name), { metadataOnly }),
  );
  // The operator may list workloads, but not get them.
  const workloadReads = workloads.flatMap((workload) => {
    const [kind, name = ''] = workload.split(' ');
    const type = WORKLOADS.find((it) => it.kind === kind);
    if (type === undefined) return [];
    return findByName<ManagedObject>(kube, pathOf(type, { namespace }), name, { metadataOnly });
  });
  const objects = await Promise.all(
    [...sourceReads, ...workloadReads].map((read) => read.catch(nullIf('Forbidden'))),
  );
  return listEdits(objects.filter((it) => it != null));
}

/** `kubectl rollout restart` writes the pod template, but is never the change to take back. */
const RESTART_MANAGER = 'kubectl-rollout';

/** The last write of each manager to content or to a pod template, oldest first. */
export function listEdits(objects: readonly ManagedObject[]): readonly Edit[] {
  return objects
    .flatMap(listEditsOf)
    .filter(({ manager }) => manager !== RESTART_MANAGER)
    .toSorted((a, b) => a.time.localeCompare(b.time));
}

function listEditsOf({ metadata: { managedFields = [], annotations } }: ManagedObject) {
  // Anybody who may edit the object can write this text, and we print it in a command.
  const helmRelease = RELEASE_NAME.exec(annotations?.[HELM_RELEASE] ?? '')?.[0];
  // A chart may put its objects into another namespace than that of its release.
  const helmNamespace = DNS_LABEL.exec(annotations?.[HELM_NAMESPACE]?.slice(0, 63) ?? '')?.[0];
  const release = { helmRelease, helmNamespace };
  return managedFields.flatMap(({ manager, time = '', fieldsV1 = {} }) => {
    const isTemplate = 'f:template' in (fieldsV1['f:spec'] ?? {});
    const isContent = ['f:data', 'f:binaryData', 'f:stringData'].some((field) => field in fieldsV1);
    return isTemplate || isContent ? [{ manager, time, isTemplate, ...release }] : [];
  });
}

type HelmRevision = {
  readonly number: number;
  readonly createdAt: number;
  readonly status: string | undefined;
};

/**
 * Helm keeps a Secret for each revision of a release, and creates it before it applies anything.
 * Only the labels are read. The result is oldest first.
 */
export async function listHelmRevisions(
  kube: Pick<Kube, 'list'>,
  namespace: string,
  release: string,
): Promise<readonly HelmRevision[]> {
  // The name comes from an annotation, and must not change the selector.
  if (!RELEASE_NAME.test(release)) return [];
  const query = { labelSelector: `owner=helm,name=${release}` };
  const list = await kube
    .list<KubeObject>(pathOf(SECRETS, { namespace }), { query, metadataOnly: true })
    .catch(nullIf('Forbidden'));
  return (list?.items ?? [])
    .map(({ metadata: { labels = {}, creationTimestamp = '' } }) => ({
      number: Number(labels['version']),
      createdAt: Date.parse(creationTimestamp),
      status: labels['status'],
    }))
    .filter(({ number }) => Number.isInteger(number) && number > 0 && number < 2 ** 31)
    .toSorted((a, b) => a.number - b.number);
}

/** The revision that Helm was applying at that time, or had applied last. */
export function helmRevisionAt(revisions: readonly HelmRevision[], at: number): number | undefined {
  return revisions.findLast(({ createdAt }) => createdAt <= at)?.number;
}

/** Helm applies a revision after its hooks, which get five minutes by default. */
const HELM_APPLIES_MS = 300_000;

/**
 * The revision that the pods on stable run: the last one before the objects left stable. Revisions
 * 5 and 6 may both have failed their canary, and Helm calls both deployed. Undefined if the records
 * leave a doubt, as after an upgrade that Helm itself has given up half way.
 */
export function findServingRevision(
  revisions: readonly HelmRevision[],
  { memory }: ReloadPolicyStatus,
  edits: readonly Pick<Edit, 'manager' | 'time' | 'isTemplate'>[] = [],
): number | undefined {
  if (memory?.leftStable === undefined || memory.leftStable.backAt !== undefined) return undefined;
  const { at } = memory.leftStable;
  const atThatTime = revisions.findLast(({ createdAt }) => createdAt <= at);
  if (atThatTime === undefined) return undefined;
  // The status has no manager for a new template.
  const template = edits.findLast(({ isTemplate, time }) => {
    const editedAt = Date.parse(time);
    return isTemplate && editedAt >= atThatTime.createdAt && editedAt <= at;
  });
  const isByHelm = HELM_MANAGERS.includes(memory.leftStable.manager ?? template?.manager ?? 'helm');
  // `kubectl set env` or another release may have made the change. That revision is then serving.
  if (isByHelm && at > atThatTime.createdAt + HELM_APPLIES_MS) return undefined;
  const serving = isByHelm ? atThatTime.number - 1 : atThatTime.number;
  const status = revisions.find(({ number }) => number === serving)?.status;
  return status === 'deployed' || status === 'superseded' ? serving : undefined;
}
