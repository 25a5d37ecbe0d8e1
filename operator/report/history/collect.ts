/**
 * Garbage collection. The operator stores ("keeps") an immutable copy of a ConfigMap or Secret for
 * each revision, and a `<source>-stable` copy on which sidecars start. This file deletes the copies
 * that are no longer needed. See docs/design/decisions/0020-copies-go-when-nobody-needs-them.md.
 */

import { isRefused } from '../../../lib/kube/errors.ts';
import { BY_NAMESPACE, createQueue, type Queue, type Time } from '../../../lib/kube/queue.ts';
import { isGeneratedName } from '../../../lib/policy/protection.ts';
import type { SourceKind } from '../../../lib/sources/content.ts';
import {
  COPY_LABEL,
  isPinOf,
  isStableCopy,
  isStableOf,
  SOURCE_ANNOTATION,
  stableName,
} from '../../../lib/sources/revisions.ts';
import { kinds, type SourceData, sourcePath } from '../../../lib/sources/source-kinds.ts';
import { POLICY_LABEL } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { watchedNamespaces } from '../../observe/installation/rights.ts';
import type { ReportContext } from '../report-context.ts';
import {
  copyNames,
  listCopies,
  mountedIn,
  neededByPolicies,
  offeredIn,
  recordedIn,
  type StoredCopy,
  sourcesNamedBy,
  undoneIn,
  watchedReferencesIn,
} from './copy-references.ts';
import { findOutdatedLabels, relabelCopies } from './relabel-copies.ts';

/** A sweep of all namespaces finds the copies that no change has pointed to. */
const SWEEP_MS = 600_000;
const FIRST_SWEEP_MS = 30_000;
/**
 * The sweep's key in the queue. The sweep writes nothing, and adds keys such as `shop/Secret`. All
 * other keys are namespaces.
 */
const SWEEP = '*';
/** Changes within this time share one collection. */
const DEBOUNCE_MS = 2_000;

/**
 * A copy stays this long after the webhook could last pin a pod to it. Such a pod may not be stored
 * yet: the API server ends a create request after 34 s, and the webhook's watch may lag.
 */
export const ADMISSION_MS = 40_000;

/** A restore creates the copies first. Their pods and policies get this long to follow. */
const MIN_AGE_MS = 600_000;

const KINDS = ['Secret', 'ConfigMap'] as const;

/** Asks for another collection of the namespace, because a copy may be deleted after that time. */
type Requeue = (namespace: string, afterMs: number) => void;

export function createCollector(context: ReportContext, time?: Time) {
  const queue: Queue = createQueue({
    ...BY_NAMESPACE,
    time,
    work: async (key): Promise<void> => {
      if (key === SWEEP) {
        await collectRevisions(context, (namespace, kind) => queue.add(`${namespace}/${kind}`));
        return queue.addAfter(SWEEP, SWEEP_MS);
      }
      const [namespace = '', sweptKind] = key.split('/');
      const kind = KINDS.find((it) => it === sweptKind);
      if (kind === undefined) await collectNamespace(namespace, context, queue.addAfter);
      else await collectFrom(namespace, { kind, requeue: queue.addAfter, isSweep: true }, context);
    },
    onError: (_, error, retryMs) =>
      context.log.warn(
        { message: String(error), retryInMs: Math.round(retryMs) },
        'unused revisions could not be deleted yet',
      ),
  });
  queue.addAfter(SWEEP, FIRST_SWEEP_MS);
  const schedule = (namespace: string): void => queue.addAfter(namespace, DEBOUNCE_MS);
  return {
    /** Call this when the namespace may need fewer copies than before. */
    schedule,
    podGone: ({ namespace, refersTo = [] }: Pod): void => {
      if (refersTo.some((ref) => context.cache.unneededCopies.get(`${namespace}/${ref}`)))
        schedule(namespace);
    },
    stop: queue.stop,
  };
}

