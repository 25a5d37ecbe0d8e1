/**
 * Finds workloads that are losing pods already: to a release of ours, or to a rolling update of
 * their own controller. If we replaced their pods for an edit as well, too many would be away at
 * once.
 */

import type { Millis, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import { isServing } from '../pods/pod-health.ts';
import { byOwner } from '../pods/state.ts';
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
  return findRollingUpdates(snapshot)
    .filter(({ until }) => until > snapshot.now)
    .map(({ owner }) => owner);
}

/** The workload counts as rolling until that time. */
type RollingUpdate = { readonly owner: Owner; readonly until: Millis };

/** The workloads that have pods of an older template, and that we do not hold to waves. */
export function findRollingUpdates({
  owners,
  pods,
  releases,
  rollout,
}: Snapshot): readonly RollingUpdate[] {
  const inWaves = new Set(
    releases.flatMap((it) => (isUnbounded(it, rollout) ? [] : it.owner.name)),
  );
  const podsOf = byOwner(pods);
  return owners.flatMap((owner) => {
    const [newest, ...older] = owner.templates;
    const hasOldPods = older.some(({ hasPods }) => hasPods);
    if (newest === undefined || !hasOldPods || inWaves.has(owner.name)) return [];
    const own = podsOf(owner);
    const lastCreatedAt = own.reduce((last, { bornAt }) => Math.max(last, bornAt), newest.since);
    const lacksPod = owner.missing > 0 || owner.stuck !== null;
    const awaitsPod = lacksPod || own.some(({ ready }) => !ready);
    return { owner, until: lastCreatedAt + (awaitsPod ? STUCK_MS : ROLLING_MS) };
  });
}
