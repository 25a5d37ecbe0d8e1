/**
 * Ends a step in which the rollout does not move, and sets `rollout.pace`. While that is Held, the
 * progress deadline does not run.
 */

import { findFleetRule, joinReasons, phaseOf } from '../../../lib/model/reasons.ts';
import type { Millis, Reason } from '../../../lib/model/situation.ts';
import { earliest, earliestAfter } from '../../../lib/model/words.ts';
import type { ActiveView, StepResult } from '../state/index.ts';
import { currentHold, listHolds, queuedRevision } from './holds.ts';

type WaitOptions = {
  readonly waitsFor?: readonly Reason[];
  readonly until?: Millis | null;
  /** The deadline has passed. It keeps running, so that the next reconcile finds it missed, too. */
  readonly isOverdue?: boolean;
};

/**
 * The rollout stays where it is. Its reasons name the hold, what it waits for, and the next
 * revision.
 */
export function keepWaiting(
  view: ActiveView,
  { waitsFor = [], until = null, isOverdue = false }: WaitOptions = {},
): StepResult {
  const hold = currentHold(view);
  const next = queuedRevision(view, hold);
  const reasons = joinReasons(hold?.reasons, waitsFor, next?.reasons);
  // A routine hold (one with the phase Progressing) does not stop the deadline. But a deadline that
  // is already stopped stays so until no hold is left. For example, a pause ends while a newer edit
  // is waiting 2 s for its template: the rollout stays Held during that wait.
  const staysHeld = view.rollout.pace === 'Held' && hold !== null;
  // The message shows one hold, and a routine one can hide a stop of the fleet.
  const isStopped = hold !== null && listHolds(view).some((it) => stopsDeadline(it.reasons));
  const paceInTime = stopsDeadline(reasons) || staysHeld || isStopped ? 'Held' : 'Moving';
  const pace = isOverdue ? 'Overdue' : paceInTime;
  // Pods are judged in every wait, even after a failure. No event reports their timeouts.
  const timeouts = view.answers.map(({ pod, answer }) =>
    answer.kind === 'awaited' && pod.link.kind !== 'unreported' ? answer.until : null,
  );
  const nextTimeout = earliestAfter(view.now, timeouts);
  return {
    state: { ...view.state, rollout: { ...view.rollout, pace }, reasons },
    wakeAt: earliest([hold?.until ?? null, until, next?.until ?? null, nextTimeout]),
  };
}

/** Whether the reasons stop the deadline. A routine wait, such as a bake, does not. */
export function stopsDeadline(reasons: readonly Reason[]): boolean {
  return phaseOf(reasons) !== 'Progressing' || findFleetRule(reasons) !== undefined;
}
