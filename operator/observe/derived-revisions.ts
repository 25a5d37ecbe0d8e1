/**
 * Builds revisions that combine stored content with live content. That is needed in three cases:
 * - The policy's list of sources changed (`regroup`).
 * - A machine renewed a source, such as a certificate (`renewalFirst`).
 * - The policy lost its status: it was created again, or restored from a backup (`findEarlierStable`).
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import {
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
  findSource,
} from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import {
  type SourceRef,
  digestIn,
  indexReferences,
  isPin,
  pinnedName,
} from '../../lib/sources/revisions.ts';
import { type ContentParts, nextContent } from '../plan/pods/renewed.ts';
import { isByPerson } from '../../lib/model/reasons.ts';
import { revisionInStatus } from '../../lib/policy/policy-status.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { sourcesOfOlder } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { StableOwner, StoredStable } from '../../lib/sources/stable.ts';
import type { Millis } from '../../lib/model/policy.ts';
import { INITIAL_PROGRESS, isQuarantined, type Progress } from '../../lib/model/progress.ts';
import type { ObserveContext } from './observe-context.ts';
import { isAlive, selectedPods } from './selected-pods.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';

/**
 * Rebuilds stable and the candidate after the list of sources changed, for a policy that replaces pods. Such a change is no edit and replaces no pod, but the
 * revisions get new names. An added source is taken with its `earlier` content, or else with its live content, because pods read it live. Null if the list is unchanged.
 */
export function regroup(
  policy: ReloadPolicy,
  reading: Reading,
  contents: readonly RevisionContent[],
  earlier: readonly SourceContent[] = [],
) {
  const { status, spec } = policy;
  const active = contents.filter(
    ({ name }) => name === status?.stableRevision || name === status?.candidateRevision,
  );
  const stable = active.find(({ name }) => name === status?.stableRevision);
  if (spec.handle.restart === undefined || reading.kind !== 'present' || stable === undefined)
    return null;
  const { sources } = reading.revision;
  if (
    sources.length === stable.sources.length &&
    sources.every((source) => findSource(stable.sources, source))
  )
    return null;

  const regrouped = new Map(
    active.map((it) => [
      it.name,
      revisionOf(withKnownContent(sources, [...it.sources, ...earlier])),
    ]),
  );
  const revisions = [...new Map([...regrouped.values()].map((it) => [it.content, it])).values()];
  const liveRevision =
    revisions.find(({ content }) => content === reading.revision.content) ?? reading.revision;
  const newNames = new Map<unknown, string>([
    // The sources' revision is renamed too, because it may be rolling out or in quarantine.
    [revisionName(withKnownContent(stable.sources, sources)), liveRevision.name],
    ...[...regrouped].map(
      ([name, rebuilt]) =>
        [
          name,
          revisions.find(({ content }) => content === rebuilt.content)?.name ?? rebuilt.name,
        ] as const,
    ),
  ]);
  // Replaces the old revision names wherever they occur in the status.
  const renamed = JSON.parse(
    JSON.stringify(status),
    (_, value: unknown) => newNames.get(value) ?? value,
  ) as typeof status;
  return {
    /** The policy, with the new revision names in its status. */
    policy: { ...policy, status: { ...renamed, revisions: revisions.map(revisionInStatus) } },
    reading: { ...reading, revision: liveRevision },
    contents: [
      ...revisions,
      ...contents.filter(
        (it) => !active.includes(it) && !revisions.some(({ content }) => content === it.content),
      ),
    ],
  };
}

/** Returns `sources`, each with its content from `known` if `known` has it. */
function withKnownContent(
  sources: readonly SourceContent[],
  known: readonly SourceContent[],
): readonly SourceContent[] {
  return sources.map((source) => findSource(known, source) ?? source);
}

type Next = {
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  /** The reading combines renewed content with the last good edit. */
  readonly isRenewal: boolean;
  /** A newer edit waits for that renewal. */
  readonly hidesEdit?: boolean;
};

