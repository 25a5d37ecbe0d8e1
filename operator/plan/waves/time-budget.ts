/**
 * Shortens bakes so that a release completes within `policy.releaseBudgetMs`. Otherwise a pipeline
 * that waits for the workload, as `helm upgrade --wait` does, could time out. The time that pods
 * took to start in this wave tells how long the remaining pods will take. The bake gets what is
 * left. A "round" is pods that start together.
 *
 * For example, the budget is 270 s, and the canary took 60 s. Three more pods start in two rounds,
 * which is 120 s. So the canary bakes for 90 s.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Owner } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { countReached, mustRunAlone } from '../pods/index.ts';
import { openReleases } from '../releases/index.ts';
import { bakingSince, type Release, type Snapshot } from '../state/index.ts';
import { releasedPods } from './reach.ts';
import { secondTryBakeMs } from './waves.ts';

/** The gate `errors` needs this long for its first result. */
const MIN_FIRST_BAKE_MS: Millis = 30_000;

/**
 * A StatefulSet's later pods may take this many times as long as its canary. Each has to end before
 * its successor starts, and a leader hands its work over first.
 */
const STATEFUL_SET_FACTOR = 2;

/**
 * A release may exceed its budget by this much. The default budget ends 30 s before Helm's timeout.
 */
const OVERRUN_MS: Millis = 25_000;

/** The longest bake that the budget allows for the open wave. Infinity if there is no limit. */
export function affordableBakeMs(snapshot: Snapshot): Millis {
  const { rollout, now } = snapshot;
  const endsAt = budgetEndsAt(snapshot);
  const owners = openReleases(snapshot).map(({ owner }) => owner);
  // No pipeline waits for the last bake, and an only pod is complete as soon as it is Ready.
  if (endsAt === null || isLastWave(rollout) || owners.every(mustRunAlone)) return Infinity;

  const bakeStart = bakingSince(rollout) ?? now;
  const startsMs = Math.max(...owners.map((it) => remainingStartsMs(snapshot, it, bakeStart)));
  const leftMs = endsAt - bakeStart - startsMs;
  return Math.max(
    Math.floor(leftMs),
    rollout.wave === 0 ? MIN_FIRST_BAKE_MS : 0,
    secondTryBakeMs(snapshot),
  );
}

/**
 * Whether the release is in time only if the open middle wave is skipped. For example, 7 pods are
 * left, and 4 start at once. That takes two rounds, but three if a wave stops after the first pod.
 */
export function isWaveUnaffordable(snapshot: Snapshot): boolean {
  const { rollout, now } = snapshot;
  const endsAt = budgetEndsAt(snapshot);
  if (endsAt === null || !maySkipWave(snapshot)) return false;
  const openedAt = rollout.waves.at(-1)?.openedAt ?? now;
  const finishes = openReleases(snapshot).map((release) => {
    const { owner } = release;
    const roundMs = firstRoundMs(snapshot, release);
    const added = countAddedPods(snapshot, owner).slice(rollout.wave);
    return {
      inWaves: openedAt + roundMs * sum(added.map((pods) => countRounds(pods, owner))),
      atOnce: now + roundMs * countRounds(sum(added), owner),
    };
  });
  const isLate = (at: Millis) => at > endsAt + OVERRUN_MS;
  return finishes.some((it) => isLate(it.inWaves)) && !finishes.some((it) => isLate(it.atOnce));
}

/**
 * The wave before has passed for all workloads, and no gate that a person wrote would be skipped.
 */
function maySkipWave(snapshot: Snapshot): boolean {
  const { rollout, policy, workloads } = snapshot;
  if (rollout.kind !== 'Rolling' || isLastWave(rollout)) return false;
  const followsPassedWave = rollout.waves.at(-2)?.passedAt != null;
  const areAllReleased = openReleases(snapshot).length === workloads.length;
  return followsPassedWave && areAllReleased && policy.gates.every(({ kind }) => kind === 'errors');
}

/**
 * The budget counts from the oldest new template, as a pipeline's timeout does. If it ended before
 * the first wave, as in a freeze, haste saves no pipeline, and it counts from that wave. In a fleet
 * it counts from {@link admittedAt}. Null without a budget or a release.
 */
function budgetEndsAt(snapshot: Snapshot): Millis | null {
  const { policy, rollout, now } = snapshot;
  const budgetMs = policy.releaseBudgetMs;
  const changeTimes = openReleases(snapshot).map(({ template }) => template.since);
  if (budgetMs === undefined || changeTimes.length === 0) return null;
  const beganAt = rollout.waves[0]?.openedAt ?? now;
  if (snapshot.fleet !== undefined) return Math.max(beganAt, admittedAt(snapshot)) + budgetMs;
  return Math.min(beganAt, ...changeTimes.filter((at) => at + budgetMs > beganAt)) + budgetMs;
}

/** When the fleet last let the rollout move, after the queue or a stop. 0 outside a fleet. */
function admittedAt({ fleet, now }: Snapshot): Millis {
  return fleet === undefined ? 0 : (fleet.record.replacesSince ?? now);
}

/** How long the pods of later waves will take to start. */
function remainingStartsMs(snapshot: Snapshot, owner: Owner, bakeStart: Millis): Millis {
  const { rollout } = snapshot;
  const rounds = countAddedPods(snapshot, owner).map((pods) => countRounds(pods, owner));

  // The latest wave that started pods shows how long a round takes. That is the open wave, unless
  // it adds no pod and only continues an earlier wave's bake.
  const timedWave = rounds.findLastIndex((count, wave) => count > 0 && wave <= rollout.wave);
  const openedAt = rollout.waves[timedWave]?.openedAt ?? bakeStart;
  const waveMs = Math.max(0, bakeStart - Math.max(openedAt, admittedAt(snapshot)));
  const roundMs = waveMs / Math.max(1, rounds[timedWave] ?? 1);
  const factor = owner.kind === 'StatefulSet' ? STATEFUL_SET_FACTOR : 1;
  return roundMs * factor * sum(rounds.slice(rollout.wave + 1));
}

/** The time from the first wave's opening until its canary was Ready. 0 if that pod is gone. */
function firstRoundMs(snapshot: Snapshot, release: Release): Millis {
  const [firstWave] = snapshot.rollout.waves;
  const readyAt = earliest(releasedPods(snapshot, release).map(({ pin }) => pin?.readyAt ?? null));
  if (firstWave?.passedAt == null || readyAt === null || readyAt > firstWave.passedAt) return 0;
  return Math.max(0, readyAt - firstWave.openedAt);
}

/** Waves that reach 1, 4 and 10 pods add 1, 3 and 6. */
function countAddedPods({ policy }: Snapshot, { wanted }: Owner): readonly number[] {
  const reach = policy.waves.map(({ upTo }) => countReached(upTo, wanted));
  return reach.map((pods, wave) => pods - (reach[wave - 1] ?? 0));
}

/** An ordered StatefulSet may stop several pods at once, but starts them one by one. */
function countRounds(pods: number, { surge, unavailable, isOrdered }: Owner): number {
  return isOrdered ? pods : Math.ceil(pods / Math.max(1, surge + unavailable));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, it) => total + it, 0);
}
