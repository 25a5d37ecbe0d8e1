/** Builds the `View` of a state: its releases, the pods that take part, and the open wave. */

import type { Owner, Policy, TargetPod } from '../../lib/model/situation.ts';
import { currentRestart } from './causes.ts';
import { readAnswer } from './pods/answer.ts';
import { missingPods } from './pods/missing.ts';
import { orderPods, reachedPods } from './pods/order.ts';
import { assignRoles } from './pods/roles.ts';
import { isPinnedTo } from './pods/state.ts';
import { judgeTrial } from './pods/trial.ts';
import { ALL_AT_ONCE } from './pods/waves.ts';
import { findReleases } from './releases/find-releases.ts';
import { type ActiveRollout, isActive, type State } from './rollout.ts';
import type { ActiveView, Facts, PlanInput, Snapshot, View } from './snapshot.ts';

/** `before` is an earlier view of the same reconcile. It saves sorting many pods again. */
export function createView(situation: PlanInput, state: State, before?: View): View {
  const facts = withState(situation, state);
  const releases = findReleases(facts);
  const snapshot = selectParticipants({
    ...facts,
    policy: effectivePolicy(facts),
    releases,
    owners: [],
  });
  const { candidate } = snapshot;
  if (candidate === null)
    return { ...snapshot, situation, order: [], reached: [], answers: [], trial: null };

  const order = before && hasSameOrder(snapshot, before) ? before.order : orderPods(snapshot);
  const reached = reachedPods(snapshot, order);
  const answers = reached.map((pod) => ({ pod, answer: readAnswer(snapshot, pod, candidate) }));
  return { ...snapshot, situation, order, reached, answers, trial: judgeTrial(snapshot, answers) };
}

export function withState(input: PlanInput, state: State): Facts {
  const { stable, rollout, quarantined } = state;
  const candidate = isActive(rollout) ? rollout.candidate.revision : null;
  return { ...input, state, rollout, quarantined, stable: stable?.revision ?? null, candidate };
}

/** Changes the rollout within its wave. The pods' answers are not computed again. */
export function withRollout(view: ActiveView, rollout: ActiveRollout): ActiveView {
  return { ...view, rollout, state: { ...view.state, rollout } };
}

function effectivePolicy({ policy, rollout }: Facts): Policy {
  const goesAtOnce = isActive(rollout) && rollout.noWaves !== null;
  return goesAtOnce ? { ...policy, waves: [ALL_AT_ONCE], gates: [] } : policy;
}

function hasSameOrder({ pods, candidate, stable, rollout }: Snapshot, before: View): boolean {
  const hasSameTargets = candidate === before.candidate && stable === before.stable;
  return pods === before.pods && hasSameTargets && rollout.startedAt === before.rollout.startedAt;
}

/** Narrows the snapshot to the workloads and pods that take part, and gives each pod its role. */
export function selectParticipants(snapshot: Snapshot): Snapshot {
  const { driver, rollout, releases, workloads, now } = snapshot;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  const needsRoles = driver.replacesPods || releases.length > 0 || hasUnhealthyPods;
  if (!needsRoles) return snapshot;

  const open = releases.filter(({ stage }) => stage === 'open');
  const releasing = new Set<string | undefined>(open.map(({ owner }) => owner.name));
  const owners = workloads.filter(
    (owner) => releasing.has(owner.name) || hasPodsToReplace(snapshot, owner),
  );
  const pods = assignRoles(snapshot);
  if (!driver.replacesPods) return { ...snapshot, owners, pods };

  const affected = pods.filter((pod) => releasing.has(pod.owner) || isAffected(snapshot, pod));
  // If the candidate changes nothing for any pod, they all take part, and are on it already.
  const participants = affected.length > 0 || open.length > 0 ? affected : pods;
  const leftOut = ownerNames(pods).difference(ownerNames(participants));
  const inWaves = owners.filter(({ name }) => !releasing.has(name) && !leftOut.has(name));
  return { ...snapshot, owners, pods: [...participants, ...missingPods(inWaves, now)] };
}

function hasPodsToReplace({ driver, rollout }: Snapshot, { templates, stuck }: Owner): boolean {
  if (!driver.replacesPods) return false;
  const hasPods = templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  return hasPods || (isActive(rollout) && stuck === null);
}

/** False if the candidate differs from stable only in sources that the pod does not read. */
function isAffected({ rollout, candidate, stable }: Snapshot, pod: TargetPod): boolean {
  const restart = currentRestart(rollout);
  if (restart !== null) return restart.concerns(pod);
  return !(isPinnedTo(pod, candidate) && isPinnedTo(pod, stable));
}

function ownerNames(pods: readonly TargetPod[]): ReadonlySet<string | undefined> {
  return new Set(pods.map(({ owner }) => owner));
}
