import { answerOf } from '../pods/answer.ts';
import { excuseFor } from '../pods/evidence.ts';
import { stuckOn } from '../pods/limits.ts';
import { hasRefused, isCalledBack, startedPods, reportsDue, unreportedPods } from '../pods/state.ts';
import { isQuarantined } from '../progress.ts';
import type { TargetPod, Progress, Reason, Revision, Situation, Snapshot, Step } from '../situation.ts';
import type { View } from '../view.ts';
import { sentence } from '../words.ts';
import { addToQuarantine, cutFailure, reasonOfFailure, recallFailure } from './roll-back.ts';
import { isAborted } from './actions.ts';

/**
 * Waits until the pods of a failed rollout are back on stable, and then records how it ended. `assign` sends them back. No pod is asked more often than its
 * retries allow, so nothing goes back and forth.
 */
export function awaitReturn(view: View, stable: Revision): Step {
  if (unreportedPods(view).length > 0) return { progress: view.progress, wakeAt: reportsDue(view) };
  const { source, fleet, now } = view;
  const progress = source.kind === 'present' ? { ...view.progress, ...whyGoingBack(view.progress, stable) } : view.progress;
  const touched = startedPods(fleet).filter((pod) => hasToReturn(pod, progress, stable));
  // A pod is back when it applied stable. Whether it is Ready on stable does not matter here.
  const answers = touched.map((pod) => answerOf({ ...view, progress }, { ...pod, ready: true, startedAt: [] }, stable));
  const awaited = touched.filter((_, i) => answers[i]?.kind === 'awaited');
  if (awaited.length > 0) {
    const deadlines = answers.flatMap((answer) => (answer.kind === 'awaited' && answer.until !== null ? [answer.until] : []));
    const stuck = stuckOn(view, [], awaited);
    const waiting = withNextRevision(view, stuck === null ? progress : { ...progress, reasons: [...progress.reasons, stuck] }, stable);
    if (deadlines.length > 0) return { progress: waiting, wakeAt: Math.min(...deadlines) };
    return source.kind === 'held' ? pause(source) : { progress: waiting, wakeAt: null };
  }
  // Another policy has taken over all pods: whether they came back is unknown.
  if (source.kind === 'held' && fleet.length === 0) return pause(source);
  const failures = answers.flatMap((answer) => (answer.kind === 'failed' ? [answer.failure.message] : []));
  const outcome = failures.length > 0 ? 'RollbackFailed' : isAborted(progress) ? 'Aborted' : 'RolledBack';
  const why = lastFailure(progress) ?? whyGoingBack(progress, stable).reasons;
  const reasons: readonly Reason[] =
    failures.length === 0 ? why : [...why, { reason: 'MembersNotBack', revision: stable, text: sentence(failures) }];
  const isReverted = source.kind === 'present' && source.revision === stable;
  const isUndecided = why[0]?.reason === 'Undecided';
  const phase = failures.length > 0 ? 'Degraded' : isReverted ? 'Healthy' : isUndecided ? 'Progressing' : 'Degraded';
  return { progress: { ...progress, outcome, phase, reasons }, wakeAt: now };

  function pause({ reason, message }: Situation['source'] & { readonly kind: 'held' }): Step {
    return { progress: { ...progress, phase: 'Paused', reasons: [{ reason, text: message }] }, wakeAt: null };
  }
}

/** Pods on stable are as unhealthy as those that ran the candidate: it is not refused, and is tried once more when they are healthy. */
export function reconsider(snapshot: Snapshot): Progress {
  const { progress } = snapshot;
  const excuse = excuseFor(snapshot);
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  if (excuse === null || last === undefined) return progress;
  const failure = cutFailure({ ...excuse, reason: 'Undecided' });
  return {
    ...addToQuarantine(progress, last.revision, failure, last.at),
    phase: 'Progressing',
    reasons: [reasonOfFailure(last.revision, failure)],
  };
}

/** Reasons that each reconcile adds anew while they hold. */
const PASSING: ReadonlySet<Reason['reason']> = new Set(['RevisionComesNext', 'PodsWait', 'BudgetExhausted']);

/** Why the pods go back, without the reasons that hold only for a while. */
function whyGoingBack(progress: Progress, stable: Revision): Pick<Progress, 'phase' | 'reasons'> {
  const { phase, reasons } = progress;
  if (phase !== 'Paused') return { phase, reasons: reasons.filter(({ reason }) => !PASSING.has(reason)) };
  const failure = lastFailure(progress);
  return failure === null
    ? { phase: 'Progressing', reasons: [{ reason: 'GoingBack', revision: stable }] }
    : { phase: failure[0]?.reason === 'Undecided' ? 'Progressing' : 'Degraded', reasons: failure };
}

function lastFailure(progress: Progress): readonly Reason[] | null {
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  return last === undefined ? null : [recallFailure(progress, last)];
}

/** Adds the revision that begins when all pods are back. */
function withNextRevision({ source }: Pick<Situation, 'source'>, progress: Progress, stable: Revision): Progress {
  if (source.kind !== 'present' || source.revision === stable || isQuarantined(progress, source.revision)) return progress;
  return { ...progress, reasons: [...progress.reasons, { reason: 'RevisionComesNext', revision: source.revision }] };
}

/** The pod does not run stable, or is being asked. A pod that is away counts only if this rollout reached it. */
function hasToReturn(pod: TargetPod, progress: Progress, stable: Revision): boolean {
  const { link, running, asked } = pod;
  const isRefusing = hasRefused(pod, stable, progress);
  const isElsewhere = running?.revision !== stable || asked !== null || isRefusing;
  switch (link.kind) {
    case 'connected':
      return isElsewhere && (isCalledBack(pod, progress) || isRefusing);
    case 'away':
      return isElsewhere && (asked !== null || (running?.at ?? 0) >= (progress.startedAt ?? 0));
    case 'unreported':
      return false;
  }
}
