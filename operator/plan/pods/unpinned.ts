/** Pods that came without a pin, and so read the live objects: the webhook did not answer when they were made. */

import type { TargetPod, Millis, Pod, Reason, Snapshot } from '../situation.ts';
import { firstNames, timeOf } from '../words.ts';
import { hasFailed, isSince } from './state.ts';

/** The webhook may answer again after this time. Then one pod is made again. If it has no pin either, the next try comes after twice the time, up to `MAX_MS`. */
const TRY_MS: Millis = 60_000;
/** A rollout may have begun days ago. */
const MAX_MS: Millis = 600_000;

export type Unpinned = {
  readonly pods: readonly TargetPod[];
  /** When one of them is replaced. */
  readonly triedAt: Millis;
  readonly reason: Reason;
};

/** Those that came since then. Null where each new pod has a pin, or the newest ones have: to replace more pods does no harm. */
export function unpinnedSince(fleet: readonly TargetPod[], since: Millis): Unpinned | null {
  const pods = fleet.filter(({ managed, pin, bornAt }) => managed && pin?.isPinned === false && isSince(bornAt, since));
  if (pods.length === 0) return null;
  const last = Math.max(...pods.map(({ bornAt }) => bornAt));
  if (fleet.some(({ managed, pin, bornAt }) => managed && pin?.isPinned === true && bornAt > last)) return null;
  const triedAt = last + Math.min(MAX_MS, Math.max(TRY_MS, last - since));
  return { pods, triedAt, reason: { reason: 'WebhookUnreachable', names: firstNames(pods.map(({ name }) => name)), at: timeOf(triedAt) } };
}

/**
 * A pod that fails on the live objects. Its successor gets a pin to stable, if the webhook answers again. Without a stable revision the objects are all that there is.
 */
export function failedUnpinned(snapshot: Snapshot): readonly Pod[] {
  const { fleet, now, progress } = snapshot;
  const failed = fleet.filter(
    (pod): pod is Pod => pod.managed && pod.pin?.isPinned === false && pod.pin.unpinnable == null && hasFailed(pod, snapshot),
  );
  const isYoung = failed.some(({ bornAt }) => now < bornAt + TRY_MS);
  return progress.stable === null || isYoung ? [] : failed.slice(0, 1);
}

/** The one pod that is replaced now, to see whether its successor has a pin. */
export function podToTry({ pods, triedAt }: Unpinned, now: Millis): readonly Pod[] {
  return now < triedAt ? [] : pods.filter((pod): pod is Pod => pod.pin !== undefined).slice(0, 1);
}
