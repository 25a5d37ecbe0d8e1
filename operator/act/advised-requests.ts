/**
 * The status must not advise a command that would be refused. So this file builds the request that
 * the command would make, and gives it to the same checks as a real one.
 */

import type { Reload } from '../../crds/reload.ts';
import type { Progress } from '../../lib/model/situation.ts';
import { byAge, reloadsOf } from '../../lib/policy/policy-reloads.ts';
import { chooseUndoTarget, toUndoRequest } from '../../lib/policy/undo-target.ts';
import type { Observed } from '../observe/observe.ts';
import { viewOf, whyRefused } from '../plan/steps/index.ts';

type Subject = Pick<Observed, 'policy' | 'situation'>;

/** Whether `kubectl reload undo` would be accepted between rollouts. */
export function acceptsUndo(
  { policy, situation }: Subject,
  progress: Progress,
  reloads: readonly Reload[],
): boolean {
  const history = reloadsOf(policy, reloads).toSorted(byAge);
  const chosen = chooseUndoTarget(policy, history);
  if (chosen.refusal !== null) return false;
  const request = toUndoRequest(chosen.revision, policy, history);
  return whyRefused(viewOf(situation, progress), request) === null;
}
