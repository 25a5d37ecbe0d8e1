/**
 * Handles people's requests for a revision, which they write on a Reload: retry one that is in
 * quarantine, or undo, which goes to an earlier one.
 */

import { sayReasons } from '../../../lib/model/reasons.ts';
import type { Failure, Plan, RevisionRequest, StartCause } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { currentRestart } from '../causes.ts';
import { wasStable } from '../earlier-targets.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { isActive, NO_ROLLOUT, type State } from '../rollout.ts';
import {
  type ActiveView,
  hasCandidate,
  hasExpiredCertificate,
  liveRevision,
  pendingEdit,
  type View,
} from '../snapshot.ts';
import { inServingSpecs } from '../targets.ts';
import { followTarget } from './follow-target.ts';
import { holdsOnlyTheEdit } from './holds.ts';
import { addToQuarantine } from './quarantine.ts';
import { failCandidate, rememberUndone } from './roll-back.ts';
import { startRollout } from './start.ts';

/**
 * Handles the oldest unanswered request. The next one waits until this answer is written. `state`
 * is null for no change, and an answer with `refused: null` accepts the request.
 */
export function takeRequest(view: View): { readonly state: State | null } & Pick<Plan, 'answer'> {
  const { requests, state, rollout, source } = view;
  const [request] = requests;
  if (request === undefined) return { state: null, answer: null };
  const { reload, kind } = request;
  // An earlier reconcile recorded the request, and ended before it wrote the answer.
  if (state.request === reload) return { state: null, answer: { reload, refused: null } };
  if (kind === 'goTo' && isRollbackOvertaken(view))
    return {
      state: null,
      answer: { reload, refused: 'a newer release came while this undo was waiting' },
    };
  // Pods on their way back to stable have to arrive first.
  if (rollout.kind === 'Returning' || source.kind === 'unknown')
    return { state: null, answer: null };
  const refused = whyRefused(view, request);
  if (refused !== null) return { state: null, answer: { reload, refused } };
  const next = kind === 'retry' ? retry(view, request) : undoTo(view, request);
  return { state: { ...next, request: reload }, answer: { reload, refused: null } };
}

/** An undo that has waited for the rollback would take back this release, which may be the fix. */
function isRollbackOvertaken(view: View): boolean {
  if (view.rollout.kind !== 'Returning') return false;
  return followTarget(view)?.rollout.startedBy?.kind === 'Release';
}

function whyRefused(view: View, request: RevisionRequest): string | null {
  const { source } = view;
  if (source.kind === 'held' && !holdsOnlyTheEdit(source)) return source.message;
  return request.kind === 'retry' ? whyNoRetry(view, request) : whyNoUndo(view, request);
}

function whyNoRetry(view: View, request: RevisionRequest): string | null {
  const { quarantined, rollout } = view;
  if (waitsForDecision(view, request)) return whyStopped(view);
  if (quarantined.some((it) => it.rollout === request.rollout)) return null;
  return `nothing that failed in rollout ${request.rollout} is in quarantine; the present one is ${rollout.number}`;
}

function whyNoUndo(view: View, { revision, missing }: RevisionRequest): string | null {
  const { stable, candidate, quarantined } = view;
  if (missing !== null) return missing;
  if (hasExpiredCertificate(view, revision))
    return `${revision} has a certificate that has expired`;
  if (stable === null)
    return 'the policy needs a stable revision before it can go to another revision';
  if (revision === stable) {
    const hasSomethingToUndo = isChangingTarget(view) || pendingEdit(view) !== null;
    return hasSomethingToUndo ? null : `${revision} is stable already`;
  }
  if (revision === candidate) return `${revision} is rolling out already`;
  const failed = quarantined.find((entry) => entry.revision === revision);
  if (failed !== undefined) {
    const advice =
      failed.rollout === NO_ROLLOUT ? '' : `. Retry it on the Reload of rollout ${failed.rollout}`;
    return `${revision} is in quarantine: ${failed.message}${advice}`;
  }
  // Nothing holds the way back to what was stable.
  return wasStable(view, revision) ? null : whyStopped(view);
}

/**
 * A request needs no open window. A paused policy or a freeze refuses it: a person has to lift
 * these.
 */
function whyStopped({ policy, freeze }: View): string | null {
  return policy.paused ? sayReasons([{ reason: 'PolicyPaused' }]) : freeze;
}

/**
 * Takes what failed in that rollout out of quarantine. If the sources still have it, it begins
 * again.
 */
function retry(view: View, request: RevisionRequest): State {
  const { state, source, rollout, stable, quarantined } = view;
  const startedBy: StartCause = { kind: 'Retry', by: request.by, reason: request.reason };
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
  const { source, stable, candidate } = view;
  const startedBy: StartCause = { kind: 'Undo', by, reason };
  const failure: Failure = { reason: 'Undone', message: sayStart(startedBy) };
  const live = liveRevision(source);
  const undone = live === revision ? null : live;
  let { state } = view;
  if (revision === stable) {
    // Staying on stable needs no rollout. The waiting edit and the candidate are given up.
    const hasNotBegun = undone !== null && undone !== candidate;
    if (hasNotBegun) state = addToQuarantine(view, state, inServingSpecs(view, undone), failure);
    return isChangingTarget(view) ? failCandidate(view, state, failure) : state;
  }
  // The candidate is undone, too. Its entry names its own rollout, on whose Reload a retry is
  // written.
  if (isChangingTarget(view)) state = addToQuarantine(view, state, view.rollout.candidate, failure);
  return startRollout(view, rememberUndone(state, stable, revision), {
    revision,
    startedBy,
    undone,
  });
}

/** A rollout is active, and is not just a restart. */
function isChangingTarget(view: View): view is ActiveView {
  return hasCandidate(view) && currentRestart(view.rollout) === null;
}

/** The request's rollout has failed, and `onFailure: Pause` leaves the decision to a person. */
function waitsForDecision(view: View, request: RevisionRequest): boolean {
  const hasFailed = isChangingTarget(view) && view.rollout.failed !== null;
  return hasFailed && request.rollout === view.rollout.number;
}
