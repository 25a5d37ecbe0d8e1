/**
 * Decides from the records of a fleet's policies whether a shared change may go on in one of them:
 * 1. It stops if it has failed in more than `maxFailures` namespaces of this or earlier stages.
 * 2. Each earlier stage needs one success on real pods, and nobody there may still be busy with it.
 * 3. Within a stage, one policy goes first.
 *
 * A policy waits only for earlier stages, or for a rollout that has begun. So there is no deadlock.
 */

import {
  type ChangeAnswer,
  type FleetMember,
  type FleetRules,
  hasFailed,
  isRollingOut,
  isSameChange,
  isUnderWay,
  type SharedChange,
} from '../../../lib/model/fleet.ts';
import type { Millis } from '../../../lib/model/situation.ts';

/** One slow policy delays the others for this long at most, unless they need its result. */
export const STRAGGLER_MS: Millis = 600_000;

/** A success counts this long after the next change has replaced it. Later the app may differ. */
const OLD_SUCCESS_MS: Millis = 3_600_000;

const GO: ChangeAnswer = { kind: 'go', skippedStage: null };

export type FleetSnapshot = {
  readonly members: readonly FleetMember[];
  readonly rules: FleetRules;
  readonly leaderSince: Millis;
  readonly now: Millis;
};

/** One policy's record of a change. */
type Trial = Pick<FleetMember, 'namespace' | 'record'> & { readonly change: SharedChange };

/** How far a stage has come with a change. */
type StageSummary = {
  /** The namespaces in which the change has failed. */
  readonly failedIn: readonly string[];
  /** Why later stages wait, or null. */
  readonly delay: 'stageBusy' | 'stageHeld' | 'notArrived' | null;
  /** `wanted`: nobody has begun, but a policy with pods is about to. */
  readonly turn: 'taken' | 'wanted' | 'free';
};

/** The returned function summarizes each stage once, so it is cheap to call for all members. */
export function createChangeJudge({ members, rules, leaderSince, now }: FleetSnapshot) {
  const byStage = Map.groupBy(members, stageOf);
  const stages = [...byStage.keys()].toSorted((a, b) => a - b);
  const summaries = new Map<string, StageSummary>();

  const summarize = (stage: number, change: SharedChange): StageSummary => {
    const key = `${stage} ${change.source} ${change.id} ${change.name}`;
    const summary = summaries.get(key) ?? summarizeStage(byStage.get(stage) ?? [], change, now);
    summaries.set(key, summary);
    return summary;
  };

  return (member: FleetMember, change: SharedChange): ChangeAnswer => {
    if (!isUnderWay(change) && !hasFailed(change)) return GO;
    const ownStage = stageOf(member);
    const earlierStages = stages.filter((stage) => stage < ownStage);
    const failedIn = [...earlierStages, ownStage].flatMap((it) => summarize(it, change).failedIn);
    const failures = new Set(failedIn).size;
    // A policy may try again what has failed in it. Otherwise two failures would block each other's
    // fix.
    if (failures > rules.maxFailures && !hasFailed(change)) return { kind: 'stopped', failures };

    const { canProve } = member.record;
    // A rollout that has begun on real pods no longer queues.
    if (canProve && isRollingOut(change)) return GO;

    // A new leader may not have seen yet what arrived while nobody was leading.
    const hasWaitedLong = now >= Math.max(change.arrivedAt, leaderSince) + rules.maxWaitMs;
    let skippedStage: number | null = null;
    for (const stage of earlierStages) {
      const { delay } = summarize(stage, change);
      if (delay === 'notArrived' && hasWaitedLong) skippedStage ??= stage;
      else if (delay !== null) return { kind: delay, stage };
    }
    const { turn } = summarize(ownStage, change);
    const mustWait = turn === 'taken' || (turn === 'wanted' && !canProve);
    return mustWait ? { kind: 'turn' } : { kind: 'go', skippedStage };
  };
}

function stageOf({ record }: FleetMember): number {
  return record.stage ?? Infinity;
}

function summarizeStage(
  members: readonly FleetMember[],
  wanted: SharedChange,
  now: Millis,
): StageSummary {
  const trials: Trial[] = [];
  for (const member of members) {
    const { namespace, record } = member;
    const change = record.changes.findLast((it) => isSameChange(it, wanted));
    if (change && !provesNothing(member, change, now)) trials.push({ namespace, record, change });
  }
  const hasReaders = members.some(
    ({ record }) => record.canProve && wanted.source in record.sources,
  );
  return {
    failedIn: trials.filter(({ change }) => hasFailed(change)).map(({ namespace }) => namespace),
    delay: hasReaders ? findDelay(trials, now) : null,
    turn: findTurn(trials, now),
  };
}

/** No pod was judged on the change, or its success is too old: see `OLD_SUCCESS_MS`. */
function provesNothing({ record }: FleetMember, change: SharedChange, now: Millis): boolean {
  if (change.state !== 'Done') return change.state === 'Unproved';
  return record.changes
    .slice(record.changes.indexOf(change) + 1)
    .filter(({ source, state }) => source === change.source && state === 'Done')
    .some(({ since }) => now >= since + OLD_SUCCESS_MS);
}

/**
 * A stage is busy while a policy in it is queued or moving. Once the stage has a success, a moving
 * policy counts only for `STRAGGLER_MS`. A stage that is not busy needs a success.
 */
function findDelay(trials: readonly Trial[], now: Millis): StageSummary['delay'] {
  const successes = trials.filter(({ change }) => change.state === 'Done');
  const isProved = successes.length > 0;
  // A successful retry lifts a stop. The stopped policies need a moment to queue again.
  const isJustProved = successes.some(({ change }) => isRecent(change, now));
  const isBusy = ({ record: { waits, isHeld }, change }: Trial) => {
    if (waits !== null) return waits.rule !== 'Stop' || isJustProved;
    return !isHeld && (!isProved || isRecent(change, now));
  };
  if (listUnderWay(trials).some(isBusy)) return 'stageBusy';
  if (isProved) return null;
  return trials.some(({ record }) => record.canProve) ? 'stageHeld' : 'notArrived';
}

/**
 * The first policy that begins takes the turn, until a first wave has passed. It keeps the turn for
 * `STRAGGLER_MS`, and after that only while its rollout moves.
 */
function findTurn(trials: readonly Trial[], now: Millis): StageSummary['turn'] {
  if (trials.some(({ change }) => change.state === 'Passed' || change.state === 'Done'))
    return 'free';
  // A rollout that waits for its next change may be waiting for the policy that asks.
  const isMoving = ({ record: { isHeld, waits, changes } }: Trial) =>
    !isHeld && (waits === null || changes.filter(isUnderWay).length === 1);
  const keepsTurn = (trial: Trial) =>
    isRecent(trial.change, now) || (isRollingOut(trial.change) && isMoving(trial));
  const underWay = listUnderWay(trials);
  const begun = underWay.filter(({ change }) => change.state !== 'Waiting');
  if (begun.some(keepsTurn)) return 'taken';
  return underWay.some(isMoving) ? 'wanted' : 'free';
}

function listUnderWay(trials: readonly Trial[]): readonly Trial[] {
  return trials.filter(({ record, change }) => record.canProve && isUnderWay(change));
}

/** The change has been in its state for less than `STRAGGLER_MS`. */
function isRecent({ since }: SharedChange, now: Millis): boolean {
  return now < since + STRAGGLER_MS;
}
