/**
 * Decides which pods are replaced, for apps that read their config only at startup. The webhook gives a new pod the candidate only if the leader has a
 * free "slot" for it. All other new pods start on stable.
 */

import { currentRestart } from '../causes.ts';
import { limitReplacements, detachedToDelete } from '../pods/limits.ts';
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
} from '../pods/state.ts';
import { isLastWave } from '../progress.ts';
import { isUnbounded } from '../releases.ts';
import type { Assignment, TargetPod, Millis, Owner, Progress, Restarts, Revision, Snapshot } from '../situation.ts';
import { currentHold } from '../steps/holds.ts';
import { countMissing, type View } from '../view.ts';
import { earliest } from '../words.ts';
import { replaceForReleases, startsOnCandidate } from './release.ts';

/** After a leader change, pods that got a slot from the previous leader may still appear for this long. */
const SETTLE_MS: Millis = 10_000;

/** The time that each webhook needs to see that the policy leaves. A pod from a slower webhook is replaced once more. */
const WEBHOOK_LAG_MS: Millis = 2_000;
/** A controller that has made a pod within this time is still rolling a template out. If it makes none for the longer time, it is stuck. */
const ROLLING_MS: Millis = 30_000;
const STUCK_MS: Millis = 600_000;

/** Plans the replacements that bring every pod to its assigned revision, and to the template of its release. */
export function replacePods(view: View, assignments: readonly Assignment[]): Restarts {
  const { now, progress, pods, reached, trial, driver } = view;
  const idle = { slots: 0, startsOn: startsOnByTemplate(view), replace: [], deleteDetached: detachedToDelete(view) };
  if (now < replacesFrom(view)) return idle;
  if (driver === 'reload') return { ...idle, replace: replaceForReleases(view) };
  const { candidate, stable } = progress;
  const slots = slotsLeft(view);
  const missing = countMissing(view);
  const assigned = new Map(assignments.map(({ uid, revision }) => [uid, revision]));
  const toCandidate = reached.filter((pod) => assigned.get(pod.uid) === candidate && !runsCandidate(pod, progress) && !isYoung(view, pod));
  const toStable = pods.filter(({ uid, running }) => assigned.get(uid) === stable && running?.revision !== stable);
  const unpinned = candidate === null || progress.startedAt === null ? null : unpinnedSince(pods, progress.startedAt);
  // In order of priority: pods that the webhook missed, pods that go back to stable, failed pods that start again for a comparison or with renewed
  // content, and pods that go to the candidate. Pods that are yet to be made may take slots, too.
  const wanted = new Set([
    ...failedUnpinned(view),
    ...(unpinned === null ? [] : podToTry(unpinned, now)),
    ...toStable.toSorted(highestOrdinalFirst),
    ...(trial?.restart ?? []),
    ...blockingForRenewal(view),
    ...toCandidate.slice(0, Math.max(0, slots - missing)),
  ]);
  const forReleases = replaceForReleases(view);
  const busy = new Set(pods.flatMap(({ uid, owner }) => (forReleases.some((it) => it.uid === uid) ? owner : [])));
  const rolling = new Set(rollingOwners(view).map(({ name }) => name));
  const free = [...wanted].filter((pod) => !busy.has(pod.owner) && !(rolling.has(pod.owner ?? '') && isServing(pod)));
  return { ...idle, slots: isSettled(view) || missing <= slots ? slots : 0, replace: [...forReleases, ...limitReplacements(view, free)] };
}

