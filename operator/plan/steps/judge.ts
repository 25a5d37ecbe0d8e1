import { allowedFailures, blockedBy, settling, stuckOn } from '../pods/limits.ts';
import { weighFailures } from '../pods/evidence.ts';
import { bakeMsOf, isLate, ownersOf, waitingForOwner } from '../pods/order.ts';
import { hearsNothing, startedMembers, reportsDue, startsDue, unreportedMembers } from '../pods/state.ts';
import { isLastWave } from '../progress.ts';
import type { Failure, Member, Millis, Progress, Reason, Revision } from '../situation.ts';
import { countMissing, type View } from '../view.ts';
import { awaitingMembers, baking, countWave, earliest, joinFailures, sayVerdict, sentence } from '../words.ts';
import { judgeGates } from './measured-gates.ts';

/** Whether the rollout may go beyond the open wave. */
export type Verdict =
  | { readonly kind: 'pass' }
  | Wait
  | { readonly kind: 'fail'; readonly failure: Failure }
  /** Pods on stable are ill, too: the members go back, and the candidate is tried once more. */
  | { readonly kind: 'undecided'; readonly failure: Failure }
  /** No pod is left on stable: two pods have to be compared. */
  | { readonly kind: 'compare'; readonly failure: Failure };

type Wait = {
  readonly kind: 'wait';
  /** `members`: not all of them are where they should be. `bake`: they are, and the gates have to hold. */
  readonly stage: 'members' | 'bake';
  readonly until: Millis | null;
  /** To be recorded: the bake begins, goes on, or (null) has to begin again. */
  readonly bakeStartedAt: Millis | null;
  readonly reason: Reason;
  /** `Paused`: a gate cannot be judged until a person does something. */
  readonly phase: 'Progressing' | 'Paused';
};

/** Judges the open wave: first its members, then the bake and its measured gates. A promotion skips these gates. */
export function judgeWave(view: View, candidate: Revision, isPromoted: boolean): Verdict {
  const { policy, fleet, now, progress, answers } = view;
  if (unreportedMembers(view).length > 0) return waitForMembers(reportsDue(view), progress.bakeStartedAt, { reason: 'AwaitingReports' });

  const failures = answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : []));
  if (failures.length > allowedFailures(policy.maxFailures, startedMembers(fleet).length) + progress.forgiven)
    return judgeFailures(view, candidate);
  const others = waitingForOwner(view);
  const replacing: Reason = { reason: 'ReleaseInProgress', names: ownersOf(others) };
  if (answers.length === 0) return waitForMembers(earliest(startsDue(view)), null, others.length > 0 ? replacing : nobodyReached(fleet));
  // `maxFailures` may allow the only member of a canary wave to fail. A wave in which no member runs the candidate proves nothing.
  const isForgiven = failures.length <= progress.forgiven && !isLastWave(progress);
  if (failures.length === answers.length && !isForgiven) return judgeFailures(view, candidate);

  const gates = progress.bakeStartedAt === null || isPromoted ? [] : judgeGates(view);
  const failed = gates.filter(({ kind }) => kind === 'fail');
  if (failed.length > 0) return { kind: 'fail', failure: { reason: 'GateFailed', because: sentence(failed.map(sayVerdict)) } };

  const arePodsMissing = isLastWave(progress) && progress.bakeStartedAt === null && countMissing(view) > 0;
  if (arePodsMissing || answers.some(({ answer }) => answer.kind === 'awaited')) return waitForAnswers(view, candidate);

  if (isLastWave(progress) && others.length > 0) return waitForMembers(null, null, replacing);

  // If the clock was ahead when the bake began, the bake does not get longer.
  const since = Math.min(progress.bakeStartedAt ?? now, now);
  const until = since + bakeMsOf(policy, progress);
  const wait = {
    kind: 'wait',
    stage: 'bake',
    bakeStartedAt: since,
    reason: baking(candidate, progress.wave, policy),
    phase: 'Progressing',
  } as const;
  if (now < until) return { ...wait, until };
  // Nothing is measured before the bake has begun.
  if (progress.bakeStartedAt === null && policy.gates.length > 0 && !isPromoted) return { ...wait, until: now };
  if (gates.every(({ kind }) => kind === 'pass')) return { kind: 'pass' };
  const stuck = gates.filter(({ kind }) => kind === 'pause' || kind === 'unknown');
  if (stuck.length === 0) return { ...wait, until: null };
  const phase = stuck.some(({ kind }) => kind === 'pause') ? 'Paused' : 'Progressing';
  return { ...wait, until: null, reason: { reason: 'GateUnknown', text: sentence(stuck.map(sayVerdict)) }, phase };
}

