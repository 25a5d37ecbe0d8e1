/**
 * Finds an edit that came during a rollout, and says whether it has to wait for the end of that
 * rollout.
 */

import { isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { type ActiveSnapshot, liveRevision } from '../snapshot.ts';

/** The sources' revision, if it is neither a part of the rollout nor in quarantine. */
export function newerRevision(snapshot: ActiveSnapshot): Revision | null {
  const live = liveRevision(snapshot.source);
  if (live === null || isQuarantined(snapshot, live)) return null;
  return live === snapshot.candidate || live === snapshot.rollout.undone ? null : live;
}

/** Whether the rollout ends before the next edit begins. */
export function finishesFirst(snapshot: ActiveSnapshot): boolean {
  const { policy, rollout, candidate, stable, broughtBack } = snapshot;
  const { restart, bypassesSources } = causeOf(rollout);
  if (hasWorkloadMovedOn(snapshot) || restart !== null) return false;
  // An edit that still has the undone change must not end the undo.
  if (bypassesSources && broughtBack !== undefined) return true;
  // The rollout is for a template alone. After its first wave, an edit counts as a separate change.
  const isProvedTemplate = candidate === stable && openedWaves(rollout) > 1;
  return policy.onNewRevision === 'Finish' || isProvedTemplate;
}

/** A workload has gone on to another template, so its release cannot finish. */
export function hasWorkloadMovedOn(snapshot: ActiveSnapshot): boolean {
  const releasing = recordsOfRollout(snapshot).map(({ owner }) => owner);
  return waitingReleases(snapshot).some(({ owner }) => releasing.includes(owner.name));
}
