/**
 * Finds the stable revision of a policy that was created again, or restored from a backup. Such a
 * policy has lost its status, and its live sources may contain an edit that was refused. Two
 * records remain: the `<source>-stable` objects, and the immutable copies that pods are pinned to.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOf } from '../../../crds/source.ts';
import {
  findSource,
  type RevisionContent,
  revisionOf,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { digestIn, indexReferences, type SourceRef } from '../../../lib/sources/revisions.ts';
import type { StoredStable } from '../../../lib/sources/stable.ts';
import type { LiveHold } from '../../../lib/sources/stable-record.ts';
import { Problem } from '../../../lib/text/problem.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { ObserveContext } from '../observe-context.ts';
import { copyOf } from '../pods/pinned-copies.ts';
import { hasOurSidecar, isAlive, selectedPods } from '../pods/selected-pods.ts';
import { ownerOf, withKnownContent } from './derived-revisions.ts';

type EarlierStable = {
  readonly content: RevisionContent;
  /** Why the live content was kept from the pods, if the record says so. */
  readonly hold: LiveHold | null;
  /**
   * The sources whose stable value was still in use beside their present one, if the record says
   * so.
   */
  readonly stillValid?: readonly SourceRef[];
};

/**
 * Looks for the earlier content of the sources that `stable` lacks: in `<source>-stable`, or else
 * in the copies that pods are pinned to. plan/steps/new-workload.ts decides whether a new workload
 * gets the result. Returns a problem if Ready pods are pinned to content that cannot be read.
 */
export async function findEarlierStable(
  policy: ReloadPolicy,
  read: Reading,
  stable: RevisionContent | undefined,
  context: ObserveContext,
): Promise<EarlierStable | Problem | null> {
  const { namespace } = policy.metadata;
  const isPinning = policy.spec.handle.restart !== undefined;
  const live = read.kind === 'present' ? read.revision.sources : [];
  const added = live.filter((source) => findSource(stable?.sources, source) === undefined);
  const hasStable = policy.status?.stableRevision !== undefined;
  const hasNewSources = isPinning && stable !== undefined && added.length > 0;
  if (hasStable && !hasNewSources) return null;

  const pods = selectedPods(policy, context.pods.list(namespace)).filter(isAlive);
  const pinned = isPinning ? await loadPinned(namespace, added, pods, context) : [];
  const hasPins = pinned instanceof Problem || pinned.length > 0;
  const isInUse = isPinning ? hasPins : pods.some((pod) => hasEarlierSidecar(pod, policy));
  const standIns = pinned instanceof Problem ? [] : withKnownContent(live, pinned);
  const recorded = await loadRecorded(policy, read, { isInUse, standIns }, context);
  if (recorded !== null) {
    if (stable === undefined) return recorded;
    const known = recorded.content.sources.filter(({ digest }) => digest !== null);
    return { ...recorded, content: revisionOf(withKnownContent(live, known)) };
  }
  if (pinned instanceof Problem) return pinned;
  return hasPins ? { content: revisionOf(withKnownContent(live, pinned)), hold: null } : null;
}

/** The pod runs our sidecar, or got it before this policy existed. */
function hasEarlierSidecar(pod: Pod, { metadata }: ReloadPolicy): boolean {
  if (!hasOurSidecar(pod)) return false;
  return pod.phase === 'Running' || pod.bornAt <= Date.parse(metadata.creationTimestamp ?? '');
}

/**
 * Loads `<source>-stable`. Null if there is none, or if it is only the leftover of a deleted app.
 */
