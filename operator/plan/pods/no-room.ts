/**
 * A detached pod serves, but its Deployment does not count it as available. If full nodes or a quota
 * block its successor and no pod may stop, the detached pod goes back. The rollout tries again later.
 */

import type { Millis, Owner } from '../../../lib/model/situation.ts';
import { type ActiveRollout, isActive } from '../rollout.ts';
import type { ActiveSnapshot, Snapshot } from '../snapshot.ts';
import { maxUnavailablePods } from './shares.ts';
import { findAwaitedSuccessors } from './successors.ts';

/** A cluster autoscaler needs to see a pending pod for a while. */
const AWAIT_NODE_MS: Millis = 90_000;
/** Terminating pods count against a quota for a while. */
const AWAIT_QUOTA_MS: Millis = 60_000;
/** The wait between tries doubles within these limits. */
const MIN_ROOM_RETRY_MS: Millis = 120_000;
const MAX_ROOM_RETRY_MS: Millis = 3_600_000;

/** The value of `rollout.noRoom` after this reconcile. */
export function recordNoRoom(snapshot: ActiveSnapshot): ActiveRollout['noRoom'] {
  const { now, rollout } = snapshot;
  const current = currentNoRoom(snapshot);
  if (current !== null) return current;
  const blocked = findBlocked(snapshot).find(({ awaitedUntil }) => now >= awaitedUntil);
  if (blocked === undefined) return null;

  // Waiting as long again as the wave has been open doubles the wait with each try.
  const triedMs = now - (rollout.waves.at(-1)?.openedAt ?? now);
  return {
    owner: blocked.owner,
    until: now + Math.min(MAX_ROOM_RETRY_MS, Math.max(MIN_ROOM_RETRY_MS, triedMs)),
    message: blocked.message,
  };
}

/** The recorded wait. It ends early if the workload's strategy lets a pod stop. */
export function currentNoRoom(snapshot: Snapshot): ActiveRollout['noRoom'] {
  const { rollout, workloads, now } = snapshot;
  const noRoom = isActive(rollout) ? rollout.noRoom : null;
  if (noRoom === null || now >= noRoom.until) return null;
  // `owners` lacks the workload for a moment, until its ReplicaSet has adopted the only pod again.
  const owner = workloads.find(({ name }) => name === noRoom.owner);
  return owner !== undefined && shouldReattach(snapshot, owner) ? noRoom : null;
}

/** When each blocked successor has been awaited long enough. */
export function noRoomTimes(snapshot: Snapshot): readonly Millis[] {
  return findBlocked(snapshot).map(({ awaitedUntil }) => awaitedUntil);
}

/** A successor for which there is no room. */
type Blocked = { readonly owner: string; readonly message: string; readonly awaitedUntil: Millis };

function findBlocked(snapshot: Snapshot): readonly Blocked[] {
  const { owners, rollout } = snapshot;
  if (!isActive(rollout)) return [];
  return owners
    .filter((owner) => owner.detached.length > 0 && shouldReattach(snapshot, owner))
    .flatMap((owner) => [...findUnscheduled(snapshot, owner), ...findRefused(snapshot, owner)]);
}

function findUnscheduled(snapshot: Snapshot, owner: Owner): readonly Blocked[] {
  return findAwaitedSuccessors(snapshot, owner)
    .filter(({ pin }) => pin?.trouble?.isUnschedulable)
    .map(({ name, pin, bornAt }) => ({
      owner: owner.name,
      message: `${name}: ${pin?.trouble?.message}`,
      awaitedUntil: bornAt + AWAIT_NODE_MS,
    }));
}

/** Finds a quota that refuses all successors. If one successor fits, the rollout is only slower. */
function findRefused({ rollout, pods, departed }: Snapshot, owner: Owner): readonly Blocked[] {
  const { name, stuck, missing, detached } = owner;
  if (!stuck?.includes('exceeded quota') || missing < detached.length) return [];
  const isAnyTerminating = departed.some(
    (it) =>
      it.state === 'serving' &&
      it.template === owner.templates[0]?.name &&
      !detached.includes(it.uid),
  );
  if (isAnyTerminating || !isActive(rollout)) return [];
  // The detachment has no time of its own. It followed the last of these events.
  const events = [
    rollout.waves.at(-1)?.openedAt,
    rollout.progressedAt,
    ...pods.filter((pod) => pod.owner === name).map(({ pin }) => pin?.firstReadyAt),
  ];
  const detachedAt = events.reduce<Millis>((last, at) => Math.max(last, at ?? 0), 0);
  return [{ owner: name, message: stuck, awaitedUntil: detachedAt + AWAIT_QUOTA_MS }];
}

/**
 * No pod may stop to make room, and going back is safe. With several templates it is not: the old
 * ReplicaSet might delete the pod.
 */
function shouldReattach(snapshot: Snapshot, owner: Owner): boolean {
  const hasOneTemplate = owner.templates.slice(1).every(({ hasPods }) => !hasPods);
  const mayNoPodStop = maxUnavailablePods(snapshot, owner) === 0 || keepsOnlyPod(snapshot, owner);
  return hasOneTemplate && mayNoPodStop;
}

/**
 * A generated policy never stops a workload's only pod for an edit alone. With a new template, the
 * user has asked for that pod to be replaced.
 */
export function keepsOnlyPod({ isGenerated }: Snapshot, { wanted, templates }: Owner): boolean {
  const hasNewTemplate = templates.slice(1).some(({ hasPods }) => hasPods);
  return isGenerated === true && wanted === 1 && !hasNewTemplate;
}
