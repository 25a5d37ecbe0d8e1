/** Tells whether an app has started on a revision. A reload is no start. */

import type { Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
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
  if (!pod.managed || !pod.ready || !hasBegunOn(pod, revision, since)) return null;
  return pod.isUnprobed ? lastReadyAt(pod) + UNPROBED_MS : 0;
}

function hasBegunOn(pod: TargetPod, revision: Revision, since: Millis): boolean {
  const { pin, running, asked, bornAt, firstStarts = 1 } = pod;
  // An older pod with a sidecar may have reloaded the revision.
  if (pin !== undefined)
    return isPinnedTo(pod, revision) && (pin.sidecar ? isSince(bornAt, since) : pin.isPinned);
  if (running?.revision !== revision || asked !== null) return false;
  if (!hasReloaded(pod)) return true;
  // Among several containers, the one that has restarted may not read the files.
  return firstStarts === 1 && restartsSince(pod, running.at).length > 0;
}
