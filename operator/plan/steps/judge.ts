/** Judges the open wave of a rollout. The wave passes when its pods run the candidate, stay healthy for the bake time, and pass the measured gates. */

import { allowedFailures, whyBlocked, settleDeadlines, whyStuck } from '../pods/limits.ts';
import { weighFailures } from '../pods/evidence.ts';
import { openBakeMs, isLate, ownerNames, waitingForOwner } from '../pods/order.ts';
import { areAllUnmanaged, startedPods, reportsDue, startsDue, unreportedPods } from '../pods/state.ts';
import { isLastWave } from '../progress.ts';
import type { Failure, TargetPod, Millis, Progress, Reason, Revision } from '../situation.ts';
import { countMissing, type View } from '../view.ts';
import { awaitingPods, baking, countWave, earliest, joinFailures, sayVerdict, sentence } from '../words.ts';
import { judgeGates } from './measured-gates.ts';

/** Whether the rollout may go beyond the open wave. */
type WaveVerdict =
  | { readonly kind: 'pass' }
  | Wait
  | { readonly kind: 'fail'; readonly failure: Failure }
  /** Pods on stable are unhealthy, too: the pods go back, and the candidate is tried once more. */
  | { readonly kind: 'undecided'; readonly failure: Failure }
  /** No pod is left on stable: two pods have to be compared. */
  | { readonly kind: 'compare'; readonly failure: Failure };

type Wait = {
  readonly kind: 'wait';
  /** `pods`: some pods do not run the candidate yet. `bake`: all do, and the gates have to pass. */
  readonly stage: 'pods' | 'bake';
  readonly until: Millis | null;
  /** The value to record: the start of the bake, or null if the bake has to begin again. */
  readonly bakeStartedAt: Millis | null;
  readonly reason: Reason;
  /** `Paused`: a gate cannot be judged until a person does something. */
  readonly phase: 'Progressing' | 'Paused';
};

/** Judges the open wave: first its pods, then the bake and its measured gates. A promotion skips these gates. */
export function judgeWave(view: View, candidate: Revision, isPromoted: boolean): WaveVerdict {
  const { policy, pods, now, progress, answers } = view;
  if (unreportedPods(view).length > 0) return waitForPods(reportsDue(view), progress.bakeStartedAt, { reason: 'AwaitingReports' });

  const failures = answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : []));
  if (failures.length > allowedFailures(policy.maxFailures, startedPods(pods).length) + progress.forgiven)
    return judgeFailures(view, candidate);
  // Pods that their own workload is about to replace. The last wave waits for them.
  const replacedByOwner = waitingForOwner(view);
  const releaseReason: Reason = { reason: 'ReleaseInProgress', names: ownerNames(replacedByOwner) };
  if (answers.length === 0)
    return waitForPods(earliest(startsDue(view)), null, replacedByOwner.length > 0 ? releaseReason : nobodyReached(pods));
  // `maxFailures` may allow the only pod of a canary wave to fail. A wave in which no pod runs the candidate proves nothing.
  // `forgiven` counts the failures that a person accepted by a promotion.
  const isForgiven = failures.length <= progress.forgiven && !isLastWave(progress);
  if (failures.length === answers.length && !isForgiven) return judgeFailures(view, candidate);

  const gates = progress.bakeStartedAt === null || isPromoted ? [] : judgeGates(view);
  const failedGates = gates.filter(({ kind }) => kind === 'fail');
  if (failedGates.length > 0) return { kind: 'fail', failure: { reason: 'GateFailed', message: sentence(failedGates.map(sayVerdict)) } };

  const arePodsMissing = isLastWave(progress) && progress.bakeStartedAt === null && countMissing(view) > 0;
  if (arePodsMissing || answers.some(({ answer }) => answer.kind === 'awaited')) return waitForAnswers(view, candidate);

  if (isLastWave(progress) && replacedByOwner.length > 0) return waitForPods(null, null, releaseReason);

  // If the clock was ahead when the bake began, the bake does not get longer.
  const bakeStart = Math.min(progress.bakeStartedAt ?? now, now);
  const until = bakeStart + openBakeMs(policy, progress);
  const wait = {
    kind: 'wait',
    stage: 'bake',
    bakeStartedAt: bakeStart,
    reason: baking(candidate, progress.wave, policy),
    phase: 'Progressing',
  } as const;
  if (now < until) return { ...wait, until };
  // Nothing is measured before the bake has begun.
  if (progress.bakeStartedAt === null && policy.gates.some(({ kind }) => kind !== 'errors') && !isPromoted) return { ...wait, until: now };
  if (gates.every(({ kind }) => kind === 'pass')) return { kind: 'pass' };
  const unjudgedGates = gates.filter(({ kind }) => kind === 'pause' || kind === 'unknown');
  if (unjudgedGates.length === 0) return { ...wait, until: null };
  const phase = unjudgedGates.some(({ kind }) => kind === 'pause') ? 'Paused' : 'Progressing';
  return { ...wait, until: null, reason: { reason: 'GateUnknown', text: sentence(unjudgedGates.map(sayVerdict)) }, phase };
}

