/**
 * Keeps a change that a person has undone from coming back by accident. For example, r2 adds a bad
 * line, and `kubectl reload undo` goes back to r1. The ConfigMap still has r2.
 * - r2 goes into quarantine, so it does not roll out again.
 * - `takenBack` records the pair r1 and r2. A later edit r3 that still has the line needs an
 *   approval.
 */

import type { Progress, Revision } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { causeOf } from './causes.ts';
import { addToQuarantine } from './quarantine.ts';
import type { State } from './rollout.ts';
import type { ActiveView } from './snapshot.ts';

const MAX_TAKEN_BACK = 3;

/**
 * An undo does not change the sources, so they still have the revision `rollout.undone`. It goes
 * into quarantine, or it would roll out next.
 */
export function quarantineUndone(view: ActiveView, state: State): State {
  const { rollout } = view;
  const { undone, candidate, startedBy } = rollout;
  const isRefused = state.quarantined.some((it) => it.revision === undone && !it.withdrawn);
  if (undone === null || isRefused) return state;
  const failure = { reason: 'Undone', message: sayStart(startedBy) } as const;
  // The quarantine holds targets. The undone revision would roll out in the pod specs that the
  // workloads have now, which are those of the candidate.
  return addToQuarantine(view, state, { ...candidate, revision: undone }, failure);
}

/**
 * Records that a person has left `revision` for `base`. A later rollout that brings this change
 * back needs an approval.
 */
export function rememberTakenBack(
  state: State,
  revision: Revision | null,
  base: Revision | null,
): State {
  if (revision === null || base === null || revision === base) return state;
  return {
    ...state,
    takenBack: [...state.takenBack, { revision, base }].slice(-MAX_TAKEN_BACK),
  };
}

type UndoneChange = Progress['takenBack'][number];

/**
 * The undone changes that the sources' revision `live` must not bring back unnoticed: those that
 * the pods lack, or are about to lose by an undo. `contains` says whether a revision has a change.
 */
export function listGuardedChanges(
  progress: Progress,
  live: Revision,
  contains: (revision: Revision | null, change: UndoneChange) => boolean,
): readonly UndoneChange[] {
  if (live === progress.stable) return [];
  const undoTarget = causeOf(progress).isUndo ? progress.candidate : null;
  return progress.takenBack.filter((change) => !contains(undoTarget ?? progress.stable, change));
}
