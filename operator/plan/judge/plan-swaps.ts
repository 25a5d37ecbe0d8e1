/**
 * An app may reject its new files, log one line, and keep running. This file chooses the pods in
 * which the gate `errors` looks for that line.
 */

import type { Measure, Millis, Policy, Swap, TargetPod } from '../../../lib/model/situation.ts';
import { findSpare, isUnconfirmed, reloadsInPlace } from '../pods/index.ts';
import { canRollBack } from '../releases/index.ts';
import type { View } from '../state/index.ts';
import { canaryPods, controlPods } from './measurements.ts';

const MAX_WORKLOADS = 3;
const MAX_PEERS = 2;
/** The gate `errors` has measured a pod that has baked for this long. */
const MEASURED_AFTER_MS: Millis = 6_000;

/**
 * All pods of a workload reject the same files. So only the first one is read, and only in one
 * wave: each further pod would add a chance of a false alarm.
 */
export function planSwaps(view: View): Pick<Measure, 'swaps'> {
  const { stable, candidate, rollout, pods, owners } = view;
  if (stable === null || stable === candidate) return {};
  const canaries = canaryPods(view);
  const reloaded = canaries.filter((pod) => mayHaveRejected(pod, view.policy));
  // A logged line never goes away, so without a rollback it would hold the rollout for good. The
  // line of a replaced pod is only a finding.
  const swapped = reloaded.length > 0 && canRollBack(view) ? reloaded : [];
  const swappedOwners = new Set(swapped.map(({ owner }) => owner));
  const replaced = canaries.filter((pod) => isReplaced(pod) && !swappedOwners.has(pod.owner));

  const hasPassed = (pod: TargetPod) =>
    rollout.waves.some(({ passedAt }) => (passedAt ?? 0) >= swappedAt(pod) + MEASURED_AFTER_MS);
  const firstPods = [...Map.groupBy([...swapped, ...replaced], ({ owner }) => owner).values()]
    .map((group) => group.reduce((a, b) => (swappedAt(b) < swappedAt(a) ? b : a)))
    .filter((pod) => !hasPassed(pod));
  if (firstPods.length === 0) return {};

  // A pod that was just rolled back comes first. It shows what the app logs at a good reload.
  const control = new Set(controlPods(view));
  const onStable = pods
    .filter(({ uid, ready }) => ready && control.has(uid))
    .toSorted((a, b) => swappedAt(b) - swappedAt(a));
  const swaps = firstPods.slice(0, MAX_WORKLOADS).map((pod): Swap => {
    const { uid, owner, running } = pod;
    const workload = owners.find(({ name }) => name === owner);
    const spare = workload && findSpare(view, workload);
    const others = onStable.filter((it) => it.owner === owner).slice(0, MAX_PEERS);
    const peers = spare === undefined ? others.map((it) => it.uid) : [spare];
    if (isReplaced(pod)) return { uid, stable, peers, isReplaced: true };
    if (running?.readAt === undefined) return { uid, stable, peers };
    return { uid, stable, peers, readAfterMs: Math.max(0, running.readAt - running.at) };
  });
  return { swaps };
}

function isReplaced(pod: TargetPod): boolean {
  return !reloadsInPlace(pod) || pod.running?.proof === 'Booted';
}

function mayHaveRejected(pod: TargetPod, { verifiesWorkers }: Policy): boolean {
  const isConfirmed = reloadsInPlace(pod) && pod.running?.proof === 'Confirmed';
  return isUnconfirmed(pod) || (isConfirmed && verifiesWorkers === true);
}

/** 0 if the pod started with its files, or had them already. */
function swappedAt({ running }: TargetPod): Millis {
  return running?.proof === 'Delivered' || running?.proof === 'Confirmed' ? running.at : 0;
}
