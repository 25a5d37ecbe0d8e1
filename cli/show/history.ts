/** Renders the past rollouts and edits of a policy, and estimates from them how long the next rollout takes. */

import type { Reload } from '../../crds/reload.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Wave } from '../../operator/plan/policy.ts';
import { countReached } from '../../operator/plan/pods/limits.ts';
import { formatDuration, renderTable } from './screen.ts';
import type { ObservedEdit } from '../../operator/plan/progress.ts';

/** Renders one line for each rollout, newest first. For an open rollout, `TOOK` is the time so far. */
export function renderRollouts(reloads: readonly Reload[], { wide, now }: { readonly wide: boolean; readonly now: number }): string {
  const heads = ['ROLLOUT', 'REVISION', 'OUTCOME', 'TOOK', 'APPLIED', 'AGE', 'WHY'];
  const rows = reloads.toReversed().map(({ metadata, spec, status = {} }) => {
    const { outcome = 'under way', startedAt, finishedAt, podCounts, message = '' } = status;
    return [
      String(spec.rollout),
      spec.revision,
      status.undoneIn === undefined ? outcome : `Undone in ${status.undoneIn}`,
      startedAt ? formatDuration((finishedAt ? Date.parse(finishedAt) : now) - Date.parse(startedAt)) : '',
      podCounts ? `${podCounts.applied}/${podCounts.asked}` : '',
      metadata.creationTimestamp ? formatDuration(now - Date.parse(metadata.creationTimestamp)) : '',
      withEditor(spec.because, spec.changedBy),
      ...(wide ? [spec.from ?? '', message] : []),
    ];
  });
  return renderTable(wide ? [...heads, 'FROM', 'MESSAGE'] : heads, rows);
}

/** Adds the editor to the cause of a rollout: `the sources changed (edited by helm)`. */
export function withEditor(message: string, changedBy: string | undefined): string {
  return changedBy ? `${message} (edited by ${changedBy})` : message;
}

/** For a policy with `mode: Observe`: one line for each edit, newest first. `READY` counts the pods that started on that edit. */
export function renderObservedEdits(edits: readonly ObservedEdit[], now: number): string {
  const rows = edits.toReversed().map((edit, i) => {
    const stoppedBy = edit.wave === null ? '' : `wave ${edit.wave}`;
    return [formatDuration(now - edit.at), edit.revision, `${edit.ready}/${edit.pods}`, stoppedBy, describeResult(edit, i === 0)];
  });
  return renderTable(['AGE', 'REVISION', 'READY', 'STOPPED BY', 'WHAT IT DID'], rows);
}

function describeResult({ isFirst, pods, ready, message }: ObservedEdit, isNewest: boolean): string {
  if (message !== null) return oneLine(message);
  if (pods === 0) return isFirst ? 'no edit: observing began' : 'not known: no pod has started on it';
  if (ready > 0) return 'pods that started on it got Ready';
  return isNewest ? 'its pods are starting' : 'not known: the next edit came before its pods got Ready';
}

/** The estimate uses this many successful rollouts. */
const RECENT_ROLLOUTS = 5;

/** Without an earlier rollout, `ms` counts only the bakes and is a lower bound. */
export type Estimate = { readonly ms: number; readonly message: string };

/**
 * Estimates the duration of a rollout: its bakes (the time for which each wave's gates must pass), plus the extra time of each wave in
 * recent successful rollouts. Waves that waited for an approval are ignored.
 * `reloads` are the policy's own, oldest first. `pods` is the number of pods, if known.
 */
export function estimateRollout(waves: readonly Wave[], reloads: readonly Reload[], pods?: number): Estimate {
  const bakesMs = totalBakeMs(waves, pods);
  const recentRollouts = reloads.filter(({ status }) => status?.outcome === 'Succeeded').slice(-RECENT_ROLLOUTS);
  const overheads = recentRollouts.flatMap((reload) => waveOverheads(waves, reload));
  const approvalNote = waves.some(({ approval }) => approval) ? ', without what approvals take' : '';
  const bakes = `${formatDuration(bakesMs)} of bakes`;
  if (overheads.length === 0)
    return { ms: bakesMs, message: `It takes ${bakes} at least${approvalNote}: no rollout has succeeded yet that tells the rest.` };
  const medianOverheadMs = median(overheads.map(({ ms }) => ms));
  const overheadMsByWave = waves.map(({ upTo }) => {
    const sameWave = overheads.filter((it) => it.upTo === String(upTo));
    return sameWave.length > 0 ? median(sameWave.map(({ ms }) => ms)) : medianOverheadMs;
  });
  const ms = bakesMs + overheadMsByWave.reduce((sum, it) => sum + it, 0);
  const basis =
    recentRollouts.length === 1 ? 'the last rollout that succeeded' : `the last ${recentRollouts.length} rollouts that succeeded`;
  return { ms, message: `It takes about ${formatDuration(ms)}${approvalNote}: ${bakes}, and the rest as in ${basis}.` };
}

/** Waves that reach the same pods bake together, so only the longest bake counts. */
function totalBakeMs(waves: readonly Wave[], pods: number | undefined): number {
  const groups = Map.groupBy(waves, ({ upTo }) => (pods === undefined ? upTo : countReached(upTo, pods)));
  return [...groups.values()].reduce((sum, together) => sum + Math.max(...together.map(({ bakeMs }) => bakeMs)), 0);
}

/** The time of each wave without its bake. A Reload does not record the bake time, so the policy's current one is used. */
function waveOverheads(waves: readonly Wave[], { status }: Reload): readonly { readonly upTo: string; readonly ms: number }[] {
  const records = status?.waves ?? [];
  return records.flatMap(({ upTo, openedAt, passedAt }, i) => {
    const bakeMs = waves.find((wave) => String(wave.upTo) === upTo)?.bakeMs;
    if (passedAt === undefined || bakeMs === undefined || records[i + 1]?.approvedBy !== undefined) return [];
    return [{ upTo, ms: Math.max(0, Date.parse(passedAt) - Date.parse(openedAt) - bakeMs) }];
  });
}

/** With the median, one rollout that was paused overnight does not distort the estimate. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
}