/**
 * Calls `collect` for each namespace that has a copy to delete or to relabel. Throws if the API
 * server does not answer.
 */
export async function collectRevisions(
  context: ReportContext,
  collect = (namespace: string, kind: SourceKind): Promise<void> | void =>
    collectFrom(namespace, { kind, requeue: () => {}, isSweep: true }, context),
): Promise<void> {
  forgetDeletedReloads(context);
  for (const kind of KINDS) {
    const bound = kind === 'Secret' ? context.sees.boundNamespaces() : [];
    const found = new Set<string>();
    for (const scope of [...watchedNamespaces(context.rights, kind), ...bound])
      await eachPage(kind, scope, context, (namespace, copies) => {
        const unused = findUnused(namespace, copies, { kind, isSweep: true }, context);
        const outdated = findOutdatedLabels(namespace, kind, copies, context);
        if (unused.length > 0 || outdated.length > 0) found.add(namespace);
      });
    for (const namespace of found) await collect(namespace, kind);
  }
}

async function collectNamespace(
  namespace: string,
  context: ReportContext,
  requeue: Requeue,
): Promise<void> {
  for (const kind of KINDS)
    if (kind === 'ConfigMap' || context.sees.secrets(namespace))
      await collectFrom(namespace, { kind, requeue, isSweep: false }, context);
}

type Collection = {
  readonly kind: SourceKind;
  readonly requeue: Requeue;
  /** No change has asked for this collection, so a restore may be under way. */
  readonly isSweep: boolean;
};

function collectFrom(namespace: string, collection: Collection, context: ReportContext) {
  return eachPage(collection.kind, namespace, context, async (_, copies) => {
    await relabelCopies(namespace, collection.kind, copies, context);
    await collectIn(namespace, copies, collection, context);
  });
}

/** Visits the copies of each page by namespace. `scope` is a namespace, or null for all. */
async function eachPage(
  kind: SourceKind,
  scope: string | null,
  context: ReportContext,
  visit: (namespace: string, copies: readonly StoredCopy[]) => Promise<void> | void,
): Promise<void> {
  const selector = `${COPY_LABEL} in (revision,stable)`;
  try {
    for await (const page of listCopies(context.kube, kind, scope, selector)) {
      const byNamespace = Map.groupBy(page.items, ({ metadata }) => metadata.namespace);
      for (const [namespace, copies] of byNamespace) await visit(namespace, copies);
      if (!context.lead.isLeading()) return;
    }
  } catch (error) {
    // A namespace whose Role is gone does not stop the others.
    if (scope === null || !isRefused(error)) throw error;
  }
}

/** Drops the cached status of Reloads that were deleted. */
function forgetDeletedReloads({ reloads, cache }: ReportContext): void {
  const existingUids = new Set(reloads.list().map(({ metadata }) => metadata.uid));
  for (const uid of cache.reloads.written.keys())
    if (!existingUids.has(uid)) cache.reloads.written.delete(uid);
}

/**
 * Deletes the unused objects among `copies`. The cheapest checks come first: references in memory,
 * then each object, then the pods.
 */
async function collectIn(
  namespace: string,
  copies: readonly StoredCopy[],
  collection: Collection,
  context: ReportContext,
): Promise<void> {
  const { kind, requeue } = collection;
  const orphans: StoredCopy[] = [];
  for (const copy of findUnused(namespace, copies, collection, context)) {
    const waitMs = admissionLeftMs(kind, copy, context);
    if (waitMs > 0) {
      requeue(namespace, waitMs);
      continue;
    }
    const object = await context.kube.get<SourceData>(
      sourcePath(kind, namespace, copy.metadata.name),
    );
    if (object !== null && (await isOrphan(kind, object, context)))
      orphans.push({ metadata: object.metadata });
  }
  // A list of pods is expensive, and often there is nothing to delete.
  if (orphans.length > 0) await deleteUnlessInUse(namespace, orphans, collection, context);
}

