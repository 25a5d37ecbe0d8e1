/** The entry point of the planner. It is a pure function from the observed state of one policy to the actions of one reconcile. */

import { heldWorkloads } from './drivers/release.ts';
import { nextReplacementAt, replacePods, sidecarAssignments } from './drivers/replace.ts';
import { sizeSets, staysEmptyUntil } from './drivers/scale.ts';
import { adoptForNewWorkload } from './new-workload.ts';
import { observeEdits } from './observe-edits.ts';
import { assignRevisions } from './pods/assign.ts';
import { recoveredAt } from './pods/evidence.ts';
import { followRenewals, nextRenewalAt, RENEWAL_DELAY_MS } from './pods/renewed.ts';
import { needsSending, nextTryAt, timeoutMs } from './pods/state.ts';
import { INITIAL_PROGRESS, isReturning, lastRenewal } from '../../lib/model/progress.ts';
import { awaitsEditUntil, recordPassed } from './releases.ts';
import type { Assignment, Millis, Plan, Situation, StepResult } from '../../lib/model/situation.ts';
import { deriveStatus, withoutDerived } from './status.ts';
import { acknowledgeAction } from './steps/actions.ts';
import { awaitReturn, hasLeft, reconsider, rest } from './steps/between-rollouts.ts';
import { judgeGates, planMeasurement } from './steps/measured-gates.ts';
import { takeRequest } from './steps/requests.ts';
import { followTarget } from './steps/start.ts';
import { rollForward } from './steps/wave.ts';
import { type View, createView } from './view.ts';
import { earliest } from '../../lib/model/words.ts';
import { cureProvedAt } from './pods/serving.ts';

const READ_AGAIN_MS: Millis = 5_000;
/** Held sources are polled, because no watch reports a raised quota or a restored object. */
const HELD_POLL_MS: Millis = 30_000;

/**
 * Moves the rollout by one step, lets the drivers say which pods move, and derives the status. The same situation always gives the same plan. A
 * reconcile opens at most one wave.
 */
export function plan(situation: Situation): Plan {
  const before = followRenewals(situation, withoutDerived(situation.progress ?? INITIAL_PROGRESS));
  if (situation.isObserving) return observeEdits(situation, before);
  const initialView = createView(situation, before);
  const { progress, wakeAt, answer } = advance(initialView);
  const view = createView(situation, progress, initialView);
  const assignments = assignRevisions(view);
  const gates = progress.bakeStartedAt === null ? [] : judgeGates(view);
  return {
    progress: deriveStatus(view),
    answer,
    assignments,
    forSidecars: sidecarAssignments(view, assignments),
    restarts: replacePods(view, assignments),
    sets: sizeSets(view),
    held: heldWorkloads(view),
    measure: planMeasurement(view, assignments),
    gates,
    wakeAt: earliest([wakeAt, nextSilenceAt(view, assignments), nextTimerAt(view, gates)]),
  };
}

/** Moves the rollout by at most one step. Actions and requests come first, then the sources and templates, then the pods' answers. */
function advance(view: View): StepResult & Pick<Plan, 'answer'> {
  const { now, progress: before, situation } = view;
  const left = hasLeft(view);
  if (left !== null) return { progress: left, wakeAt: null, answer: null };
  const adopted = adoptForNewWorkload(situation, before);
  if (adopted !== null) return { progress: adopted, wakeAt: now, answer: null };
  const acknowledged = acknowledgeAction(view);
  if (acknowledged !== before) return { progress: acknowledged, wakeAt: now, answer: null };
  const { progress: afterRequest, answer } = takeRequest(view);
  if (afterRequest !== before) return { progress: afterRequest, wakeAt: now, answer };
  const next = followTarget(view);
  // A new rollout clears the record of the accepted request, so it waits until the answer is written. It does not wait for a refusal.
  const owesAnswer = answer !== null && answer.refused === null && next?.rollout !== before.rollout;
  if (next !== null && !owesAnswer) return { progress: next, wakeAt: now, answer };
  const recorded = recordPassed(view);
  return {
    ...followPods(recorded === before ? view : createView(situation, recorded, view)),
    answer,
  };
}

/** The step that depends on the pods: move the rollout, check a recent failure again, wait for a rollback, or only update the status. */
function followPods(view: View): StepResult {
  const { progress } = view;
  const { candidate, stable } = progress;
  if (candidate !== null) return rollForward(view, candidate);
  const reconsidered = reconsider(view);
  if (reconsidered !== progress) return { progress: reconsidered, wakeAt: view.now };
  if (isReturning(progress) && stable !== null) return awaitReturn(view, stable);
  return rest(view);
}

/** The next time when the plan may change without an event. */
function nextTimerAt(view: View, gates: Plan['gates']): Millis | null {
  const { source, now, progress, pods, releases, edited } = view;
  const times = [
    // The watch reports an edit only once. After a failed read, a timer has to start the next one.
    source.kind === 'present'
      ? null
      : now + (source.kind === 'held' ? HELD_POLL_MS : READ_AGAIN_MS),
    // The status of a rollout changes when its window closes.
    progress.candidate === null ? null : view.window.changesAt,
    ...pods.map((pod) =>
      pod.refused?.revision === progress.stable ? nextTryAt(progress, pod) : null,
    ),
    ...releases.flatMap((it) => [awaitsEditUntil(it), edited && edited.last + 2_000]),
    ...(lastRenewal(progress) === null
      ? []
      : [(lastRenewal(progress) ?? 0) + RENEWAL_DELAY_MS, nextRenewalAt(view)]),
    ...releases.map(staysEmptyUntil),
    nextReplacementAt(view),
    recoveredAt(view),
    cureProvedAt(view, gates),
  ];
  return earliest(times.filter((time) => time !== null && time > now));
}

/** The next timeout of a pod that has not answered. No event reports silence, so a timer is needed. */
function nextSilenceAt(
  { pods, policy, now }: View,
  assignments: readonly Assignment[],
): Millis | null {
  const assigned = new Map(assignments.map((assignment) => [assignment.uid, assignment]));
  const times = pods.flatMap((pod) => {
    const assignment = assigned.get(pod.uid);
    if (assignment !== undefined && pod.link.kind === 'connected' && needsSending(pod, assignment))
      return [now + timeoutMs(policy)];
    return pod.asked === null ? [] : [pod.asked.at + timeoutMs(policy)];
  });
  return earliest(times.filter((time) => time > now));
}
