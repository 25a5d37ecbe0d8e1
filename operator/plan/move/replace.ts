/**
 * The driver that replaces pods: for apps that read their config only at startup, and for releases
 * of StatefulSets and DaemonSets. This file lists the pods that are due, and move/limits.ts says
 * which of them may go now. The plan also offers "slots": each lets the webhook pin one new pod to
 * the candidate (see new-pods.ts).
 */

import type {
  Assignment,
  Millis,
  Replacement,
  Restarts,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { currentHold, noRoomTimes } from '../holds/index.ts';
import {
  bootsFromSidecar,
  byName,
  countMissing,
  graceEndsAt,
  hasUnknownFiles,
  isFailing,
  isOnSuperseded,
  MAX_MISSING,
  reportsDeadline,
  runsCandidate,
  withUnaffectedPods,
} from '../pods/index.ts';
import type { Snapshot, View } from '../state/index.ts';
import { MIN_POD_AGE_MS, wasJustCreatedInWave } from '../waves/index.ts';
import { countBlockedBy } from './blocking-pods.ts';
import { surelyLateAt } from './broken-pods.ts';
import { findRollingUpdates, withoutBusyWorkloads } from './busy-workloads.ts';
import { endDetachedPods } from './detached.ts';
import { limitReplacements } from './limits.ts';
import { deleteLostPods } from './lost.ts';
import { doAllStartOnCandidate, slotsLeft } from './new-pods.ts';
import { startsOnByTemplate } from './new-release-pods.ts';
import { replaceForReleases } from './release.ts';
import {
  harmedUnpinnedPod,
  isReplacedInVain,
  podsToRecover,
  podToTestWebhook,
} from './replace-unpinned.ts';
import { replaceTrialPod } from './trial-pod.ts';

/**
 * After a leader change, pods that got a slot from the previous leader may still appear for this
 * long.
 */
const SETTLE_MS: Millis = 10_000;

/**
 * The time that each webhook needs to see that the policy leaves. A pod from a slower webhook is
 * replaced once more.
 */
const WEBHOOK_LAG_MS: Millis = 2_000;

/** Enough slots for every new pod: the planner never counts more missing pods than this. */
const SLOTS_FOR_ALL = MAX_MISSING;

/**
 * Plans the replacements that bring every pod to its assigned revision, and to its new template.
 */
export function planRestarts(view: View, assignments: readonly Assignment[]): Restarts {
  const { source, revoked } = view;
  const hasBegun = view.now >= replacementsBeginAt(view);
  // Without the Secret no successor could start, so each pod stays.
  const isSecretDeleted = revoked && source.kind === 'blocked' && source.reason === 'SourceMissing';
  // If pods reload their content, only a new template replaces them.
  const slots = hasBegun && view.replacesPods ? slotsLeft(view) : 0;
  return {
    slots: slotsToOffer(view, slots),
    startsOn: startsOnByTemplate(view),
    replace: hasBegun && !isSecretDeleted ? chooseReplacements(view, assignments, slots) : [],
    ...endDetachedPods(view),
  };
}

/** The slots that the webhook may hand out. A new pod that gets none starts on stable. */
function slotsToOffer(view: View, slots: number): number {
  if (view.replacesPods && doAllStartOnCandidate(view)) return SLOTS_FOR_ALL;
  // Each missing pod may still have a slot from the previous leader. With 3 missing pods and 2
  // slots, the wave may be full already, so a new leader offers none.
  const isLeaderNew = view.now < view.leaderSince + SETTLE_MS;
  return isLeaderNew && countMissing(view) > slots ? 0 : slots;
}

function chooseReplacements(
  view: View,
  assignments: readonly Assignment[],
  slots: number,
): readonly Replacement[] {
  const forReleases = replaceForReleases(view);
  const lost = currentHold(view) === null ? deleteLostPods(view) : [];
  if (!view.replacesPods) return [...lost, ...forReleases, ...replaceTrialPod(view)];

  // Pods that are coming anyway take slots, too. With 3 slots and 1 missing pod, 2 pods are due.
  // But a StatefulSet that is waiting at a failing pod creates none, and that pod needs a slot.
  const behind = view.reached.filter((pod) => !runsCandidate(pod, view));
  const coming = Math.max(0, countMissing(view) - countBlockedBy(view, behind)) + lost.length;
  const due = podsToReplace(view, assignments, Math.max(0, slots - coming));
  const forContent = limitReplacements(view, withoutBusyWorkloads(view, due, forReleases));
  return [...lost, ...forReleases, ...forContent];
}

/** All pods that are due for other content, the most urgent one first. */
function podsToReplace(
  view: View,
  assignments: readonly Assignment[],
  freeSlots: number,
): readonly TargetPod[] {
  const { pods, reached, candidate, stable } = view;
  const assigned = new Map(assignments.map(({ uid, revision }) => [uid, revision]));
  // A pod that was created in this wave and got no slot waits, or pods would be replaced in a loop.
  // A pod on a superseded edit does not wait: it only seems new if the API server's clock is ahead.
  const justMissedCandidate = (pod: TargetPod) =>
    wasJustCreatedInWave(view, pod) && !isOnSuperseded(pod, view);
  const toCandidate = reached.filter(
    (pod) =>
      assigned.get(pod.uid) === candidate && !runsCandidate(pod, view) && !justMissedCandidate(pod),
  );
  // A pod without a pin is observed as running stable. If this plan has changed stable from r1 to
  // r2, the pod still shows r1. The next reconcile shows r2, so the pod must not be replaced.
  const isStableNew = stable !== view.situation.progress?.stable;
  const toStable = pods
    .filter(({ uid, running }) => assigned.get(uid) === stable && running?.revision !== stable)
    .filter(({ pin }) => !(isStableNew && pin?.isPinned === false));
  const due = new Set([
    // A pod that missed its pin, and is down or has read a refused or reverted edit.
    ...harmedUnpinnedPod(view),
    // Failing pods that are still pinned, although the workload reads its sources live by now. No
    // fix would reach them.
    ...pods.filter((pod) => pod.pin?.isLeftover === true && isFailing(pod, view)),
    // A pod whose successor shows whether the webhook is back.
    ...podToTestWebhook(view),
    ...toStable.toSorted((a, b) => (b.ordinal ?? 0) - (a.ordinal ?? 0) || byName(a, b)),
    ...toCandidate.slice(0, freeSlots),
  ]);
  const useful = [...due].filter((pod) => !isReplacedInVain(view, pod, assigned.get(pod.uid)));
  return [...new Set([...useful, ...podsToRecover(view)])];
}

/**
 * The time from which pods are replaced. A new leader waits for `SETTLE_MS`, unless it has seen all
 * of the previous leader's changes (`isCaughtUp`) and no pod gets its first files from a sidecar.
 */
function replacementsBeginAt(snapshot: Snapshot): Millis {
  const { leaderSince, isCaughtUp = false, isLeaving = false, pods, rollout } = snapshot;
  // Sidecars need time to tell a new leader which files they have.
  const haveSidecars = pods.some(bootsFromSidecar);
  const settledAt = isCaughtUp && !haveSidecars ? leaderSince : leaderSince + SETTLE_MS;
  if (!isLeaving) return settledAt;
  return Math.max(settledAt, (rollout.startedAt ?? 0) + WEBHOOK_LAG_MS);
}

/** The times at which a pod may become replaceable without an event. */
export function replacementTimes(snapshot: Snapshot): readonly (Millis | null)[] {
  const { replacesPods, owners, pods, leaderSince, policy } = snapshot;
  if (!replacesPods && owners.length === 0) return [];
  const timesOf = (pod: TargetPod) => [
    pod.pin?.readyAt ?? null,
    pod.bornAt + MIN_POD_AGE_MS,
    pod.ready ? null : graceEndsAt(pod, policy),
    pod.ready ? null : surelyLateAt(pod, policy),
  ];
  return [
    leaderSince + SETTLE_MS,
    replacementsBeginAt(snapshot),
    pods.some(hasUnknownFiles) ? reportsDeadline(snapshot) : null,
    ...findRollingUpdates(snapshot).map(({ until }) => until),
    ...noRoomTimes(snapshot),
    ...withUnaffectedPods(snapshot).flatMap(timesOf),
  ];
}
