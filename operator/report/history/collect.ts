/**
 * Garbage collection. The operator stores ("keeps") an immutable copy of a ConfigMap or Secret for each revision, a `<source>-stable` copy
 * on which pods start, and a Reload object for each rollout. This file deletes those that are no longer needed.
 */

import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import { isRefused } from '../../../lib/kube/errors.ts';
import { listInPages, pathIn, reloadsAt, PODS, requestsAt } from '../../../lib/kube/client.ts';
import { watchedNamespaces } from '../../observe/rights.ts';
import type { SourceFile, SourceKind } from '../../../lib/sources/content.ts';
import { kinds, type SourceData, sourcePath } from '../../../lib/sources/source-kinds.ts';
import {
  isStableOf,
  COPY_LABEL,
  keptName,
  SOURCE_ANNOTATION,
  type SourceRef,
  stableName,
  stableNameFor,
} from '../../../lib/sources/revisions.ts';
import type { ReportContext } from '../report-context.ts';
import { referencesIn } from '../../../lib/kube/pod-spec.ts';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Observed } from '../../observe/observe.ts';
import { byAge, reloadsOf } from '../../../lib/policy/policy-reloads.ts';
import { isGeneratedName } from '../../../lib/policy/protection.ts';
import { sourcesOfPolicy } from '../../../crds/source.ts';
import { isLeaving } from '../../../lib/inject/claim.ts';
import { CA_CONFIG_MAP } from '../../../lib/pki/authority.ts';
import { POLICY_LABEL } from '../../../lib/kube/pod-marks.ts';
import { hasUnreadableParts, policiesIn } from '../../../lib/policy/read-policy.ts';
import type { RawPod } from '../../../lib/kube/pods.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { isOpen } from '../../observe/actions-and-requests.ts';
import { writeAnswer } from './answer-requests.ts';

const INTERVAL_MS = 600_000;
/** Policies that are deleted within this time share one collection. */
const DEBOUNCE_MS = 30_000;
const QUEUE_KEY = 'revisions';

/** Collects unused revisions when the leadership begins, and every ten minutes. Call `schedule` when a policy is deleted. */
export function createCollector(context: Collecting, time?: Time) {
  const queue = createQueue({
    workers: 1,
    time,
    work: async () => {
      await collectRevisions(context);
      queue.addAfter(QUEUE_KEY, INTERVAL_MS);
    },
    onError: (_, error, retryMs) =>
      context.log.warn(
        { message: String(error), retryInMs: Math.round(retryMs) },
        'unused revisions could not be deleted yet',
      ),
  });
  queue.addAfter(QUEUE_KEY, DEBOUNCE_MS);
  return { schedule: (): void => queue.addAfter(QUEUE_KEY, DEBOUNCE_MS), stop: queue.stop };
}

export type Collecting = Pick<
  ReportContext,
  'kube' | 'rights' | 'sees' | 'policies' | 'reloads' | 'cache' | 'lead' | 'log' | 'now'
> & {
  readonly revisions: Pick<ReportContext['revisions'], 'isKept' | 'noteDeletion'>;
};

type StoredCopy = Pick<SourceData, 'metadata'>;

const PAGE_SIZE = 500;
/** A younger revision is never deleted, because a status may be about to name it. Endless edits can pile up revisions for this long. */
const MIN_AGE_MS = 600_000;

/**
 * Deletes the kept revisions that no policy, Reload, pod or `<source>-stable` refers to.
 * The label is not enough: the operator must have made the object.
 * Throws if the API server does not answer.
 */
export async function collectRevisions(context: Collecting): Promise<void> {
  forgetDeletedReloads(context);
  for (const kind of ['ConfigMap', 'Secret'] as const) {
    for (const scope of watchedNamespaces(context.rights, kind)) {
      try {
        await collectFrom(
          pathIn({ apiVersion: 'v1', plural: kinds[kind].plural }, scope),
          kind,
          context,
        );
      } catch (error) {
        // A namespace whose Role is gone does not stop the others.
        if (scope === null || !isRefused(error)) throw error;
      }
    }
  }
}

