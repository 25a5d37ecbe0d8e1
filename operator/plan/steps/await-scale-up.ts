/** Keeps an edit waiting while its workloads are scaled to zero: see releases/at-zero.ts. */

import { type ActiveView, liveRevision, type StepResult, withoutBake } from '../state/index.ts';
import { currentHold, keepWaiting } from '../holds/index.ts';
import { withRollout } from '../waves/index.ts';
import { beginRollback } from './roll-back.ts';

export function awaitScaleUp(before: ActiveView): StepResult {
  // Pods may have come and gone. Their bake was not finished, so it does not count.
  const view = withRollout(before, withoutBake(before.rollout));
  const { state, candidate, source, turn, stableWithNewSecrets, now } = view;
  // The edit is not quarantined here, so it begins again if the other policy accepts it later.
  if (turn?.kind === 'refused' && liveRevision(source) === candidate) {
    const refused = beginRollback(state, { reason: 'RefusedElsewhere', names: [turn.policy] });
    return { state: refused, wakeAt: now };
  }
  if (currentHold(view) !== null) return keepWaiting(view);

  // Secrets only move forward. An old password must not be the way back for weeks.
  if (stableWithNewSecrets !== undefined && stableWithNewSecrets !== view.stable) {
    const stable = { ...state.stable, revision: stableWithNewSecrets, since: now };
    return { state: { ...state, stable }, wakeAt: now };
  }
  return keepWaiting(view, { waitsFor: [{ reason: 'AwaitingScaleUp', revision: candidate }] });
}
