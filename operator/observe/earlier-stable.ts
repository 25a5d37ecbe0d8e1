/**
 * Finds what was stable before the policy lost its status: it was deleted and created again, or restored from a backup.
 * The live content is no answer, because it may be an edit that was refused.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { sourcesOfOlder } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { type RevisionContent, revisionOf, type SourceContent, findSource } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { digestIn, indexReferences, isPin, pinnedName } from '../../lib/sources/revisions.ts';
import type { StableOwner, StoredStable } from '../../lib/sources/stable.ts';
import type { Millis } from '../plan/policy.ts';
import { INITIAL_PROGRESS, isQuarantined, type Progress } from '../plan/progress.ts';
import type { Context } from '../runtime/context.ts';
import { withKnownContent } from './derived-revisions.ts';
import { isAlive, selectedPods } from './selected-pods.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';

/** `isLiveRefused`: the live content was in quarantine. */
export type EarlierStable = { readonly content: RevisionContent; readonly isLiveRefused: boolean };

/**
 * Looks for the earlier content of the sources that `stable` lacks: in `<source>-stable`, or else in the copies that pods are pinned to.
 * Returns null if there is none, and a message if Ready pods are pinned to content that cannot be read.
 */
export async function findEarlierStable(
  policy: ReloadPolicy,
  read: Reading,
  stable: RevisionContent | undefined,
  context: Context,
): Promise<EarlierStable | string | null> {
  const { namespace, creationTimestamp = '' } = policy.metadata;
  const isPinning = policy.spec.handle.restart !== undefined;
  const live = read.kind === 'present' ? read.revision.sources : [];
  const added = live.filter((source) => findSource(stable?.sources, source) === undefined);
  if (policy.status?.stableRevision !== undefined && (!isPinning || stable === undefined || added.length === 0)) return null;

  const pods = selectedPods(policy, context.pods.list(namespace)).filter(isAlive);
  const pinned = isPinning ? await loadPinned(namespace, added, pods, context) : [];
  const isNotRenewed = ({ kind, name }: Source) => !read.renewed?.some(({ source }) => source === `${kind}/${name}`);
  const stored = await context.revisions.loadStable(ownerOf(policy, context), sourcesOf(policy.spec.sources).filter(isNotRenewed));
  const hasOurSidecar = ({ managed, sidecars, phase, bornAt }: Pod) =>
    (managed || sidecars !== undefined) && (phase === 'Running' || bornAt <= Date.parse(creationTimestamp));
  const isInUse = isPinning ? pinned.length > 0 : pods.some(hasOurSidecar);
  // `<source>-stable` records the live content of its time. If that is still the live content, nothing was edited since.
  const isLiveAsRecorded = stored !== null && (await matchesRecord(namespace, live, stored, context));
  // An app that was deleted and made again has no pod to protect, and has newer content. Then `<source>-stable` is only a leftover.
  if (stored !== null && (isInUse || isLiveAsRecorded || stored.hasOtherKey)) {
    const known = stored.content.sources.filter(({ digest }) => digest !== null);
    const content = stable === undefined ? stored.content : revisionOf(withKnownContent(live, known));
    return { content, isLiveRefused: isLiveAsRecorded && stored.isLiveRefused };
  }
  if (typeof pinned === 'string') return pinned;
  return pinned.length === 0 ? null : { content: revisionOf(withKnownContent(live, pinned)), isLiveRefused: false };
}

/** Puts the live content into quarantine again, if it was there before. */
export function withEarlierRefusal(
  progress: Progress | null,
  earlier: EarlierStable | null,
  reading: Reading,
  at: Millis,
): Progress | null {
  const before = progress ?? INITIAL_PROGRESS;
  if (!earlier?.isLiveRefused || reading.kind !== 'present' || isQuarantined(before, reading.revision.name)) return progress;
  const failure = { reason: 'GateFailed', message: 'it was refused before the policy was restored or created again' } as const;
  return { ...before, quarantined: [...before.quarantined, { ...failure, revision: reading.revision.name, at, rollout: 0 }] };
}

/** Whether the sources have the content that they had when `<source>-stable` was written. Digests of another key are compared through their copies. */
async function matchesRecord(namespace: string, live: readonly SourceContent[], stored: StoredStable, context: Context): Promise<boolean> {
  for (const source of live) {
    const recorded = stored.live.get(`${source.kind}/${source.name}`) ?? null;
    const copy = `${source.kind}/${pinnedName(source.name, recorded)}`;
    if (source.digest !== (stored.hasOtherKey ? digestIn(await context.revisions.withOwnDigest(namespace, copy)) : recorded)) return false;
  }
  return true;
}

/** Loads the copy of each source that most serving pods are pinned to. In a tie the older pod wins, because the newer one may be the canary of a bad edit. */
async function loadPinned(
  namespace: string,
  sources: readonly SourceContent[],
  pods: readonly Pod[],
  { revisions }: Context,
): Promise<readonly SourceContent[] | string> {
  const serving = pods.filter(({ readySince }) => readySince !== undefined);
  const refs = (serving.length > 0 ? serving : pods).toSorted((a, b) => a.bornAt - b.bornAt).flatMap(({ refersTo = [] }) => refersTo);
  const { pinsOf } = indexReferences(refs);
  const found: SourceContent[] = [];
  for (const source of sources) {
    const [pin] = [...Map.groupBy(pinsOf(source), (ref) => ref).values()].toSorted((a, b) => b.length - a.length)[0] ?? [];
    if (pin === undefined) continue;
    const digest = digestIn(pin);
    const copy = digest === source.digest ? source : await revisions.loadPin(namespace, { ...source, digest });
    if (copy !== null) found.push(copy);
    else if (serving.length > 0) return `pods are pinned to ${pin.replace('/', ' ')}, which is gone: restore it, or delete these pods`;
  }
  return found;
}

/** Restored pods may be pinned to copies that another digest key named. With our names for the same content, they count as up to date and are not replaced. */
export async function withOwnDigests(namespace: string, pods: readonly Pod[], { revisions }: Context): Promise<readonly Pod[]> {
  const renamed = new Map<string, string>();
  for (const ref of new Set([...new Set(pods.map(({ refersTo }) => refersTo))].flatMap((refs) => refs?.filter(isPin) ?? []))) {
    const own = await revisions.withOwnDigest(namespace, ref);
    if (own !== ref) renamed.set(ref, own);
  }
  if (renamed.size === 0) return pods;
  return pods.map((pod) => ({ ...pod, refersTo: (pod.refersTo ?? []).map((ref) => renamed.get(ref) ?? ref) }));
}

/** Describes the policy as the owner of its `<source>-stable` objects. */
export function ownerOf(policy: ReloadPolicy, { policies }: Pick<Context, 'policies'>): StableOwner {
  const { namespace, name } = policy.metadata;
  const others = policiesIn(policies.list(namespace));
  const isGone = (policyName: string) => !others.some(({ metadata }) => metadata.name === policyName);
  let olderPoliciesSources: ReadonlySet<string> | undefined;
  const isSecondOn: StableOwner['isSecondOn'] = (source) =>
    (olderPoliciesSources ??= sourcesOfOlder(policy, others)).has(`${source.kind}/${source.name}`);
  return { namespace, policy: name, isSecondOn, isGone };
}