/** `path` lists one namespace, or all namespaces. */
async function collectFrom(path: string, kind: SourceKind, context: Collecting): Promise<void> {
  const options = {
    query: { labelSelector: `${COPY_LABEL} in (revision,stable)` },
    metadataOnly: true,
  };
  for await (const page of listInPages<StoredCopy>(context.kube, path, PAGE_SIZE, options)) {
    const old = page.items.filter(
      ({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') + MIN_AGE_MS <= context.now(),
    );
    for (const [namespace, copies] of Map.groupBy(old, ({ metadata }) => metadata.namespace))
      await collectIn(namespace, kind, copies, context);
    if (!context.lead.isLeading()) return;
  }
}

/** Drops the cached status of Reloads that were deleted. */
function forgetDeletedReloads({ reloads, cache }: Collecting): void {
  const existingUids = new Set(reloads.list().map(({ metadata }) => metadata.uid));
  for (const uid of cache.reloads.written.keys())
    if (!existingUids.has(uid)) cache.reloads.written.delete(uid);
}

/** Deletes the unused objects among `copies`. The cheapest checks come first: references in memory, then each object, then the pods. */
async function collectIn(
  namespace: string,
  kind: SourceKind,
  copies: readonly StoredCopy[],
  context: Collecting,
): Promise<void> {
  // If the references are unknown, every object counts as referenced.
  const isReferencedNow = (name: string) =>
    referencedIn(namespace, context)?.has(`${kind}/${name}`) ?? true;
  const referenced = referencedIn(namespace, context);
  const unreferenced = copies.filter(
    ({ metadata }) =>
      referenced !== null &&
      !referenced.has(`${kind}/${metadata.name}`) &&
      !hasPolicy(metadata, context),
  );
  const orphans: SourceData['metadata'][] = [];
  for (const { metadata } of unreferenced) {
    const object = await context.kube.get<SourceData>(sourcePath(kind, namespace, metadata.name));
    if (object === null) continue;
    const isOrphan = context.revisions.isKept(kind, object)
      ? !(await matchesStableCopy(kind, namespace, object, context))
      : await isLeftover(kind, object, context);
    if (isOrphan) orphans.push(object.metadata);
  }
  // A list of pods is expensive, and often there is nothing to delete.
  if (orphans.length === 0) return;
  const mounted = await mountedIn(
    namespace,
    new Set(orphans.map(({ name }) => `${kind}/${name}`)),
    context,
  );
  for (const { name, uid, resourceVersion } of orphans) {
    if (mounted.has(`${kind}/${name}`)) continue;
    // A reconcile may have started to use the revision meanwhile, or the leadership may have ended.
    if (isReferencedNow(name) || !context.lead.isLeading()) continue;
    const deletion = context.kube.remove(sourcePath(kind, namespace, name), {
      preconditions: { uid, resourceVersion },
    });
    context.revisions.noteDeletion(kind, namespace, name, deletion);
    await deletion;
    context.log.info({ namespace, kind, name }, 'an unused revision was deleted');
  }
}

/**
 * The kept objects that policies, Reloads and running reconciles refer to.
 * Null if that is unknown: a policy is unreadable, or policies are not watched yet.
 */
function referencedIn(
  namespace: string,
  { sees, policies, reloads, cache }: Collecting,
): ReadonlySet<string> | null {
  if (sees.policiesSince(namespace) === null) return null;
  const entries = policies.list(namespace);
  if (entries.some(hasUnreadableParts)) return null;
  const ofReconciles = cache.contents().flatMap(({ sources }): readonly SourceRef[] => sources);
  return new Set(
    copyNames([...sourcesNamedBy(policiesIn(entries), reloads.list(namespace)), ...ofReconciles]),
  );
}

/** The sources of all revisions in the policies' statuses and in the Reloads. */
function sourcesNamedBy(
  policies: readonly ReloadPolicy[],
  reloads: readonly Reload[],
): readonly SourceRef[] {
  const inStatuses = policies
    .flatMap(({ status }) => status?.revisions ?? [])
    .flatMap(({ sources }) => sources);
  return [
    ...inStatuses,
    ...reloads.flatMap(({ spec }) => [...(spec.sources ?? []), ...(spec.fromSources ?? [])]),
  ];
}

function copyNames(sources: readonly SourceRef[]): readonly string[] {
  return sources.flatMap(({ kind, name, digest }) =>
    digest ? `${kind}/${keptName(name, digest)}` : [],
  );
}

/** Whether `<source>-stable` has the same content. Its policy may have been deleted, and may be created again. */
async function matchesStableCopy(
  kind: SourceKind,
  namespace: string,
  copy: SourceData,
  { kube }: Pick<ReportContext, 'kube'>,
): Promise<boolean> {
  const source = copy.metadata.name.replace(/-[0-9a-f]{16}$/, '');
  const { filesOf } = kinds[kind];
  const stable = await kube.get<SourceData>(sourcePath(kind, namespace, stableName(source)));
  return stable !== null && isSame(filesOf(stable), filesOf(copy));
}

/** Whether the object is the `<source>-stable` of a policy that exists. */
function hasPolicy(
  { namespace, labels = {} }: SourceData['metadata'],
  { policies }: Collecting,
): boolean {
  return (
    POLICY_LABEL in labels && policies.get(`${namespace}/${labels[POLICY_LABEL]}`) !== undefined
  );
}

/** Whether the object is the `<source>-stable` of a deleted app: its policy is gone, and so is its source, or the workload of a generated policy. */
async function isLeftover(
  kind: SourceKind,
  { metadata }: SourceData,
  context: Collecting,
): Promise<boolean> {
  const { namespace, labels, annotations } = metadata;
  const name = annotations?.[SOURCE_ANNOTATION];
  if (
    labels?.[COPY_LABEL] !== 'stable' ||
    name === undefined ||
    !isStableOf(name, metadata.name) ||
    hasPolicy(metadata, context)
  )
    return false;
  return (
    isGeneratedName(labels[POLICY_LABEL] ?? '') ||
    (await context.kube.get(sourcePath(kind, namespace, name))) === null
  );
}

function isSame(a: readonly SourceFile[], b: readonly SourceFile[]): boolean {
  const bytesByKey = new Map(b.map(({ key, bytes }) => [key, bytes]));
  return (
    a.length === b.length &&
    a.every(({ key, bytes }) => bytesByKey.get(key)?.equals(bytes) === true)
  );
}

/** The page is small, because a pod can have 1.5 MB. */
const PODS_PER_PAGE = 50;

/**
 * The objects of `among`, such as `ConfigMap/NAME`, that a pod of the namespace mounts or takes its environment from. A pod that has ended does not count.
 * Other references are not kept: pods may have millions.
 */
export async function mountedIn(
  namespace: string,
  among: ReadonlySet<string>,
  { kube }: Pick<ReportContext, 'kube'>,
) {
  const mounted = new Set<string>();
  for await (const page of listInPages<RawPod>(kube, pathIn(PODS, namespace), PODS_PER_PAGE)) {
    const alive = page.items.filter(
      ({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
    );
    for (const { spec } of alive)
      for (const name of referencesIn(spec ?? {})) if (among.has(name)) mounted.add(name);
  }
  return mounted;
}

/**
 * Deletes the oldest ended Reloads beyond `revisionHistoryLimit`. The limit applies to each outcome, and to rollouts
 * that keep the revision, separately. So many renewals cannot push out the revisions that a person may want to go back to.
 * A Reload stays while a pod runs its revision. It also stays while the revision is quarantined, because it explains the failure.
 */
export async function collectReloads(
  observed: Observed,
  policy: ReloadPolicy,
  context: ReportContext,
): Promise<void> {
  const { namespace } = policy.metadata;
  const { revisionHistoryLimit } = policy.spec;
  const ended = reloadsOf(policy, context.reloads.list(namespace)).filter(
    ({ status }) => status?.outcome !== undefined,
  );
  const byOutcome = Map.groupBy(
    ended,
    (reload) => `${reload.status?.outcome} ${reload.spec.revision === reload.spec.from}`,
  );
  const isQuarantined = (reload: Reload) =>
    policy.status?.quarantined?.some(({ rollout }) => rollout === reload.spec.rollout) === true;
  const overLimit = [...byOutcome.values()]
    .flatMap((reloads) => reloads.toSorted((a, b) => byAge(b, a)).slice(revisionHistoryLimit))
    .filter((reload) => reload.metadata.deletionTimestamp === undefined && !isQuarantined(reload));
  if (overLimit.length === 0) return;
  const running = new Set(
    [...observed.addresses.values()].flatMap(
      (address) => context.link.report(address)?.running?.revision ?? [],
    ),
  );
  // The policy's status lists the sources of these two revisions, so they do not need their Reload.
  const currentRevisions = [policy.status?.stableRevision, policy.status?.candidateRevision];
  for (const { metadata, spec } of overLimit) {
    if (running.has(spec.revision) && !currentRevisions.includes(spec.revision)) continue;
    await context.kube.remove(reloadsAt(namespace, metadata.name));
    context.cache.reloads.written.delete(metadata.uid);
  }
}

type CleanupContext = Pick<
  ReportContext,
  | 'kube'
  | 'sees'
  | 'policies'
  | 'reloads'
  | 'requests'
  | 'pods'
  | 'revisions'
  | 'lead'
  | 'log'
  | 'now'
>;

/**
 * Deletes the revisions, `<source>-stable` objects and Reloads of a policy that has left: `mode: Leave` is set, and no pod depends on it.
 * For the last policy of a namespace, it also deletes the objects that earlier policies left behind.
 * Returns false if it must be called again, because a pod still refers to one of the objects.
 */
export async function forgetKept(policy: ReloadPolicy, context: CleanupContext): Promise<boolean> {
  const { namespace, name, uid } = policy.metadata;
  const entries = context.policies.list(namespace);
  // A policy that this version cannot read may name anything.
  if (entries.some(hasUnreadableParts)) return true;
  // Other policies that are leaving do not count. Objects that their pods refer to are protected below.
  const otherPolicies = policiesIn(entries).filter(
    (other) => other.metadata.uid !== uid && !isLeaving(other),
  );
  const isLastPolicy = otherPolicies.length === 0;
  const usedByOthers = new Set(otherPolicies.flatMap((other) => keptFor(other, context)));
  const ownObjects = new Set(keptFor(policy, context));
  const candidates = isLastPolicy
    ? [
        ...ownObjects,
        ...(await listLabelledObjects(namespace, context)),
        `ConfigMap/${CA_CONFIG_MAP}`,
      ]
    : ownObjects;
  const usedByWatchedPods = new Set(
    context.pods
      .list(namespace)
      .flatMap(({ phase, refersTo = [] }) => (phase === 'ended' ? [] : refersTo)),
  );
  /** Pods are listed only if an object may be deleted, because this runs every two seconds while pods terminate. */
  let mounted: ReadonlySet<string> | null = null;
  let areOwnObjectsGone = true;
  for (const ref of new Set(candidates)) {
    const [kind, object] = ref.split('/') as [SourceKind, string];
    if (usedByOthers.has(ref) || (kind === 'Secret' && !context.sees.secrets(namespace))) continue;
    const path = sourcePath(kind, namespace, object);
    const found = await context.kube.get<SourceData>(path);
    if (found === null || !isOurs(kind, found)) continue;
    if (!context.lead.isLeading()) return false;
    if (!usedByWatchedPods.has(ref))
      mounted ??= await mountedIn(namespace, new Set(candidates), context);
    // Pods of a deleted policy may still use objects that are not this policy's. This policy does not wait for those pods.
    if (usedByWatchedPods.has(ref) || mounted?.has(ref)) areOwnObjectsGone &&= !ownObjects.has(ref);
    else await context.kube.remove(path, { preconditions: { uid: found.metadata.uid } });
  }
  if (!areOwnObjectsGone) return false;
  await deleteReloads();
  await deleteRequests();
  context.log.info(
    { namespace, policy: name },
    'the policy has left: what was kept for it is deleted',
  );
  return true;

  /** The last policy also cleans up after policies that no longer exist. */
  function isObsolete({ spec }: Reload | ReloadRequest): boolean {
    if (spec.policy === name) return true;
    return (
      isLastPolicy && !policiesIn(entries).some(({ metadata }) => metadata.name === spec.policy)
    );
  }

  async function deleteRequests(): Promise<void> {
    for (const request of context.requests.list(namespace).filter(isObsolete)) {
      // The operator may delete only requests that have been answered.
      if (isOpen(request)) await writeAnswer(request, { refused: 'the policy has left' }, context);
      await context.kube.remove(requestsAt(namespace, request.metadata.name));
    }
  }

  async function deleteReloads(): Promise<void> {
    for (const { metadata, status } of context.reloads.list(namespace).filter(isObsolete)) {
      // The operator may delete only Reloads that have ended. A policy can leave in the middle of a rollout.
      if (status?.outcome === undefined)
        await context.kube.patch(
          reloadsAt(namespace, metadata.name, 'status'),
          { status: { outcome: 'Superseded' } },
          'merge',
        );
      await context.kube.remove(reloadsAt(namespace, metadata.name));
    }
  }

  /** The name is not enough, because a user may have created an object with such a name. */
  function isOurs(kind: SourceKind, object: SourceData): boolean {
    const { name: objectName, labels } = object.metadata;
    if (objectName === CA_CONFIG_MAP || context.revisions.isKept(kind, object)) return true;
    return (
      labels?.[COPY_LABEL] === 'stable' && POLICY_LABEL in labels && objectName.endsWith('-stable')
    );
  }
}

/** All objects of the namespace that have COPY_LABEL, as `Kind/name`. */
async function listLabelledObjects(
  namespace: string,
  { kube, sees }: CleanupContext,
): Promise<readonly string[]> {
  const names: string[] = [];
  const options = { query: { labelSelector: COPY_LABEL }, metadataOnly: true };
  for (const kind of sees.secrets(namespace)
    ? (['ConfigMap', 'Secret'] as const)
    : (['ConfigMap'] as const))
    for await (const { items } of listInPages<StoredCopy>(
      kube,
      sourcePath(kind, namespace),
      PAGE_SIZE,
      options,
    ))
      names.push(...items.map(({ metadata }) => `${kind}/${metadata.name}`));
  return names;
}

/** The objects that are kept for the policy, such as `ConfigMap/web-config-3f2a9c01d2e4b6a8`. */
function keptFor(
  policy: ReloadPolicy,
  { reloads }: Pick<ReportContext, 'reloads'>,
): readonly string[] {
  const revisions = sourcesNamedBy(
    [policy],
    reloadsOf(policy, reloads.list(policy.metadata.namespace)),
  );
  return [
    ...copyNames(revisions),
    ...[...revisions, ...sourcesOfPolicy(policy)].flatMap(({ kind, name }) =>
      [stableName(name), stableNameFor(name, policy.metadata.name)].map(
        (stable) => `${kind}/${stable}`,
      ),
    ),
  ];
}
