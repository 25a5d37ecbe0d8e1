/** Estimates how long a policy's next rollout will take. */

import type { Reload } from '../../crds/reload.ts';
import type { Wave } from '../../lib/model/policy.ts';
import { bakeChangeMs } from '../../lib/model/progress.ts';
import { countReached } from '../../operator/plan/pods/index.ts';
import { formatDuration } from './screen.ts';

/** The estimate uses this many successful rollouts. */
const RECENT_ROLLOUTS = 5;

/** Without an earlier rollout, `ms` counts only the bakes and is a lower bound. */
export type Estimate = { readonly ms: number; readonly message: string };

/**
 * Estimates the duration of a rollout: its bakes (the time for which each wave's gates must pass),
 * plus the extra time of each wave in recent successful rollouts. Waves that waited for an approval
 * are ignored. `reloads` are the policy's own, oldest first. `pods` is the number of pods, if
 * known.
 */
export function estimateRollout(
  waves: readonly Wave[],
  reloads: readonly Reload[],
  pods?: number,
): Estimate {
  const bakesMs = totalBakeMs(waves, pods);
  const recentRollouts = reloads
    .filter(({ status }) => status?.outcome === 'Succeeded')
    .slice(-RECENT_ROLLOUTS);
  const overheads = recentRollouts.flatMap((reload) => waveOverheads(waves, reload));
  const approvalNote = waves.some(({ approval }) => approval) ? ', not counting approvals' : '';
  const bakes = `${formatDuration(bakesMs)} of bakes`;
  if (overheads.length === 0)
    return {
      ms: bakesMs,
      message: `It takes ${bakes} at least${approvalNote}: there is no successful rollout yet to estimate the rest from.`,
    };
  const medianOverheadMs = median(overheads.map(({ ms }) => ms));
  const overheadMsByWave = waves.map(({ upTo }) => {
    const sameWave = overheads.filter((it) => it.upTo === String(upTo));
    return sameWave.length > 0 ? median(sameWave.map(({ ms }) => ms)) : medianOverheadMs;
  });
  const ms = bakesMs + overheadMsByWave.reduce((sum, it) => sum + it, 0);
  const basis =
    recentRollouts.length === 1
      ? 'the last rollout that succeeded'
      : `the last ${recentRollouts.length} rollouts that succeeded`;
  return {
    ms,
    message: `It takes about ${formatDuration(ms)}${approvalNote}: ${bakes}, and the rest as in ${basis}.`,
  };
}

/** Waves that reach the same pods bake together, so only the longest bake counts. */
function totalBakeMs(waves: readonly Wave[], pods: number | undefined): number {
  const groups = Map.groupBy(waves, ({ upTo }) =>
    pods === undefined ? upTo : countReached(upTo, pods),
  );
  return [...groups.values()].reduce(
    (sum, together) => sum + Math.max(...together.map(({ bakeMs }) => bakeMs)),
    0,
  );
}

/**
 * The time of each wave without its bake. A Reload does not record the bake time, so the policy's
 * current one is used.
 */
function waveOverheads(
  waves: readonly Wave[],
  { status }: Reload,
): readonly { readonly upTo: string; readonly ms: number }[] {
  const records = status?.waves ?? [];
  return records.flatMap(({ upTo, openTime, passTime }, i) => {
    const bakeMs = waves.find((wave) => String(wave.upTo) === upTo)?.bakeMs;
    // A wave stays open until the next one is approved, so its time would include that wait.
    if (passTime === undefined || bakeMs === undefined || records[i + 1]?.approvedBy !== undefined)
      return [];
    const bakedMs = bakeMs + bakeChangeMs(records, i);
    return [{ upTo, ms: Math.max(0, Date.parse(passTime) - Date.parse(openTime) - bakedMs) }];
  });
}

/** With the median, one rollout that was paused overnight does not distort the estimate. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
}
