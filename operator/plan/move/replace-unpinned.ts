/**
 * Pods that are created while the webhook is unavailable ("away") get no pin, and read the live
 * sources. This file chooses pods for replace.ts to replace, so that their successors get a pin:
 * - `harmedUnpinnedPod`, at any time: a pod without a pin is down, or has read an edit that was
 *   refused or reverted.
 * - `podToTestWebhook`, during a rollout: the rollout is held until a new pod has a pin.
 *
 * Each returns a list of at most one pod, because the webhook may still be away. The limits of
 * move/limits.ts apply to these pods as to any other, and to those of `podsToRecover`.
 */

import { traitsOf } from '../../../lib/model/reasons.ts';
import type { Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { listHolds } from '../holds/index.ts';
import {
  countMissing,
  isCrashing,
  isDown,
  isFailing,
  isPinnedTo,
  isServing,
  missedItsPin,
  PIN_RETRY_MS,
  readsAllOf,
  runsCandidate,
  type Unpinned,
  unpinnedSince,
} from '../pods/index.ts';
import {
  changesOnlySecrets,
  currentRestart,
  isActive,
  lastFailure,
  liveRevision,
  type Snapshot,
  type View,
} from '../state/index.ts';
import { wasJustCreatedInWave } from '../waves/index.ts';
import { countBlockedBy } from './blocking-pods.ts';
import { limitReplacements } from './limits.ts';

/** Pods that are replaced one at a time, and when the next one is due. */
type PodQueue = Pick<Unpinned, 'pods' | 'nextTestAt'>;

/**
 * At most one unpinned pod that fails, or that started on refused content. Its successor is pinned
 * to stable if the webhook is back.
 */
export function harmedUnpinnedPod(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, now, stable, isWebhookAway } = snapshot;
  if (stable === null || isWebhookAway) return [];
  const down = pods.filter((pod) => missedItsPin(pod) && isDown(pod, snapshot));
  if (down.length === 0) return firstPodIfDue(findOnRefusedContent(snapshot), now);
  // A young pod without a pin shows that the webhook was away a moment ago, so we wait.
  const hasJustMissedPin = down.some(({ bornAt }) => now < bornAt + PIN_RETRY_MS);
  return hasJustMissedPin ? [] : down.slice(0, 1);
}

/** The pods that started on the last refused or reverted edit, and when the next one is due. */
export function findOnRefusedContent(snapshot: Snapshot): PodQueue | null {
  const { source, stable, candidate, owners, state, now } = snapshot;
  const live = liveRevision(source);
  const isReverted = live === stable;
  const failure = lastFailure(snapshot);
  const hasDroppedEdit =
    failure === undefined ? isReverted && candidate === null : failure.revision !== stable;
  if (live === null || !hasDroppedEdit) return null;
  const hasIt = ({ pin, bornAt }: TargetPod) => {
    // A pod from before the present stable only has to catch up.
    if (!pin?.hasUnprovedEdit || bornAt <= (state.stable?.since ?? 0)) return false;
    // If a later edit has replaced the dropped one, only a pod from before that edit can have it.
    return live === failure?.revision || pin.mayBeOlder === true;
  };
  const pods = snapshot.pods.filter((pod) => missedItsPin(pod) && hasIt(pod));
  if (pods.length === 0) return null;

  // A pod on the refused content may be the last one that serves.
  const onStable = snapshot.pods.filter((pod) => isPinnedTo(pod, stable));
  if (!onStable.some(isServing) && onStable.some((pod) => isFailing(pod, snapshot))) return null;

  const outageBeganAt = Math.min(failure?.at ?? now, ...pods.map(({ bornAt }) => bornAt));
  // `outage` is null once a newer pod has got a pin, which shows that the webhook is back.
  const outage = unpinnedSince(snapshot.pods, outageBeganAt);
  const isWebhookBack = outage === null;
  // After a revert, even a successor without a pin gets the right content.
  if (isWebhookBack || isReverted) return { pods, nextTestAt: now };
  // The successor may read the refused content again. With a surge, the old pod serves meanwhile.
  const canSurge = ({ owner }: TargetPod) =>
    owners.some(({ name, surge }) => name === owner && surge > 0);
  return { pods: pods.filter(canSurge), nextTestAt: outage.nextTestAt };
}

/**
 * At most one pod, whose successor shows whether the webhook is back. Usually it is a pod
 * without a pin. If failing pods have used up the budget, a failing pod goes instead, which
 * needs no budget.
 */
