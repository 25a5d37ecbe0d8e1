/**
 * Finds workloads that are losing pods already: to a release of ours, or to a rolling update of
 * their own controller. If we replaced their pods for an edit as well, too many would be away at
 * once.
 */

import type { Millis, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { byOwner, isServing } from '../pods/index.ts';
import { hasOlderPods, isUnbounded } from '../releases/index.ts';
import type { Snapshot, View } from '../state/index.ts';

/** A rolling update counts as running for this long after its controller created the last pod. */
const ROLLING_MS: Millis = 30_000;

/** Applies in place of `ROLLING_MS` while the controller waits for a missing or unready pod. */
const STUCK_MS: Millis = 600_000;

/**
 * Filters the pods that are `due` for an edit. `forReleases` is what releases replace in this
 * reconcile, and all pods of those workloads wait. In a rolling update, only serving pods wait.
 */
export function withoutBusyWorkloads(
  view: View,
  due: readonly TargetPod[],
  forReleases: readonly Replacement[],
): readonly TargetPod[] {
  const goingForRelease = view.pods.filter(({ uid }) => forReleases.some((it) => it.uid === uid));
  const releasing = new Set(goingForRelease.map(({ owner }) => owner));
  const rolling = new Set(rollingOwners(view).map(({ name }) => name));
  // `isChanging`: some workload has just changed and may be about to roll, so all count as rolling.
  const isRolling = ({ owner = '' }: TargetPod) => view.isChanging || rolling.has(owner);
  const mustWait = (pod: TargetPod) =>
    releasing.has(pod.owner) || (isRolling(pod) && isServing(pod));
  return due.filter((pod) => !mustWait(pod));
}

/** Workloads whose own controller is replacing pods now. */
export function rollingOwners(snapshot: Snapshot): readonly Owner[] {
  return findRollingUpdates(snapshot)
    .filter(({ until }) => until > snapshot.now)
    .map(({ owner }) => owner);
}

/** `until`: when the workload stops counting as rolling. That time may have passed. */
type RollingUpdate = { readonly owner: Owner; readonly until: Millis };

/** The workloads that have pods of an older template, and that we do not hold to waves. */
export function findRollingUpdates(snapshot: Snapshot): readonly RollingUpdate[] {
  const { owners, pods, releases, rollout } = snapshot;
  const heldToWaves = new Set(
    releases.filter((it) => !isUnbounded(it, rollout)).map(({ owner }) => owner.name),
  );
  const podsOf = byOwner(pods);
  return owners.flatMap((owner) => {
    const [newest] = owner.templates;
    if (newest === undefined || !hasOlderPods(owner) || heldToWaves.has(owner.name)) return [];
    const own = podsOf(owner);
    const lastCreatedAt = latest([newest.since, ...own.map(({ bornAt }) => bornAt)]);
    const lacksPod = owner.missing > 0 || owner.stuck !== null;
    const awaitsPod = lacksPod || own.some(({ ready }) => !ready);
    return { owner, until: lastCreatedAt + (awaitsPod ? STUCK_MS : ROLLING_MS) };
  });
}
