/** The steps without a candidate: report the state of the pods, and wait until the pods of a failed rollout are back on stable. */

import { readAnswer } from '../pods/answer.ts';
import { findOtherCause } from '../pods/evidence.ts';
import { whyBlocked, settleDeadlines, whyStuck } from '../pods/limits.ts';
import {
  hasRefused,
  areAllUnmanaged,
  isCalledBack,
  reportsDue,
  startedPods,
  timeoutMs,
  unreportedPods,
} from '../pods/state.ts';
import { isQuarantined } from '../../../lib/model/progress.ts';
import { joinReasons, phaseOf, isUnproved } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  Progress,
  Quarantined,
  Reason,
  Revision,
  Situation,
  Snapshot,
  StepResult,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { isAborted } from './actions.ts';
import { currentStop, holdBeforeStart } from './holds.ts';
import {
  addToQuarantine,
  cutFailure,
  endRollout,
  reasonOfFailure,
  recallFailure,
} from './roll-back.ts';
import { hasOtherTemplate, secondTryAt } from './start.ts';
import type { View } from '../view.ts';
import { earliest, firstNames, sentence } from '../../../lib/model/words.ts';

/** Gives the reasons between rollouts. They change only when the pods or the sources change. */
export function rest(view: View): StepResult {
  const { source, progress, releases } = view;
  switch (source.kind) {
    case 'unknown':
      return { progress, wakeAt: null };
    case 'held':
      return withPodsBehind(view, [{ reason: source.reason, text: source.message }]);
    case 'present': {
      const isOnStable =
        source.revision === progress.stable && releases.every(({ state }) => state !== 'waiting');
      return isOnStable
        ? reportOnStable(view, source.revision)
        : reportPendingRevision(view, source.revision);
    }
  }
}

/** `spec.leave` is complete when no pod has our sidecar or pin any more. Null before that. */
export function hasLeft({ isLeaving, situation, workloads, progress }: View): Progress | null {
  if (
    isLeaving !== true ||
    situation.pods.some(({ managed }) => managed) ||
    workloads.some(({ detached }) => detached.length > 0)
  )
    return null;
  const outcome = progress.rollout === 0 ? null : (progress.outcome ?? 'Succeeded');
  return { ...endRollout(progress, { reason: 'Left' }), outcome, releases: [] };
}

/** The sources have another revision than stable, or a template waits: it failed before, or may not begin yet. */
function reportPendingRevision(view: View, revision: Revision): StepResult {
  const { progress } = view;
  const { stable, quarantined } = progress;
  const failed = quarantined.find(
    (entry) => entry.revision === revision && !hasOtherTemplate(view, entry),
  );
  if (failed && stable === null)
    return withReasons(progress, [
      { reason: 'NoStable', revision },
      recallFailure(progress, failed),
    ]);
  if (failed?.reason === 'Undone' || failed?.reason === 'ReleaseUndone')
    return withPodsBehind(view, [
      { reason: 'HeldByUndo', revision, text: failed.message },
      ...howToRetry(failed),
    ]);
  const hold = holdBeforeStart(view);
  if (failed && isUnproved(failed.reason))
    return withPodsBehind(
      view,
      [recallFailure(progress, failed), { reason: 'AwaitingStablePods', revision }],
      hold === null ? secondTryAt(view) : hold.until,
    );
  if (failed) return withPodsBehind(view, quarantineReasons(progress, failed));
  if (stable === null && (hold === null || unreportedPods(view).length > 0))
    return withReasons(progress, [{ reason: 'AwaitingReports' }], reportsDue(view));
  const waits: readonly Reason[] =
    hold === null
      ? [{ reason: 'RevisionComesNext', revision }]
      : [{ reason: 'RevisionWaits', revision }, ...hold.reasons];
  return withPodsBehind(view, waits, hold?.until);
}

/** Keeps the recorded reasons of the failure if they are still there, because they also name the pods that are not back. */
function quarantineReasons(progress: Progress, failed: Quarantined): readonly Reason[] {
  const { reasons } = progress;
  const { revision } = failed;
  const [first] = reasons;
  if (first?.reason === failed.reason && first.revision === revision)
    return reasons.filter(({ reason }, i) => i === 0 || reason === 'MembersNotBack');
  return [
    { reason: 'InQuarantine', revision },
    recallFailure(progress, failed),
    ...howToRetry(failed),
  ];
}

/** A revision that was undone before it rolled out has no Reload, on which a retry could be written. */
function howToRetry({ rollout, revision }: Quarantined): readonly Reason[] {
  return rollout === 0 ? [] : [{ reason: 'AwaitingRetry', revision }];
}

/** Adds the pods that have not caught up with stable, and what stops them. */
function withPodsBehind(
  view: View,
  reasons: readonly Reason[],
  until: Millis | null = null,
): StepResult {
  const { stable } = view.progress;
  const behind = stable === null ? [] : describePodsBehind(view, stable);
  if (stable === null || behind.length === 0) return withReasons(view.progress, reasons, until);
  const stop = currentStop(view);
  const joined = joinReasons(reasons, stop?.reasons, [
    { reason: 'MembersBehind', revision: stable, names: firstNames(behind) },
  ]);
  return withReasons(
    view.progress,
    joined,
    earliest([until, stop?.until ?? null, ...settleDeadlines(view)]),
  );
}

