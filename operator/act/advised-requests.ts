/**
 * The status must not advise a command that would be refused. So this file builds the request that
 * the command would make, and gives it to the same checks as a real one.
 */

import type { Reload } from '../../crds/reload.ts';
import type { Progress, RevisionRequest } from '../../lib/model/situation.ts';
import { byAge, reloadsOf } from '../../lib/policy/policy-reloads.ts';
import { previousStable, whyNothingToUndo } from '../../lib/policy/undo-target.ts';
import type { Observed } from '../observe/observe.ts';
import { whyNotKept } from '../observe/policies/actions-and-requests.ts';
import { findUndoTarget } from '../observe/revisions/wanted-revisions.ts';
import { viewOf, whyRefused } from '../plan/steps/index.ts';

type Subject = Pick<Observed, 'policy' | 'situation'>;

const BLANK = { reload: '', revision: '', rollout: null, by: '', reason: '', missing: null };

/** Whether `kubectl reload undo` would be accepted between rollouts. */
export function acceptsUndo(
  { policy, situation }: Subject,
  progress: Progress,
  reloads: readonly Reload[],
): boolean {
  const history = reloadsOf(policy, reloads).toSorted(byAge);
  const revision = previousStable(policy, history);
  if (revision === null || whyNothingToUndo(policy, history) !== null) return false;
  const missing = whyNotKept(revision, policy, history);
  const asked: RevisionRequest = { ...BLANK, kind: 'goTo', revision, missing };
  const request = findUndoTarget(asked, policy, history)?.request ?? asked;
  return whyRefused(viewOf(situation, progress), request) === null;
}