export function podToTestWebhook(view: View): readonly TargetPod[] {
  const { pods, now, rollout } = view;
  if (!isActive(rollout) || rollout.startedAt === null) return [];
  if (view.isWebhookAway) return [];
  const due = firstPodIfDue(unpinnedSince(pods, rollout.startedAt), now);
  const lacksBudget = due.some(isServing) && limitReplacements(view, due).length === 0;
  if (!lacksBudget) return due;
  // A missing pod is about to test the webhook anyway. The caller's limits will drop `due`.
  if (countMissing(view) > 0) return due;
  // A failing canary is evidence. It stays until its failure is recorded or forgiven. A restart
  // keeps the content, so it has no canaries.
  const isJudged = rollout.failed !== null || rollout.forgiven > 0;
  const keepsCanaries = !isJudged && currentRestart(rollout) === null;
  const isEvidence = (pod: TargetPod) => keepsCanaries && runsCandidate(pod, view);
  return view.order.filter((pod) => isFailing(pod, view) && !isEvidence(pod)).slice(0, 1);
}

/**
 * While the webhook is away, each successor reads the live sources. That helps only a pod that
 * should have their content and lacks it, as after a revert.
 */
export function isReplacedInVain(view: View, pod: TargetPod, assigned?: Revision): boolean {
  const { pin } = pod;
  if (!view.isWebhookAway || view.isLeaving || pin?.isLeftover) return false;
  const live = liveRevision(view.source);
  const hasLiveContent = readsAllOf(pod, live) && !pin?.mayBeOlder;
  return hasLiveContent || assigned !== live;
}

/**
 * Without the webhook, the pods that fail on content which the sources have left, such as a revoked
 * password. Only their pins keep them down. A successor has no pin, so it never goes for this.
 */
export function podsToRecover(view: View): readonly TargetPod[] {
  const { pods, rollout, harm } = view;
  if (!isActive(rollout) || rollout.startedAt === null || harm !== undefined) return [];
  const successors = unpinnedSince(pods, rollout.startedAt)?.pods ?? [];
  if ((!view.isWebhookAway && successors.length === 0) || !maySpreadLiveEdit(view)) return [];
  const live = liveRevision(view.source);
  const lacksEdit = (pod: TargetPod) =>
    pod.managed && pod.pin?.blocked === null && !isPinnedTo(pod, live) && !readsAllOf(pod, live);
  // A pod that is only unready may recover. Its successor could crash on an untested ConfigMap.
  const mayCureUnready = live === view.stable || changesOnlySecrets(view, live);
  const failing = pods
    .filter((pod) => lacksEdit(pod) && isFailing(pod, view) && !wasJustCreatedInWave(view, pod))
    .filter((pod) => mayCureUnready || isCrashing(pod))
    .toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
  // The edit may be no cure. So one pod goes first, and the others only while successors serve.
  // A pod that finds no node says nothing about the edit.
  const tried = successors.filter(({ pin }) => pin?.trouble?.cause !== 'outside');
  const awaitsPod = countMissing(view) > countBlockedBy(view, failing);
  if (awaitsPod || !tried.every(isServing)) return [];
  if (tried.length > 0) return failing;
  // All successors are Pending. If there are two, we may have replaced a pod already, so we wait.
  return successors.length > 1 ? [] : failing.slice(0, 1);
}

/** The sources' edit is neither refused nor held, and no later wave needs an approval for it. */
function maySpreadLiveEdit(view: View): boolean {
  const { situation, source, stable, policy, rollout } = view;
  if (source.kind !== 'present') return false;
  // In a catch-up the edit is stable already, and has no verdict.
  const { verdict = 'free', seen } = situation.progress?.edit ?? {};
  if (verdict !== 'free' || (seen?.revision ?? stable) !== source.revision) return false;
  const isOnlyRenewal = source.isRenewal && !source.hidesEdit;
  const needsApproval = policy.waves.slice(rollout.wave + 1).some(({ approval }) => approval);
  if (needsApproval && !(isOnlyRenewal && policy.renewalsSkipApproval)) return false;
  // The verdict is from the last reconcile, and a hold may have begun since.
  return listHolds(view).every(({ reasons }) =>
    reasons.every((it) => traitsOf(it)?.live === 'free'),
  );
}

function firstPodIfDue(queue: PodQueue | null, now: Millis): readonly TargetPod[] {
  return queue === null || now < queue.nextTestAt ? [] : queue.pods.slice(0, 1);
}
