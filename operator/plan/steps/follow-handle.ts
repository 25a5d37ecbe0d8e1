/**
 * Tries an edit again if it never reached the app, and the handle has changed since. For example,
 * a person has corrected `process: ngnix`. The edit begins at the first wave, and obeys all holds.
 */

import { OLD_COMMANDS } from '../../../lib/model/policy.ts';
import type { Failure, Millis } from '../../../lib/model/situation.ts';
import { holdBeforeStart } from '../holds/index.ts';
import { hasCandidate, liveRevision, type State, type View } from '../state/index.ts';
import { startIfAllowed } from './start.ts';

export function followHandle(view: View): State | null {
  if (hasCandidate(view))
    return isPausedByOldHandle(view) ? startIfAllowed(view, view.candidate) : null;

  const { state, source } = view;
  const pardoned = state.quarantined.filter((it) => isByOldHandle(view, it));
  if (state.rollout.kind !== 'Idle' || pardoned.length === 0) return null;
  const quarantined = state.quarantined.filter((it) => !pardoned.includes(it));
  const live = pardoned.find(({ revision }) => revision === liveRevision(source));
  if (live === undefined) return { ...state, quarantined };
  // The next reconcile sees an ordinary change. The new spec must not look Degraded until then.
  return { ...state, quarantined, reasons: [{ reason: 'AppliedAgain', revision: live.revision }] };
}

/** A corrected handle restarts a paused rollout, unless a hold applies. This is that hold's end. */
export function followsHandleAt(view: View): Millis | null {
  return isPausedByOldHandle(view) ? (holdBeforeStart(view)?.until ?? null) : null;
}

/** With `onFailure: Pause`, the failed rollout is still open. */
function isPausedByOldHandle(view: View): boolean {
  if (!hasCandidate(view) || view.candidate !== liveRevision(view.source)) return false;
  return isByOldHandle(view, view.rollout.failed);
}

function isByOldHandle({ policy }: View, failure: Failure | null): boolean {
  // A corrected command can help only when the pods have it.
  if (policy.handleDigest === OLD_COMMANDS) return false;
  return failure?.handle !== undefined && failure.handle !== policy.handleDigest;
}
