/**
 * Decides which pods are replaced, for apps that read their config only at startup. The webhook gives a new pod the candidate only if the leader has a
 * free "slot" for it. All other new pods start on stable.
 */

import { currentRestart } from '../causes.ts';
import { limitReplacements, endDetachedPods } from '../pods/limits.ts';
import { hasSlot, waveSize } from '../pods/order.ts';
import { isDue } from '../pods/renewed.ts';
import {
  byOwner,
  failedUnpinned,
  graceEndsAt,
  hasFailed,
  isServing,
  isYoung,
  MIN_POD_AGE_MS,
  nextAttempt,
  podToTry,
  runsCandidate,
  runsStable,
  unpinnedSince,
  isFailing,
} from '../pods/state.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import { isUnbounded } from '../releases.ts';
import type {
  Assignment,
  TargetPod,
  Millis,
  Owner,
  Progress,
  Restarts,
  Revision,
  Snapshot,
} from '../../../lib/model/situation.ts';
import { currentHold } from '../steps/holds.ts';
import { countMissing, type View } from '../view.ts';
import { earliest } from '../../../lib/model/words.ts';
import { replaceForReleases, startsOnCandidate } from './release.ts';

/** After a leader change, pods that got a slot from the previous leader may still appear for this long. */
const SETTLE_MS: Millis = 10_000;

/** The time that each webhook needs to see that the policy leaves. A pod from a slower webhook is replaced once more. */
const WEBHOOK_LAG_MS: Millis = 2_000;
/** A controller counts as rolling for ROLLING_MS after it made its last pod, or for STUCK_MS while a pod is missing or not Ready. */
const ROLLING_MS: Millis = 30_000;
const STUCK_MS: Millis = 600_000;

/** Plans the replacements that bring every pod to its assigned revision, and to the template of its release. */
export function replacePods(view: View, assignments: readonly Assignment[]): Restarts {
  const { now, progress, pods, reached, trial, driver } = view;
  const idle = {
    slots: 0,
    startsOn: startsOnByTemplate(view),
    replace: [],
    ...endDetachedPods(view),
  };
  if (now < replacesFrom(view)) return idle;
  if (driver === 'reload') return { ...idle, replace: replaceForReleases(view) };
  const { candidate, stable } = progress;
  const slots = slotsLeft(view);
  // Pods that are yet to be made take slots, too.
  const missing = countMissing(view);
  const assigned = new Map(assignments.map(({ uid, revision }) => [uid, revision]));
  const toCandidate = reached.filter(
    (pod) =>
      assigned.get(pod.uid) === candidate && !runsCandidate(pod, progress) && !isYoung(view, pod),
  );
  const toStable = pods.filter(
    ({ uid, running }) => assigned.get(uid) === stable && running?.revision !== stable,
  );
  // In order of priority. `trial` restarts pods to compare stable with the candidate.
  const wanted = new Set([
    ...failedUnpinned(view),
    ...pods.filter((pod) => pod.pin?.isLeftover === true && isFailing(pod, view)),
    ...podToTestWebhook(view),
    ...toStable.toSorted(highestOrdinalFirst),
    ...(trial?.restart ?? []),
    ...failingUntilRenewed(view),
    ...toCandidate.slice(0, Math.max(0, slots - missing)),
  ]);
  const forReleases = replaceForReleases(view);
  const releasingOwners = new Set(
    pods.flatMap(({ uid, owner }) => (forReleases.some((it) => it.uid === uid) ? owner : [])),
  );
  const rolling = new Set(rollingOwners(view).map(({ name }) => name));
  const free = [...wanted].filter(
    (pod) => !releasingOwners.has(pod.owner) && !(rolling.has(pod.owner ?? '') && isServing(pod)),
  );
  return {
    ...idle,
    slots: isSettled(view) || missing <= slots ? slots : 0,
    replace: [...forReleases, ...limitReplacements(view, free)],
  };
}

/**
 * At most one pod, whose successor shows whether the webhook is back. It is a pod without a pin,
 * unless failing pods leave no budget for that. Replacing one of those costs no availability.
 */
function podToTestWebhook(view: View): readonly TargetPod[] {
  const { pods, order, progress, now } = view;
  if (progress.candidate === null || progress.startedAt === null) return [];
  const unpinned = unpinnedSince(pods, progress.startedAt);
  const due = unpinned === null ? [] : podToTry(unpinned, now);
  const isBlocked = due.some(isServing) && limitReplacements(view, due).length === 0;
  if (!isBlocked || countMissing(view) > 0) return due;
  return order.filter((pod) => runsStable(pod, progress) && isFailing(pod, view)).slice(0, 1);
}