/** Decides whether failed pods fail the wave. They are compared with pods on stable. If none is left, a trial replaces two pods and compares these. */
function judgeFailures(view: View, candidate: Revision): WaveVerdict {
  const { answers, trial } = view;
  const failure = joinFailures(answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : [])));
  if (trial === null) {
    const evidence = weighFailures(view, answers);
    return evidence.kind === 'alone'
      ? { kind: 'compare', failure }
      : { kind: evidence.kind === 'refuse' ? 'fail' : evidence.kind, failure: evidence.failure };
  }
  if (trial.verdict === 'refuse') return { kind: 'fail', failure };
  return { ...waitForPods(null, null, { reason: 'ComparingPods', revision: candidate, text: failure.message }), phase: 'Paused' };
}

/** Some pods are still awaited. Finds the reason to show, and whether a running bake goes on or has to begin again. */
function waitForAnswers(view: View, candidate: Revision): Wait {
  const { progress, policy, answers } = view;
  const hasPodOnCandidate = answers.some(({ pod, answer }) => answer.kind === 'applied' || isRestarting(pod, candidate, progress));
  const awaited = answers.flatMap(({ pod, answer }) => (answer.kind === 'awaited' ? [{ pod, ...answer }] : []));
  const outsideCauses = awaited.flatMap(({ message, isOutside }) => (isOutside ? [message] : []));
  const yetToReplace = awaited.flatMap(({ pod }) => (pod.running?.revision === candidate ? [] : [pod]));
  const stuck = whyStuck(view, outsideCauses, yetToReplace);
  if (stuck !== null) return { ...waitForPods(null, null, stuck), phase: 'Paused' };
  const deadlines = awaited.flatMap(({ until }) => (until === null ? [] : [until]));
  const keptBakeStart =
    !hasPodOnCandidate || awaited.some(({ pod }) => beginsBakeAgain(pod, candidate, progress)) ? null : progress.bakeStartedAt;
  if (keptBakeStart !== null) {
    // The bake goes on while a pod restarts, or while newcomers join.
    const restarting = awaited.flatMap(({ pod, message }) => (isRestarting(pod, candidate, progress) ? [message] : []));
    const reason: Reason =
      restarting.length > 0
        ? { reason: 'MemberRestarting', ...countWave(progress.wave, policy), text: sentence(restarting) }
        : baking(candidate, progress.wave, policy);
    return waitForPods(earliest(deadlines), keptBakeStart, reason);
  }
  const yetToBeAsked = yetToReplace.filter(({ asked }) => asked === null);
  const reason = whyBlocked(view, yetToBeAsked) ?? awaitingPods(candidate, progress.wave, policy);
  return waitForPods(earliest([...deadlines, ...settleDeadlines(view)]), null, reason);
}

function waitForPods(until: Millis | null, bakeStartedAt: Millis | null, reason: Reason): Wait {
  return { kind: 'wait', stage: 'pods', until, bakeStartedAt, reason, phase: 'Progressing' };
}

/** Why the wave reaches no pod. `Unmanaged` is what most new users meet first: pods that were made before their policy. */
function nobodyReached(pods: readonly TargetPod[]): Reason {
  if (startedPods(pods).length > 0) return { reason: 'NoMemberReady' };
  return { reason: areAllUnmanaged(pods) ? 'Unmanaged' : 'NoMembers' };
}

/** The pod applied the candidate before the bake began. The wave waits only for a restart that the policy allows. */
function isRestarting({ link, running, asked }: TargetPod, candidate: Revision, { bakeStartedAt }: Progress): boolean {
  return link.kind === 'connected' && asked === null && running?.revision === candidate && running.at <= (bakeStartedAt ?? 0);
}

/** A pod that the bake did not include has taken a slot in the wave. New pods and pods of the last wave join without restarting the bake. */
function beginsBakeAgain(pod: TargetPod, candidate: Revision, progress: Progress): boolean {
  return !isLastWave(progress) && pod.running?.revision !== candidate && !isLate(pod, progress);
}