/** Pods on stable that fail with content that has been renewed since. An edit would wait for them, and their renewal for the edit. */
function blockingForRenewal(view: View): readonly TargetPod[] {
  const { pods, progress } = view;
  if (progress.candidate === null || currentRestart(progress) || currentHold(view) !== null) return [];
  return pods.filter((pod) => runsStable(pod, progress) && hasFailed(pod, view) && isDue(view, pod));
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

function rollsUntil({ pods, releases, progress }: Snapshot): (owner: Owner) => Millis {
  const held = new Set(releases.flatMap((it) => (isUnbounded(it, progress) ? [] : it.owner.name)));
  const podsOf = byOwner(pods);
  return (owner) => {
    const [newest, ...older] = owner.templates;
    if (newest === undefined || !older.some(({ hasPods }) => hasPods) || held.has(owner.name)) return 0;
    const own = podsOf(owner);
    const youngest = own.reduce((last, { bornAt }) => Math.max(last, bornAt), newest.since);
    return youngest + (owner.missing > 0 || own.some(({ ready }) => !ready) ? STUCK_MS : ROLLING_MS);
  };
}

/** The time from which pods are replaced. A new leader begins at once if it has seen the previous leader's changes, or else after `SETTLE_MS`. */
function replacesFrom({ leaderSince, isCaughtUp = false, isLeaving = false, pods, progress }: Snapshot): Millis {
  // Sidecars are yet to say which files their pods have.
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
  const times = [leaderSince + SETTLE_MS, replacesFrom(snapshot), ...owners.map(rollsUntil(snapshot)), ...pods.flatMap(wakeTimes)];
  return earliest(times.filter((time) => time !== null && time > now));
}

/**
 * The assignments for sidecars. A pod that is replaced gets only the files that it starts with: those of its pin, so that files and variables agree,
 * or else those of its template. If its pin is neither the candidate nor stable, the pod gets no assignment and is replaced again.
 */
export function sidecarAssignments(view: View, assignments: readonly Assignment[]): readonly Assignment[] {
  const { situation, progress, releases } = view;
  const replaced = new Map(situation.pods.flatMap((pod) => (pod.pin === undefined ? [] : [[pod.uid, pod] as const])));
  if (replaced.size === 0) return assignments;
  const boots = [...replaced.values()].flatMap((pod): readonly Assignment[] => {
    const { uid, name, pin, template } = pod;
    if (pin?.isStarting !== true) return [];
    const isReleased = releases.some((it) => it.template.name === template && startsOnCandidate(view, it, 1));
    const known = [progress.candidate, progress.stable].find((revision) => revision !== null && pin.on?.includes(revision));
    const revision = pin.on !== null ? known : isReleased ? progress.candidate : progress.stable;
    return revision == null ? [] : [{ uid, pod: name, revision, attempt: nextAttempt(view, pod, revision) }];
  });
  return [...assignments.filter(({ uid }) => !replaced.has(uid)), ...boots];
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

/** How many more pods may start on the candidate. Until the first one is Ready there is only that one, however large the wave is. */
function slotsLeft(view: View): number {
  const { pods, progress, trial } = view;
  if (progress.candidate === null || currentHold(view) !== null) return 0;
  // The successor of a pod that the candidate has not cured must not take the slot again.
  const isBack = (name: string) => pods.some((pod) => pod.name === name && runsStable(pod, progress));
  if (!currentRestart(progress) && !progress.uncured.every(isBack) && pods.some(({ ready }) => !ready)) return 0;
  const slotHolders = pods.filter((pod) => pod.role === undefined && hasSlot(view, pod));
  const isProved = progress.noWaves !== null || slotHolders.some(({ ready, pin }) => ready || pin?.firstReadyAt != null);
  // A detached pod may have the candidate from an earlier rollout. It still serves.
  const hasCandidate = ({ on }: View['departed'][number]) => on.includes(progress.candidate ?? '') && !on.includes(progress.stable ?? '');
  const earlier = view.departed.filter((pod) => hasCandidate(pod) && view.owners.some(({ detached }) => detached.includes(pod.uid)));
  const size = waveSize(view) - (trial?.stableWanted ?? 0) - (isLastWave(progress) ? 0 : earlier.length);
  return Math.max(0, (isProved ? size : Math.min(1, size)) - slotHolders.length);
}

function highestOrdinalFirst(a: TargetPod, b: TargetPod): number {
  return (b.ordinal ?? 0) - (a.ordinal ?? 0) || (a.name < b.name ? -1 : 1);
}

/**
 * The revision of a new pod during a rollout. `rule` is that of the pod's template. `slot`: the candidate, by one of the wave's free slots.
 */
export function revisionOfNewPod(rule: 'candidate' | 'stable' | 'waves', freeSlots: number): 'candidate' | 'stable' | 'slot' {
  if (rule !== 'waves') return rule;
  return freeSlots > 0 ? 'slot' : 'stable';
}

/**
 * Decides about a detached pod that no policy handles. It is deleted when its Deployment has the `wanted` pods Ready without it. Otherwise it goes back
 * to its ReplicaSet if that is safe. `attached`: the Deployment's other pods.
 */
export function fateOfDetached(wanted: number, attached: readonly { readonly isReady: boolean; readonly hasSameTemplate: boolean }[]) {
  if (attached.filter(({ isReady }) => isReady).length >= wanted) return 'delete';
  // The ReplicaSet of an older template may want no pods any more: it would delete this one at once.
  return attached.length === 0 || attached.some(({ hasSameTemplate }) => hasSameTemplate) ? 'give back' : 'wait';
}
