/** Keeps an edit waiting while its workloads are scaled to zero: see releases/at-zero.ts. */

import { currentHold, keepWaiting } from '../holds/index.ts';
import { awaitsScaleUp, awaitsTurn, canRollBack, isTriedOnFirstPods } from '../releases/index.ts';
import {
  type ActiveView,
  causeOf,
  hasPassedWave,
  isPromoted,
  liveRevision,
  type StepResult,
  withoutBake,
} from '../state/index.ts';
import { withRollout } from '../waves/index.ts';
import { beginRollback } from './roll-back.ts';

/** An edit that came at zero replicas goes last, until its own pods have passed a wave. */
export function followOtherPolicy(view: ActiveView): StepResult | null {
  const { state, rollout, candidate, source, turn, now } = view;
  // The other policy's turn does not count against the deadline.
  if (awaitsTurn(view))
    return keepWaiting(withRollout(view, { ...withoutBake(rollout), pace: 'Held' }));
  if (turn?.kind !== 'refused' || liveRevision(source) !== candidate) return null;
  const isWantedByPerson = isPromoted(rollout) || causeOf(rollout).isNamedByPerson;
  if (!isTriedOnFirstPods(view) || isWantedByPerson) return null;
  const hasOwnVerdict = rollout.failed !== null || hasPassedWave(rollout);
  if (!awaitsScaleUp(view) && (hasOwnVerdict || !canRollBack(view))) return null;
  // The edit is not quarantined here, so it begins again if the other policy accepts it later.
  const refused = beginRollback(state, { reason: 'RefusedElsewhere', names: [turn.policy] });
  return { state: refused, wakeAt: now };
}

export function awaitScaleUp(before: ActiveView): StepResult {
  // Pods may have come and gone. Their bake was not finished, so it does not count.
  const view = withRollout(before, withoutBake(before.rollout));
  const { state, candidate, stableWithNewSecrets, now } = view;
  if (currentHold(view) !== null) return keepWaiting(view);

  // Secrets only move forward. An old password must not be the way back for weeks.
  if (stableWithNewSecrets !== undefined && stableWithNewSecrets !== view.stable) {
    const stable = { ...state.stable, revision: stableWithNewSecrets, since: now };
    return { state: { ...state, stable }, wakeAt: now };
  }
  return keepWaiting(view, { waitsFor: [{ reason: 'AwaitingScaleUp', revision: candidate }] });
}
