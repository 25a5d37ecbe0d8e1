/** Handles pods that were created while the webhook was away. They read the live objects. */

import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNames, formatTime } from '../../../lib/model/words.ts';
import { lastFailure } from '../rollout.ts';
import { liveRevision, type Snapshot } from '../snapshot.ts';
import { hasFailed, isSince } from './state.ts';

/** One unpinned pod is replaced after this time, in case the webhook is back. The wait doubles with each try, up to `MAX_PIN_RETRY_MS`. */
const PIN_RETRY_MS: Millis = 60_000;

/** The wait needs a limit, because a rollout may have begun days ago. */
const MAX_PIN_RETRY_MS: Millis = 600_000;

type Unpinned = {
  readonly pods: readonly TargetPod[];
  /** When one of the pods is replaced as a test. */
  readonly triedAt: Millis;
  readonly reason: Reason;
};

/**
 * Finds the pods that were created without a pin after `since`, because the webhook did not answer. They read the live objects. Null if there are none, or if a
 * newer pod has a pin: then it is safe to replace more pods.
 */
export function unpinnedSince(allPods: readonly TargetPod[], since: Millis): Unpinned | null {
  const pods = allPods.filter(
    ({ managed, pin, bornAt }) => managed && pin?.isPinned === false && isSince(bornAt, since),
  );
  if (pods.length === 0) return null;
  const newestBornAt = Math.max(...pods.map(({ bornAt }) => bornAt));
  if (
    allPods.some(
      ({ managed, pin, bornAt }) => managed && pin?.isPinned === true && bornAt > newestBornAt,
    )
  )
    return null;
  const triedAt =
    newestBornAt + Math.min(MAX_PIN_RETRY_MS, Math.max(PIN_RETRY_MS, newestBornAt - since));
  return {
    pods,
    triedAt,
    reason: {
      reason: 'WebhookUnreachable',
      names: firstNames(pods.map(({ name }) => name)),
      at: formatTime(triedAt),
    },
  };
}

/**
 * At most one unpinned pod that fails, or that started on refused content. Its successor is pinned to
 * stable if the webhook is back.
 */
export function failedUnpinned(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, now, stable } = snapshot;
  const failed = pods
    .filter(({ managed, pin }) => managed && pin?.isPinned === false && pin.unpinnable == null)
    .filter((pod) => hasFailed(pod, snapshot) || startedOnRefusedContent(snapshot, pod));
  const wasJustTried = failed.some(({ bornAt }) => now < bornAt + PIN_RETRY_MS);
  return stable === null || wasJustTried ? [] : failed.slice(0, 1);
}

/** Such a pod may be Ready, so it stays while its successor would be no better. */
function startedOnRefusedContent(snapshot: Snapshot, { bornAt, pin }: TargetPod): boolean {
  const { source, stable, isWebhookAway } = snapshot;
  const failure = lastFailure(snapshot);
  if (failure === undefined || failure.revision === stable || isWebhookAway) return false;
  const isStillLive = liveRevision(source) === failure.revision;
  return isSince(bornAt, failure.at) && (isStillLive || pin?.mayBeOlder === true);
}

/** The one pod that is replaced now, to see whether its successor has a pin. */
export function podToTry({ pods, triedAt }: Unpinned, now: Millis): readonly TargetPod[] {
  return now < triedAt ? [] : pods.slice(0, 1);
}
