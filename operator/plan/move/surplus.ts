/**
 * Counts how many more pods serve than a workload wants. detached.ts may delete that many detached
 * pods, which are old pods that serve until their successors are Ready. With 4 replicas, 3 Ready
 * pods and 2 detached ones, the surplus is 1.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { countReady, missedItsPin, servingDetached } from '../pods/index.ts';
import type { Snapshot } from '../state/index.ts';
import { countTolerated } from './broken-pods.ts';

/** Negative if the workload lacks pods. `pods` are those that are still in its ReplicaSets. */
export function countSurplus(snapshot: Snapshot, owner: Owner, pods: readonly TargetPod[]): number {
  const ready = pods.filter((pod) => pod.ready).length - countReadyBeyondSets(owner, pods);
  // A rollback must not wait for pods that are down on stable anyway, so they count as serving.
  const excused = snapshot.candidate === null ? countExcused(snapshot, owner, pods) : 0;
  // Detached pods count whether they are Ready or not, so that one goes for each Ready successor.
  return ready + excused + owner.detached.length - owner.wanted;
}

/** The Ready pods that their ReplicaSets are about to delete, because they were scaled down. */
export function countReadyBeyondSets({ templates }: Owner, pods: readonly TargetPod[]): number {
  return templates
    .map((replicaSet) => countReady(pods, replicaSet) - (replicaSet.size ?? Infinity))
    .reduce((sum, beyond) => sum + Math.max(0, beyond), 0);
}

/** The unready pods that a rollback does not wait for. broken-pods.ts says which ones qualify. */
function countExcused(snapshot: Snapshot, owner: Owner, pods: readonly TargetPod[]): number {
  // It is a rollback if the oldest detached pod serves a revision that is not stable.
  const oldest = servingDetached(snapshot, owner).find(({ uid }) => uid === owner.detached[0]);
  if (oldest === undefined || oldest.on.includes(snapshot.stable ?? '')) return 0;
  // A pod that missed its pin fails on the live objects, and its successor may well serve. So the
  // rollback does wait for such a pod, even until the webhook is back.
  const unready = pods.filter((pod) => !pod.ready && !missedItsPin(pod));
  // After a scale-down, the ReplicaSet is about to delete its extra pods, the unready ones first.
  // Those pods must not count as serving.
  const extra = Math.max(0, pods.length - owner.wanted);
  return Math.max(0, countTolerated(snapshot, owner, unready) - extra);
}

/** A quota refuses new pods, or no node takes them. */
export function hasNoRoom({ stuck }: Owner, pods: readonly TargetPod[]): boolean {
  return stuck !== null || pods.some(({ pin }) => pin?.trouble?.isUnschedulable);
}
