/**
 * Shortens bakes so that a release completes within `policy.releaseBudgetMs`. Otherwise a pipeline
 * that waits for the workload, as `helm upgrade --wait` does, could time out. The time that pods
 * took to start in this wave tells how long the remaining pods will take. The bake gets what is
 * left.
 *
 * For example, the budget is 270 s, and the canary took 60 s. Three more pods start in two rounds,
 * which is 120 s. So the canary bakes for 90 s.
 */

import type { Millis } from '../../../lib/model/policy.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { Owner } from '../../../lib/model/situation.ts';
import { bakingSince, type Snapshot } from '../state/index.ts';
import { countReached, mustRunAlone } from '../pods/index.ts';

/** The gate `errors` needs this long for its first result. */
const MIN_FIRST_BAKE_MS: Millis = 30_000;

/** The longest bake that the budget allows for the open wave. Infinity if there is no limit. */
export function affordableBakeMs(snapshot: Snapshot): Millis {
  const { policy, rollout, releases, now } = snapshot;
  const owners = releases.filter(({ stage }) => stage === 'open').map(({ owner }) => owner);
  if (policy.releaseBudgetMs === undefined || owners.length === 0) return Infinity;

  // No pipeline waits for the last bake, and an only pod is complete as soon as it is Ready.
  if (isLastWave(rollout) || owners.every(mustRunAlone)) return Infinity;

  const bakeStart = bakingSince(rollout) ?? now;
  const startsMs = Math.max(...owners.map((it) => remainingStartsMs(snapshot, it, bakeStart)));
  const budgetEndsAt = (rollout.startedAt ?? now) + policy.releaseBudgetMs;
  const leftMs = budgetEndsAt - bakeStart - startsMs;
  return Math.max(Math.floor(leftMs), rollout.wave === 0 ? MIN_FIRST_BAKE_MS : 0);
}

/** How long the pods of later waves will take to start. A "round" is pods that start together. */
function remainingStartsMs({ policy, rollout }: Snapshot, owner: Owner, bakeStart: Millis): Millis {
  const podsAtOnce = Math.max(1, owner.surge + owner.unavailable);
  const reach = policy.waves.map(({ upTo }) => countReached(upTo, owner.wanted));
  // Waves that reach 1, 4 and 10 pods add 1, 3 and 6. With 2 at once, they take 1, 2 and 3 rounds.
  const added = reach.map((pods, wave) => pods - (reach[wave - 1] ?? 0));
  const rounds = added.map((pods) => Math.ceil(pods / podsAtOnce));

  // The latest wave that started pods shows how long a round takes. That is the open wave, unless
  // it adds no pod and only continues an earlier wave's bake.
  const timedWave = rounds.findLastIndex((count, wave) => count > 0 && wave <= rollout.wave);
  const waveMs = Math.max(0, bakeStart - (rollout.waves[timedWave]?.openedAt ?? bakeStart));
  const roundMs = waveMs / Math.max(1, rounds[timedWave] ?? 1);
  const roundsLeft = rounds.slice(rollout.wave + 1).reduce((sum, count) => sum + count, 0);
  return roundMs * roundsLeft;
}
