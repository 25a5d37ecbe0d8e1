/**
 * Finds pods that were created without a pin, because the webhook was unavailable. They read the
 * live objects, so they may have an edit that no wave has tested.
 *
 * We replace one of them from time to time, to test whether the webhook is back. If a rollout's
 * first pod misses its pin, the tests come after about 1, 2, 4 and 8 minutes: see
 * replace-unpinned.ts.
 */

import type { Millis, Reason, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { firstNamesOf, formatTime } from '../../../lib/model/words.ts';
import { isSince } from './state.ts';

/**
 * One unpinned pod is replaced after this time, in case the webhook is back. The wait doubles with
 * each try, up to `MAX_PIN_RETRY_MS`.
 */
export const PIN_RETRY_MS: Millis = 60_000;

/** The wait needs a limit, because a rollout may have begun days ago. */
const MAX_PIN_RETRY_MS: Millis = 600_000;

export type Unpinned = {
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
  const managed = allPods.filter((pod) => pod.managed);
  const pods = managed.filter((pod) => pod.pin?.isPinned === false && isSince(pod.bornAt, since));
  if (pods.length === 0) return null;
  const newestBornAt = Math.max(...pods.map(({ bornAt }) => bornAt));
  const isWebhookBack = managed.some(({ pin, bornAt }) => pin?.isPinned && bornAt > newestBornAt);
  if (isWebhookBack) return null;
  // Each failed test creates a newer pod, so the wait doubles: if the newest pod came 2 minutes
  // after `since`, the next test is 2 minutes after that pod.
  const nextTestAt =
    newestBornAt + Math.min(MAX_PIN_RETRY_MS, Math.max(PIN_RETRY_MS, newestBornAt - since));
  const names = firstNamesOf(pods);
  const reason: Reason = { reason: 'WebhookUnreachable', names, at: formatTime(nextTestAt) };
  return { pods, nextTestAt, reason };
}

/**
 * No pin keeps a part of the `live` revision from the pod. Without a leader, a pod may read a
 * Secret directly, and still be pinned to the stable copy of a refused ConfigMap.
 */
export function readsAllOf({ pin }: TargetPod, live: Revision | null): boolean {
  if (pin?.isPinned !== false) return false;
  return pin.partlyOn?.some((revision) => revision === live) ?? true;
}

/** The pod has no pin, and replacing it would help: it can be pinned, and its node answers. */
export function missedItsPin({ managed, pin, isLost }: TargetPod): boolean {
  return managed && pin?.isPinned === false && pin.unpinnable == null && !isLost;
}