/** Picks the revision that rolls out next, if sidecars deliver both edited and renewed sources. A renewal gets its own rollout, so that no edit holds it back. */
export function renewalFirst(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  read: Reading,
  { reading, contents }: Pick<Next, 'reading' | 'contents'>,
): Next {
  const { stableRevision, quarantined = [] } = policy.status ?? {};
  const result = (revision: Reading, added: readonly RevisionContent[] = []): Next => ({
    reading: revision,
    contents: [
      ...contents,
      ...added.filter(({ name }) => !contents.some((it) => it.name === name)),
    ],
    isRenewal: added.length > 0,
  });
  const stable = contents.find(({ name }) => name === stableRevision);
  if (reading.kind !== 'present' || read.kind !== 'present' || stable === undefined)
    return result(reading);
  const { revision } = reading;
  const renewedSources = read.revision.sources.filter(({ isRenewed }) => isRenewed);
  if (renewedSources.length === 0 || revision.name === stable.name) return result(reading);

  const isWrittenByPeople = (source: SourceRef) => findSource(renewedSources, source) === undefined;
  const splitContent = (sources: readonly SourceRef[]): ContentParts => ({
    written: revisionName(sources.filter(isWrittenByPeople)),
    renewed: revisionName(sources.filter((source) => !isWrittenByPeople(source))),
  });
  const kept =
    quarantined.length === 0
      ? new Map<string, readonly SourceRef[]>()
      : keptRevisions(policy, reloads);
  const failed = quarantined.flatMap(({ revision: name, reason }) => {
    const sources = kept.get(name);
    return sources === undefined
      ? []
      : [{ name, isFinal: isByPerson(reason), ...splitContent(sources) }];
  });
  const live = splitContent(revision.sources);
  const next = nextContent(live, splitContent(stable.sources), failed);
  if (next === live) return result(reading);
  if (next === null) {
    // The edit has no try left. It takes the name of its last failed revision, so that it stays in quarantine.
    const last = failed.findLast(({ written }) => written === live.written);
    return result(
      last === undefined ? reading : { ...reading, revision: { ...revision, name: last.name } },
    );
  }
  const renewal = revisionOf([...stable.sources.filter(isWrittenByPeople), ...renewedSources]);
  return {
    ...result({ ...reading, revision: renewal }, [renewal]),
    hidesEdit: live.written !== next.written,
  };
}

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

/** Restored pods may be pinned to copies that another digest key named. With our names for the same content, they count as up to date and are not replaced. */
export async function withOwnDigests(
  namespace: string,
  pods: readonly Pod[],
  { revisions }: ObserveContext,
): Promise<readonly Pod[]> {
  const renamed = new Map<string, string>();
  for (const ref of new Set(
    [...new Set(pods.map(({ refersTo }) => refersTo))].flatMap((refs) => refs?.filter(isPin) ?? []),
  )) {
    const own = await revisions.withOwnDigest(namespace, ref);
    if (own !== ref) renamed.set(ref, own);
  }
  if (renamed.size === 0) return pods;
  return pods.map((pod) => ({
    ...pod,
    refersTo: (pod.refersTo ?? []).map((ref) => renamed.get(ref) ?? ref),
  }));
}

/** Describes the policy as the owner of its `<source>-stable` objects. */
export function ownerOf(
  policy: ReloadPolicy,
  { policies }: Pick<ObserveContext, 'policies'>,
): StableOwner {
  const { namespace, name } = policy.metadata;
  const others = policiesIn(policies.list(namespace));
  const isGone = (policyName: string) =>
    !others.some(({ metadata }) => metadata.name === policyName);
  let olderPoliciesSources: ReadonlySet<string> | undefined;
  const isSecondOn: StableOwner['isSecondOn'] = (source) =>
    (olderPoliciesSources ??= sourcesOfOlder(policy, others)).has(`${source.kind}/${source.name}`);
  return { namespace, policy: name, isSecondOn, isGone };
}
