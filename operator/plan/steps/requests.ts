/**
 * Handles ReloadRequests. A retry tries a failed revision again. An undo (the kind `goTo`) goes to
 * an earlier revision, and leaves the sources as they are.
 */

import type {
  Failure,
  Plan,
  Revision,
  RevisionRequest,
  StartCause,
} from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { cut } from '../../../lib/text/cut.ts';
import { waitingReleases } from '../releases/index.ts';
import {
  addToQuarantine,
  hasCandidate,
  inServingSpecs,
  isActive,
  isChangingTarget,
  liveRevision,
  MESSAGE_MAX,
  rememberTakenBack,
  type State,
  type View,
} from '../state/index.ts';
import { followTarget, mayRollbackHang } from './follow-target.ts';
import { overridesRefusal, waitsForDecision, whyRefused, whyStopped } from './refuse-request.ts';
import { failCandidate } from './roll-back.ts';
import { type Start, startRollout } from './start.ts';

/** `state` is null for no change. `answer` is null if there is nothing to reply yet. */
type RequestResult = { readonly state: State | null } & Pick<Plan, 'answer'>;

const NO_ANSWER: RequestResult = { state: null, answer: null };

/** Handles the oldest unanswered request. The next one waits until this answer is written. */
export function takeRequest(view: View): RequestResult {
  const { requests, state, rollout, source } = view;
  const [request] = requests;
  if (request === undefined) return NO_ANSWER;
  const { reload: requestId, kind } = request;
  const refuse = (why: string) => ({
    state: null,
    answer: { reload: requestId, refused: cut(why, MESSAGE_MAX) },
  });

  // An earlier reconcile may have recorded its decision, and ended before it wrote the answer.
  if (state.lastAnswer?.reload === requestId) return { state: null, answer: state.lastAnswer };

  const isUndo = kind === 'goTo';
  if (isUndo && isRollbackOvertaken(view))
    return refuse('a newer release came while this undo was waiting');
  // Pods on their way back to stable have to arrive first, unless they may never do so.
  const awaitsRollback = rollout.kind === 'Returning' && !mayRollbackHang(view);
  if (awaitsRollback || source.kind === 'unknown') return NO_ANSWER;
  const why = whyRefused(view, request);
  if (why !== null) return refuse(why);
  const next = isUndo ? undoTo(view, request) : retry(view, request);
  return { state: next, answer: { reload: requestId, refused: null } };
}

/**
 * Whether a new release is about to interrupt the rollback. An undo that has waited for the
 * rollback is then refused: it would take back that release, which may be the fix.
 */
function isRollbackOvertaken(view: View): boolean {
  if (view.rollout.kind !== 'Returning') return false;
  return followTarget(view)?.rollout.startedBy?.kind === 'Release';
}

/**
 * Takes the revisions that failed in the request's rollout out of quarantine. If the sources still
 * have one of them, its rollout begins again.
 */
function retry(view: View, request: RevisionRequest): State {
  const { state, source, rollout, stable, quarantined } = view;
  const startedBy: StartCause = { kind: 'Retry', by: request.by, reason: request.reason };
  // With `onFailure: Pause`, the failed rollout is still active, and nothing is in quarantine yet.
  if (hasCandidate(view) && waitsForDecision(view, request))
    return startRollout(view, state, {
      revision: view.candidate,
      startedBy,
      undone: view.rollout.undone,
    });
  if (source.kind === 'present' && overridesRefusal(view, request))
    return startRollout(view, state, { revision: source.revision, startedBy });

  const retried = quarantined.filter((it) => it.rollout === request.rollout);
  // A queued edit starts like a new one, which would need an approval to bring back an undone
  // change.
  const isQueued = (revision: Revision) =>
    request.queue && retried.some((it) => it.revision === revision);
  const pardoned = {
    ...state,
    quarantined: quarantined.filter((it) => !retried.includes(it)),
    takenBack: state.takenBack.filter((it) => !isQueued(it.revision)),
  };
  // An edit `isSpent` if it has used up its tries, and a Secret was renewed since. Its revision is
  // that of the last try, with the old Secret, so it must not begin. The next reconcile chooses the
  // content again, without the pardoned failure: see choose-content.ts.
  if (source.kind !== 'present' || source.isSpent) return pardoned;
  const { revision } = source;
  const isInSources = retried.some((it) => it.revision === revision);
  const isChange = revision !== stable || waitingReleases(view).length > 0;
  const mayBegin = !request.queue && !isActive(rollout) && whyStopped(view) === null;
  return isInSources && isChange && mayBegin
    ? startRollout(view, pardoned, { revision, startedBy })
    : pardoned;
}

/**
 * Goes to the requested revision. `undone` is the other revision that the sources still have, or
 * null. It is skipped until the sources change.
 */
function undoTo(view: View, { revision, by, reason }: RevisionRequest): State {
  const live = liveRevision(view.source);
  const undone = live === revision ? null : live;
  const undo = { revision, startedBy: { kind: 'Undo', by, reason }, undone } as const;
  const failure: Failure = { reason: 'Undone', message: sayStart(undo.startedBy) };
  return revision === view.stable
    ? stayOnStable(view, undone, failure)
    : goToEarlier(view, undo, failure);
}

/**
 * Handles an undo to the stable revision. For example, r1 is stable, r2 is rolling out, and the
 * sources already have r3 (`undone`). An undo to r1 quarantines both r2 and r3.
 */
function stayOnStable(view: View, undone: Revision | null, failure: Failure): State {
  let { state } = view;
  const hasWaitingEdit = undone !== null && undone !== view.candidate;
  if (hasWaitingEdit) state = addToQuarantine(view, state, inServingSpecs(view, undone), failure);
  return isChangingTarget(view) ? failCandidate(view, state, failure) : state;
}

/**
 * Handles an undo to any other revision. In the example of `stayOnStable`, an undo to r0 begins a
 * rollout. r2 is quarantined now, and r3 when that rollout ends. A later edit that brings r1's
 * change back needs an approval: see undone-changes.ts.
 */
function goToEarlier(view: View, undo: Start, failure: Failure): State {
  let { state } = view;
  if (isChangingTarget(view)) state = addToQuarantine(view, state, view.rollout.candidate, failure);
  return startRollout(view, rememberTakenBack(state, view.stable, undo.revision), undo);
}
