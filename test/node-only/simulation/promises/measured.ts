/**
 * Judges the gates independently of the planner. i02-recorded-first.ts uses this to check that a
 * wave passes only if its gates have passed.
 */

import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import type { Measurement } from '../../../../lib/model/situation.ts';
import type { Observed } from '../observed.ts';

/**
 * Lists the gates for which the reconcile saw no passing measurement from the bake that `status`
 * records. Each entry has the name of the gate and its last measurement.
 */
export function wrongGates(
  { policy, measured, pods, reports }: Observed,
  status: ReloadPolicyStatus,
): readonly string[] {
  const { metrics = [], http = [], job } = policy?.spec.gates ?? {};
  const isFromThisBake =
    measured !== null &&
    measured.rollout === status.rollout &&
    measured.wave === (status.wave ?? 1) - 1 &&
    measured.since === Date.parse(status.bakeStartTime ?? '');
  const lastMeasurement = (name: string): Measurement | undefined =>
    isFromThisBake ? measured.measurements.get(name)?.at(-1) : undefined;
  // Without a pod on stable there is nothing to compare with. A pod that was sent the candidate may
  // already run it, even if it has not answered.
  const isOnStable = ({ uid }: { readonly uid: string }) => {
    const { running, asked } = reports.get(uid) ?? {};
    const wasSentCandidate = asked != null && asked.revision === status.candidateRevision;
    return running?.revision === status.stableRevision && !wasSentCandidate;
  };
  const hasNoControl = status.stableRevision === undefined || !pods.some(isOnStable);
  const describeGate = (name: string) => `${name}: ${JSON.stringify(lastMeasurement(name))}`;

  const wrongMetrics = metrics.filter((gate) => {
    const { name, max = Number.POSITIVE_INFINITY, noData, mode, prometheus } = gate;
    const last = lastMeasurement(name);
    const isWithinLimit =
      last?.kind === 'values' &&
      (last.values.length > 0
        ? last.values.every((value) => value <= Number(max))
        : noData === 'Pass');
    const cannotCompare = prometheus?.query?.includes('{{control}}') === true && hasNoControl;
    return !isWithinLimit && mode !== 'Observe' && !cannotCompare;
  });
  const wrongHttp = http.filter(({ name }) => !hasCorrectAnswer(lastMeasurement(name)));
  const names = [...wrongMetrics, ...wrongHttp].map(({ name }) => name);
  if (job !== undefined && !hasJobSucceeded(lastMeasurement('job'))) names.push('job');
  return names.map(describeGate);
}

function hasCorrectAnswer(last: Measurement | undefined): boolean {
  return last?.kind === 'answers' && last.asked.length > 0 && last.wrong.length < last.asked.length;
}

function hasJobSucceeded(last: Measurement | undefined): boolean {
  return last?.kind === 'job' && last.state === 'succeeded';
}
