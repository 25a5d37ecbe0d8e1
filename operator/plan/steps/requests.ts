/**
 * Handles people's requests for a revision: retry a failed one, or go to an earlier one. A request is written on a Reload object. A revision is "in
 * quarantine" after it failed, and does not roll out again by itself.
 */

import { currentRestart } from '../causes.ts';
import { isQuarantined, isReturning } from '../../../lib/model/progress.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import { wasStable } from '../releases.ts';
import type {
  Failure,
  Plan,
  Progress,
  RevisionRequest,
  StartCause,
} from '../../../lib/model/situation.ts';
import type { View } from '../view.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { currentStop, holdsOnlyTheEdit } from './holds.ts';
import { addToQuarantine, failCandidate, rememberUndone } from './roll-back.ts';
import { startRollout } from './start.ts';

/** Handles the oldest unanswered request for a revision. The next request waits until this answer is written on its Reload. */
export function takeRequest(view: View): {
  readonly progress: Progress;
  readonly answer: Plan['answer'];
} {
  const { requests, progress, source } = view;
  const [request] = requests;
  if (request === undefined) return { progress, answer: null };
  const { reload } = request;
  // An earlier reconcile recorded the request, and ended before it wrote the answer.
  if (progress.request === reload) return { progress, answer: { reload, refused: null } };
  // Pods on their way back to stable have to arrive first.
  if (isReturning(progress) || source.kind === 'unknown') return { progress, answer: null };
  const refused = whyRefused(view, request);
  if (refused !== null) return { progress, answer: { reload, refused } };
  const next = request.kind === 'retry' ? retry(view, request) : goTo(view, request);
  return { progress: { ...next, request: reload }, answer: { reload, refused: null } };
}

function whyRefused(view: View, request: RevisionRequest): string | null {
  const { source, progress } = view;
  const { revision, missing } = request;
  if (source.kind === 'held' && !holdsOnlyTheEdit(source)) return source.message;
  if (request.kind === 'retry') {
    if (waitsForDecision(progress, request)) return whyStopped(view);
    if (rolloutFailures(progress, request).length > 0) return null;
    return `nothing that failed in rollout ${request.rollout} is in quarantine; the present one is ${progress.rollout}`;
  }
  const { stable } = progress;
  const candidate = currentRestart(progress) ? null : progress.candidate;
  if (missing !== null) return missing;
  if (stable === null)
    return 'the policy needs a stable revision before it can go to another revision';
  if (revision === candidate && revision !== stable) return `${revision} is rolling out already`;
  if (revision === stable && candidate === null && hasNoPendingEdit(view))
    return `${revision} is stable already`;
  const failed = progress.quarantined.find((entry) => entry.revision === revision);
  if (failed !== undefined && revision !== stable) {
    const advice =
      failed.rollout === 0 ? '' : `. Retry it on the Reload of rollout ${failed.rollout}`;
    return `${revision} is in quarantine: ${failed.message}${advice}`;
  }
  // Nothing holds the way back to what was stable.
  return revision === stable || wasStable(view, revision) ? null : whyStopped(view);
}

/** A request needs no open window. A paused policy or a freeze refuses it, because a person has to lift these. */
function whyStopped(view: View): string | null {
  const stop = currentStop({
    ...view,
    window: { open: true, changesAt: null },
    progress: { ...view.progress, heard: [] },
  });
  return stop === null ? null : sayReasons(stop.reasons);
}

/** The sources have no other revision that could begin to roll out. */
function hasNoPendingEdit({ source, progress }: View): boolean {
  return (
    source.kind !== 'present' ||
    source.revision === progress.stable ||
    isQuarantined(progress, source.revision)
  );
}

/** Takes the revisions that failed in that rollout out of quarantine. If the sources still have one of them, it begins again. */
function retry(view: View, request: RevisionRequest): Progress {
  const { source, policy, freeze, progress } = view;
  const { by, reason } = request;
  const startedBy: StartCause = { kind: 'Retry', by, reason };
  // The retry skips the same revision of the sources as the first try did.
  if (waitsForDecision(progress, request) && progress.candidate !== null)
    return {
      ...startRollout(view, progress, progress.candidate, startedBy),
      undone: progress.undone,
    };
  const retried = rolloutFailures(progress, request);
  const next = {
    ...progress,
    quarantined: progress.quarantined.filter((entry) => !retried.includes(entry)),
  };
  const isInSources =
    source.kind === 'present' && retried.some(({ revision }) => revision === source.revision);
  const isChange =
    isInSources &&
    (source.revision !== progress.stable || view.releases.some(({ state }) => state === 'waiting'));
  if (!isChange || progress.candidate !== null || policy.paused || freeze !== null) return next;
  return startRollout(view, next, source.revision, startedBy);
}

/** Goes to the requested revision. The sources' own revision is skipped until they change. */
function goTo(view: View, request: RevisionRequest): Progress {
  const { source, progress } = view;
  const { stable } = progress;
  const candidate = currentRestart(progress) ? null : progress.candidate;
  const startedBy: StartCause = { kind: 'Undo', by: request.by, reason: request.reason };
  const undoneFailure: Failure = { reason: 'Undone', message: sayStart(startedBy) };
  const skippedRevision =
    source.kind === 'present' && source.revision !== request.revision ? source.revision : null;
  if (request.revision === stable) {
    const next =
      skippedRevision === null || skippedRevision === candidate
        ? progress
        : addToQuarantine(view, progress, skippedRevision, undoneFailure);
    return candidate === null ? next : failCandidate(view, next, candidate, undoneFailure);
  }
  // The new rollout starts from stable, so the current candidate is undone too. Its quarantine entry names its own rollout, because a retry is written on that
  // Reload.
  const next =
    candidate === null ? progress : addToQuarantine(view, progress, candidate, undoneFailure);
  return {
    ...startRollout(
      view,
      rememberUndone(next, stable, request.revision),
      request.revision,
      startedBy,
    ),
    undone: skippedRevision,
  };
}

/** The rollout failed, and `onFailure: Pause` leaves the decision to a person. */
function waitsForDecision(progress: Progress, request: RevisionRequest): boolean {
  return (
    progress.failed !== null &&
    request.rollout === progress.rollout &&
    currentRestart(progress) === undefined
  );
}

function rolloutFailures(
  { quarantined }: Progress,
  request: RevisionRequest,
): Progress['quarantined'] {
  return quarantined.filter(({ rollout }) => rollout === request.rollout);
}
