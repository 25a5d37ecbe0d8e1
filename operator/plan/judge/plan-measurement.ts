/** Says which pods the gates measure during a bake. `lib/gates/` does the measuring. */

import type { Assignment, Measure, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { hasReloaded, reloadsInPlace, unreportedPods } from '../pods/index.ts';
import { isReportOnly, openReleases } from '../releases/index.ts';
import {
  causeOf,
  changesOnlySecrets,
  changesSecret,
  differsFromStable,
  type View,
} from '../state/index.ts';
import { planRecheck } from './before-and-after.ts';
import { longestComparisonMs } from './comparing-gates.ts';
import {
  canaryPods,
  controlPods,
  lastComparison,
  measurementsOf,
  watchedSince,
} from './measurements.ts';
import { planRecoveryCheck } from './own-control.ts';
import { planSwaps } from './plan-swaps.ts';
import { planSecondTry } from './suspected-edits.ts';

/**
 * Plans the measurement of the open wave, from the start of its bake until the wave closes. Null if
 * there is nothing to measure.
 */
export function planMeasurement(view: View, assignments: readonly Assignment[]): Measure | null {
  const { rollout, stable, policy } = view;
  if (policy.gates.length === 0) return null;
  // Outside a bake, only pods that were just rolled back are measured.
  if (rollout.kind !== 'Baking') return planRecoveryCheck(view) ?? planRecheck(view);
  const candidate = rollout.candidate.revision;
  // The canaries are compared with the `control`: the pods on stable. That leaves out the pods
  // that this reconcile sends to the candidate. If only a template rolls out, no revision changes.
  const changesRevision = candidate !== stable;
  const control = new Set(controlPods(view));
  for (const { uid, revision } of assignments)
    if (changesRevision && revision === candidate) control.delete(uid);
  const canaries = canaryPods(view);
  return {
    rollout: rollout.number,
    wave: rollout.wave,
    since: rollout.since,
    candidate,
    canary: canaries.map(({ uid }) => uid),
    control: [...control],
    ...describeReload(canaries),
    ...(policy.gates.some((gate) => gate === policy.checkGate) && { runsCheck: true }),
    ...(rollout.isUrgent && stable !== null && { alsoOn: stable }),
    // The gates are told if a failure would be final, or would not be rolled back.
    ...(causeOf(rollout).isLastTry && { isLastTry: true }),
    ...(isReportOnly(view) && { isReportOnly: true }),
    ...describeSecretChange(view, candidate),
    // A second try adds reference pods, to distinguish real errors from those of a warm-up.
    ...planSecondTry(view),
    ...planSwaps(view),
    ...gatesToStopMeasuring(view),
  };
}

function describeReload(canaries: readonly TargetPod[]): Pick<Measure, 'reloadedAt'> {
  const haveAllReloaded = canaries.every((pod) => reloadsInPlace(pod) && hasReloaded(pod));
  if (canaries.length === 0 || !haveAllReloaded) return {};
  return { reloadedAt: latest(canaries.map(({ running }) => running?.at ?? 0)) };
}

/** A revocation looks like a wrong password, and undoing a revocation is the worse mistake. */
function describeSecretChange(view: View, candidate: Revision): Pick<Measure, 'secretChange'> {
  if (!changesSecret(view, candidate)) return {};
  // A sidecar delivers only files that the kubelet would update, too.
  const isMounted = !view.replacesPods || differsFromStable(view, candidate, 'mountedSecrets');
  // Kubernetes would deliver the Secret with a new template, too. If the template's new image
  // causes the denials, we miss a bad release, which is no worse than without us.
  const isDelivered = isMounted || openReleases(view).length > 0;
  const { source } = view;
  const mayLackEdit = source.kind === 'present' && source.splitsChange === true;
  const isAlone = changesOnlySecrets(view, candidate) && !mayLackEdit;
  return { secretChange: isAlone && isDelivered ? 'Delivered' : 'Other' };
}

/**
 * A wave may wait for days, and each measurement risks a false alarm. So the gate `errors` is no
 * longer measured (it is `resting`) if it has found nothing after `longestComparisonMs`.
 */
function gatesToStopMeasuring(view: View): Pick<Measure, 'resting'> {
  const { policy, now } = view;
  // A new leader does not know the canaries until their sidecars have reported.
  if (unreportedPods(view).length > 0) return { resting: policy.gates.map(({ name }) => name) };
  if (now < watchedSince(view) + longestComparisonMs(view)) return {};
  const mayRest = (name: string) => {
    const measurements = measurementsOf(view, name);
    const finding = lastComparison(measurements)?.state ?? '';
    const hasSignOfErrors = ['rising', 'suspect', 'certain'].includes(finding);
    return measurements.length > 0 && !hasSignOfErrors;
  };
  const resting = policy.gates.filter(({ kind, name }) => kind === 'errors' && mayRest(name));
  return { resting: resting.map(({ name }) => name) };
}
