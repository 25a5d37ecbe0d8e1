/**
 * Begins and ends restarts: rollouts that replace pods although the target stays the same.
 * `mode: Pin` asks for one to pin all pods, and `mode: Leave` to remove our pins and sidecars.
 *
 * The cause Repin restores pins after a cold start: see repin.ts.
 */

import { CAUSES, currentRestart, type Restart } from '../causes.ts';
import { endAs, isActive, type State } from '../rollout.ts';
import type { View } from '../snapshot.ts';
import { startRollout } from './start.ts';

/** Begins a restart for which pods are due, or ends one that is no longer wanted: see causes.ts. */
export function followRestarts(view: View): State | null {
  const { state, rollout, stable, driver } = view;
  if (stable === null || !driver.replacesPods) return null;
  if (currentRestart(rollout)?.isWanted(view) === false) {
    const aborted = endAs({ ...rollout, uncured: [] }, { kind: 'Idle', outcome: 'Aborted' });
    return { ...state, rollout: aborted, reasons: [{ reason: 'UpToDate', revision: stable }] };
  }
  const kind = (['Leave', 'Pin', 'Repin'] as const).find((it) => isDue(view, CAUSES[it].restart));
  if (kind === undefined) return null;
  return startRollout(view, state, { revision: stable, startedBy: { kind } });
}

function isDue(view: View, restart: Restart | null): boolean {
  const { rollout, situation } = view;
  if (restart === null || restart === currentRestart(rollout)) return false;
  const mayBegin = isActive(rollout) ? restart.interrupts : rollout.kind === 'Idle';
  return (
    mayBegin &&
    restart.isWanted(view) &&
    situation.pods.some((pod) => restart.isBehind(pod) && !pod.isLost)
  );
}

/**
 * Any state → Left: `mode: Leave` is complete when no pod has our sidecar or pin. Null before that.
 */
export function completeLeave({
  isLeaving,
  situation,
  workloads,
  state,
  rollout,
}: View): State | null {
  if (!isLeaving || situation.pods.some(({ managed }) => managed)) return null;
  if (workloads.some(({ detached }) => detached.length > 0)) return null;
  const outcome = rollout.kind === 'Idle' ? rollout.outcome : 'Succeeded';
  return {
    ...state,
    rollout: endAs(rollout, { kind: 'Left', outcome }),
    releases: [],
    reasons: [{ reason: 'Left' }],
  };
}