/** Failed pods on stable whose renewal is due. They are replaced during an edit, or else the edit and the renewal wait for each other. */
function failingUntilRenewed(view: View): readonly TargetPod[] {
  const { pods, progress } = view;
  if (progress.candidate === null || currentRestart(progress) || currentHold(view) !== null)
    return [];
  return pods.filter(
    (pod) => runsStable(pod, progress) && hasFailed(pod, view) && isDue(view, pod),
  );
}

/** Pods of a release start with the content of their template. */
function startsOnByTemplate(view: View): Restarts['startsOn'] {
  const open = view.releases.filter(({ state }) => state === 'open');
  const onCandidate = open.filter((release) => startsOnCandidate(view, release, 0));
  return new Map([
    ...open.flatMap(({ owner }) => owner.templates.map(({ name }) => [name, 'stable'] as const)),
    ...onCandidate.map(({ template }) => [template.name, 'candidate'] as const),
  ]);
}

/** Workloads whose own controller is replacing pods now. We take no serving pod from them meanwhile: together we would take too many. */
export function rollingOwners(snapshot: Snapshot): readonly Owner[] {
  const until = rollsUntil(snapshot);
  return snapshot.owners.filter((owner) => until(owner) > snapshot.now);
}

/** The time until which an owner counts as rolling. It is 0 if no older template has pods, or if we hold the owner's release to waves. */
function rollsUntil({ pods, releases, progress }: Snapshot): (owner: Owner) => Millis {
  const inWaves = new Set(
    releases.flatMap((it) => (isUnbounded(it, progress) ? [] : it.owner.name)),
  );
  const podsOf = byOwner(pods);
  return (owner) => {
    const [newest, ...older] = owner.templates;
    if (newest === undefined || !older.some(({ hasPods }) => hasPods) || inWaves.has(owner.name))
      return 0;
    const own = podsOf(owner);
    const lastCreatedAt = own.reduce((last, { bornAt }) => Math.max(last, bornAt), newest.since);
    return (
      lastCreatedAt + (owner.missing > 0 || own.some(({ ready }) => !ready) ? STUCK_MS : ROLLING_MS)
    );
  };
}

/** The time from which pods are replaced. A new leader begins at once if it has seen the previous leader's changes, or else after `SETTLE_MS`. */
function replacesFrom({
  leaderSince,
  isCaughtUp = false,
  isLeaving = false,
  pods,
  progress,
}: Snapshot): Millis {
  // Only pods with a sidecar have `isStarting`. Their sidecars need time to tell a new leader which files they have.
  const haveSidecars = pods.some(({ pin }) => pin?.isStarting !== undefined);
  const settledAt = isCaughtUp && !haveSidecars ? leaderSince : leaderSince + SETTLE_MS;
  return Math.max(settledAt, isLeaving ? (progress.startedAt ?? 0) + WEBHOOK_LAG_MS : 0);
}

/** Before this time, each missing pod may have a slot from the previous leader. Slots are then offered only if the wave has enough for all missing pods. */
function isSettled({ leaderSince, now }: View): boolean {
  return now >= leaderSince + SETTLE_MS;
}

/** The next time when a pod may become replaceable without an event. */
export function nextReplacementAt(snapshot: Snapshot): Millis | null {
  const { driver, owners, pods, leaderSince, now, policy } = snapshot;
  if (driver === 'reload' && owners.length === 0) return null;
  const wakeTimes = (pod: TargetPod) => [
    pod.pin?.readyAt ?? null,
    pod.bornAt + MIN_POD_AGE_MS,
    pod.ready ? null : graceEndsAt(pod, policy),
  ];
  const times = [
    leaderSince + SETTLE_MS,
    replacesFrom(snapshot),
    ...owners.map(rollsUntil(snapshot)),
    ...pods.flatMap(wakeTimes),
  ];
  return earliest(times.filter((time) => time !== null && time > now));
}

/**
 * The assignments for sidecars. A pod that is replaced gets only the files that it starts with: those of its pin, so that files and variables agree,
 * or else those of its template. If its pin is neither the candidate nor stable, the pod gets no assignment and is replaced again.
 */
