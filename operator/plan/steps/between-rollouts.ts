/** The steps without a candidate: report the state of the pods, and wait until the pods of a failed rollout are back on stable. */

import { readAnswer } from '../pods/answer.ts';
import { findOtherCause } from '../pods/evidence.ts';
import { whyBlocked, settleDeadlines, whyStuck } from '../pods/limits.ts';
import { hasRefused, areAllUnmanaged, isCalledBack, reportsDue, startedPods, timeoutMs, unreportedPods } from '../pods/state.ts';
import { isQuarantined } from '../progress.ts';
import { joinReasons } from '../reasons.ts';
import type { Millis, Progress, Quarantined, Reason, Revision, Situation, Snapshot, StepResult, TargetPod } from '../situation.ts';
import { isAborted } from './actions.ts';
import { currentStop, holdBeforeStart, phaseOfFault } from './holds.ts';
import { addToQuarantine, cutFailure, reasonOfFailure, recallFailure } from './roll-back.ts';
import { secondTryAt } from './start.ts';
import type { View } from '../view.ts';
import { earliest, firstNames, sentence } from '../words.ts';

/** Sets the phase and the reasons between rollouts. The reasons change only when the pods or the sources change. */
export function rest(view: View): StepResult {
  const { source, progress } = view;
  const { stable } = progress;
  switch (source.kind) {
    case 'unknown':
      return { progress, wakeAt: null };
    case 'held':
      return reportWithPodsBehind(view, phaseOfFault(source), [{ reason: source.reason, text: source.message }]);
    case 'present':
      return source.revision === stable ? reportOnStable(view, stable) : reportPendingRevision(view, source.revision);
  }
}

/** The sources have another revision than stable: it failed before, or may not begin yet. */
function reportPendingRevision(view: View, revision: Revision): StepResult {
  const { progress } = view;
  const { stable, quarantined } = progress;
  const failed = quarantined.find((entry) => entry.revision === revision);
  if (failed && stable === null) return withStatus(progress, 'Paused', [{ reason: 'NoStable', revision }, recallFailure(progress, failed)]);
  if (failed?.reason === 'Undone' || failed?.reason === 'ReleaseUndone')
    return reportWithPodsBehind(view, 'Paused', [{ reason: 'HeldByUndo', revision, text: failed.message }, ...howToRetry(failed)]);
  if (failed?.reason === 'Undecided') {
    const step = reportWithPodsBehind(view, 'Progressing', [recallFailure(progress, failed), { reason: 'AwaitingStablePods', revision }]);
    const hold = holdBeforeStart(view);
    return { ...step, wakeAt: earliest([hold === null ? secondTryAt(view) : hold.until, step.wakeAt]) };
  }
  if (failed) return reportWithPodsBehind(view, 'Degraded', quarantineReasons(progress, failed));
  const hold = holdBeforeStart(view);
  if (hold === null || (stable === null && unreportedPods(view).length > 0))
    return withStatus(progress, 'Progressing', [{ reason: 'AwaitingReports' }], reportsDue(view));
  const step = reportWithPodsBehind(view, hold.phase, [{ reason: 'RevisionWaits', revision }, ...hold.reasons]);
  return { ...step, wakeAt: earliest([hold.until, step.wakeAt]) };
}

/** Keeps the recorded reasons of the failure if they are still there, because they also name the pods that are not back. */
function quarantineReasons(progress: Progress, failed: Quarantined): readonly Reason[] {
  const { reasons } = progress;
  const { revision } = failed;
  const [first] = reasons;
  if (first?.reason === failed.reason && first.revision === revision)
    return reasons.filter(({ reason }, i) => i === 0 || reason === 'MembersNotBack');
  return [{ reason: 'InQuarantine', revision }, recallFailure(progress, failed), ...howToRetry(failed)];
}

/** A revision that was undone before it rolled out has no Reload, on which a retry could be written. */
function howToRetry({ rollout, revision }: Quarantined): readonly Reason[] {
  return rollout === 0 ? [] : [{ reason: 'AwaitingRetry', revision }];
}

/** Adds the pods that have not caught up with stable, and what stops them. */
function reportWithPodsBehind(view: View, phase: Progress['phase'], reasons: readonly Reason[]): StepResult {
  const { stable } = view.progress;
  const behind = stable === null ? [] : describePodsBehind(view, stable);
  if (behind.length === 0) return withStatus(view.progress, phase, reasons);
  const stop = currentStop(view);
  const wakeAt = earliest([stop?.until ?? null, ...settleDeadlines(view)]);
  const joined = joinReasons(reasons, stop?.reasons, [podsBehindReason(stable ?? '', behind)]);
  return withStatus(view.progress, phase === 'Healthy' ? (stop?.phase ?? 'Progressing') : phase, joined, wakeAt);
}

/** The sources equal stable. The policy is Healthy, unless pods refused stable, do not run it yet, or are all unmanaged. */
function reportOnStable(view: View, stable: Revision): StepResult {
  const { progress, pods } = view;
  const started = startedPods(pods);
  const refusals = started.flatMap(({ name, refused }) =>
    refused?.revision === stable ? [`${name} refused ${stable}: ${refused.message}`] : [],
  );
  if (refusals.length > 0)
    return withStatus(progress, 'Degraded', [{ reason: 'MemberRefused', revision: stable, text: sentence(refusals) }]);
  const behind = describePodsBehind(view, stable);
  const stop = currentStop(view);
  if (behind.length > 0) {
    const reasons = [...(stop?.reasons ?? []), podsBehindReason(stable, behind)];
    return withStatus(progress, stop?.phase ?? 'Progressing', reasons, stop?.until ?? null);
  }
  // No pod is managed, so the kubelets deliver every edit to all pods at once.
  if (areAllUnmanaged(pods)) return withStatus(progress, 'Paused', [{ reason: 'Unmanaged' }]);
  const isBehind = started.some(({ running }) => running !== null && running.revision !== stable);
  const wakeAt = isBehind ? earliest(settleDeadlines(view)) : null;
  if (progress.phase === 'Healthy') return { progress, wakeAt };
  return withStatus(progress, 'Healthy', [{ reason: 'UpToDate', revision: stable }], wakeAt);
}

