/**
 * An urgent edit skips its bakes. A person asks for that with the annotation
 * `fleetreload.dev/urgent` on the source. A "mark" is a digest of that annotation. The annotation
 * usually stays there after the edit, so we remember each mark, and accept it only once.
 */

import { hasCandidate, liveRevision, type State, type View } from '../state/index.ts';

const MAX_USED_MARKS = 16;

/** Makes the rollout urgent if its edit has a new mark. The mark may come after the edit. */
export function followUrgentMark(view: View): State | null {
  if (!hasCandidate(view) || liveRevision(view.source) !== view.candidate) return null;
  if (presentMarks(view).every((mark) => view.state.usedMarks.includes(mark))) return null;
  return { ...withMarksUsed(view), rollout: { ...view.rollout, isUrgent: true } };
}

/** Records the marks that the sources have now, so that they make no later edit urgent. */
export function withMarksUsed(view: View): State {
  const { usedMarks } = view.state;
  const present = presentMarks(view);
  const older = usedMarks.filter((mark) => !present.includes(mark));
  return { ...view.state, usedMarks: [...older, ...present].slice(-MAX_USED_MARKS) };
}

function presentMarks({ source }: View): readonly string[] {
  return source.kind === 'present' ? (source.urgentMarks ?? []).slice(0, MAX_USED_MARKS) : [];
}