/** The sources equal stable. The policy is Healthy, unless pods refused stable, do not run it yet, or are all unmanaged. */
function reportOnStable(view: View, stable: Revision): StepResult {
  const { progress, pods } = view;
  const started = startedPods(pods);
  const refusals = started.flatMap(({ name, refused }) =>
    refused?.revision === stable ? [`${name} refused ${stable}: ${refused.message}`] : [],
  );
  if (refusals.length > 0)
    return withReasons(progress, [
      { reason: 'MemberRefused', revision: stable, text: sentence(refusals) },
    ]);
  // No pod is managed, so the kubelets deliver every edit to all pods at once.
  if (areAllUnmanaged(pods)) return withReasons(progress, [{ reason: 'Unmanaged' }]);
  const isBehind = started.some(({ running }) => running !== null && running.revision !== stable);
  // The reason that says how the revision became stable stays.
  const origin = progress.reasons.find(
    (it) => phaseOf([it]) === 'Healthy' && 'revision' in it && it.revision === stable,
  );
  return withPodsBehind(
    view,
    [origin ?? { reason: 'UpToDate', revision: stable }],
    isBehind ? earliest(settleDeadlines(view)) : null,
  );
}

/** Detached and terminating pods that still serve on another revision than stable, or on a template that has not passed. */
function departedOffStable({ departed, releases }: View, stable: Revision): readonly string[] {
  const refused = releases.flatMap(({ state, owner, template }) =>
    state === 'waiting' && owner.kind === 'Deployment' ? template.name : [],
  );
  const isOff = ({ on, template = '' }: View['departed'][number]) =>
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
  const described = behind.flatMap(({ name, link, asked, ready, pin, role }) => {
    if (link.kind === 'away') return [`${name} is away`];
    if (asked !== null && now < asked.at + timeoutMs(policy)) return [];
    // A Ready pod with a sidecar is asked at once, or as soon as there is budget. It is named only if no pod may be asked.
    if (ready) return isStopped || pin !== undefined || role === 'ignored' ? [name] : [];
    return [`${name} is not Ready`];
  });
  return [...described, ...departedOffStable(view, stable)];
}

function withReasons(
  progress: Progress,
  reasons: readonly Reason[],
  wakeAt: Millis | null = null,
): StepResult {
  return { progress: { ...progress, reasons }, wakeAt };
}

/** Waits until the pods of a failed rollout are back on stable, and then records the outcome. `assignRevisions` sends the pods back, within their retries. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  if (unreportedPods(view).length > 0) return { progress: view.progress, wakeAt: reportsDue(view) };
  const { source, pods, now } = view;
  const progress =
    source.kind === 'present'
      ? { ...view.progress, reasons: whyGoingBack(view.progress, stable) }
      : view.progress;
  const returning = startedPods(pods).filter((pod) => hasToReturn(pod, progress, stable));
  // A pod is back when it applied stable. Whether it is Ready on stable does not matter here.
  const answers = returning.map((pod) =>
    readAnswer({ ...view, progress }, { ...pod, ready: true, startedAt: [] }, stable),
  );
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  if (awaited.length > 0 || departedOffStable(view, stable).length > 0) {
    const deadlines = answers.flatMap((answer) =>
      answer.kind === 'awaited' && answer.until !== null ? [answer.until] : [],
    );
    const stuck = whyStuck(view, [], awaited);
    const waiting = withNextRevision(
      view,
      stuck === null ? progress : { ...progress, reasons: [...progress.reasons, stuck] },
      stable,
    );
    if (deadlines.length > 0) return { progress: waiting, wakeAt: Math.min(...deadlines) };
    return source.kind === 'held' ? pause(source) : { progress: waiting, wakeAt: null };
  }
  // Another policy has taken over all pods: whether they came back is unknown.
  if (source.kind === 'held' && pods.length === 0) return pause(source);
  // No pod is awaited any more, so the rollback has ended.
  const failures = answers.flatMap((answer) =>
    answer.kind === 'failed' ? [answer.failure.message] : [],
  );
  const intended = isAborted(progress) ? 'Aborted' : 'RolledBack';
  const outcome = failures.length > 0 ? 'RollbackFailed' : intended;
  const failureReasons = lastFailure(progress) ?? whyGoingBack(progress, stable);
  const reasons: readonly Reason[] =
    failures.length === 0
      ? failureReasons
      : [
          ...failureReasons,
          { reason: 'MembersNotBack', revision: stable, text: sentence(failures) },
        ];
  return { progress: { ...progress, outcome, reasons }, wakeAt: now };

  function pause({ reason, message }: Situation['source'] & { readonly kind: 'held' }): StepResult {
    return withReasons(progress, [{ reason, text: message }]);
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
    ...addToQuarantine({ ...snapshot, now: last.at }, progress, last.revision, failure),
    reasons: [reasonOfFailure(last.revision, failure)],
  };
}

/** Each reconcile adds these reasons again while they apply. */
const TRANSIENT_REASONS: ReadonlySet<Reason['reason']> = new Set([
  'RevisionComesNext',
  'PodsWait',
  'BudgetExhausted',
]);

/** Why the pods go back, without the reasons that hold only for a while. */
function whyGoingBack(progress: Progress, stable: Revision): readonly Reason[] {
  const reasons = progress.reasons.filter(({ reason }) => !TRANSIENT_REASONS.has(reason));
  // A fault of the sources has replaced the reasons for a while.
  return phaseOf(reasons) === 'Paused'
    ? (lastFailure(progress) ?? [{ reason: 'GoingBack', revision: stable }])
    : reasons;
}

function lastFailure(progress: Progress): readonly Reason[] | null {
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  return last === undefined ? null : [recallFailure(progress, last)];
}

/** Adds the revision that begins when all pods are back. */
function withNextRevision(
  { source }: Pick<Situation, 'source'>,
  progress: Progress,
  stable: Revision,
): Progress {
  if (
    source.kind !== 'present' ||
    source.revision === stable ||
    isQuarantined(progress, source.revision)
  )
    return progress;
  return {
    ...progress,
    reasons: [...progress.reasons, { reason: 'RevisionComesNext', revision: source.revision }],
  };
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
