/**
 * A wave waits for sidecars that have not reported to a new leader in time, if they are:
 * - all pods on stable (the "controls"). The gate `errors` can then compare nothing.
 * - possibly pods of the wave itself.
 *
 * Its gates are measured meanwhile, as far as that is possible.
 *
 * Sidecars may be cut off for good. So the deadline ends the wait, and a rollout that begins later
 * skips the silent pods like any that are disconnected.
 */

import { isDryRun } from '../../../lib/model/policy.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { startedPods, unreportedPods } from '../pods/index.ts';
import { canRollBack } from '../releases/index.ts';
import { type ActiveView, bakingSince, changesOnlySecrets } from '../state/index.ts';
import { lacksSilentPods } from '../waves/index.ts';
import type { Wait } from './await-pods.ts';
import { controlPods } from './measurements.ts';

const LATE_REPORTS_MS: Millis = 300_000;

/** Null if the wave need not wait. */
export function awaitControls(view: ActiveView): Wait | null {
  const { policy, rollout, pods, leaderSince, situation, now } = view;
  const compares = policy.gates.some((gate) => gate.kind === 'errors' && !isDryRun(gate));
  if (!compares || isLastWave(rollout)) return null;
  const isAnySilent = startedPods(pods).some((it) => it.ready && it.link.kind === 'unreported');
  // Within the time for reports, the whole rollout waits and nothing is measured.
  if (!isAnySilent || unreportedPods(view).length > 0 || controlPods(view).length > 0) return null;

  const lateAt = leaderSince + LATE_REPORTS_MS;
  const startedAt = rollout.startedAt ?? now;
  // A generated policy's silent sidecars copy an edit that no leader has named to them.
  const seenAt = Math.min(situation.progress?.edit?.seen?.at ?? now, startedAt);
  const isCopiedAnyway = view.isGenerated && seenAt >= leaderSince;
  // A new Secret may replace a leaked one. And without a rollback, the deadline would end nothing.
  const mustArrive =
    rollout.isUrgent || changesOnlySecrets(view, view.candidate) || !canRollBack(view);
  const givesUp = mustArrive || isCopiedAnyway || startedAt >= lateAt;
  if (givesUp && now >= lateAt) return null;
  return bakeUntilReports(view, givesUp ? lateAt : null);
}

/** Null if the wave need not wait. After five minutes, the pods that have reported decide. */
export function awaitSilentCanaries(view: ActiveView): Wait | null {
  const lateAt = view.leaderSince + LATE_REPORTS_MS;
  return view.now < lateAt && lacksSilentPods(view) ? bakeUntilReports(view, lateAt) : null;
}

function bakeUntilReports({ rollout, now }: ActiveView, until: Millis | null): Wait {
  const bakeSince = bakingSince(rollout) ?? now;
  return {
    kind: 'wait',
    stage: 'bake',
    until,
    bakeSince,
    reasons: [{ reason: 'AwaitingReports' }],
  };
}
