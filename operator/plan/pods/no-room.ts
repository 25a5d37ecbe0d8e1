/**
 * A detached pod serves, but its Deployment does not count it as available. If no node takes its
 * successor and no pod may stop, the detached pod goes back, and the rollout tries again later.
 */

import type { Millis, Owner, TargetPod } from '../../../lib/model/situation.ts';
import { type ActiveRollout, isActive } from '../rollout.ts';
import type { ActiveSnapshot, Snapshot } from '../snapshot.ts';
import { maxUnavailablePods } from './shares.ts';
import { findAwaitedSuccessors } from './successors.ts';

/** A cluster autoscaler needs to see a pending pod for a while. */
const AWAIT_NODE_MS: Millis = 90_000;
/** The wait between tries doubles within these limits. */
const MIN_ROOM_RETRY_MS: Millis = 120_000;
const MAX_ROOM_RETRY_MS: Millis = 3_600_000;

/** The value of `rollout.noRoom` after this reconcile. */
export function recordNoRoom(snapshot: ActiveSnapshot): ActiveRollout['noRoom'] {
  const { now, rollout } = snapshot;
  const current = currentNoRoom(snapshot);
  if (current !== null) return current;
  const pod = findUnscheduled(snapshot).find(({ bornAt }) => now >= bornAt + AWAIT_NODE_MS);
  if (pod === undefined) return null;

  // Waiting as long again as the wave has been open doubles the wait with each try.
  const triedMs = now - (rollout.waves.at(-1)?.openedAt ?? now);
  return {
    owner: pod.owner ?? '',
    until: now + Math.min(MAX_ROOM_RETRY_MS, Math.max(MIN_ROOM_RETRY_MS, triedMs)),
    message: `${pod.name}: ${pod.pin?.trouble?.message}`,
  };
}

/** The recorded wait. It ends early if the workload's strategy lets a pod stop. */
export function currentNoRoom(snapshot: Snapshot): ActiveRollout['noRoom'] {
  const { rollout, owners, now } = snapshot;
  const noRoom = isActive(rollout) ? rollout.noRoom : null;
  if (noRoom === null || now >= noRoom.until) return null;
  const owner = owners.find(({ name }) => name === noRoom.owner);
  return owner !== undefined && shouldReattach(snapshot, owner) ? noRoom : null;
}

/** When each pending successor has waited long enough. */
export function noRoomTimes(snapshot: Snapshot): readonly Millis[] {
  return findUnscheduled(snapshot).map(({ bornAt }) => bornAt + AWAIT_NODE_MS);
}

function findUnscheduled(snapshot: Snapshot): readonly TargetPod[] {
  const { owners, rollout } = snapshot;
  if (!isActive(rollout)) return [];
  return owners
    .filter((owner) => owner.detached.length > 0 && shouldReattach(snapshot, owner))
    .flatMap((owner) => findAwaitedSuccessors(snapshot, owner))
    .filter(({ pin }) => pin?.trouble?.isUnschedulable);
}

/**
 * No pod may stop to make room, and going back is safe. With several templates it is not: the old
 * ReplicaSet might delete the pod.
 */
function shouldReattach(snapshot: Snapshot, owner: Owner): boolean {
  const hasOneTemplate = owner.templates.slice(1).every(({ hasPods }) => !hasPods);
  return hasOneTemplate && maxUnavailablePods(snapshot, owner) === 0;
}
