/**
 * `kubectl rollout pause` collects changes for one rollout. So no pod of a paused Deployment is
 * replaced for an edit. Pods that reload still get the edit, as they would from the kubelet.
 */

import type { Owner, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNamesOf } from '../../../lib/model/words.ts';
import { isNextStart, isPinnedTo, runsCandidate } from '../pods/index.ts';
import {
  type Cause,
  currentCause,
  hasCandidate,
  liveRevision,
  type Snapshot,
} from '../state/index.ts';
import { type Hold, holdIndefinitely } from './create-hold.ts';

/** Holds a rollout that has yet to replace a pod of a paused Deployment. */
export function holdByPausedWorkload(snapshot: Snapshot): Hold | null {
  const { replacesPods, rollout } = snapshot;
  if (!hasCandidate(snapshot) || !replacesPods) return null;
  return holdForPods(snapshot, currentCause(rollout), (pod) => !runsCandidate(pod, snapshot));
}

/** Keeps a rollout from beginning if it would replace a pod of a paused Deployment. */
export function holdStartByPausedWorkload(snapshot: Snapshot, cause: Cause): Hold | null {
  const { replacesPods, isReplacingNext, source } = snapshot;
  if (!replacesPods && !isReplacingNext) return null;
  return holdForPods(snapshot, cause, (pod) => !isPinnedTo(pod, liveRevision(source)));
}

function holdForPods(
  snapshot: Snapshot,
  cause: Cause,
  isDue: (pod: TargetPod) => boolean,
): Hold | null {
  if (!cause.waitsForResume || isNextStart(snapshot)) return null;
  const hasDuePod = ({ name }: Owner) =>
    snapshot.pods.some((pod) => pod.owner === name && isDue(pod));
  // Kruise pauses a Deployment in order to roll it out by itself.
  const paused = snapshot.workloads.filter((it) => it.isPaused && it.ownPace !== 'Driven');
  const reason = sayPaused(paused.filter(hasDuePod));
  return reason && holdIndefinitely(reason);
}

export function sayPaused(paused: readonly Owner[]): Reason | null {
  return paused.length === 0 ? null : { reason: 'WorkloadPaused', names: firstNamesOf(paused) };
}
