/**
 * Counts how many serving pods of a workload may be replaced now:
 *
 * budget = maxSurge + maxUnavailable - missing or unready pods - pods beyond the replicas
 *
 * Both limits come from the workload's strategy, and the policy's `maxUnavailable` caps each of
 * them. For example, with a surge of 2, a `maxUnavailable` of 1 and one successor that is still
 * starting, 2 more pods may be replaced. An ordered StatefulSet first waits for all its pods.
 *
 * With a surge, we "detach" a pod: it leaves its ReplicaSet, and serves until the "successor" that
 * the ReplicaSet creates for it is Ready. Without a surge, the pod goes before its successor comes.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import {
  allowedUnavailable,
  findSpare,
  isDown,
  maxUnavailablePods,
  returnsOnOldTemplate,
} from '../pods/index.ts';
import { isUnbounded, openReleases } from '../releases/index.ts';
import type { Snapshot } from '../state/index.ts';
import { allowedInRelease } from '../waves/index.ts';
import { countTolerated } from './broken-pods.ts';
import { countReadyBeyondSets, countSurplus } from './surplus.ts';

/** `snapshot` has only the pods and the release of `owner`. `due` are serving pods that wait. */
export function replacementBudget(
  snapshot: Snapshot,
  owner: Owner,
  due: readonly TargetPod[],
): number {
  const { policy, pods } = snapshot;
  const { wanted, missing, stranded = 0, surge } = owner;
  const hasSurge = surge > 0;
  // A ReplicaSet with too many pods has already chosen one to delete. Detaching does not stop that.
  if (hasSurge && countReadyBeyondSets(owner, pods) > 0) return 0;

  // A due pod may be within its `minReadySeconds`. It must not block its own replacement. But while
  // its predecessor still serves, only a rollback is urgent enough to exceed the surge, and only
  // if old pods are not piling up.
  const undeleted = countUndeleted(snapshot, owner);
  const usesSurge = undeleted > 0 || (snapshot.candidate !== null && owner.detachedReady > 0);
  const unready = pods.filter((pod) => !pod.ready && (usesSurge || !due.includes(pod)));
  // With a surge, the replaced pod keeps serving. So most pods that are down on stable are
  // "tolerated": they do not block the rollout. Pods that are about to go do not block it either.
  const tolerated = hasSurge ? countTolerated(snapshot, owner, unready) : 0;
  const aboutToGo = hasSurge ? 0 : countAboutToGo(snapshot);
  // `stranded` counts the pods of a DaemonSet on lost nodes.
  const downCount = missing + stranded + unready.length + aboutToGo - tolerated;

  // An ordered StatefulSet creates the lowest missing ordinal first, so each further eviction
  // would delay the higher ones.
  if (owner.isOrdered && downCount > 0) return 0;
  const allowedSurge = Math.min(surge, allowedUnavailable(policy.maxUnavailable, wanted));
  // Some pods that are down can get the new template only after the higher ordinals. The controller
  // of a Parallel StatefulSet does not wait for them either.
  const isParallelRelease = !owner.isOrdered && openReleases(snapshot).length > 0;
  const awaitsTemplate = (pod: TargetPod) =>
    isParallelRelease && returnsOnOldTemplate(pod, owner) && isDown(pod, snapshot);
  const used = downCount + undeleted - unready.filter(awaitsTemplate).length;
  return Math.max(0, allowedSurge + maxUnavailablePods(snapshot, owner) - used);
}

/**
 * Counts the detached pods whose successors are Ready. They use the surge until they are gone,
 * because the API server may refuse to delete them.
 */
function countUndeleted(snapshot: Snapshot, owner: Owner): number {
  if (owner.detached.length === 0 || findSpare(snapshot, owner) !== undefined) return 0;
  return Math.max(0, Math.min(owner.detached.length, countSurplus(snapshot, owner, snapshot.pods)));
}

/**
 * Counts the Ready pods of ReplicaSets that a release is scaling down. They go as soon as
 * `maxUnavailable` allows it, so a replacement cannot rely on them.
 */
function countAboutToGo(snapshot: Snapshot): number {
  const { releases, rollout, pods } = snapshot;
  const [release] = releases;
  // Only a Deployment has ReplicaSets, and we size them only in a bounded release.
  if (!release?.keepsOldTemplate || isUnbounded(release, rollout)) return 0;
  const { from, template, stage } = release;
  const offStableTemplate = pods.filter((pod) => pod.ready && pod.template !== from.name);
  // Of these pods, only the canaries that the release allows will stay.
  const canaries = offStableTemplate.filter((pod) => pod.template === template.name);
  const allowedCanaries = stage === 'open' ? allowedInRelease(snapshot, release) : 0;
  return offStableTemplate.length - Math.min(canaries.length, allowedCanaries);
}
