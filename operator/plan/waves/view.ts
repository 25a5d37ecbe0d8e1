/**
 * Builds the `View` of a state. Each layer adds fields, and changes none of an earlier layer:
 *
 * | Layer      | Adds                                                                  |
 * | ---------- | --------------------------------------------------------------------- |
 * | `Facts`    | the state, and the `policy` that applies to its rollout               |
 * | `Snapshot` | the `releases`, and the `pods` and `owners` that take part            |
 * | `View`     | their `order`, the pods that the wave has `reached`, and `answers`    |
 *
 * `situation` always has the input as it was observed, with all pods and the written policy.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Policy, Situation } from '../../../lib/model/situation.ts';
import { findReleases } from '../releases/index.ts';
import {
  type ActiveRollout,
  type ActiveView,
  type Facts,
  isActive,
  isGoingBack,
  type Snapshot,
  type State,
  type View,
} from '../state/index.ts';
import { createAnswerReader } from './answer.ts';
import { keepsOrder, orderPods, reachedPods } from './reached-pods.ts';
import { selectParticipants } from './roles.ts';
import { ALL_AT_ONCE } from './waves.ts';

export function createFacts(situation: Situation, state: State): Facts {
  const { stable, rollout, quarantined } = state;
  return {
    ...situation,
    situation,
    state,
    rollout,
    quarantined,
    replacesPods: situation.driver === 'replace',
    stable: stable?.revision ?? null,
    candidate: isActive(rollout) ? rollout.candidate.revision : null,
    policy: choosePolicy(situation, state),
  };
}

function choosePolicy({ policy, driver }: Situation, { rollout, stable, releases }: State): Policy {
  if (!isActive(rollout)) return policy;
  // A rollout without waves runs as if its policy had one wave for all pods, and no gates.
  if (rollout.noWaves !== null) return { ...policy, waves: [ALL_AT_ONCE], gates: [] };
  if (policy.checkGate === undefined) return policy;
  // A pod that reloads has passed the check by then. A pod that starts on the edit has not.
  const hasEdit = rollout.candidate.revision !== stable?.revision && !isGoingBack(rollout);
  const startsPods = driver === 'replace' || releases.some((it) => it.rollout === rollout.number);
  return hasEdit && startsPods ? { ...policy, gates: [...policy.gates, policy.checkGate] } : policy;
}

export function createSnapshot(situation: Situation, state: State): Snapshot {
  const facts = createFacts(situation, state);
  const releases = findReleases(facts);
  const { pods, owners } = selectParticipants(facts, releases);
  return { ...facts, releases, pods, owners };
}

/** `earlier` only saves time: the result is the same without it. */
export function createView(situation: Situation, state: State, earlier?: View): View {
  const snapshot = createSnapshot(situation, state);
  const { candidate } = snapshot;
  if (candidate === null) return { ...snapshot, order: [], reached: [], answers: [] };

  const order = earlier && keepsOrder(earlier, snapshot) ? earlier.order : orderPods(snapshot);
  const reached = reachedPods(snapshot, order);
  const answerOf = createAnswerReader(snapshot, candidate);
  const answers = reached.map((pod) => ({ pod, answer: answerOf(pod) }));
  return { ...snapshot, order, reached, answers };
}

/** The view of another state in the same reconcile. All its fields follow from that state. */
export function withState(view: View, state: State): View {
  // Most reconciles change only the reasons. No field follows from those, and sorting pods is slow.
  const differsOnlyInReasons = isDeepStrictEqual({ ...view.state, reasons: state.reasons }, state);
  return differsOnlyInReasons ? { ...view, state } : createView(view.situation, state, view);
}

/** Like `withState`, for a rollout that stays active. */
export function withRollout(view: ActiveView, rollout: ActiveRollout): ActiveView {
  const next = withState(view, { ...view.state, rollout });
  return { ...next, rollout, candidate: rollout.candidate.revision };
}
