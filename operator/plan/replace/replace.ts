/**
 * Decides which pods are replaced, for apps that read their config only at startup. The webhook gives a new pod the candidate only if the leader has a
 * free "slot" for it. All other new pods start on stable.
 */

import { byOwner, limitReplacements, detachedToDelete } from '../pods/limits.ts';
import { hasSlot, waveSize } from '../pods/order.ts';
import {
  graceEndsAt,
  hasFailed,
  hasStopped,
  isServing,
  isSince,
  nextAttempt,
  failedUnpinned,
  podToTry,
  unpinnedSince,
} from '../pods/state.ts';
import type {
  Assignment,
  TargetPod,
  Millis,
  ReplaceablePod,
  Progress,
  Replacement,
  Restarts,
  Revision,
  Situation,
  Snapshot,
} from '../situation.ts';
import { currentHold } from '../steps/holds.ts';
import type { View } from '../view.ts';
import { earliest } from '../words.ts';

/** After a leader change, pods that got a slot from the previous leader may still appear for this long. */
const SETTLE_MS: Millis = 10_000;

/**
 * A new pod that came on stable instead of the candidate is not replaced for this long. Otherwise pods would be replaced in a loop while the webhook cannot reach
 * the leader.
 */
const MIN_POD_AGE_MS: Millis = 60_000;

/** Plans the replacements that bring every pod to its assigned revision. Null if sidecars deliver the config. */
export function replacePods(view: View, assignments: readonly Assignment[]): Restarts | null {
  const { owners, now, progress, pods, reached, ruleFor, trial } = view;
  if (owners === undefined) return null;
  const leave = detachedToDelete(view);
  if (now < replacesFrom(view)) return { slots: 0, replace: [], leave };
  const { candidate } = progress;
  const slots = slotsLeft(view);
  const missing = owners.reduce((sum, owner) => sum + owner.missing, 0);
  const assigned = new Map(assignments.map(({ uid, revision }) => [uid, revision]));
  const needsOtherRevision = (pod: TargetPod): pod is ReplaceablePod => {
    const revision = assigned.get(pod.uid);
    return pod.pin !== undefined && revision !== undefined && pod.running?.revision !== revision;
  };
  const cameWithCandidate = ({ template }: ReplaceablePod) => ruleFor(template) === 'candidate';
  const reachedToReplace = reached.filter(needsOtherRevision).filter((pod) => !isYoung(view, pod));
  const toCandidate = reachedToReplace.filter(({ uid }) => assigned.get(uid) === candidate);
  const toStable = pods.filter(needsOtherRevision).filter(({ uid }) => assigned.get(uid) !== candidate);
  const unpinned = candidate === null || progress.startedAt === null ? null : unpinnedSince(pods, progress.startedAt);
  // In order of priority: pods that the webhook missed, pods that go back to stable, failed pods that start again for a comparison, and pods that go to
  // the candidate.
  const replaced = [
    ...failedUnpinned(view),
    ...(unpinned === null ? [] : podToTry(unpinned, now)),
    ...toStable.toSorted(highestOrdinalFirst),
    ...(trial?.restart ?? []).filter((pod): pod is ReplaceablePod => pod.pin !== undefined),
    ...toCandidate.filter(cameWithCandidate),
    // Pods that are yet to be made may take slots, too.
    ...toCandidate.filter((pod) => !cameWithCandidate(pod)).slice(0, Math.max(0, slots - missing)),
  ];
  const abandoned = new Set(abandonedPods(view));
  const withoutAbandoned = replaced.filter((pod) => !abandoned.has(pod));
  const deleted = [...abandoned].map(({ uid, name: pod }): Replacement => ({ uid, pod, way: 'delete' }));
  return {
    slots: isSettled(view) || missing <= slots ? slots : 0,
    replace: [...deleted, ...limitReplacements(view, withoutAbandoned, cameWithCandidate)],
    leave,
  };
}

/** The time from which a new leader replaces pods: at once if it has seen the previous leader's changes, or else after `SETTLE_MS`. */
export function replacesFrom({ leaderSince, isCaughtUp = false, pods }: Pick<Situation, 'leaderSince' | 'isCaughtUp' | 'pods'>): Millis {
  // With `handle.restartOn`, sidecars are yet to say which files their pods have.
  const haveSidecars = pods.some(({ pin }) => pin?.isStarting !== undefined);
  return isCaughtUp && !haveSidecars ? leaderSince : leaderSince + SETTLE_MS;
}

/** Before this time, each missing pod may have a slot from the previous leader. Slots are then offered only if the wave has enough for all missing pods. */
function isSettled({ leaderSince, now }: View): boolean {
  return now >= leaderSince + SETTLE_MS;
}

