/** Sums up the gates of a wave that has passed, for the wave's record in the status. */

import { cutMessage, joinMessages, type Message } from '../../../lib/model/clauses.ts';
import { type FindingCode, rankByFinding } from '../../../lib/model/findings.ts';
import { sayVerdict } from '../../../lib/model/words.ts';
import { bakingSince, LISTED_MESSAGE_MAX, type View } from '../state/index.ts';
import { openBakeMs } from '../waves/index.ts';
import { judgeGates } from './measured-gates.ts';
import {
  isErrorsGate,
  lastComparisons,
  MIN_JUDGED_BAKE_MS,
  measurementsOf,
} from './measurements.ts';

/** What the gates saw in this bake. Undefined if the wave had no bake of its own. */
export function sayGates(view: View): Message | undefined {
  const { policy } = view;
  if (policy.gates.length === 0 || !hadOwnBake(view)) return undefined;
  // If the bake is too short for the gate `errors` to have a result, the message says so.
  const isShort = openBakeMs(view) < MIN_JUDGED_BAKE_MS;
  const verdicts = judgeGates(view).map((verdict) => {
    const isTooShort = isShort && verdict.isUnjudged && isErrorsGate(view, verdict);
    const message = isTooShort ? 'not judged: the bake is too short' : verdict.message;
    const hasNoResult = verdict.isUnjudged && !verdict.isDryRun;
    return sayVerdict({ ...verdict, message }, hasNoResult ? 'Unjudged' : 'Gate');
  });
  return cutMessage(joinMessages(verdicts), LISTED_MESSAGE_MAX);
}

/** The most serious finding of the gates in this bake. */
export function findWaveFinding(view: View): FindingCode | undefined {
  return hadOwnBake(view) ? rankByFinding(lastComparisons(view))[0]?.finding : undefined;
}

/**
 * Whether the gates have results that belong to this wave. A later wave may have measured nothing.
 * Or it added no pod, and only continued the bake of the wave before.
 */
function hadOwnBake(view: View): boolean {
  const { policy, rollout, now } = view;
  if (rollout.wave === 0) return true;
  const wasMeasured = policy.gates.some(({ name }) => measurementsOf(view, name).length > 0);
  const openedAt = rollout.waves.at(-1)?.openedAt ?? 0;
  const bakeBeganInThisWave = (bakingSince(rollout) ?? now) >= openedAt;
  // A wave that stays open for long enough gets results of its own, even in a continued bake.
  const wasOpenLongEnough = now >= openedAt + MIN_JUDGED_BAKE_MS;
  return wasMeasured && (bakeBeganInThisWave || wasOpenLongEnough);
}
