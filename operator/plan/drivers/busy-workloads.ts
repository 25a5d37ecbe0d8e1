/**
 * Finds workloads that are losing pods already: to a release of ours, or to a rolling update of
 * their own controller. If we replaced their pods for an edit as well, too many would be away at
 * once.
 */

import type { Millis, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import { byOwner, isServing } from '../pods/state.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import type { Snapshot, View } from '../snapshot.ts';

/**
 * A controller counts as rolling for ROLLING_MS after it made its last pod, or for STUCK_MS while a
 * pod is missing or not Ready.
 */
const ROLLING_MS: Millis = 30_000;

const STUCK_MS: Millis = 600_000;

/**
 * Leaves out the pods that have to wait. `forReleases` is what releases replace in this reconcile.
 */
export function withoutBusyWorkloads(
  view: View,
  due: readonly TargetPod[],
  forReleases: readonly Replacement[],
): readonly TargetPod[] {
  const released = view.pods.filter(({ uid }) => forReleases.some((it) => it.uid === uid));
  const releasing = new Set(released.map(({ owner }) => owner));
  const rolling = new Set(rollingOwners(view).map(({ name }) => name));
  // A workload that has just changed may be about to roll.
  const isRolling = ({ owner = '' }: TargetPod) => view.isChanging || rolling.has(owner);
  const isNeededByController = (pod: TargetPod) => isRolling(pod) && isServing(pod);
  return due.filter((pod) => !releasing.has(pod.owner) && !isNeededByController(pod));
}

/** Workloads whose own controller is replacing pods now. */
export function rollingOwners(snapshot: Snapshot): readonly Owner[] {
  const until = rollsUntil(snapshot);
  return snapshot.owners.filter((owner) => until(owner) > snapshot.now);
}

/**
 * The time until which an owner counts as rolling. It is 0 if no older template has pods, or if we
 * hold the owner's release to waves.
 */
export function rollsUntil({ pods, releases, rollout }: Snapshot): (owner: Owner) => Millis {
  const inWaves = new Set(
    releases.flatMap((it) => (isUnbounded(it, rollout) ? [] : it.owner.name)),
  );
  const podsOf = byOwner(pods);
  return (owner) => {
    const [newest, ...older] = owner.templates;
    if (newest === undefined || !older.some(({ hasPods }) => hasPods) || inWaves.has(owner.name))
      return 0;
    const own = podsOf(owner);
    const lastCreatedAt = own.reduce((last, { bornAt }) => Math.max(last, bornAt), newest.since);
    const awaitsPod = owner.missing > 0 || own.some(({ ready }) => !ready);
    return lastCreatedAt + (awaitsPod ? STUCK_MS : ROLLING_MS);
  };
}
