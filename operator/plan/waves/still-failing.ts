/**
 * Keeps the candidate from being blamed for pods that were failing before the rollout:
 * 1. When a rollout starts, `rollout.unhealthy` lists the pods that fail while others serve.
 * 2. Such a pod is "still failing" if it fails on the candidate too. That is no evidence against
 *    the candidate, so the pod leaves the waves. `rollout.stillFailing` remembers it by name.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  hasExitedBeforeRevision,
  hasRefused,
  hasReported,
  isFailing,
  mayRunStable,
  reloadsInPlace,
  runsOrIsAskedFor,
  startedPods,
} from '../pods/index.ts';
import { hasUnpassedTemplate } from '../releases/index.ts';
import {
  currentRestart,
  hasCandidate,
  isActive,
  type Snapshot,
  type View,
  wasGivenUp,
} from '../state/index.ts';
import { readAnswer } from './answer.ts';

/** The status has room for this many names of pods. */
const MAX_UNHEALTHY = 16;

/** `view` is from before the new rollout, so `view.rollout` is the previous one. */
export function findUnhealthy(view: View): readonly string[] {
  const pods = startedPods(view.situation.pods);
  if (!pods.some(({ ready }) => ready)) return [];
  const failing = pods.filter((pod) => isFailing(pod, view) && isUnrelatedToChange(pod, view));
  // If half of the pods or more seem to fail, those that are merely unready are probably standbys.
  const mayHaveStandbys = failing.length >= pods.length / 2;
  // A failing pod that reloads is always more than unready: it is in a crash loop.
  const hasError = (pod: TargetPod) => reloadsInPlace(pod) || pod.pin?.trouble != null;
  const unhealthy = mayHaveStandbys ? failing.filter(hasError) : failing;
  return unhealthy.map(({ name }) => name).slice(0, MAX_UNHEALTHY);
}

/** Neither the new change nor the one that it supersedes can have made the pod fail. */
function isUnrelatedToChange(pod: TargetPod, view: View): boolean {
  const { rollout: previous } = view;
  // A pod without a pin may have read the edit.
  if (pod.pin?.isPinned === false) return false;
  // The pod crashed on the edit that was rolled back, and has not tried stable since.
  const wasFailedCanary = wasGivenUp(previous) && !previous.stillFailing.includes(pod.name);
  if (wasFailedCanary && hasExitedBeforeRevision(pod)) return false;
  const wasListedBefore = isActive(previous) && previous.unhealthy.includes(pod.name);
  return mayRunStableTarget(pod, view) || wasListedBefore;
}

/** The pod is not a canary of the previous rollout, by its content or by its template. */
function mayRunStableTarget(pod: TargetPod, view: View): boolean {
  const mayHaveCanaries = view.rollout.kind !== 'Idle';
  // A pod whose content is not known yet may be one of them.
  if (mayHaveCanaries && !hasReported(pod)) return false;
  // A pod of a template that has not passed is our own canary, whatever content it has.
  return mayRunStable(pod, view) && !hasUnpassedTemplate(view, pod);
}

export function isStillFailing(snapshot: Snapshot, pod: TargetPod): boolean {
  if (!hasCandidate(snapshot)) return false;
  const { rollout, candidate } = snapshot;
  if (!rollout.unhealthy.includes(pod.name)) return false;
  // A restart keeps the content, so the pod has tried the candidate only once it is replaced.
  const awaitsRestart = currentRestart(rollout) !== null && pod.isBehind;
  if (awaitsRestart) return false;
  // A listed pod may be back on stable by now. It stays listed until it is Ready.
  if (rollout.stillFailing.includes(pod.name)) return !pod.ready;

  const isRefusing = hasRefused(pod, candidate, snapshot);
  // The pod has recovered without the candidate, so its refusal counts like any other.
  if (isRefusing && pod.ready) return false;
  const wasTried = runsOrIsAskedFor(pod, candidate) || isRefusing;
  return wasTried && readAnswer(snapshot, pod, candidate).kind === 'failed';
}