/** The copies that nothing in the leader's memory refers to. This sends no request. */
function findUnused(
  namespace: string,
  copies: readonly StoredCopy[],
  { kind, isSweep }: Omit<Collection, 'requeue'>,
  context: ReportContext,
): readonly StoredCopy[] {
  const mayBeRestoring = isSweep && context.policies.list(namespace).length === 0;
  const examined = mayBeRestoring ? copies.filter((copy) => !isYoung(copy, context)) : copies;
  const unneeded = noteUnneeded(namespace, kind, examined, context);
  if (unneeded.length === 0) return [];
  const ofPods = watchedReferencesIn(namespace, context);
  const unused = unneeded.filter(({ metadata }) => !ofPods.has(`${kind}/${metadata.name}`));
  return kind === 'Secret' ? unused : withoutHistory(namespace, unused, context);
}

/** Returns the copies that no policy needs, and remembers since when. */
function noteUnneeded(
  namespace: string,
  kind: SourceKind,
  copies: readonly StoredCopy[],
  context: ReportContext,
): readonly StoredCopy[] {
  const { unneededCopies } = context.cache;
  const isNeeded = neededByPolicies(namespace, kind, context);
  const offered = offeredIn(namespace, context);
  const { needed = [], unneeded = [] } = Object.groupBy(copies, (copy) =>
    isNeeded(copy) ? 'needed' : 'unneeded',
  );
  for (const copy of needed) unneededCopies.delete(keyOfCopy(kind, copy));
  for (const copy of unneeded) {
    const { name, uid } = copy.metadata;
    const key = keyOfCopy(kind, copy);
    // The leader's offer to the webhook lags behind the status while reconciles fail.
    if (offered.has(`${kind}/${name}`)) unneededCopies.delete(key);
    else if (unneededCopies.get(key)?.uid !== uid)
      unneededCopies.set(key, { uid, since: context.now() }, Infinity);
  }
  return unneeded;
}

/** How much longer a pod that is pinned to the copy may be on its way through admission. */
function admissionLeftMs(
  kind: SourceKind,
  copy: StoredCopy,
  { cache, now }: ReportContext,
): number {
  const since = cache.unneededCopies.get(keyOfCopy(kind, copy))?.since ?? now();
  return since + ADMISSION_MS - now();
}

/**
 * ConfigMaps stay for an undo while a Reload names them. The Reload of a young copy may not be
 * known yet. The oldest of them give way to a quota, unless an approval depends on them.
 */
function withoutHistory(
  namespace: string,
  copies: readonly StoredCopy[],
  context: ReportContext,
): readonly StoredCopy[] {
  const namedByReloads = new Set(copyNames(sourcesNamedBy([], context.reloads.list(namespace))));
  const isHistory = (copy: StoredCopy) =>
    !isStableCopy(copy) &&
    (namedByReloads.has(`ConfigMap/${copy.metadata.name}`) || isYoung(copy, context));
  const others = copies.filter((copy) => !isHistory(copy));
  const excess = Math.max(0, ...context.quotas.list(namespace).map((it) => it.excessConfigMaps));
  const undone = undoneIn(namespace, context);
  const oldestFirst = copies
    .filter((copy) => isHistory(copy) && !undone.has(`ConfigMap/${copy.metadata.name}`))
    .toSorted((a, b) => createdAt(a) - createdAt(b));
  return [...others, ...oldestFirst.slice(0, excess)];
}