/** The next time when a pod may become replaceable without an event. */
export function nextReplacementAt({ owners, pods, leaderSince, now, policy }: Situation | Snapshot): Millis | null {
  if (owners === undefined) return null;
  const wakeTimes = (pod: TargetPod) => [
    pod.pin?.readyAt ?? null,
    pod.bornAt + MIN_POD_AGE_MS,
    pod.ready ? null : graceEndsAt(pod, policy),
  ];
  const times = [leaderSince + SETTLE_MS, ...pods.flatMap(wakeTimes)];
  return earliest(times.filter((time) => time !== null && time > now));
}

/**
 * The assignments for starting sidecars while pods are replaced. A new pod gets the files of the revision that it is pinned to, so that files and variables agree.
 * If that revision is neither the candidate nor stable, the pod gets no assignment and is replaced again.
 */
export function bootAssignments(situation: Situation, progress: Progress): readonly Assignment[] {
  return situation.pods.flatMap((pod): readonly Assignment[] => {
    const { uid, name, pin } = pod;
    if (pin?.isStarting !== true) return [];
    const known = [progress.candidate, progress.stable].find((revision) => revision !== null && pin.on?.includes(revision));
    const revision = pin.on === null ? progress.stable : known;
    if (revision == null) return [];
    return [{ uid, pod: name, revision, attempt: nextAttempt({ ...situation, progress }, pod, revision) }];
  });
}

type RevisionsInUse = {
  /** Returns one value for the keys of a revision that apps read only at startup. Undefined for an unknown revision. */
  readonly startOf: (revision: Revision) => string | undefined;
  readonly progress: Pick<Progress, 'stable' | 'candidate'> | null;
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
  /** A detached pod waits for its successor. */
  readonly hasDetached: boolean;
};

/** For `handle.restartOn`: true if pods are replaced now, false if they reload. Pods are replaced while the revisions in use differ in a key that apps read only at startup. */
export function replacesNow({ startOf, progress, running, hasDetached }: RevisionsInUse): boolean {
  const inUse = [progress?.stable ?? null, progress?.candidate ?? null, ...running].filter((revision) => revision !== null);
  return hasDetached || new Set([...new Set(inUse)].map((revision) => startOf(revision) ?? revision)).size > 1;
}

/**
 * Finds unready pods of a template that their StatefulSet has left by a rollback. The controller waits for the first unready pod, and so never replaces it
 * (kubernetes#67250). A pod that was Ready before gets its grace period first.
 */
function abandonedPods(view: View): readonly TargetPod[] {
  const podsByOwner = byOwner(view.pods);
  const rolledBackSpecs = new Map(view.newest.filter(({ isBack }) => isBack).map(({ owner, spec }) => [owner, spec]));
  return (view.owners ?? []).flatMap((owner) => {
    if (owner.firstOrdinal === null) return [];
    const pods = podsByOwner(owner).toSorted((a, b) => (a.pin?.ordinal ?? 0) - (b.pin?.ordinal ?? 0));
    const index = pods.findIndex((pod) => !isServing(pod));
    const firstUnready = pods[index];
    if (firstUnready?.pin?.ordinal !== owner.firstOrdinal + index || (hasStopped(firstUnready) && !hasFailed(firstUnready, view)))
      return [];
    const { template } = firstUnready;
    return template !== undefined && (rolledBackSpecs.get(template.owner) ?? template.spec) !== template.spec ? [firstUnready] : [];
  });
}

function isYoung({ now, progress }: View, { bornAt }: ReplaceablePod): boolean {
  return isSince(bornAt, progress.waves.at(-1)?.openedAt ?? 0) && now < bornAt + MIN_POD_AGE_MS;
}

/** How many more pods may start on the candidate. Until the first one is Ready there is only that one, however large the wave is. */
function slotsLeft(view: View): number {
  const { pods, progress, ruleFor, trial } = view;
  if (progress.candidate === null || currentHold(view) !== null) return 0;
  const slotHolders = pods.filter((pod) => ruleFor(pod.template) === 'waves' && hasSlot(view, pod));
  const wasAnyReady = slotHolders.some(({ ready, pin }) => ready || pin?.firstReadyAt != null);
  const size = waveSize(view, ruleFor) - (trial?.stableWanted ?? 0);
  return Math.max(0, (wasAnyReady ? size : Math.min(1, size)) - slotHolders.length);
}

function highestOrdinalFirst({ pin: a, name: nameA }: ReplaceablePod, { pin: b, name: nameB }: ReplaceablePod): number {
  return (b.ordinal ?? 0) - (a.ordinal ?? 0) || (nameA < nameB ? -1 : 1);
}
