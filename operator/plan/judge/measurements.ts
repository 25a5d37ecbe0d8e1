/**
 * Looks up what the gates have measured in this bake, and the two groups of pods that they compare.
 */

import type {
  GateVerdict,
  Measurement,
  Millis,
  Revision,
  TargetPod,
  Uid,
} from '../../../lib/model/situation.ts';
import {
  listSpares,
  runsCandidate,
  runsOrIsAskedFor,
  stablePods,
  startedPods,
} from '../pods/index.ts';
import { bakingSince, type Snapshot, type View } from '../state/index.ts';

/** The gate `errors` has no result in a shorter bake. */
export const MIN_JUDGED_BAKE_MS: Millis = 25_000;

export function measurementsOf({ measured, rollout }: View, gate: string): readonly Measurement[] {
  const isOfThisBake =
    measured?.rollout === rollout.number &&
    measured.wave === rollout.wave &&
    measured.since === bakingSince(rollout);
  return isOfThisBake ? (measured.measurements.get(gate) ?? []) : [];
}

export function lastComparison(measurements: readonly Measurement[]) {
  return measurements.findLast((it) => it.kind === 'compared');
}

/** The last comparison of each gate that has one. */
export function lastComparisons(view: View) {
  return view.policy.gates.flatMap(({ name }) => lastComparison(measurementsOf(view, name)) ?? []);
}

export function hasNoValues(measurement: Measurement): boolean {
  return measurement.kind === 'values' && measurement.values.length === 0;
}

/** When this leader began to watch the bake. The measurements of an earlier leader are lost. */
export function watchedSince({ leaderSince, rollout }: Snapshot): Millis {
  return Math.max(bakingSince(rollout) ?? 0, leaderSince);
}

/**
 * Pods of the open wave that run the candidate, in the order of the rollout. Where pods are
 * replaced, the gates measure a pod only after it has been Ready once.
 */
export function canaryPods(view: View): readonly TargetPod[] {
  const { reached } = view;
  // Only a pod that is replaced has a `pin`.
  const isYetToBeReady = ({ pin }: TargetPod) => pin?.firstReadyAt === null;
  return reached.filter((pod) => runsCandidate(pod, view) && !isYetToBeReady(pod));
}

/**
 * The uids of the pods on stable, with which the gates compare the canaries. They include "spares":
 * detached pods that still serve on stable (see pods/spare.ts). If an outage has lost stable, the
 * pods that keep their content stand for it.
 */
export function controlPods(snapshot: Snapshot): readonly Uid[] {
  if (snapshot.stable === null) return [];
  const isLost = snapshot.revoked?.get(snapshot.stable)?.some((it) => it.isLost);
  const keepsContent = (pod: TargetPod) => pod.running !== null && !runsCandidate(pod, snapshot);
  const older = isLost ? startedPods(snapshot.pods).filter(keepsContent) : stablePods(snapshot);
  // A pod with an open assignment may be leaving stable.
  const onStable = older.filter(({ asked }) => asked === null);
  return [...onStable.map(({ uid }) => uid), ...listSpares(snapshot)];
}

/** Every started pod has the candidate or is being asked for it, and no spare serves on stable. */
export function isOnAllPods(snapshot: Snapshot): boolean {
  const { pods, candidate } = snapshot;
  if (listSpares(snapshot).length > 0) return false;
  return candidate !== null && startedPods(pods).every((pod) => runsOrIsAskedFor(pod, candidate));
}

export function isErrorsGate({ policy }: Snapshot, { gate }: GateVerdict): boolean {
  return policy.gates.some(({ kind, name }) => kind === 'errors' && name === gate);
}

/** What the checks after a rollback share: they judge stable, and only by the gate `errors`. */
export function measureAfterRollback(snapshot: Snapshot, stable: Revision, since: Millis) {
  const { number: rollout, wave } = snapshot.rollout;
  // A `resting` gate is not measured.
  const resting = snapshot.policy.gates.flatMap((it) => (it.kind === 'errors' ? [] : it.name));
  return { rollout, wave, since, candidate: stable, resting, isAfterRollback: true } as const;
}
