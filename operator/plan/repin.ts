/**
 * After a cold start of the cluster, pods have no pins, because they started before the webhook.
 * This file decides when to replace them with pinned pods, in a restart with the cause Repin. No
 * user has asked for that restart, so it runs only when it is clearly safe.
 *
 * Policies take turns with this restart (`repin.hasTurn`), so that the cluster does not replace all
 * its pods at once.
 */

import type { Millis, Situation, TargetPod } from '../../lib/model/situation.ts';
import { missedItsPin, unpinnedSince } from './pods/unpinned.ts';
import { type ActiveRollout, isActive, wasGivenUp } from './rollout.ts';
import { liveRevision, type Snapshot } from './snapshot.ts';

/** The pods and the leader have to be up for this long, so that the cluster has settled. */
const CALM_MS: Millis = 120_000;
/**
 * A new workload's first pods may start before its policy works. Pods that are created up to this
 * long after the policy cause no restart.
 */
const FIRST_PODS_MS: Millis = 60_000;
/** A policy that is waiting for its turn checks this often, because no watch tells it. */
const TURN_POLL_MS: Millis = 15_000;

/** After a restart was given up, only a pod that misses the webhook a day later causes another. */
const GIVEN_UP_MS: Millis = 86_400_000;

type RepinFacts = Pick<Situation, 'pods' | 'workloads' | 'leaderSince' | 'harm' | 'isWebhookAway'>;

/**
 * The earliest time for the restart. Null if it may do harm, or if no pod has missed the webhook
 * after `since`, which is usually the policy's creation time.
 */
export function repinFrom(facts: RepinFacts, since: Millis): Millis | null {
  const { pods, workloads, leaderSince, harm, isWebhookAway } = facts;
  const missedWebhook = (pod: TargetPod) => missedItsPin(pod) && pod.bornAt > since + FIRST_PODS_MS;
  if (harm !== undefined || isWebhookAway || !pods.some(missedWebhook)) return null;
  // Without a surge, as in a StatefulSet, a pod that serves and may have data has to stop first.
  if (workloads.some(({ surge }) => surge === 0)) return null;
  // An only pod may keep data in its memory.
  if (workloads.some(({ wanted, canRunTwice }) => wanted === 1 && !canRunTwice)) return null;
  const areAllReplicasReady =
    workloads.every(({ missing }) => missing === 0) && pods.every(({ ready }) => ready);
  if (!areAllReplicasReady) return null;
  const allUpSince = pods.reduce((last, { pin }) => Math.max(last, pin?.readyAt ?? 0), leaderSince);
  return allUpSince + CALM_MS;
}

/** Whether the restart begins, or goes on. */
export function wantsRepin(snapshot: Snapshot, isLatestRolloutRepin: boolean): boolean {
  const { repin, rollout, now, source, stable, releases, policy, freeze, window } = snapshot;
  if (repin === undefined) return false; // `spec.repin` does not apply.
  if (isLatestRolloutRepin && isActive(rollout)) return canSucceed(snapshot, rollout);
  // If policies began their restarts during a hold, they would all replace pods when it ends.
  const isHeld = policy.paused || freeze !== null || !window.open;
  if (isHeld || !repin.hasTurn) return false;
  // The pods read the live objects. If those are not stable, a restart would change their config.
  if (liveRevision(source) !== stable || releases.length > 0) return false;

  const hasFailedBefore = isLatestRolloutRepin && wasGivenUp(rollout);
  const since = hasFailedBefore ? (rollout.startedAt ?? 0) + GIVEN_UP_MS : repin.since;
  const dueAt = repinFrom(snapshot, since);
  return dueAt !== null && now >= dueAt;
}

/** A running restart goes on only while its new pods find room, and get their pins. */
function canSucceed({ pods, workloads }: Snapshot, { noRoom, startedAt }: ActiveRollout): boolean {
  const hasRoom = noRoom === null && workloads.every(({ stuck }) => stuck === null);
  if (!hasRoom) return false;
  const areNewPodsPinned = unpinnedSince(pods, startedAt ?? 0) === null;
  return areNewPodsPinned;
}

/** When to ask `wantsRepin` again. */
export function nextRepinAt(snapshot: Snapshot): Millis | null {
  const { repin, now } = snapshot;
  const dueAt = repin === undefined ? null : repinFrom(snapshot, repin.since);
  if (dueAt === null || now < dueAt) return dueAt;
  // The restart is due, but may be waiting for a window or for its turn.
  return repin?.hasTurn ? snapshot.window.changesAt : now + TURN_POLL_MS;
}
