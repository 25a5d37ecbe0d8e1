/**
 * Chooses pods to replace after the webhook was away, so that their successors get a pin:
 * - `harmedUnpinnedPod`, at any time: a pod without a pin is down, or has read a refused edit.
 * - `podToTestWebhook`, during a rollout: the rollout is held until a new pod has a pin.
 *
 * Each returns a list of at most one pod, because the webhook may still be away. The limits of
 * pods/limits.ts apply to these pods as to any other.
 */

import type { Millis, Quarantined, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import { limitReplacements } from '../pods/limits.ts';
import { countMissing } from '../pods/missing.ts';
import { isDown, isFailing, isServing } from '../pods/pod-health.ts';
import { isPinnedTo, runsCandidate } from '../pods/pod-revision.ts';
import { isSince } from '../pods/state.ts';
import { missedItsPin, PIN_RETRY_MS, type Unpinned, unpinnedSince } from '../pods/unpinned.ts';
import { isActive, lastFailure } from '../rollout.ts';
import { liveRevision, type Snapshot, type View } from '../snapshot.ts';

/**
 * At most one unpinned pod that fails, or that started on refused content. Its successor is pinned
 * to stable if the webhook is back.
 */
export function harmedUnpinnedPod(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, now, stable, isWebhookAway } = snapshot;
  if (stable === null || isWebhookAway) return [];
  const failed = pods.filter((pod) => missedItsPin(pod) && isDown(pod, snapshot));
  if (failed.length === 0) {
    const refused = findOnRefusedContent(snapshot);
    return refused === null ? [] : firstPodIfDue(refused, now);
  }
  const wasJustTried = failed.some(({ bornAt }) => now < bornAt + PIN_RETRY_MS);
  return wasJustTried ? [] : failed.slice(0, 1);
}

/** The pods that started on the content that was refused last, and when to replace the next one. */
export function findOnRefusedContent(
  snapshot: Snapshot,
): Pick<Unpinned, 'pods' | 'nextTestAt'> | null {
  const { source, stable, owners } = snapshot;
  const failure = lastFailure(snapshot);
  if (failure === undefined || failure.revision === stable) return null;
  const pods = snapshot.pods.filter(
    (pod) => missedItsPin(pod) && mayHaveRead(snapshot, pod, failure),
  );
  if (pods.length === 0) return null;

  // While stable fails, a pod on the refused content may be the last one that serves.
  const onStable = snapshot.pods.filter((pod) => isPinnedTo(pod, stable));
  if (!onStable.some(isServing) && onStable.some((pod) => isFailing(pod, snapshot))) return null;

  const outage = unpinnedSince(
    snapshot.pods,
    Math.min(failure.at, ...pods.map(({ bornAt }) => bornAt)),
  );
  const isWebhookBack = outage === null;
  // After a revert, even a successor without a pin gets the right content.
  const isReverted = liveRevision(source) === stable;
  if (isWebhookBack || isReverted) return { pods, nextTestAt: snapshot.now };
  // The webhook may still be unreachable, so the test must cost no pod that serves.
  const canSurge = ({ owner }: TargetPod) =>
    owners.some(({ name, surge }) => name === owner && surge > 0);
  return { pods: pods.filter(canSurge), nextTestAt: outage.nextTestAt };
}

/** An edit is usually in the sources for a few seconds before its rollout begins. */
const BEFORE_ROLLOUT_MS: Millis = 60_000;

/** Whether a pod without a pin started while the sources had the content that then failed. */
function mayHaveRead(
  { source, state, rollout }: Snapshot,
  pod: TargetPod,
  failure: Quarantined,
): boolean {
  const editedAt = Math.max((rollout.startedAt ?? 0) - BEFORE_ROLLOUT_MS, state.stable?.since ?? 0);
  if (source.kind !== 'present' || pod.bornAt <= editedAt) return false;
  const predatesLastEdit = pod.pin?.mayBeOlder === true;
  const isStillLive = source.revision === failure.revision;
  if (!isStillLive) return predatesLastEdit;
  return !predatesLastEdit || isSince(pod.bornAt, failure.at);
}

/** The one pod that is replaced now, to see whether its successor has a pin. */
export function firstPodIfDue(
  { pods, nextTestAt }: Pick<Unpinned, 'pods' | 'nextTestAt'>,
  now: Millis,
): readonly TargetPod[] {
  return now < nextTestAt ? [] : pods.slice(0, 1);
}

/**
 * At most one pod, whose successor shows whether the webhook is back. Usually it is a pod
 * without a pin. If failing pods have used up the budget, a failing pod goes instead, which
 * needs no budget.
 */
export function podToTestWebhook(view: View): readonly TargetPod[] {
  const { pods, order, now, rollout } = view;
  if (!isActive(rollout) || rollout.startedAt === null) return [];
  const unpinned = unpinnedSince(pods, rollout.startedAt);
  const due = unpinned === null ? [] : firstPodIfDue(unpinned, now);
  const isBlocked = due.some(isServing) && limitReplacements(view, due).length === 0;
  if (!isBlocked) return due;
  // A missing pod is about to test the webhook anyway, so no pod goes: the caller applies the
  // limits again, and they remove the blocked pod from `due`.
  if (countMissing(view) > 0) return due;

  // A failing canary stays until its failure is recorded, or forgiven by a promotion. A restart
  // keeps the content, so it has no canaries.
  const isRestart = currentRestart(rollout) !== null;
  const isJudged = rollout.failed !== null || rollout.forgiven > 0;
  const mayGo = (pod: TargetPod) => isRestart || isJudged || !runsCandidate(pod, view);
  return order.filter((pod) => mayGo(pod) && isFailing(pod, view)).slice(0, 1);
}
