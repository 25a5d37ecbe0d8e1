/** Records the failure of a revision. The revision goes into quarantine, a list in the status that keeps it from rolling out again. */

import { cut } from '../../../lib/text/cut.ts';
import { isQuarantined } from '../../../lib/model/progress.ts';
import { triedSpecs } from '../releases.ts';
import type {
  Failure,
  Progress,
  Reason,
  Revision,
  Snapshot,
} from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';

/** The maximum length of a failure's message in the status, alone and in a list. It is cut only here, because later reconciles compare it with the record. */
export const MESSAGE_MAX = 512;
export const LISTED_MESSAGE_MAX = 180;

const MAX_QUARANTINED = 20;
const MAX_TAKEN_BACK = 3;

/** Ends the rollout of a candidate that failed. No pod is assigned it any more, and pods that were asked return to stable. */
export function failCandidate(
  snapshot: Snapshot,
  progress: Progress,
  candidate: Revision,
  fullFailure: Failure,
): Progress {
  const failure = cutFailure(fullFailure);
  const { undone, stable } = progress;
  // `undone` is the sources' revision, if a person chose this candidate instead. It goes into quarantine too, or it would roll out next.
  const needsNoQuarantine = undone === null || undone === stable || isQuarantined(progress, undone);
  const withUndone = needsNoQuarantine
    ? progress
    : addToQuarantine(snapshot, progress, undone, undoneBy(progress));
  const ended = endRollout(
    addToQuarantine(snapshot, withUndone, candidate, failure),
    reasonOfFailure(candidate, failure),
  );
  const isEditUndone =
    ['Aborted', 'Undone'].includes(failure.reason) &&
    progress.waves.length > 0 &&
    progress.startedBy?.kind !== 'Undo';
  return isEditUndone ? rememberUndone(ended, candidate, stable) : ended;
}

/** Records that a person has left `revision` for `base`. A later rollout that brings this change back needs an approval. */
export function rememberUndone(
  progress: Progress,
  revision: Revision | null,
  base: Revision | null,
): Progress {
  if (revision === null || base === null || revision === base) return progress;
  return {
    ...progress,
    takenBack: [...progress.takenBack, { revision, base }].slice(-MAX_TAKEN_BACK),
  };
}

/** Pods that were asked return to stable, and no other is asked. Without a stable there is nothing to return to: they stay. */
export function endRollout(progress: Progress, reason: Reason): Progress {
  const cleared = {
    candidate: null,
    bakeStartedAt: null,
    trialStartedAt: null,
    failed: null,
    undone: null,
    unhealthy: [],
    uncured: [],
    canaries: [],
  };
  return {
    ...progress,
    ...cleared,
    outcome: progress.stable === null ? 'Aborted' : null,
    reasons: [reason],
  };
}

/** Puts the revision last in the list, so that it is the last one to be forgotten. */
export function addToQuarantine(
  snapshot: Snapshot,
  progress: Progress,
  revision: Revision,
  { reason, message }: Failure,
): Progress {
  const others = progress.quarantined.filter((entry) => entry.revision !== revision);
  const isFinal = progress.startedBy?.kind === 'SecondTry';
  const entry = {
    revision,
    at: snapshot.now,
    reason,
    message: cut(message, LISTED_MESSAGE_MAX),
    rollout: progress.rollout,
    ...(isFinal && { isFinal }),
    specs: triedSpecs(snapshot),
  };
  return { ...progress, quarantined: [...others, entry].slice(-MAX_QUARANTINED) };
}

/** Why the sources' revision is in quarantine after a person, or a workload, went to another one. */
export function undoneBy({ startedBy }: Progress): Failure {
  return {
    reason: startedBy?.kind === 'Rollback' ? 'ReleaseUndone' : 'Undone',
    message: sayStart(startedBy),
  };
}

export function reasonOfFailure(revision: Revision, { reason, message }: Failure): Reason {
  return { reason, revision, text: message };
}

/** Returns the failure with its full message if `reasons` still has it. The quarantine list keeps only the beginning. */
export function recallFailure(
  { reasons }: Progress,
  failed: Failure & { readonly revision: Revision },
): Reason {
  const recorded = reasons.find(
    (it) => it.reason === failed.reason && 'revision' in it && it.revision === failed.revision,
  );
  return recorded ?? reasonOfFailure(failed.revision, failed);
}

export function cutFailure({ reason, message }: Failure): Failure {
  return { reason, message: cut(message, MESSAGE_MAX) };
}
