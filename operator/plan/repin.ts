/**
 * After a cold start of the cluster, pods have no pins, because they started before the webhook.
 * This file says when a restart brings the pins back. Nobody asked for it, so any doubt prevents it.
 */

import type { Millis, Situation, TargetPod } from '../../lib/model/situation.ts';
import { missedItsPin, unpinnedSince } from './pods/unpinned.ts';
import { isActive, isGoingBack } from './rollout.ts';
import { liveRevision, type Snapshot } from './snapshot.ts';

/** The pods and the leader have to be up for this long, so that the cluster has settled. */
const CALM_MS: Millis = 120_000;
/** A new workload's first pods may come before its policy works. The label does not restart those. */
const FIRST_PODS_MS: Millis = 60_000;
/** No watch tells a policy that the turn is free. */
const TURN_POLL_MS: Millis = 15_000;

type RepinFacts = Pick<Situation, 'pods' | 'workloads' | 'leaderSince' | 'harm' | 'isWebhookAway'>;

/** From when the pods may be restarted. Null if none missed the webhook, or a restart may harm. */
export function repinFrom(facts: RepinFacts, policySince: Millis): Millis | null {
  const { pods, workloads, leaderSince, harm, isWebhookAway } = facts;
  const missedWebhook = (pod: TargetPod) =>
    missedItsPin(pod) && pod.bornAt > policySince + FIRST_PODS_MS;
  if (harm !== undefined || isWebhookAway || !pods.some(missedWebhook)) return null;
  // An only pod may keep data in its memory.
  if (workloads.some(({ wanted, canRunTwice }) => wanted === 1 && !canRunTwice)) return null;
  const isWhole =
    workloads.every(({ missing }) => missing === 0) && pods.every(({ ready }) => ready);
  if (!isWhole) return null;
  return pods.reduce((last, { pin }) => Math.max(last, pin?.readyAt ?? 0), leaderSince) + CALM_MS;
}

/** Whether the restart begins, or goes on. One that was given up is not repeated. */
export function wantsRepin(snapshot: Snapshot): boolean {
  const { repin, rollout, pods, now, source, stable, releases } = snapshot;
  if (repin === undefined) return false;
  if (rollout.startedBy?.kind === 'Repin') {
    // A successor without a pin shows that the webhook is still out of reach.
    if (isActive(rollout)) return unpinnedSince(pods, rollout.startedAt ?? 0) === null;
    if (isGoingBack(rollout)) return false;
  }
  // The pods read the live objects. If those are not stable, a restart would change their config.
  const isAtRest = liveRevision(source) === stable && releases.length === 0;
  return isAtRest && repin.hasTurn && now >= (repinFrom(snapshot, repin.since) ?? Infinity);
}

/** When to ask `wantsRepin` again. */
export function nextRepinAt(snapshot: Snapshot): Millis | null {
  const { repin, now } = snapshot;
  const from = repin === undefined ? null : repinFrom(snapshot, repin.since);
  if (from === null || now < from) return from;
  return repin?.hasTurn ? null : now + TURN_POLL_MS;
}
