/**
 * Decides whether the sources' present revision begins a rollout now, and with which cause.
 * start.ts then creates the rollout.
 */

import type { Revision } from '../../../lib/model/situation.ts';
import { holdBeforeStart } from '../holds/index.ts';
import { findAnotherTry, hasOtherTemplate } from '../judge/index.ts';
import { hasUnpassedRelease, isRenewal } from '../releases/index.ts';
import { findFailure, isRevert, type State, type View } from '../state/index.ts';
import { type Start, startRollout } from './start.ts';

/** Begins the rollout. Null if the revision may not be tried, or has to wait. */
export function startIfAllowed(view: View, revision: Revision): State | null {
  const start = findAllowedStart(view, revision);
  if (start === null || holdBeforeStart(view) !== null) return null;
  return startRollout(view, view.state, start);
}

function findAllowedStart(view: View, revision: Revision): Start | null {
  const { source } = view;
  // `isSpent`: the edit has failed with older Secrets, and gets no more tries (choose-content.ts).
  if (source.kind === 'present' && source.isSpent) return null;

  const failure = findFailure(view, revision);
  if (failure === undefined) return describeStart(view, revision);

  // The revision has failed before. It rolls out again only if a try is due, such as a SecondTry,
  // or if it comes with another pod template.
  const anotherTry = findAnotherTry(view, failure);
  if (anotherTry !== null) return { revision, startedBy: anotherTry };
  return hasOtherTemplate(view, failure) ? describeStart(view, revision) : null;
}

/** Finds the cause for a rollout of the sources' revision. */
export function describeStart(view: View, revision: Revision): Start {
  if (isRenewal(view)) return { revision, startedBy: { kind: 'Renewal' } };
  if (isRevert(view, revision))
    return { revision, startedBy: { kind: 'Rollback', by: 'the sources', reason: null } };
  return { revision, startedBy: { kind: hasUnpassedRelease(view) ? 'Release' : 'Edit' } };
}
