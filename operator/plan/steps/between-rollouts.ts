/**
 * Gives the status reasons of an Idle policy: all is up to date, or why the sources' revision is
 * not rolling out. pods-behind.ts adds the pods that are not on stable.
 */

import { isUnproved, phaseOf } from '../../../lib/model/reasons.ts';
import type { Quarantined, Reason, Revision } from '../../../lib/model/situation.ts';
import { earliest, sentence } from '../../../lib/model/words.ts';
import { settleDeadlines } from '../pods/reload-budget.ts';
import { reportsDeadline, unreportedPods } from '../pods/sidecar-reports.ts';
import { areAllUnmanaged, startedPods } from '../pods/state.ts';
import { NO_ROLLOUT, type State } from '../rollout.ts';
import { type StepResult, type View, withReasons } from '../snapshot.ts';
import { hasOtherTemplate } from './another-try.ts';
import { holdBeforeStart } from './holds.ts';
import { withPodsBehind } from './pods-behind.ts';
import { recallFailure } from './quarantine.ts';
import { secondTryAt } from './second-try.ts';

/** Changes only the reasons. If the sources could not be read, the last reasons stay. */
export function reportIdle(view: View): StepResult {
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
 * The sources have another revision than stable, or a template waits: it failed before, or may not
 * begin yet.
 */
function reportPendingRevision(view: View, revision: Revision): StepResult {
  const { state, stable, quarantined } = view;
  const failed = quarantined.find((it) => it.revision === revision && !hasOtherTemplate(view, it));
  if (failed !== undefined) return reportFailure(view, failed);

  const hold = holdBeforeStart(view);
  // Without a hold, only missing reports can delay the first stable target: see first-stable.ts.
  const awaitsFirstReports = stable === null && (hold === null || unreportedPods(view).length > 0);
  if (awaitsFirstReports)
    return withReasons(state, [{ reason: 'AwaitingReports' }], reportsDeadline(view));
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

  // The failure proved nothing against the revision, so it gets a second try.
  const hold = holdBeforeStart(view);
  const retryAt = hold === null ? secondTryAt(view) : hold.until;
  return withPodsBehind(view, [failure, { reason: 'AwaitingStablePods', revision }], retryAt);
}

/**
 * Keeps the recorded reasons of the failure if they are still there, because they also name the
 * pods that are not back.
 */
function quarantineReasons(state: State, failed: Quarantined): readonly Reason[] {
  const { reasons } = state;
  const { revision } = failed;
  // A rollback records its failure as the first reason: see await-return.ts.
  const [first, ...others] = reasons;
  if (first?.reason === failed.reason && first.revision === revision)
    return [first, ...others.filter(({ reason }) => reason === 'PodsNotBack')];
  return [
    { reason: 'InQuarantine', revision },
    recallFailure(state, failed),
    ...howToRetry(failed),
  ];
}

/** A retry names a rollout. An edit that was undone before the policy's first rollout has none. */
function howToRetry({ rollout, revision }: Quarantined): readonly Reason[] {
  return rollout === NO_ROLLOUT ? [] : [{ reason: 'AwaitingRetry', revision }];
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
      { reason: 'PodRefused', revision: stable, text: sentence(refusals) },
    ]);
  // No pod is managed, so the kubelets deliver every edit to all pods at once. A generated policy
  // expects that of pods that are older than the label (`readsLive`), and adopts such edits.
  if (areAllUnmanaged(pods) && !pods.every(({ readsLive }) => readsLive))
    return withReasons(state, [{ reason: 'Unmanaged' }]);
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
