/** Finds the stable revision of a policy that was created again, or restored from a backup. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import {
  type RevisionContent,
  revisionOf,
  type SourceContent,
  findSource,
} from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { digestIn, indexReferences, pinnedName } from '../../lib/sources/revisions.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { StoredStable } from '../../lib/sources/stable.ts';
import type { Millis } from '../../lib/model/policy.ts';
import { INITIAL_PROGRESS, isQuarantined, type Progress } from '../../lib/model/progress.ts';
import type { ObserveContext } from './observe-context.ts';
import { isAlive, selectedPods } from './selected-pods.ts';
import { ownerOf, withKnownContent } from './derived-revisions.ts';

/** `isLiveRefused`: the live content was in quarantine. */
type EarlierStable = { readonly content: RevisionContent; readonly isLiveRefused: boolean };

/**
 * Looks for the earlier content of the sources that `stable` lacks: in `<source>-stable`, or else in the copies that pods are pinned to.
 * The live content is no answer, because it may be an edit that was refused.
 * Returns null if there is none, and a message if Ready pods are pinned to content that cannot be read.
 */
export async function findEarlierStable(
  policy: ReloadPolicy,
  read: Reading,
  stable: RevisionContent | undefined,
  context: ObserveContext,
): Promise<EarlierStable | string | null> {
  const { namespace, creationTimestamp = '' } = policy.metadata;
  const isPinning = policy.spec.handle.restart !== undefined;
  const live = read.kind === 'present' ? read.revision.sources : [];
  const added = live.filter((source) => findSource(stable?.sources, source) === undefined);
  if (
    policy.status?.stableRevision !== undefined &&
    (!isPinning || stable === undefined || added.length === 0)
  )
    return null;

  const pods = selectedPods(policy, context.pods.list(namespace)).filter(isAlive);
  const pinned = isPinning ? await loadPinned(namespace, added, pods, context) : [];
  const isNotRenewed = ({ kind, name }: Source) =>
    !read.renewed?.some(({ source }) => source === `${kind}/${name}`);
  const stored = await context.revisions.loadStable(
    ownerOf(policy, context),
    sourcesOf(policy.spec.sources).filter(isNotRenewed),
  );
  const hasOurSidecar = ({ managed, sidecars, phase, bornAt }: Pod) =>
    (managed || sidecars !== undefined) &&
    (phase === 'Running' || bornAt <= Date.parse(creationTimestamp));
  const isInUse = isPinning ? pinned.length > 0 : pods.some(hasOurSidecar);
  // `<source>-stable` records the live content of its time. If that is still the live content, nothing was edited since.
  const isLiveAsRecorded =
    stored !== null && (await matchesRecord(namespace, live, stored, context));
  // An app that was deleted and made again has no pod to protect, and has newer content. Then `<source>-stable` is only a leftover.
  if (stored !== null && (isInUse || isLiveAsRecorded || stored.hasOtherKey)) {
    const known = stored.content.sources.filter(({ digest }) => digest !== null);
    const content =
      stable === undefined ? stored.content : revisionOf(withKnownContent(live, known));
    return { content, isLiveRefused: isLiveAsRecorded && stored.isLiveRefused };
  }
  if (typeof pinned === 'string') return pinned;
  return pinned.length === 0
    ? null
    : { content: revisionOf(withKnownContent(live, pinned)), isLiveRefused: false };
}

/** Puts the live content into quarantine again, if it was there before. */
export function withEarlierRefusal(
  progress: Progress | null,
  earlier: EarlierStable | null,
  reading: Reading,
  at: Millis,
) {
  const before = progress ?? INITIAL_PROGRESS;
  if (
    !earlier?.isLiveRefused ||
    reading.kind !== 'present' ||
    isQuarantined(before, reading.revision.name)
  )
    return progress;
  const failure = {
    reason: 'GateFailed',
    message: 'it was refused before the policy was restored or created again',
  } as const;
  return {
    ...before,
    quarantined: [
      ...before.quarantined,
      { ...failure, revision: reading.revision.name, at, rollout: 0 },
    ],
  };
}

/** Whether the sources have the content that they had when `<source>-stable` was written. Digests of another key are compared through their copies. */
async function matchesRecord(
  namespace: string,
  live: readonly SourceContent[],
  stored: StoredStable,
  context: ObserveContext,
): Promise<boolean> {
  for (const source of live) {
    const recorded = stored.live.get(`${source.kind}/${source.name}`) ?? null;
    const copy = `${source.kind}/${pinnedName(source.name, recorded)}`;
    if (
      source.digest !==
      (stored.hasOtherKey
        ? digestIn(await context.revisions.withOwnDigest(namespace, copy))
        : recorded)
    )
      return false;
  }
  return true;
}

/** Loads the copy of each source that most serving pods are pinned to. In a tie the older pod wins, because the newer one may be the canary of a bad edit. */
async function loadPinned(
  namespace: string,
  sources: readonly SourceContent[],
  pods: readonly Pod[],
  { revisions }: ObserveContext,
): Promise<readonly SourceContent[] | string> {
  const serving = pods.filter(({ readySince }) => readySince !== undefined);
  const refs = (serving.length > 0 ? serving : pods)
    .toSorted((a, b) => a.bornAt - b.bornAt)
    .flatMap(({ refersTo = [] }) => refersTo);
  const { pinsOf } = indexReferences(refs);
  const found: SourceContent[] = [];
  for (const source of sources) {
    const [pin] =
      [...Map.groupBy(pinsOf(source), (ref) => ref).values()].toSorted(
        (a, b) => b.length - a.length,
      )[0] ?? [];
    if (pin === undefined) continue;
    const digest = digestIn(pin);
    const copy =
      digest === source.digest ? source : await revisions.loadPin(namespace, { ...source, digest });
    if (copy !== null) found.push(copy);
    else if (serving.length > 0)
      return `pods are pinned to ${pin.replace('/', ' ')}, which is gone: restore it, or delete these pods`;
  }
  return found;
}
