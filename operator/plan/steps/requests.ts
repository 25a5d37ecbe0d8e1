/**
 * Handles people's requests for a revision: retry one that is in
 * quarantine, or undo, which goes to an earlier one.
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
import { causeOf } from '../causes.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { isActive, type State } from '../rollout.ts';
import { hasCandidate, liveRevision, type View } from '../snapshot.ts';
import { inServingSpecs } from '../targets.ts';
import { followTarget, mayRollbackHang } from './follow-target.ts';
import { addToQuarantine, MESSAGE_MAX } from './quarantine.ts';
import { isChangingTarget, waitsForDecision, whyRefused, whyStopped } from './refuse-request.ts';
import { failCandidate } from './roll-back.ts';
import { type Start, startRollout } from './start.ts';
import { rememberTakenBack } from './undone-changes.ts';

/** `state` is null for no change. `answer` is null if there is nothing to reply yet. */
type RequestResult = { readonly state: State | null } & Pick<Plan, 'answer'>;

const NO_ANSWER: RequestResult = { state: null, answer: null };

/** Handles the oldest unanswered request. The next one waits until this answer is written. */
export function takeRequest(view: View): RequestResult {
  const { requests, state, rollout, source } = view;
  const [request] = requests;
  if (request === undefined) return NO_ANSWER;
  // `reload` identifies the ReloadRequest, by its name and uid.
  const { reload, kind } = request;
  const accepted = { reload, refused: null };
  const refuse = (why: string) => ({ state: null, answer: { reload, refused: why } });

  // An earlier reconcile recorded the request, and ended before it wrote the answer.
  if (state.request === reload) return { state: null, answer: accepted };
  if (state.refusal?.reload === reload) return refuse(state.refusal.refused);
  if (kind === 'goTo' && isRollbackOvertaken(view))
    return refuse('a newer release came while this undo was waiting');
  // Pods on their way back to stable have to arrive first, unless they may never do so.
  const awaitsRollback = rollout.kind === 'Returning' && !mayRollbackHang(view);
  if (awaitsRollback || source.kind === 'unknown') return NO_ANSWER;
  const why = whyRefused(view, request);
  if (why !== null) return refuse(why);
  const next = kind === 'retry' ? retry(view, request) : undoTo(view, request);
  return { state: { ...next, request: reload }, answer: accepted };
}

/** The value of `state.refusal` after this answer. */
export function recordRefusal(last: State['refusal'], answer: Plan['answer']): State['refusal'] {
  if (answer === null || answer.refused === null) return last;
  return { reload: answer.reload, refused: cut(answer.refused, MESSAGE_MAX) };
}

/**
 * Whether a new release is about to interrupt the rollback. An undo (`goTo`) that has waited for
 * the rollback is then refused: it would take back that release, which may be the fix.
 */
function isRollbackOvertaken(view: View): boolean {
  if (view.rollout.kind !== 'Returning') return false;
  const next = followTarget(view);
  return next !== null && causeOf(next.rollout).isStartedByTemplate;
}

/**
 * Takes what failed in that rollout out of quarantine. If the sources still have it, it begins
 * again.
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

  const retried = quarantined.filter((it) => it.rollout === request.rollout);
  const pardoned = { ...state, quarantined: quarantined.filter((it) => !retried.includes(it)) };
  // A "spent" edit has used up its tries: see choose-content.ts.
  if (source.kind !== 'present' || source.isSpent) return pardoned;
  const { revision } = source;
  const isInSources = retried.some((it) => it.revision === revision);
  const isChange = revision !== stable || waitingReleases(view).length > 0;
  const mayBegin = !isActive(rollout) && whyStopped(view) === null;
  return isInSources && isChange && mayBegin
    ? startRollout(view, pardoned, { revision, startedBy })
    : pardoned;
}

/** Goes to the requested revision. The sources' own revision is skipped until they change. */
function undoTo(view: View, { revision, by, reason }: RevisionRequest): State {
  const live = liveRevision(view.source);
  const undo = {
    revision,
    startedBy: { kind: 'Undo', by, reason },
    undone: live === revision ? null : live,
  } as const;
  const failure: Failure = { reason: 'Undone', message: sayStart(undo.startedBy) };
  return revision === view.stable
    ? stayOnStable(view, undo.undone, failure)
    : goToEarlier(view, undo, failure);
}

/** r1 is stable, r2 is rolling out, and the sources have r3. An undo to r1 quarantines both others. */
function stayOnStable(view: View, inSources: Revision | null, failure: Failure): State {
  let { state } = view;
  const hasWaitingEdit = inSources !== null && inSources !== view.candidate;
  if (hasWaitingEdit)
    state = addToQuarantine(view, state, inServingSpecs(view, inSources), failure);
  return isChangingTarget(view) ? failCandidate(view, state, failure) : state;
}

/**
 * In the same example, an undo to r0 begins a rollout. r2 is quarantined now, and r3 when that rollout
 * ends. What r1 had changed needs an approval if a later edit has it again: see undone-changes.ts.
 */
function goToEarlier(view: View, undo: Start, failure: Failure): State {
  let { state } = view;
  if (isChangingTarget(view)) state = addToQuarantine(view, state, view.rollout.candidate, failure);
  return startRollout(view, rememberTakenBack(state, view.stable, undo.revision), undo);
}