function judgeFailures(view: View, candidate: Revision): Verdict {
  const { answers, trial } = view;
  const failure = joinFailures(answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : [])));
  if (trial === null) {
    const evidence = weighFailures(view, answers);
    return evidence.kind === 'alone'
      ? { kind: 'compare', failure }
      : { kind: evidence.kind === 'refuse' ? 'fail' : evidence.kind, failure: evidence.failure };
  }
  if (trial.verdict === 'refuse') return { kind: 'fail', failure };
  return { ...waitForMembers(null, null, { reason: 'ComparingPods', revision: candidate, text: failure.because }), phase: 'Paused' };
}

function waitForAnswers(view: View, candidate: Revision): Wait {
  const { progress, policy, answers } = view;
  const isBaking = answers.some(({ member, answer }) => answer.kind === 'applied' || isRestarting(member, candidate, progress));
  const awaited = answers.flatMap(({ member, answer }) => (answer.kind === 'awaited' ? [{ member, ...answer }] : []));
  const outside = awaited.flatMap(({ because, isOutside }) => (isOutside ? [because] : []));
  const yetToReplace = awaited.flatMap(({ member }) => (member.running?.revision === candidate ? [] : [member]));
  const stuck = stuckOn(view, outside, yetToReplace);
  if (stuck !== null) return { ...waitForMembers(null, null, stuck), phase: 'Paused' };
  const deadlines = awaited.flatMap(({ until }) => (until === null ? [] : [until]));
  const bake = !isBaking || awaited.some(({ member }) => beginsBakeAgain(member, candidate, progress)) ? null : progress.bakeStartedAt;
  if (bake !== null) {
    // The bake goes on while a member restarts, or while newcomers join.
    const restarting = awaited.flatMap(({ member, because }) => (isRestarting(member, candidate, progress) ? [because] : []));
    const reason: Reason =
      restarting.length > 0
        ? { reason: 'MemberRestarting', ...countWave(progress.wave, policy), text: sentence(restarting) }
        : baking(candidate, progress.wave, policy);
    return waitForMembers(earliest(deadlines), bake, reason);
  }
  const yetToBeAsked = yetToReplace.filter(({ asked }) => asked === null);
  const reason = blockedBy(view, yetToBeAsked) ?? awaitingMembers(candidate, progress.wave, policy);
  return waitForMembers(earliest([...deadlines, ...settling(view)]), null, reason);
}

function waitForMembers(until: Millis | null, bakeStartedAt: Millis | null, reason: Reason): Wait {
  return { kind: 'wait', stage: 'members', until, bakeStartedAt, reason, phase: 'Progressing' };
}

/** Why the wave reaches no member. `Unmanaged` is what most new users meet first: pods that were made before their policy. */
function nobodyReached(fleet: readonly Member[]): Reason {
  if (startedMembers(fleet).length > 0) return { reason: 'NoMemberReady' };
  return { reason: hearsNothing(fleet) ? 'Unmanaged' : 'NoMembers' };
}

/** The member applied the candidate before the bake began. The wave waits only for a restart that the policy allows. */
function isRestarting({ link, running, asked }: Member, candidate: Revision, { bakeStartedAt }: Progress): boolean {
  return link.kind === 'connected' && asked === null && running?.revision === candidate && running.at <= (bakeStartedAt ?? 0);
}

/** A member took a place in the wave that the bake so far did not include. In the last wave all places are taken: newcomers only join. */
function beginsBakeAgain(member: Member, candidate: Revision, progress: Progress): boolean {
  return !isLastWave(progress) && member.running?.revision !== candidate && !isLate(member, progress);
}
