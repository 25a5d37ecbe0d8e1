/**
 * An urgent edit skips its bakes. A person asks for that with the annotation
 * `fleetreload.dev/urgent` on the source. A "mark" is a digest of that annotation. The annotation
 * usually stays there after the edit, so we remember each mark, and accept it only once.
 */

import {
  hasCandidate,
  hasNewUrgentMark,
  liveRevision,
  type State,
  type View,
} from '../state/index.ts';

/** Marks that no source has any more. A revert in Git can bring one back. */
const MAX_OLDER_MARKS = 16;

/** Makes the rollout urgent if its edit has a new mark. The mark may come after the edit. */
export function followUrgentMark(view: View): State | null {
  if (!hasCandidate(view) || liveRevision(view.source) !== view.candidate) return null;
  if (!hasNewUrgentMark(view)) return null;
  return { ...withMarksUsed(view), rollout: { ...view.rollout, isUrgent: true } };
}

/** Records the marks that the sources have now, so that they make no later edit urgent. */
export function withMarksUsed({ source, state }: View): State {
  const { urgentMarks = [], allMarks = urgentMarks } = source.kind === 'present' ? source : {};
  const used = [...new Set([...state.usedMarks, ...urgentMarks])];
  const older = used.filter((mark) => !allMarks.includes(mark)).slice(-MAX_OLDER_MARKS);
  return { ...state, usedMarks: [...older, ...used.filter((mark) => allMarks.includes(mark))] };
}