/** Started pods that do not run stable, and were away or not Ready when their turn came. */
function describePodsBehind(view: View, stable: Revision): readonly string[] {
  const { pods, policy, now } = view;
  const behind = startedPods(pods).filter(({ running }) => running !== null && running.revision !== stable);
  const isStopped = currentStop(view) !== null || whyBlocked(view, behind) !== null;
  return behind.flatMap(({ name, link, asked, ready }) => {
    if (link.kind === 'away') return [`${name} is away`];
    if (asked !== null && now < asked.at + timeoutMs(policy)) return [];
    // A Ready pod is asked at once, or as soon as there is budget. It is named only if no pod may be asked.
    if (ready) return isStopped ? [name] : [];
    return [`${name} is not Ready`];
  });
}

function podsBehindReason(revision: Revision, pods: readonly string[]): Reason {
  return { reason: 'MembersBehind', revision, names: firstNames(pods) };
}

function withStatus(progress: Progress, phase: Progress['phase'], reasons: readonly Reason[], wakeAt: Millis | null = null): StepResult {
  return { progress: { ...progress, phase, reasons }, wakeAt };
}

/** Waits until the pods of a failed rollout are back on stable, and then records the outcome. `assignRevisions` sends the pods back, within their retries. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  if (unreportedPods(view).length > 0) return { progress: view.progress, wakeAt: reportsDue(view) };
  const { source, pods, now } = view;
  const progress = source.kind === 'present' ? { ...view.progress, ...whyGoingBack(view.progress, stable) } : view.progress;
  const returning = startedPods(pods).filter((pod) => hasToReturn(pod, progress, stable));
  // A pod is back when it applied stable. Whether it is Ready on stable does not matter here.
  const answers = returning.map((pod) => readAnswer({ ...view, progress }, { ...pod, ready: true, startedAt: [] }, stable));
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  if (awaited.length > 0) {
    const deadlines = answers.flatMap((answer) => (answer.kind === 'awaited' && answer.until !== null ? [answer.until] : []));
    const stuck = whyStuck(view, [], awaited);
    const waiting = withNextRevision(view, stuck === null ? progress : { ...progress, reasons: [...progress.reasons, stuck] }, stable);
    if (deadlines.length > 0) return { progress: waiting, wakeAt: Math.min(...deadlines) };
    return source.kind === 'held' ? pause(source) : { progress: waiting, wakeAt: null };
  }
  // Another policy has taken over all pods: whether they came back is unknown.
  if (source.kind === 'held' && pods.length === 0) return pause(source);
  // No pod is awaited any more, so the rollback has ended.
  const failures = answers.flatMap((answer) => (answer.kind === 'failed' ? [answer.failure.message] : []));
  const outcome = failures.length > 0 ? 'RollbackFailed' : isAborted(progress) ? 'Aborted' : 'RolledBack';
  const failureReasons = lastFailure(progress) ?? whyGoingBack(progress, stable).reasons;
  const reasons: readonly Reason[] =
    failures.length === 0 ? failureReasons : [...failureReasons, { reason: 'MembersNotBack', revision: stable, text: sentence(failures) }];
  const isReverted = source.kind === 'present' && source.revision === stable;
  const isUndecided = failureReasons[0]?.reason === 'Undecided';
  const phase = failures.length > 0 ? 'Degraded' : isReverted ? 'Healthy' : isUndecided ? 'Progressing' : 'Degraded';
  return { progress: { ...progress, outcome, phase, reasons }, wakeAt: now };

  function pause({ reason, message }: Situation['source'] & { readonly kind: 'held' }): StepResult {
    return { progress: { ...progress, phase: 'Paused', reasons: [{ reason, text: message }] }, wakeAt: null };
  }
}

/** Changes the last failure to `Undecided` if pods on stable turn out to be unhealthy too. The revision is then tried once more when they are healthy. */
export function reconsider(snapshot: Snapshot): Progress {
  const { progress } = snapshot;
  const otherCause = findOtherCause(snapshot);
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  if (otherCause === null || last === undefined) return progress;
  const failure = cutFailure({ ...otherCause, reason: 'Undecided' });
  return {
    ...addToQuarantine(progress, last.revision, failure, last.at),
    phase: 'Progressing',
    reasons: [reasonOfFailure(last.revision, failure)],
  };
}

/** Each reconcile adds these reasons again while they apply. */
const TRANSIENT_REASONS: ReadonlySet<Reason['reason']> = new Set(['RevisionComesNext', 'PodsWait', 'BudgetExhausted']);

/** Why the pods go back, without the reasons that hold only for a while. */
function whyGoingBack(progress: Progress, stable: Revision): Pick<Progress, 'phase' | 'reasons'> {
  const { phase, reasons } = progress;
  if (phase !== 'Paused') return { phase, reasons: reasons.filter(({ reason }) => !TRANSIENT_REASONS.has(reason)) };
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
  const isOffStable = running?.revision !== stable || asked !== null || isRefusing;
  switch (link.kind) {
    case 'connected':
      return isOffStable && (isCalledBack(pod, progress) || isRefusing);
    case 'away':
      return isOffStable && (asked !== null || (running?.at ?? 0) >= (progress.startedAt ?? 0));
    case 'unreported':
      return false;
  }
}
