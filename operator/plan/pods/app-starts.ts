/** Tells whether an app has started on a revision. A reload is no start. */

import type { Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot, State } from '../state/index.ts';
import { lastReadyAt } from './pod-health.ts';
import { isPinnedTo } from './pod-revision.ts';
import { hasReloaded, restartsSince } from './reloading.ts';
import { isSince } from './state.ts';

/** A pod without a readiness probe is Ready for a moment at each start, even if it crashes. */
const UNPROBED_MS: Millis = 10_000;

/**
 * From when the pod proves that its app can start on the revision. Null if it does not. `since` is
 * the time from which new pods may have got that revision.
 */
export function provesStartAt(pod: TargetPod, revision: Revision, since: Millis): Millis | null {
  return pod.managed && hasBegunOn(pod, revision, since) ? settledAt(pod) : null;
}

/** From when the pod's start counts as a success. Null while the pod is not Ready. */
export function settledAt(pod: TargetPod): Millis | null {
  if (!pod.ready) return null;
  return pod.isUnprobed ? lastReadyAt(pod) + UNPROBED_MS : 0;
}

function hasBegunOn(pod: TargetPod, revision: Revision, since: Millis): boolean {
  const { pin, running, asked, bornAt, firstStarts = 1 } = pod;
  // An older pod with a sidecar may have reloaded the revision.
  if (pin !== undefined)
    return isPinnedTo(pod, revision) && (pin.sidecar ? isSince(bornAt, since) : pin.isPinned);
  if (running?.revision !== revision || asked !== null) return false;
  if (!hasReloaded(pod) || running.hasRestarted) return true;
  // Among several containers, the one that has restarted may not read the files.
  return firstStarts === 1 && restartsSince(pod, running.at).length > 0;
}

/** The pod that has failed the first start on stable: see steps/first-start.ts. */
export function findTrialPod({ state, pods }: Snapshot): TargetPod | undefined {
  return pods.find(({ uid }) => uid === state.started?.trial?.uid);
}

export function isTrialOpen({ started }: Pick<State, 'started'>): boolean {
  return started?.trial !== undefined && started.trial.stage !== 'Ended';
}

/** The earlier revision that the pod is trying in place of stable, or null. */
export function triedRevision({ state }: Snapshot, { uid }: TargetPod): Revision | null {
  const trial = state.started?.trial;
  if (trial?.uid !== uid) return null;
  return trial.stage === 'Trying' || trial.stage === 'Confirming' ? trial.revision : null;
}
