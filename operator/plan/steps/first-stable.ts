/**
 * Gives a new policy its first stable target. Usually it "adopts" the sources' content, which makes
 * that stable without a rollout. If its pods run other content, a rollout begins.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { hasLostReadiness, isServing, startedPods, unreportedPods } from '../pods/index.ts';
import { type ActiveView, endAs, type State, type View } from '../state/index.ts';
import { createView } from '../waves/index.ts';
import { adopt } from './adopt.ts';
import { startIfAllowed } from './start.ts';

/**
 * `live` is the sources' revision. `bootable` is the stable revision that an earlier policy left
 * behind, if any. That becomes stable again, unless the pods show that `live` has taken over.
 * Null if the policy has to wait, for example for the sidecars' reports.
 */
export function findFirstStable(view: View, live: Revision): State | null {
  const { bootable, situation } = view;
  if (unreportedPods(view).length > 0) return null;
  if (bootable === null || hasTakenOver(view, live)) return adoptOrRollOut(view, live);
  // `bootable` becomes stable before `live` rolls out. Otherwise all new pods would get `live`.
  const restored = adopt(view, bootable, 'AdoptedAgain');
  if (live === bootable) return restored;
  return startIfAllowed(createView(situation, restored), live) ?? restored;
}

function adoptOrRollOut(view: View, live: Revision): State | null {
  const needsRollout = runsOtherThan(view, live) || isQuarantined(view, live);
  // Adopting changes no pod, so it is safe to recreate a policy, or to add one to running pods.
  return needsRollout ? startIfAllowed(view, live) : adopt(view, live, 'Adopted');
}

/**
 * Ends the first rollout, and makes its candidate stable untested. No started pod is left to test
 * it, and new pods are waiting for a stable target.
 */
export function adoptCandidate(view: ActiveView): State {
  const rollout = endAs(view.rollout, { kind: 'Idle', outcome: 'Aborted' });
  return { ...adopt(view, view.candidate, 'AdoptedUnproved'), rollout };
}

/** The revision has served on some pod, and no pod runs another one. */
function hasTakenOver(view: View, revision: Revision): boolean {
  const { pods, removed } = view;
  const onRevision = startedPods(pods).filter(({ running }) => running?.revision === revision);
  // A pod that never served proves nothing: it may be a canary that the earlier policy left behind.
  const hasServed = onRevision.some((pod) => isServing(pod) || hasLostReadiness(pod));
  const removedPodServesOther = removed.some(
    ({ state, on: revisions }) => state === 'serving' && !revisions.includes(revision),
  );
  return hasServed && !runsOtherThan(view, revision) && !removedPodServesOther;
}

function runsOtherThan({ pods }: View, revision: Revision): boolean {
  return startedPods(pods).some(
    ({ running }) => running?.revision != null && running.revision !== revision,
  );
}
