/**
 * Ends a bake that has nothing more to learn. Only a wave with `minBake` does that, such as the
 * default first wave. The time saved is added to the last bake, which no pipeline waits for.
 *
 * For example, a bake of 120 s ends after 30 s. All pods are then watched for 30 + 90 s.
 */

import { isDryRun, MANY_PODS } from '../../../lib/model/policy.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { Gate, Millis, Policy, TargetPod, WaveRecord } from '../../../lib/model/situation.ts';
import { startedPods } from '../pods/index.ts';
import { openReleases } from '../releases/index.ts';
import { type ActiveView, bakingSince, causeOf } from '../state/index.ts';
import { ALL_AT_ONCE, findOpenWave, openBakeMs, reachesFurther } from '../waves/index.ts';
import { listMissingReads } from './await-reads.ts';
import { faultIn } from './gate-faults.ts';
import { judgeGates } from './measured-gates.ts';
import { controlPods, lastComparisons, measurementsOf } from './measurements.ts';

/** How long the bake that began at `since` has to last. Infinity unless it may end early. */
export function sufficientBakeMs(view: ActiveView, since: Millis): Millis {
  const { policy, reached } = view;
  const minBakeMs = findOpenWave(view)?.minBakeMs;
  if (minBakeMs === undefined || needsWholeBake(view) || !keepsPodsWaiting(view)) return Infinity;
  if (!policy.gates.every((gate) => hasSeenEnough(view, gate))) return Infinity;
  if (listMissingReads(view).length > 0) return Infinity;
  // Until the app read the files, the gates saw its old config.
  const readAfterMs =
    Math.max(since, ...reached.map(({ running }) => running?.readAt ?? 0)) - since;
  return Math.max(readAfterMs + minBakeMs, ...reached.map((pod) => probesFailAfterMs(pod, since)));
}

/** Why the bake that passes now has ended early, and by how much. Undefined if it has not. */
export function describeShortening(view: ActiveView): WaveRecord['shortened'] {
  const { rollout, now } = view;
  const since = bakingSince(rollout) ?? now;
  const bakeMs = openBakeMs(view);
  const seconds = Math.round(Math.min(since + bakeMs - now, bakeMs) / 1000);
  if (seconds <= 0) return undefined;
  if (now < since + sufficientBakeMs(view, since)) return { reason: 'ReleaseBudget', seconds };
  const isJudged = judgeGates(view).some(({ isUnjudged }) => !isUnjudged);
  if (isJudged) return { reason: 'GatesPassed', seconds };
  const hasRead = lastComparisons(view).some(({ signals = [] }) => signals.length > 0);
  return { reason: hasRead ? 'NothingToJudge' : 'NothingToRead', seconds };
}

/** The waves for `podCount` pods if each bake ends as early as it may. For `mode: Observe`. */
export function withShortestBakes(waves: Policy['waves'], podCount: number) {
  let savedMs = 0;
  return waves.map(({ upTo, bakeMs, minBakeMs = bakeMs }) => {
    const shortestMs = podCount < MANY_PODS ? Math.min(minBakeMs, bakeMs) : bakeMs;
    savedMs += bakeMs - shortestMs;
    return { upTo, bakeMs: upTo === '100%' ? shortestMs + savedMs : shortestMs };
  });
}

function needsWholeBake(view: ActiveView): boolean {
  // A StatefulSet or DaemonSet cannot create pods of its old spec, once the last one is gone.
  const losesOldSpec = openReleases(view).some((it) => !it.keepsOldTemplate && !it.isSameSpec);
  const wouldLateFaultStay = losesOldSpec || view.policy.onFailure === 'Pause';
  return countAffectedPods(view) >= MANY_PODS || hasFailedBefore(view) || wouldLateFaultStay;
}

/** The replicas, without the extra pods of a rolling update. */
function countAffectedPods({ workloads, pods }: ActiveView): number {
  const wanted = new Map(workloads.map((it) => [it.name, it.wanted]));
  const others = startedPods(pods).filter(({ owner = '' }) => !wanted.get(owner));
  return wanted.values().reduce((sum, count) => sum + count, others.length);
}

/** Otherwise each new try would bring a late fault to all pods again. */
function hasFailedBefore({ rollout, state, candidate, stable }: ActiveView): boolean {
  const isRepeat = state.repeats.some(
    ({ revision, specs }) =>
      revision === candidate && (candidate !== stable || specs === rollout.candidate.specs),
  );
  return isRepeat || causeOf(rollout).isLastTry || rollout.startedBy?.kind === 'Retry';
}

/** An only pod has the change already. But its release waits while the old pod is kept. */
function keepsPodsWaiting(view: ActiveView): boolean {
  if (isLastWave(view.rollout)) return false;
  if (reachesFurther(view, ALL_AT_ONCE)) return true;
  return openReleases(view).length > 0 && controlPods(view).length > 0;
}

function hasSeenEnough(view: ActiveView, gate: Gate): boolean {
  if (isDryRun(gate)) return true;
  const measurements = measurementsOf(view, gate.name);
  const last = measurements.at(-1);
  switch (gate.kind) {
    case 'errors':
      return last?.kind === 'compared' && last.hasSeenEnough === true;
    // A query may lag behind the pods by minutes.
    case 'values':
      return false;
    // The verdict itself waits until all pods were asked, or the Job has ended.
    case 'answers':
    case 'job':
      return measurements.every((it) => faultIn(gate, it, view) === null);
  }
}

/** How long after `since` the pod's probes would have failed, if the candidate broke them. */
function probesFailAfterMs({ probes, pin, hasReadinessGate }: TargetPod, since: Millis): Millis {
  // Nothing tells how long a readiness gate needs to fail.
  if (hasReadinessGate) return Infinity;
  if (probes === undefined) return 0;
  const delayLeftMs = pin?.begunAt == null ? 0 : pin.begunAt + probes.delayMs - since;
  return Math.max(0, delayLeftMs) + probes.failureMs;
}
