/**
 * Gives the reasons of an Idle policy: why an edit has not begun, and which pods are not on stable.
 */

import { isUnproved, joinReasons, phaseOf } from '../../../lib/model/reasons.ts';
import type {
  DepartedPod,
  Millis,
  Quarantined,
  Reason,
  Revision,
} from '../../../lib/model/situation.ts';
import { earliest, firstNames, sentence } from '../../../lib/model/words.ts';
import { settleDeadlines, whyBlocked } from '../pods/reload-budget.ts';
import {
  areAllUnmanaged,
  reloadsInPlace,
  reportsDue,
  startedPods,
  timeoutMs,
  unreportedPods,
} from '../pods/state.ts';
import { endAs, type State } from '../rollout.ts';
import type { StepResult, View } from '../snapshot.ts';
import { hasOtherTemplate, secondTryAt } from './another-try.ts';
import { currentStop, holdBeforeStart } from './holds.ts';
import { recallFailure } from './roll-back.ts';

/** Gives the reasons between rollouts. They change only when the pods or the sources change. */
export function rest(view: View): StepResult {
  const { source, state, releases } = view;
  switch (source.kind) {
    case 'unknown':
      return { state, wakeAt: null };
    case 'held':
      return withPodsBehind(view, [{ reason: source.reason, text: source.message }]);
    case 'present': {
      const isOnStable =
        source.revision === view.stable && releases.every(({ stage }) => stage !== 'waiting');
      return isOnStable
        ? reportOnStable(view, source.revision)
        : reportPendingRevision(view, source.revision);
    }
  }
}

/**
 * Any state → Left: `spec.leave` is complete when no pod has our sidecar or pin. Null before that.
 */
export function completeLeave({
  isLeaving,
  situation,
  workloads,
  state,
  rollout,
}: View): State | null {
  if (!isLeaving || situation.pods.some(({ managed }) => managed)) return null;
  if (workloads.some(({ detached }) => detached.length > 0)) return null;
  const outcome = rollout.kind === 'Idle' ? rollout.outcome : 'Succeeded';
  return {
    ...state,
    rollout: endAs(rollout, { kind: 'Left', outcome }),
    releases: [],
    reasons: [{ reason: 'Left' }],
  };
}

/**
 * The sources have another revision than stable, or a template waits: it failed before, or may not
 * begin yet.
 */
function reportPendingRevision(view: View, revision: Revision): StepResult {
  const { state, stable, quarantined } = view;
  const failed = quarantined.find((it) => it.revision === revision && !hasOtherTemplate(view, it));
  if (failed !== undefined) return reportFailure(view, failed);

  const hold = holdBeforeStart(view);
  const awaitsFirstReports = stable === null && (hold === null || unreportedPods(view).length > 0);
  if (awaitsFirstReports)
    return withReasons(state, [{ reason: 'AwaitingReports' }], reportsDue(view));
  if (hold === null) return withPodsBehind(view, [{ reason: 'RevisionComesNext', revision }]);
  return withPodsBehind(view, [{ reason: 'RevisionWaits', revision }, ...hold.reasons], hold.until);
}

/** The sources still have a revision that is in quarantine. */
function reportFailure(view: View, failed: Quarantined): StepResult {
  const { state, stable } = view;
  const { revision, reason, message: text } = failed;
  const failure = recallFailure(state, failed);
  if (stable === null) return withReasons(state, [{ reason: 'NoStable', revision }, failure]);
  if (reason === 'Undone' || reason === 'ReleaseUndone')
    return withPodsBehind(view, [{ reason: 'HeldByUndo', revision, text }, ...howToRetry(failed)]);
  if (!isUnproved(reason)) return withPodsBehind(view, quarantineReasons(state, failed));

  const hold = holdBeforeStart(view);
  const triedAt = hold === null ? secondTryAt(view) : hold.until;
  return withPodsBehind(view, [failure, { reason: 'AwaitingStablePods', revision }], triedAt);
}

/**
 * Keeps the recorded reasons of the failure if they are still there, because they also name the
 * pods that are not back.
 */