/** The watches may lag, so the API server is asked for the pods and policies. */
async function deleteUnlessInUse(
  namespace: string,
  orphans: readonly StoredCopy[],
  { kind, requeue }: Collection,
  context: ReportContext,
): Promise<void> {
  const refs = new Set(orphans.map(({ metadata }) => `${kind}/${metadata.name}`));
  const mounted = await mountedIn(namespace, refs, context);
  const inUse = mounted.union(await recordedIn(namespace, refs, context));
  for (const copy of orphans) {
    const { name, uid, resourceVersion } = copy.metadata;
    // A reconcile may have started to use the copy meanwhile.
    const isNeededAgain =
      admissionLeftMs(kind, copy, context) > 0 || neededByPolicies(namespace, kind, context)(copy);
    if (inUse.has(`${kind}/${name}`) || isNeededAgain || !context.lead.isLeading()) continue;
    const deletion = context.kube.remove(sourcePath(kind, namespace, name), {
      preconditions: { uid, resourceVersion },
    });
    context.revisions.noteDeletion(kind, namespace, name, deletion);
    await deletion;
    context.cache.unneededCopies.delete(keyOfCopy(kind, copy));
    // `<source>-stable` has kept the revision with the same content.
    if (isStableCopy(copy)) requeue(namespace, DEBOUNCE_MS);
    context.log.info({ namespace, kind, name }, 'an unused revision was deleted');
  }
}

/**
 * Whether the operator made the object, and no policy could start from it later. The label is not
 * enough.
 */
async function isOrphan(
  kind: SourceKind,
  object: SourceData,
  context: ReportContext,
): Promise<boolean> {
  if (isStableCopy(object)) return await isLeftover(kind, object, context);
  if (!context.revisions.isKept(kind, object) && !isLeftByRestore(object, context)) return false;
  // The policy of a `<source>-stable` with this content may be created again.
  const { namespace, name } = object.metadata;
  const source = name.replace(/-[0-9a-f]{16}$/, '');
  const stable = await context.kube.get<SourceData>(
    sourcePath(kind, namespace, stableName(source)),
  );
  return stable === null || !isPartOf(kind, object, stable) || !isPartOf(kind, stable, object);
}

/** A restored copy cannot be checked against its digest, so it must have all our other marks. */
function isLeftByRestore(copy: SourceData, context: ReportContext): boolean {
  const { namespace, name, annotations } = copy.metadata;
  const source = annotations?.[SOURCE_ANNOTATION];
  if (source === undefined || !isPinOf(source, name) || copy.immutable !== true) return false;
  return context.revisions.hasOtherKey(namespace, copy) && !isYoung(copy, context);
}

/**
 * A written policy that was deleted may be created again. So its `<source>-stable` stays while the
 * source exists, but never with a value that the Secret no longer has.
 */
async function isLeftover(
  kind: SourceKind,
  copy: SourceData,
  { kube, policies }: ReportContext,
): Promise<boolean> {
  const { namespace, name, labels, annotations } = copy.metadata;
  const sourceName = annotations?.[SOURCE_ANNOTATION];
  if (sourceName === undefined || !isStableOf(sourceName, name)) return false;
  const policy = labels?.[POLICY_LABEL] ?? '';
  const mayComeBack =
    !isGeneratedName(policy) && policies.get(`${namespace}/${policy}`) === undefined;
  if (!mayComeBack) return true;
  const source = await kube.get<SourceData>(sourcePath(kind, namespace, sourceName));
  return source === null || (kind === 'Secret' && !isPartOf(kind, copy, source));
}

/** Whether `whole` has each key of `part`, with the same value. */
function isPartOf(kind: SourceKind, part: SourceData, whole: SourceData): boolean {
  const { filesOf } = kinds[kind];
  const bytesByKey = new Map(filesOf(whole).map(({ key, bytes }) => [key, bytes]));
  return filesOf(part).every(({ key, bytes }) => bytesByKey.get(key)?.equals(bytes) === true);
}

function isYoung(copy: StoredCopy, { now }: ReportContext): boolean {
  return now() < createdAt(copy) + MIN_AGE_MS;
}

function createdAt({ metadata }: StoredCopy): number {
  return Date.parse(metadata.creationTimestamp ?? '');
}

function keyOfCopy(kind: SourceKind, { metadata }: StoredCopy): string {
  return `${metadata.namespace}/${kind}/${metadata.name}`;
}
