import { blockedBy, settling } from '../pods/limits.ts';
import { hearsNothing, startedPods, timeoutMs, reportsDue, unreportedPods } from '../pods/state.ts';
import { joinReasons } from '../reasons.ts';
import type { Millis, Progress, Quarantined, Reason, Revision, Step } from '../situation.ts';
import type { View } from '../view.ts';
import { earliest, firstNames, sentence } from '../words.ts';
import { currentStop, holdBeforeStart, phaseOfFault } from './holds.ts';
import { recallFailure } from './roll-back.ts';
import { secondTryAt } from './start.ts';

/** Between rollouts: says how the fleet stands, by reasons that change only when the fleet does. */
export function rest(view: View): Step {
  const { source, progress } = view;
  const { stable } = progress;
  switch (source.kind) {
    case 'unknown':
      return { progress, wakeAt: null };
    case 'held':
      return restWithStragglers(view, phaseOfFault(source), [{ reason: source.reason, text: source.message }]);
    case 'present':
      return source.revision === stable ? restOnStable(view, stable) : restBehindSources(view, source.revision);
  }
}

/** The sources have another revision than stable: it failed before, or may not begin yet. */
function restBehindSources(view: View, revision: Revision): Step {
  const { progress } = view;
  const { stable, quarantined } = progress;
  const failed = quarantined.find((entry) => entry.revision === revision);
  if (failed && stable === null) return stay(progress, 'Paused', [{ reason: 'NoStable', revision }, recallFailure(progress, failed)]);
  if (failed?.reason === 'Undone' || failed?.reason === 'ReleaseUndone')
    return restWithStragglers(view, 'Paused', [{ reason: 'HeldByUndo', revision, text: failed.message }, ...howToRetry(failed)]);
  if (failed?.reason === 'Undecided') {
    const step = restWithStragglers(view, 'Progressing', [recallFailure(progress, failed), { reason: 'AwaitingStablePods', revision }]);
    const hold = holdBeforeStart(view);
    return { ...step, wakeAt: earliest([hold === null ? secondTryAt(view) : hold.until, step.wakeAt]) };
  }
  if (failed) return restWithStragglers(view, 'Degraded', reasonsOfQuarantine(progress, failed));
  const hold = holdBeforeStart(view);
  if (hold === null || (stable === null && unreportedPods(view).length > 0))
    return stay(progress, 'Progressing', [{ reason: 'AwaitingReports' }], reportsDue(view));
  const step = restWithStragglers(view, hold.phase, [{ reason: 'RevisionWaits', revision }, ...hold.reasons]);
  return { ...step, wakeAt: earliest([hold.until, step.wakeAt]) };
}

/** The reasons of the failure, as long as nothing else was recorded since: they also name pods that are not back. */
function reasonsOfQuarantine(progress: Progress, failed: Quarantined): readonly Reason[] {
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
function restWithStragglers(view: View, phase: Progress['phase'], reasons: readonly Reason[]): Step {
  const { stable } = view.progress;
  const behind = stable === null ? [] : stragglers(view, stable);
  if (behind.length === 0) return stay(view.progress, phase, reasons);
  const stop = currentStop(view);
  const wakeAt = earliest([stop?.until ?? null, ...settling(view)]);
  const joined = joinReasons(reasons, stop?.reasons, [podsBehind(stable ?? '', behind)]);
  return stay(view.progress, phase === 'Healthy' ? (stop?.phase ?? 'Progressing') : phase, joined, wakeAt);
}

function restOnStable(view: View, stable: Revision): Step {
  const { progress, fleet } = view;
  const started = startedPods(fleet);
  const refusals = started.flatMap(({ name, refused }) =>
    refused?.revision === stable ? [`${name} refused ${stable}: ${refused.message}`] : [],
  );
  if (refusals.length > 0) return stay(progress, 'Degraded', [{ reason: 'MemberRefused', revision: stable, text: sentence(refusals) }]);
  const behind = stragglers(view, stable);
  const stop = currentStop(view);
  if (behind.length > 0) {
    const reasons = [...(stop?.reasons ?? []), podsBehind(stable, behind)];
    return stay(progress, stop?.phase ?? 'Progressing', reasons, stop?.until ?? null);
  }
  // No pod takes part. Their kubelets bring every edit to all of them at once.
  if (hearsNothing(fleet)) return stay(progress, 'Paused', [{ reason: 'Unmanaged' }]);
  const isBehind = started.some(({ running }) => running !== null && running.revision !== stable);
  const wakeAt = isBehind ? earliest(settling(view)) : null;
  if (progress.phase === 'Healthy') return { progress, wakeAt };
  return stay(progress, 'Healthy', [{ reason: 'UpToDate', revision: stable }], wakeAt);
}

/** Started pods that do not run stable, and were away or not Ready when their turn came. */
function stragglers(view: View, stable: Revision): readonly string[] {
  const { fleet, policy, now } = view;
  const behind = startedPods(fleet).filter(({ running }) => running !== null && running.revision !== stable);
  const isStopped = currentStop(view) !== null || blockedBy(view, behind) !== null;
  return behind.flatMap(({ name, link, asked, ready }) => {
    if (link.kind === 'away') return [`${name} is away`];
    if (asked !== null && now < asked.at + timeoutMs(policy)) return [];
    // A Ready pod is asked at once, or as soon as there is budget. It is named only if no pod may be asked.
    if (ready) return isStopped ? [name] : [];
    return [`${name} is not Ready`];
  });
}

function podsBehind(revision: Revision, pods: readonly string[]): Reason {
  return { reason: 'MembersBehind', revision, names: firstNames(pods) };
}

function stay(progress: Progress, phase: Progress['phase'], reasons: readonly Reason[], wakeAt: Millis | null = null): Step {
  return { progress: { ...progress, phase, reasons }, wakeAt };
}