function quarantineReasons(state: State, failed: Quarantined): readonly Reason[] {
  const { reasons } = state;
  const { revision } = failed;
  const [first] = reasons;
  if (first?.reason === failed.reason && first.revision === revision)
    return reasons.filter(({ reason }, i) => i === 0 || reason === 'MembersNotBack');
  return [
    { reason: 'InQuarantine', revision },
    recallFailure(state, failed),
    ...howToRetry(failed),
  ];
}

/**
 * A revision that was undone before it rolled out has no Reload, on which a retry could be written.
 */
function howToRetry({ rollout, revision }: Quarantined): readonly Reason[] {
  return rollout === 0 ? [] : [{ reason: 'AwaitingRetry', revision }];
}

/** Adds the pods that have not caught up with stable, and what stops them. */
function withPodsBehind(
  view: View,
  reasons: readonly Reason[],
  until: Millis | null = null,
): StepResult {
  const { stable } = view;
  const behind = stable === null ? [] : describePodsBehind(view, stable);
  if (stable === null || behind.length === 0) return withReasons(view.state, reasons, until);
  const stop = currentStop(view);
  const joined = joinReasons(reasons, stop?.reasons, [
    { reason: 'MembersBehind', revision: stable, names: firstNames(behind) },
  ]);
  return withReasons(
    view.state,
    joined,
    earliest([until, stop?.until ?? null, ...settleDeadlines(view)]),
  );
}

/**
 * The sources equal stable. The policy is Healthy, unless pods refused stable, do not run it yet,
 * or are all unmanaged.
 */
function reportOnStable(view: View, stable: Revision): StepResult {
  const { state, pods } = view;
  const started = startedPods(pods);
  const refusals = started.flatMap(({ name, refused }) =>
    refused?.revision === stable ? [`${name} refused ${stable}: ${refused.message}`] : [],
  );
  if (refusals.length > 0)
    return withReasons(state, [
      { reason: 'MemberRefused', revision: stable, text: sentence(refusals) },
    ]);
  // No pod is managed, so the kubelets deliver every edit to all pods at once.
  if (areAllUnmanaged(pods)) return withReasons(state, [{ reason: 'Unmanaged' }]);
  const isBehind = started.some(({ running }) => running !== null && running.revision !== stable);
  // Keep the reason that tells how the revision became stable.
  const origin = state.reasons.find(
    (it) => phaseOf([it]) === 'Healthy' && 'revision' in it && it.revision === stable,
  );
  return withPodsBehind(
    view,
    [origin ?? { reason: 'UpToDate', revision: stable }],
    isBehind ? earliest(settleDeadlines(view)) : null,
  );
}

/**
 * Detached and terminating pods that still serve on another revision than stable, or on a template
 * that has not passed.
 */
export function departedOffStable(
  { departed, releases }: View,
  stable: Revision,
): readonly string[] {
  const refused = releases.flatMap(({ stage, driver, template }) =>
    stage === 'waiting' && driver.keepsOldTemplate ? template.name : [],
  );
  const isOff = ({ on, template = '' }: DepartedPod) =>
    !on.includes(stable) || refused.includes(template);
  return departed.flatMap((pod) =>
    pod.state === 'serving' && isOff(pod) ? `${pod.name} still serves` : [],
  );
}

/** Started pods that do not run stable, and were away or not Ready when their turn came. */
function describePodsBehind(view: View, stable: Revision): readonly string[] {
  const { pods, policy, now } = view;
  const behind = startedPods(pods).filter(
    ({ running }) => running !== null && running.revision !== stable,
  );
  const isStopped = currentStop(view) !== null || whyBlocked(view, behind) !== null;
  const described = behind.flatMap((pod) => {
    const { name, link, asked, ready, role } = pod;
    if (link.kind === 'away') return [`${name} is away`];
    if (asked !== null && now < asked.at + timeoutMs(policy)) return [];
    if (!ready) return [`${name} is not Ready`];
    const willReloadSoon = !isStopped && reloadsInPlace(pod) && role !== 'ignored';
    return willReloadSoon ? [] : [name];
  });
  return [...described, ...departedOffStable(view, stable)];
}

export function withReasons(
  state: State,
  reasons: readonly Reason[],
  wakeAt: Millis | null = null,
): StepResult {
  return { state: { ...state, reasons }, wakeAt };
}
