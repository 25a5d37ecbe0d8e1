/**
 * Gives a new policy its first stable target. Usually it "adopts" the sources' content, which makes
 * that stable without a rollout. If its pods run other content, a rollout begins.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { hasLostReadiness, isServing } from '../pods/pod-health.ts';
import { unreportedPods } from '../pods/sidecar-reports.ts';
import { startedPods } from '../pods/state.ts';
import { endAs, type State } from '../rollout.ts';
import type { ActiveView, View } from '../snapshot.ts';
import { createView } from '../view.ts';
import { adopt } from './adopt.ts';
import { startIfAllowed } from './start-from-sources.ts';

/**
 * A policy without a stable target takes the sources' revision if no pod runs another one.
 * Otherwise it takes `bootable`: the stable revision that an earlier policy left behind.
 */
export function findFirstStable(view: View, live: Revision): State | null {
  const { bootable, situation } = view;
  if (unreportedPods(view).length > 0) return null;
  if (bootable === null || servesOnly(view, live)) {
    const needsRollout = runsOtherThan(view, live) || isQuarantined(view, live);
    // Adopting changes no pod, so it is safe to recreate a policy, or to add one to running pods.
    return needsRollout ? startIfAllowed(view, live) : adopt(view, live, 'Adopted');
  }
  // `bootable` becomes stable first. Otherwise all new pods would start on the sources' content.
  const restored = adopt(view, bootable, 'AdoptedAgain');
  if (live === bootable) return restored;
  return startIfAllowed(createView(situation, restored), live) ?? restored;
}

/**
 * No started pod is left to test the first candidate, and new pods are waiting for a stable target.
 */
export function adoptCandidate(view: ActiveView): State {
  const rollout = endAs(view.rollout, { kind: 'Idle', outcome: 'Aborted' });
  return { ...adopt(view, view.candidate, 'AdoptedUnproved'), rollout };
}

/** The revision has served on some pod, and no pod runs another one. */
function servesOnly(view: View, revision: Revision): boolean {
  const { pods, departed } = view;
  // An only pod may be the canary of a rollout that was forgotten. If it never served, it proves
  // nothing.
  const onRevision = startedPods(pods).filter(({ running }) => running?.revision === revision);
  const hasServed = onRevision.some((pod) => isServing(pod) || hasLostReadiness(pod));
  const isOtherDeparting = departed.some(
    ({ state, on }) => state === 'serving' && !on.includes(revision),
  );
  return hasServed && !runsOtherThan(view, revision) && !isOtherDeparting;
}

function runsOtherThan({ pods }: View, revision: Revision): boolean {
  return startedPods(pods).some(
    ({ running }) => running?.revision != null && running.revision !== revision,
  );
}
