/** Judges the open wave of a rollout. The wave passes when its pods run the candidate, stay healthy for the bake time, and pass the measured gates. */

import { currentRestart } from '../causes.ts';
import { countUnreleased, nextInReleases } from '../drivers/release.ts';
import { rollingOwners } from '../drivers/replace.ts';
import { allowedFailures, whyBlocked, settleDeadlines, whyStuck } from '../pods/limits.ts';
import { type Evidence, weighFailures } from '../pods/evidence.ts';
import { openBakeMs, isLate } from '../pods/order.ts';
import {
  areAllUnmanaged,
  isSince,
  runsCandidate,
  startedPods,
  reportsDue,
  startsDue,
  unreportedPods,
} from '../pods/state.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type {
  Failure,
  GateVerdict,
  TargetPod,
  Millis,
  Progress,
  Reason,
  Revision,
} from '../../../lib/model/situation.ts';
import { countMissing, type View } from '../view.ts';
import {
  awaitingPods,
  baking,
  countWave,
  earliest,
  firstNames,
  joinFailures,
  sayVerdict,
  sentence,
} from '../../../lib/model/words.ts';
import { judgeGates, reasonOfFailedGates } from './measured-gates.ts';

/** Whether the rollout may go beyond the open wave. */
type WaveVerdict = { readonly kind: 'pass' } | Wait | Evidence;

export type Wait = {
  readonly kind: 'wait';
  /** `pods`: some pods do not run the candidate yet. `bake`: all do, and the gates have to pass. */
  readonly stage: 'pods' | 'bake';
  readonly until: Millis | null;
  /** The value to record: the start of the bake, or null if the bake has to begin again. */
  readonly bakeStartedAt: Millis | null;
  readonly reasons: readonly Reason[];
};

/** Judges the open wave: first its pods, then the bake and its measured gates. A promotion skips these gates. */
export function judgeWave(view: View, candidate: Revision, isPromoted: boolean): WaveVerdict {
  const { policy, pods, progress, answers } = view;
  if (unreportedPods(view).length > 0)
    return waitForPods(reportsDue(view), progress.bakeStartedAt, { reason: 'AwaitingReports' });

  const evicted = findEvicted(view, candidate);
  if (evicted !== null) return { kind: 'fail', failure: evicted };
  const failures = answers.flatMap(({ answer }) =>
    answer.kind === 'failed' ? [answer.failure] : [],
  );
  if (
    failures.length >
    allowedFailures(policy.maxFailures, startedPods(pods).length) + progress.forgiven
  )
    return judgeFailures(view, candidate);
  const unreleased = countUnreleased(view);
  if (answers.length === 0 && unreleased === 0)
    return waitForPods(
      earliest(startsDue(view)),
      null,
      whyStuck(view, [], []) ?? nobodyReached(pods),
    );
  // `maxFailures` may allow the only pod of a canary wave to fail. A wave in which no pod runs the candidate proves nothing.
  // `forgiven` counts the failures that a person accepted by a promotion.
  const isForgiven = failures.length <= progress.forgiven && !isLastWave(progress);
  if (failures.length > 0 && failures.length === answers.length && !isForgiven)
    return judgeFailures(view, candidate);

  const gates = progress.bakeStartedAt === null || isPromoted ? [] : judgeGates(view);
  const failedGates = gates.filter(({ kind }) => kind === 'fail');
  if (failedGates.length > 0)
    return {
      kind: 'fail',
      failure: {
        reason: reasonOfFailedGates(view, failedGates),
        message: sentence(failedGates.map(sayVerdict)),
      },
    };

  const arePodsMissing =
    isLastWave(progress) && progress.bakeStartedAt === null && countMissing(view) > 0;
  if (arePodsMissing || unreleased > 0 || answers.some(({ answer }) => answer.kind === 'awaited'))
    return waitForAnswers(view, candidate);

  return judgeBake(view, candidate, gates, isPromoted);
}

/** All pods of the wave run the candidate, and no gate has failed. */
function judgeBake(
  view: View,
  candidate: Revision,
  gates: readonly GateVerdict[],
  isPromoted: boolean,
): WaveVerdict {
  const { policy, progress, now } = view;
  // If the clock was ahead when the bake began, the bake does not get longer.
  const bakeStart = Math.min(progress.bakeStartedAt ?? now, now);
  const until = bakeStart + openBakeMs(policy, progress);
  const wait = {
    kind: 'wait',
    stage: 'bake',
    bakeStartedAt: bakeStart,
    reasons: [baking(candidate, progress.wave, policy)],
  } as const;
  if (now < until) return { ...wait, until };
  // Nothing is measured before the bake has begun.
  if (
    progress.bakeStartedAt === null &&
    policy.gates.some(({ kind }) => kind !== 'errors') &&
    !isPromoted
  )
    return { ...wait, until: now };
  if (gates.every(({ kind }) => kind === 'pass')) return { kind: 'pass' };
  const unjudgedGates = gates.filter(({ kind }) => kind === 'pause' || kind === 'unknown');
  if (unjudgedGates.length === 0)
    return { ...wait, until: earliest(gates.map((gate) => gate.until ?? null)) };
  const needsPerson = unjudgedGates.some(({ kind }) => kind === 'pause');
  const reason: Reason = { reason: 'GateUnknown', text: sentence(unjudgedGates.map(sayVerdict)) };
  return {
    ...wait,
    until: null,
    reasons: needsPerson ? [reason, { reason: 'AwaitingGateFix' }] : [reason],
  };
}