async function loadRecorded(
  policy: ReloadPolicy,
  read: Reading,
  { isInUse, standIns }: { readonly isInUse: boolean; readonly standIns: readonly SourceContent[] },
  context: ObserveContext,
): Promise<EarlierStable | null> {
  const sources = sourcesOf(policy.spec.sources);
  const stored = await context.revisions.loadStable(ownerOf(policy, context), sources, standIns);
  if (stored === null) return null;
  const { namespace } = policy.metadata;
  const { hold, revoked, hasOtherKey } = stored;
  const original = await loadWithRevoked(namespace, stored, context);
  // Running pods must not get the replacement of a revoked value without a rollout.
  if (original === null && isInUse) return null;
  const content = original ?? stored.content;
  const live = read.kind === 'present' ? read.revision.sources : [];
  const unedited = await listUnedited(namespace, live, stored, context);
  const isUnedited = unedited.length === live.length;
  const stillValid = unedited.filter((source) => findSource(revoked, source) === undefined);
  // The sources have changed since the record was written, so its `hold` is about other content.
  // The record still counts if pods depend on it, or if it was restored from another installation
  // (`hasOtherKey`). Otherwise it is the leftover of a deleted app.
  if (!isUnedited) return isInUse || hasOtherKey ? { content, stillValid, hold: null } : null;
  // Another cluster may give the same pod spec other defaults, and so another digest.
  const hasForeignSpecs = hasOtherKey && hold?.kind === 'refused';
  return { content, stillValid, hold: hasForeignSpecs ? { ...hold, specs: [] } : hold };
}

/**
 * The revision that was stable, with its revoked values. Null if the copy of such a value is gone.
 */
async function loadWithRevoked(
  namespace: string,
  { content, revoked }: StoredStable,
  { revisions }: ObserveContext,
): Promise<RevisionContent | null> {
  if (revoked.length === 0) return content;
  const sources: SourceContent[] = [];
  for (const source of content.sources) {
    const ref = findSource(revoked, source);
    const original = ref === undefined ? source : await revisions.loadPin(namespace, ref);
    if (original === null) return null;
    sources.push(original);
  }
  return revisionOf(sources);
}

/**
 * The sources that have the content that they had when `<source>-stable` was written. Another
 * installation computes digests with another secret key. To compare such a digest, we read the copy
 * that it names, and compute our own digest of that copy.
 */
async function listUnedited(
  namespace: string,
  live: readonly SourceContent[],
  stored: StoredStable,
  context: ObserveContext,
): Promise<readonly SourceContent[]> {
  const unedited: SourceContent[] = [];
  for (const source of live) {
    const recorded = stored.live.get(`${source.kind}/${source.name}`) ?? null;
    const copy = copyOf({ ...source, digest: recorded });
    const ownDigest = stored.hasOtherKey
      ? digestIn(await context.revisions.withOwnDigest(namespace, copy))
      : recorded;
    if (source.digest === ownDigest) unedited.push(source);
  }
  return unedited;
}

/**
 * Loads the copy of each source that most serving pods are pinned to. In a tie, a possible canary
 * loses: the pod that has the source's present content, or else the newer one.
 */
async function loadPinned(
  namespace: string,
  sources: readonly SourceContent[],
  pods: readonly Pod[],
  { revisions }: ObserveContext,
): Promise<readonly SourceContent[] | Problem> {
  const serving = pods.filter(({ readySince }) => readySince !== undefined);
  const refs = (serving.length > 0 ? serving : pods)
    .toSorted((a, b) => a.bornAt - b.bornAt)
    .flatMap(({ refersTo = [] }) => refersTo);
  const { pinsOf } = indexReferences(refs);
  const found: SourceContent[] = [];
  for (const source of sources) {
    const isPresent = (it: string) => Number(digestIn(it) === source.digest);
    const pin = mostFrequent(pinsOf(source).toSorted((a, b) => isPresent(a) - isPresent(b)));
    if (pin === undefined) continue;
    const digest = digestIn(pin);
    const copy =
      digest === source.digest ? source : await revisions.loadPin(namespace, { ...source, digest });
    if (copy !== null) found.push(copy);
    else if (serving.length > 0)
      return new Problem(
        `pods are pinned to ${pin.replace('/', ' ')}, which is gone: restore it, or delete these pods`,
      );
  }
  return found;
}

/** In a tie, the value that appears first wins. */
function mostFrequent(values: Iterable<string>): string | undefined {
  const groups = [...Map.groupBy(values, (value) => value).values()];
  const [largest] = groups.toSorted((a, b) => b.length - a.length);
  return largest?.[0];
}
