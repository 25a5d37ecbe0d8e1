/** The entry point of the planner. It is a pure function from the observed state of one policy to the actions of one reconcile. */

import { observeEdits } from './observe-edits.ts';
import { assignRevisions } from './pods/assign.ts';
import { recoveredAt } from './pods/evidence.ts';
import { needsSending, nextTryAt, timeoutMs } from './pods/state.ts';
import { isQuarantined, isReturning } from './progress.ts';
import { followRenewals, replaceAllLeaving, replaceAllUnpinned, replaceForRenewal } from './replace/all-pods.ts';
import { nextReplacementAt, replacePods } from './replace/replace.ts';
import type { Assignment, Millis, Plan, Progress, Situation, StepResult } from './situation.ts';
import { acknowledgeAction } from './steps/actions.ts';
import { awaitReturn, reconsider, rest } from './steps/between-rollouts.ts';
import { judgeGates, planMeasurement } from './steps/measured-gates.ts';
import { followTemplates } from './steps/release.ts';
import { takeRequest } from './steps/requests.ts';
import { followSources } from './steps/start.ts';
import { rollForward } from './steps/wave.ts';
import { type View, createView } from './view.ts';
import { earliest } from './words.ts';

const READ_AGAIN_MS: Millis = 5_000;
/** Held sources are polled, because no watch reports a raised quota or a restored object. */
const HELD_POLL_MS: Millis = 30_000;

/** Decides what every pod should run, and when to reconcile again. The same situation always gives the same plan. A reconcile opens at most one wave. */
export function plan(situation: Situation): Plan {
  return planRollout(situation);
}

/**
 * Moves the rollout by one step, assigns a revision to each pod, and picks the pods to replace. Replacements for renewed sources and for `spec.pin` are
 * added last.
 */
function planRollout(situation: Situation): Plan {
  const before = followRenewals(situation);
  if (situation.isObserving) return observeEdits(situation, before);
  if (situation.isLeaving) return replaceAllLeaving({ ...situation, progress: before });
  const initialView = createView(situation, before);
  const { progress, wakeAt, answer } = advance(situation, initialView);
  const view = createView(situation, progress, initialView);
  const assignments = assignRevisions(view);
  const restarts = replacePods(view, assignments);
  const planned: Plan = {
    progress,
    assignments,
    answer,
    restarts,
    sets: [],
    held: [],
    measure: planMeasurement(view, assignments),
    gates: progress.bakeStartedAt === null ? [] : judgeGates(view),
    wakeAt: earliest([
      wakeAt,
      nextSilenceAt(view, assignments),
      nextRetryAt(view),
      readAgainAt(view),
      // The status of a rollout changes when its window closes.
      progress.candidate === null ? null : view.window.changesAt,
      nextReplacementAt(view),
      recoveredAt(view),
      earliest(view.newest.map(({ until }) => (until > view.now ? until : null))),
    ]),
  };
  const withRenewals = replaceForRenewal({ ...situation, progress: before }, planned);
  const finalPlan = situation.isPinning ? replaceAllUnpinned({ ...situation, progress: before }, withRenewals) : withRenewals;
  return { ...finalPlan, progress: warnOfLiveRefusal(situation, finalPlan.progress) };
}

/** Moves the rollout by at most one step. Actions and requests come first, then the sources and templates, then the pods' answers. */
function advance(situation: Situation, view: View): StepResult & Pick<Plan, 'answer'> {
  const { now, progress: before } = view;
  const acknowledged = acknowledgeAction(view);
  if (acknowledged !== before) return { progress: acknowledged, wakeAt: now, answer: null };
  const { progress: afterRequest, answer } = takeRequest(view);
  // The request began a rollout, which has no templates recorded yet. Without them, this reconcile would give a release's config to a pod of an older template.
  if (afterRequest.rollout !== before.rollout)
    return { progress: followTemplates({ ...view, progress: afterRequest }), wakeAt: now, answer };
  if (afterRequest !== before) return { progress: afterRequest, wakeAt: now, answer };
  const afterSources = followTemplates({ ...view, progress: followSources(view) });
  // A new rollout clears the record of the accepted request, so it waits until the answer is written. It does not wait for a refusal.
  const owesAnswer = answer !== null && answer.refused === null && afterSources.rollout !== before.rollout;
  const progress = owesAnswer ? before : afterSources;
  if (isStep(before, progress)) return { progress, wakeAt: now, answer };
  return { ...followPods(progress === before ? view : createView(situation, progress, view)), answer };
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

/** A change of `templates` alone is not a step. If the status cannot hold a template, every reconcile adds it again, and the rollout must still move. */
function isStep(before: Progress, after: Progress): boolean {
  return Object.entries(after).some(([field, value]) => field !== 'templates' && value !== before[field as keyof Progress]);
}

/** The watch reports an edit only once. After a failed read, a timer has to start the next one. */
function readAgainAt({ source, now }: View): Millis | null {
  switch (source.kind) {
    case 'present':
      return null;
    case 'unknown':
      return now + READ_AGAIN_MS;
    case 'held':
      return now + HELD_POLL_MS;
  }
}

/** When a pod that refused stable may be asked again. */
function nextRetryAt({ pods, now, progress }: View): Millis | null {
  const times = pods.map((pod) => (pod.refused?.revision === progress.stable ? nextTryAt(progress, pod) : null));
  return earliest(times.filter((time) => time !== null && time > now));
}

/** The next timeout of a pod that has not answered. No event reports silence, so a timer is needed. */
function nextSilenceAt({ pods, policy, now }: View, assignments: readonly Assignment[]): Millis | null {
  const assigned = new Map(assignments.map((assignment) => [assignment.uid, assignment]));
  const times = pods.flatMap((pod) => {
    const assignment = assigned.get(pod.uid);
    if (assignment !== undefined && pod.link.kind === 'connected' && needsSending(pod, assignment)) return [now + timeoutMs(policy)];
    return pod.asked === null ? [] : [pod.asked.at + timeoutMs(policy)];
  });
  return earliest(times.filter((time) => time > now));
}

/** Adds a warning if the live objects have a refused edit and no webhook answers. New pods would start on that edit. */
function warnOfLiveRefusal({ source, isWebhookAway = false }: Situation, progress: Progress): Progress {
  const otherReasons = progress.reasons.filter(({ reason }) => reason !== 'RefusedEditLive');
  const isRefused =
    source.kind === 'held'
      ? source.reason === 'PreflightFailed'
      : source.kind === 'present' && source.revision !== progress.stable && isQuarantined(progress, source.revision);
  if (isWebhookAway && isRefused) return { ...progress, reasons: [...otherReasons, { reason: 'RefusedEditLive' }] };
  return otherReasons.length === progress.reasons.length ? progress : { ...progress, reasons: otherReasons };
}
