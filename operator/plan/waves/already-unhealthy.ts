/**
 * Lists the pods that are already failing when a rollout starts, while others serve. The list
 * becomes `rollout.unhealthy`. The candidate is not blamed for these pods: see still-failing.ts.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  hasReported,
  isFailing,
  mayRunStable,
  reloadsInPlace,
  startedPods,
} from '../pods/index.ts';
import { hasUnpassedTemplate } from '../releases/index.ts';
import { isActive, type View } from '../state/index.ts';

/** The status has room for this many names of pods. */
const MAX_UNHEALTHY = 16;

/** `view` is from before the new rollout, so `view.rollout` is the previous one. */
export function findUnhealthy(view: View): readonly string[] {
  const pods = startedPods(view.situation.pods);
  if (!pods.some(({ ready }) => ready)) return [];
  const failing = pods.filter((pod) => isFailing(pod, view) && isUnrelatedToChange(pod, view));
  // If half of the pods or more seem to fail, those that are merely unready are probably standbys.
  const mayHaveStandbys = failing.length >= pods.length / 2;
  const unhealthy = mayHaveStandbys ? failing.filter(hasError) : failing;
  return unhealthy.map(({ name }) => name).slice(0, MAX_UNHEALTHY);
}

/** Neither the new change nor the one that it supersedes can have made the pod fail. */
function isUnrelatedToChange(pod: TargetPod, view: View): boolean {
  const { rollout: previous } = view;
  // A pod without a pin may have read the edit.
  if (pod.pin?.isPinned === false) return false;
  const wasListedBefore = isActive(previous) && previous.unhealthy.includes(pod.name);
  return mayRunStableTarget(pod, view) || wasListedBefore;
}

/** The pod is not a canary of the previous rollout, by its content or by its template. */
function mayRunStableTarget(pod: TargetPod, view: View): boolean {
  const { rollout: previous } = view;
  const mayHaveCanaries = isActive(previous) || previous.kind === 'Returning';
  // A pod whose content is not known yet may be one of them.
  if (mayHaveCanaries && !hasReported(pod)) return false;
  // A pod of a template that has not passed is our own canary, whatever content it has.
  return mayRunStable(pod, view) && !hasUnpassedTemplate(view, pod);
}

/** The failing pod is more than unready. A pod that reloads always is: it is in a crash loop. */
function hasError(failing: TargetPod): boolean {
  return reloadsInPlace(failing) || failing.pin?.trouble != null;
}
