/**
 * Garbage collection. The operator stores ("keeps") an immutable copy of a ConfigMap or Secret for
 * each revision, and a `<source>-stable` copy on which pods start. This file periodically deletes
 * the copies that are no longer needed.
 */

import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import { isRefused } from '../../../lib/kube/errors.ts';
import { listInPages, pathIn } from '../../../lib/kube/client.ts';
import { watchedNamespaces } from '../../observe/rights.ts';
import type { SourceFile, SourceKind } from '../../../lib/sources/content.ts';
import { kinds, type SourceData, sourcePath } from '../../../lib/sources/source-kinds.ts';
import {
  isStableOf,
  COPY_LABEL,
  SOURCE_ANNOTATION,
  type SourceRef,
  stableName,
} from '../../../lib/sources/revisions.ts';
import type { ReportContext } from '../report-context.ts';
import { isGeneratedName } from '../../../lib/policy/protection.ts';
import { POLICY_LABEL } from '../../../lib/kube/pod-marks.ts';
import { hasUnreadableParts, policiesIn } from '../../../lib/policy/read-policy.ts';
import {
  COPIES_PER_PAGE,
  copyNames,
  mountedIn,
  recordedIn,
  sourcesNamedBy,
  type StoredCopy,
} from './copy-references.ts';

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
  for await (const page of listInPages<StoredCopy>(context.kube, path, COPIES_PER_PAGE, options)) {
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
  const keys = new Set(orphans.map(({ name }) => `${kind}/${name}`));
  const mounted = await mountedIn(namespace, keys, context);
  const inUse = mounted.union(await recordedIn(namespace, keys, context));
  for (const { name, uid, resourceVersion } of orphans) {
    if (inUse.has(`${kind}/${name}`)) continue;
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
