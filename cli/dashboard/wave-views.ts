/** Turns a policy into the list of waves that the dashboard shows. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { bakeChangeMs } from '../../lib/model/progress.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { oneLine } from '../../lib/text/one-line.ts';

/**
 * One step of a rollout. The bake is the time for which the gates must pass. `bake.startTime` is
 * null unless the wave is baking now.
 */
export type WaveView = {
  /** How many pods the wave reaches, such as `1` or `50%`. */
  readonly upTo: string;
  /**
   * - next: it has not opened yet.
   * - open: it is running.
   * - passed: its bake ended without a failure.
   * - promoted: the rollout went on, or succeeded, before this wave passed.
   * - failed: it has failed, and the rollout is waiting for a person.
   * - ended: the rollout failed or was ended before this wave passed.
   */
  readonly state: 'passed' | 'open' | 'promoted' | 'failed' | 'ended' | 'next';
  readonly pods: number | null;
  readonly needsApproval: boolean;
  readonly approvedBy: string | null;
  readonly openTime: string | null;
  readonly passTime: string | null;
  /** What the gates saw in its bake. */
  readonly gates?: string;
  readonly bake: { readonly startTime: string | null; readonly ms: number };
};

/** The waves that the current or last rollout opened, followed by the policy's remaining waves. */
export function waveViews({ spec, status = {} }: ReloadPolicy): readonly WaveView[] {
  const { waves: opened = [], candidateRevision, bakeStartTime = null } = status;
  const planned = toPlannerPolicy(spec).waves;
  const goesInWaves = rememberedIn(status).noWaves === null;
  const remaining = goesInWaves ? planned.slice(opened.length) : [];
  return [...opened, ...remaining].map(({ upTo }, i): WaveView => {
    const { pods = null, openTime = null, passTime = null, approvedBy, gates } = opened[i] ?? {};
    const { approval = false, bakeMs = 0 } = planned[i] ?? {};
    const isCurrent = Boolean(candidateRevision) && i === opened.length - 1;
    return {
      upTo: String(upTo),
      state: waveState(status, i),
      pods,
      needsApproval: approval,
      approvedBy: approvedBy === undefined ? null : oneLine(approvedBy),
      openTime,
      passTime,
      ...(gates !== undefined && { gates: oneLine(gates) }),
      bake: { startTime: isCurrent ? bakeStartTime : null, ms: bakeMs + bakeChangeMs(opened, i) },
    };
  });
}

function waveState(status: ReloadPolicyStatus, index: number): WaveView['state'] {
  const { waves = [], outcome, candidateRevision } = status;
  const { openTime = null, passTime } = waves[index] ?? {};
  if (openTime === null) return 'next';
  if (passTime) return 'passed';
  const hasLaterWave = index < waves.length - 1;
  if (hasLaterWave || outcome === 'Succeeded') return 'promoted';
  if (candidateRevision === undefined) return 'ended';
  return rememberedIn(status).failed === null ? 'open' : 'failed';
}