/** A pod that the kubelet evicted for its own limits has failed, although its successor may look healthy. A drain is no failure. */
function findEvicted({ departed, progress }: View, candidate: Revision): Failure | null {
  const { stable, canaries, startedAt, forgiven } = progress;
  const hadCandidate = ({ uid, on, bornAt }: View['departed'][number]) =>
    canaries.includes(uid) ||
    (on.includes(candidate) && !on.includes(stable ?? '') && isSince(bornAt, startedAt ?? 0));
  const evicted = currentRestart(progress)
    ? []
    : departed.filter((pod) => pod.state === 'evicted' && hadCandidate(pod));
  const messages = evicted.map(
    ({ name }) => `the kubelet evicted ${name} on ${candidate}, because it exceeded its own limits`,
  );
  return evicted.length > forgiven ? { reason: 'MemberLost', message: sentence(messages) } : null;
}

/** Decides whether failed pods fail the wave. They are compared with pods on stable. If none is left, a trial replaces two pods and compares these. */
function judgeFailures(view: View, candidate: Revision): WaveVerdict {
  const { answers, trial } = view;
  if (trial === null) return weighFailures(view, answers);
  const failure = joinFailures(
    answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : [])),
  );
  if (trial.verdict === 'refuse') return { kind: 'fail', failure };
  return waitForPods(null, null, {
    reason: 'ComparingPods',
    revision: candidate,
    text: failure.message,
  });
}

/** Some pods are still awaited. Finds the reason to show, and whether a running bake goes on or has to begin again. */
function waitForAnswers(view: View, candidate: Revision): Wait {
  const { progress, policy, answers } = view;
  const hasPodOnCandidate = answers.some(
    ({ pod, answer }) => answer.kind === 'applied' || isRestarting(pod, progress),
  );
  const awaited = answers.flatMap(({ pod, answer }) =>
    answer.kind === 'awaited' ? [{ pod, ...answer }] : [],
  );
  const outsideCauses = awaited.flatMap(({ message, isOutside }) => (isOutside ? [message] : []));
  const yetToReplace = awaited.flatMap(({ pod }) => (runsCandidate(pod, progress) ? [] : [pod]));
  const paused = view.releases.flatMap(({ state, owner }) =>
    state === 'open' && owner.isPaused ? `${owner.name} is paused` : [],
  );
  const stuck =
    whyStuck(view, [...outsideCauses, ...paused], yetToReplace) ??
    whyStuck({ ...view, budgets: [] }, [], nextInReleases(view));
  if (stuck !== null) return waitForPods(null, null, stuck);
  const deadlines = awaited.flatMap(({ until }) => (until === null ? [] : [until]));
  const keptBakeStart =
    !hasPodOnCandidate || awaited.some(({ pod }) => beginsBakeAgain(pod, progress))
      ? null
      : progress.bakeStartedAt;
  if (keptBakeStart !== null) {
    // The bake goes on while a pod restarts, or while newcomers join.
    const restarting = awaited.flatMap(({ pod, message }) =>
      isRestarting(pod, progress) ? [message] : [],
    );
    const reason: Reason =
      restarting.length > 0
        ? {
            reason: 'MemberRestarting',
            ...countWave(progress.wave, policy),
            text: sentence(restarting),
          }
        : baking(candidate, progress.wave, policy);
    return waitForPods(earliest(deadlines), keptBakeStart, reason);
  }
  const yetToBeAsked = yetToReplace.filter(({ asked }) => asked === null);
  const failing = awaited.flatMap(({ pod, message }) =>
    runsCandidate(pod, progress) && pod.pin?.trouble != null ? message : [],
  );
  const rolling =
    yetToReplace.length === 0 ? [] : firstNames(rollingOwners(view).map(({ name }) => name));
  const waitFor = (reason: Reason) =>
    waitForPods(earliest([...deadlines, ...settleDeadlines(view)]), null, reason);
  if (failing.length > 0)
    return waitFor({ reason: 'CanaryFailing', revision: candidate, text: sentence(failing) });
  if (rolling.length > 0) return waitFor({ reason: 'ReleaseInProgress', names: rolling });
  return waitFor(whyBlocked(view, yetToBeAsked) ?? awaitingPods(candidate, progress.wave, policy));
}

function waitForPods(until: Millis | null, bakeStartedAt: Millis | null, reason: Reason): Wait {
  return { kind: 'wait', stage: 'pods', until, bakeStartedAt, reasons: [reason] };
}

/** Why the wave reaches no pod. `Unmanaged` is what most new users meet first: pods that were made before their policy. */
function nobodyReached(pods: readonly TargetPod[]): Reason {
  if (startedPods(pods).length > 0) return { reason: 'NoMemberReady' };
  return { reason: areAllUnmanaged(pods) ? 'Unmanaged' : 'NoMembers' };
}

/** The pod applied the candidate before the bake began. The wave waits only for a restart that the policy allows. */
function isRestarting(pod: TargetPod, progress: Progress): boolean {
  const { link, running, asked } = pod;
  return (
    link.kind === 'connected' &&
    asked === null &&
    runsCandidate(pod, progress) &&
    (running?.at ?? 0) <= (progress.bakeStartedAt ?? 0)
  );
}

/** A pod that the bake did not include has taken a slot in the wave. New pods and pods of the last wave join without restarting the bake. */
function beginsBakeAgain(pod: TargetPod, progress: Progress): boolean {
  return !isLastWave(progress) && !runsCandidate(pod, progress) && !isLate(pod, progress);
}
