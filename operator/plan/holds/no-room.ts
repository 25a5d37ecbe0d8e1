/**
 * Handles a detached pod whose successor has no room, because of full nodes or a quota. The pod
 * serves, but its Deployment does not count it as available. If no pod may stop to make room:
 * 1. The rollout waits a short time for room.
 * 2. It records `rollout.noRoom`, and detached.ts reattaches the pod to its ReplicaSet.
 * 3. The rollout is held until `noRoom.until`, and then tries again.
 */

import type { Millis, Owner } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { findAwaitedSuccessors, maxUnavailablePods } from '../pods/index.ts';
import { hasOlderPods } from '../releases/index.ts';
import {
  type ActiveRollout,
  type ActiveSnapshot,
  isActive,
  type Snapshot,
} from '../state/index.ts';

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

  // The wait is as long as the wave has been open, so it doubles with each try.
  const waveOpenMs = now - (rollout.waves.at(-1)?.openedAt ?? now);
  return {
    owner: blocked.owner,
    until: now + Math.min(MAX_ROOM_RETRY_MS, Math.max(MIN_ROOM_RETRY_MS, waveOpenMs)),
    message: blocked.message,
  };
}

/** `rollout.noRoom` while its wait lasts. The wait ends early if, for example, a pod may stop. */
export function currentNoRoom(snapshot: Snapshot): ActiveRollout['noRoom'] {
  const { rollout, workloads, now } = snapshot;
  const noRoom = isActive(rollout) ? rollout.noRoom : null;
  if (noRoom === null || now >= noRoom.until) return null;
  // `owners` lacks a workload of one replica until its ReplicaSet has adopted the pod again.
  const owner = workloads.find(({ name }) => name === noRoom.owner);
  return owner !== undefined && shouldReattach(snapshot, owner) ? noRoom : null;
}

/** For each successor without room: the time when the rollout stops waiting for it. */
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
    .flatMap((owner) => [...findUnscheduled(snapshot, owner), ...findOverQuota(snapshot, owner)]);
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
function findOverQuota({ rollout, pods, removed }: Snapshot, owner: Owner): readonly Blocked[] {
  const { name, stuck, missing, detached } = owner;
  const hasSomeSuccessor = missing < detached.length;
  if (!stuck?.includes('exceeded quota') || hasSomeSuccessor) return [];
  // A removed pod that serves and is not detached is terminating. It will free its quota soon.
  const isAnyTerminating = removed.some(
    (it) =>
      it.state === 'serving' &&
      it.template === owner.templates[0]?.name &&
      !detached.includes(it.uid),
  );
  if (isAnyTerminating || !isActive(rollout)) return [];
  // The time of the detachment is not recorded. The latest of these events stands in for it.
  const events = [
    rollout.waves.at(-1)?.openedAt,
    rollout.progressedAt,
    ...pods.filter((pod) => pod.owner === name).map(({ pin }) => pin?.firstReadyAt),
  ];
  const detachedAt = latest(events.filter((at) => at != null));
  return [{ owner: name, message: stuck, awaitedUntil: detachedAt + AWAIT_QUOTA_MS }];
}

/**
 * A detached pod without room for a successor is reattached if no pod may stop to make room. That
 * is safe only with one template. With several, the old ReplicaSet might delete the pod.
 */
function shouldReattach(snapshot: Snapshot, owner: Owner): boolean {
  const needsAllPods = maxUnavailablePods(snapshot, owner) === 0 || keepsOnlyPod(snapshot, owner);
  return needsAllPods && !hasOlderPods(owner);
}

/**
 * A generated policy never stops a workload's only pod for an edit alone. With a new template, the
 * user has asked for that pod to be replaced.
 */
export function keepsOnlyPod({ isGenerated }: Snapshot, owner: Owner): boolean {
  return isGenerated === true && owner.wanted === 1 && !hasOlderPods(owner);
}