export function sidecarAssignments(
  view: View,
  assignments: readonly Assignment[],
): readonly Assignment[] {
  const { situation, progress, releases } = view;
  const replaced = new Map(
    situation.pods.flatMap((pod) => (pod.pin === undefined ? [] : [[pod.uid, pod] as const])),
  );
  if (replaced.size === 0) return assignments;
  const startAssignments = [...replaced.values()].flatMap((pod): readonly Assignment[] => {
    const { uid, name, pin, template } = pod;
    if (pin?.isStarting !== true) return [];
    const isReleased = releases.some(
      (it) => it.template.name === template && startsOnCandidate(view, it, 1),
    );
    const pinned = [progress.candidate, progress.stable].find(
      (revision) => revision !== null && pin.on?.includes(revision),
    );
    const ofTemplate = isReleased ? progress.candidate : progress.stable;
    const revision = pin.on === null ? ofTemplate : pinned;
    return revision == null
      ? []
      : [{ uid, pod: name, revision, attempt: nextAttempt(view, pod, revision) }];
  });
  return [...assignments.filter(({ uid }) => !replaced.has(uid)), ...startAssignments];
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
  const inUse = [progress?.stable ?? null, progress?.candidate ?? null, ...running].filter(
    (revision) => revision !== null,
  );
  return (
    hasDetached ||
    new Set([...new Set(inUse)].map((revision) => startOf(revision) ?? revision)).size > 1
  );
}

/** How many more pods may start on the candidate. Until the first one is Ready there is only that one, however large the wave is. */
function slotsLeft(view: View): number {
  const { pods, progress, trial } = view;
  if (progress.candidate === null || currentHold(view) !== null) return 0;
  // An uncured pod was failing before the rollout, and fails on the candidate too. Its successor must start on stable, so it gets no slot.
  const isOnStable = (name: string) =>
    pods.some((pod) => pod.name === name && runsStable(pod, progress));
  if (
    !currentRestart(progress) &&
    !progress.uncured.every(isOnStable) &&
    pods.some(({ ready }) => !ready)
  )
    return 0;
  const slotHolders = pods.filter((pod) => pod.role === undefined && hasSlot(view, pod));
  const mayFillWave =
    progress.noWaves !== null ||
    slotHolders.some(({ ready, pin }) => ready || pin?.firstReadyAt != null);
  // A detached pod has left its ReplicaSet, and still serves. If an earlier rollout gave it the candidate, it counts towards the wave.
  const hasCandidate = ({ on }: View['departed'][number]) =>
    on.includes(progress.candidate ?? '') && !on.includes(progress.stable ?? '');
  const leftover = view.departed.filter(
    (pod) => hasCandidate(pod) && view.owners.some(({ detached }) => detached.includes(pod.uid)),
  );
  const size =
    waveSize(view) - (trial?.stableWanted ?? 0) - (isLastWave(progress) ? 0 : leftover.length);
  return Math.max(0, (mayFillWave ? size : Math.min(1, size)) - slotHolders.length);
}

function highestOrdinalFirst(a: TargetPod, b: TargetPod): number {
  return (b.ordinal ?? 0) - (a.ordinal ?? 0) || (a.name < b.name ? -1 : 1);
}

/** The revision of a new pod. `rule` is its template's entry in `startsOn`, or `waves` without one. `slot`: the candidate, using a slot. */
export function revisionOfNewPod(
  rule: 'candidate' | 'stable' | 'waves',
  freeSlots: number,
): 'candidate' | 'stable' | 'slot' {
  if (rule !== 'waves') return rule;
  return freeSlots > 0 ? 'slot' : 'stable';
}

/**
 * Decides about a detached pod that no policy handles. It is deleted when its Deployment has the `wanted` pods Ready without it. Otherwise it goes back
 * to its ReplicaSet if that is safe. `attached`: the Deployment's other pods.
 */
export function fateOfDetached(
  wanted: number,
  attached: readonly { readonly isReady: boolean; readonly hasSameTemplate: boolean }[],
) {
  if (attached.filter(({ isReady }) => isReady).length >= wanted) return 'delete';
  // The ReplicaSet of an older template may want no pods any more: it would delete this one at once.
  return attached.length === 0 || attached.some(({ hasSameTemplate }) => hasSameTemplate)
    ? 'give back'
    : 'wait';
}
