/**
 * Handles pods that were created without a pin, because the webhook was away. They read the live
 * objects, so they may have an edit that no wave has tested.
 * - During a rollout, we replace one of them from time to time. If its successor has a pin, the
 *   webhook is back (`unpinnedSince`).
 * - A pod that fails, or that has refused content, is replaced at any time (`unpinnedPodToReplace`).
 * - During a release, such a pod makes the scale driver wait (`webhookInDoubtUntil`).
 */

import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNames, formatTime } from '../../../lib/model/words.ts';
import { lastFailure } from '../rollout.ts';
import { liveRevision, type Release, type Snapshot, type View } from '../snapshot.ts';
import { hasFailed, isSince } from './state.ts';

/**
 * One unpinned pod is replaced after this time, in case the webhook is back. The wait doubles with
 * each try, up to `MAX_PIN_RETRY_MS`.
 */
const PIN_RETRY_MS: Millis = 60_000;

/** The wait needs a limit, because a rollout may have begun days ago. */
const MAX_PIN_RETRY_MS: Millis = 600_000;

type Unpinned = {
  readonly pods: readonly TargetPod[];
  /** When one of the pods is replaced as a test. */
  readonly nextTestAt: Millis;
  readonly reason: Reason;
};

/**
 * Finds the pods that were created without a pin after `since`, because the webhook did not answer.
 * They read the live objects. Null if there are none, or if a newer pod has a pin: then it is safe
 * to replace more pods.
 */
export function unpinnedSince(allPods: readonly TargetPod[], since: Millis): Unpinned | null {
  const pods = allPods.filter(
    ({ managed, pin, bornAt }) => managed && pin?.isPinned === false && isSince(bornAt, since),
  );
  if (pods.length === 0) return null;
  const newestBornAt = Math.max(...pods.map(({ bornAt }) => bornAt));
  const isWebhookBack = allPods.some(
    ({ managed, pin, bornAt }) => managed && pin?.isPinned === true && bornAt > newestBornAt,
  );
  if (isWebhookBack) return null;
  // Each failed test creates a newer pod. Waiting as long again as it took to get there doubles the
  // wait.
  const nextTestAt =
    newestBornAt + Math.min(MAX_PIN_RETRY_MS, Math.max(PIN_RETRY_MS, newestBornAt - since));
  return {
    pods,
    nextTestAt,
    reason: {
      reason: 'WebhookUnreachable',
      names: firstNames(pods.map(({ name }) => name)),
      at: formatTime(nextTestAt),
    },
  };
}

/**
 * At most one unpinned pod that fails, or that started on refused content. Its successor is pinned
 * to stable if the webhook is back.
 */
export function unpinnedPodToReplace(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, now, stable, isWebhookAway } = snapshot;
  if (stable === null || isWebhookAway) return [];
  const failed = pods.filter((pod) => missedItsPin(pod) && hasFailed(pod, snapshot));
  if (failed.length === 0) {
    const refused = findOnRefusedContent(snapshot);
    return refused === null ? [] : podToTry(refused, now);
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
  // A pod has that content if the sources still have it, or may have it if it predates their last
  // edit.
  const isStillLive = liveRevision(source) === failure.revision;
  const pods = snapshot.pods
    .filter((pod) => missedItsPin(pod) && isSince(pod.bornAt, failure.at))
    .filter(({ pin }) => isStillLive || pin?.mayBeOlder === true);
  if (pods.length === 0) return null;

  const outage = unpinnedSince(snapshot.pods, failure.at);
  // After a revert, even a successor without a pin gets the right content.
  if (outage === null || liveRevision(source) === stable) return { pods, nextTestAt: snapshot.now };
  // The webhook may still be unreachable, so the test must cost no pod that serves.
  const canSurge = ({ owner }: TargetPod) =>
    owners.some(({ name, surge }) => name === owner && surge > 0);
  return { pods: pods.filter(canSurge), nextTestAt: outage.nextTestAt };
}

export function missedItsPin({ managed, pin, isLost }: TargetPod): boolean {
  return managed && pin?.isPinned === false && pin.unpinnable == null && !isLost;
}

/** The one pod that is replaced now, to see whether its successor has a pin. */
export function podToTry(
  { pods, nextTestAt }: Pick<Unpinned, 'pods' | 'nextTestAt'>,
  now: Millis,
): readonly TargetPod[] {
  return now < nextTestAt ? [] : pods.slice(0, 1);
}

/** The operator needs up to this long to notice that the webhook's pods are down. */
const WEBHOOK_DOUBT_MS: Millis = 20_000;

/**
 * The newest pod of a release came without a pin, so bounds are probably not enforced either. The
 * controller would undo each of our writes, and each turn costs pods. Null if there is no such
 * sign.
 */
export function webhookInDoubtUntil(
  { rollout }: View,
  { template }: Release,
  own: readonly TargetPod[],
): Millis | null {
  // Older pods may be from before the policy.
  const since = Math.min(template.since, rollout.startedAt ?? template.since);
  const unpinned = unpinnedSince(own, since);
  return unpinned && Math.max(...unpinned.pods.map(({ bornAt }) => bornAt)) + WEBHOOK_DOUBT_MS;
}
