/** Builds the `View` of a state: its releases, the pods that take part, and the open wave. */

import type { Policy } from '../../../lib/model/situation.ts';
import {
  type ActiveRollout,
  type ActiveView,
  type Facts,
  isActive,
  type PlanInput,
  type Snapshot,
  type State,
  type View,
} from '../state/index.ts';
import { findReleases } from '../releases/index.ts';
import { readAnswer } from './answer.ts';
import { orderPods } from './order.ts';
import { selectParticipants } from './participants.ts';
import { reachedPods } from './reached-pods.ts';
import { ALL_AT_ONCE } from './waves.ts';

/** `before` is an earlier view of the same reconcile. It saves sorting many pods again. */
export function createView(situation: PlanInput, state: State, before?: View): View {
  const snapshot = createSnapshot(situation, state);
  const { candidate } = snapshot;
  if (candidate === null) return { ...snapshot, situation, order: [], reached: [], answers: [] };

  const order = before && hasSameOrder(snapshot, before) ? before.order : orderPods(snapshot);
  const reached = reachedPods(snapshot, order);
  const answers = reached.map((pod) => ({ pod, answer: readAnswer(snapshot, pod, candidate) }));
  return { ...snapshot, situation, order, reached, answers };
}

/** Adds the releases. `selectParticipants` then narrows `pods`, and fills in `owners`. */
export function createSnapshot(situation: PlanInput, state: State): Snapshot {
  const facts = withState(situation, state);
  const releases = findReleases(facts);
  return selectParticipants({ ...facts, policy: effectivePolicy(facts), releases, owners: [] });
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

/** A rollout without waves runs as if its policy had one wave for all pods, and no gates. */
function effectivePolicy({ policy, rollout }: Facts): Policy {
  const goesAtOnce = isActive(rollout) && rollout.noWaves !== null;
  return goesAtOnce ? { ...policy, waves: [ALL_AT_ONCE], gates: [] } : policy;
}

/** Whether `before.order` is still valid, because the pods and the rollout are the same. */
function hasSameOrder({ pods, candidate, stable, rollout }: Snapshot, before: View): boolean {
  const hasSameTargets = candidate === before.candidate && stable === before.stable;
  return pods === before.pods && hasSameTargets && rollout.startedAt === before.rollout.startedAt;
}
