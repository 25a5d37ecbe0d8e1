/**
 * A pod is "uncured" if it was failing before the rollout (`rollout.unhealthy`), and fails on the
 * candidate too. It is no evidence against the candidate, so it leaves the waves. `rollout.uncured`
 * remembers such pods by name.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import { isActive } from '../rollout.ts';
import { hasCandidate, type Release, type Snapshot, type View } from '../snapshot.ts';
import { readAnswer } from './answer.ts';
import { hasRefused } from './attempts.ts';
import { isFailing } from './pod-health.ts';
import { mayRunStable, runsOrIsAskedFor } from './pod-revision.ts';
import { reloadsInPlace, startedPods } from './state.ts';

export function isUncured(snapshot: Snapshot, pod: TargetPod): boolean {
  if (!hasCandidate(snapshot)) return false;
  const { rollout, candidate } = snapshot;
  if (!rollout.unhealthy.includes(pod.name)) return false;
  const awaitsRestart = currentRestart(rollout) !== null && pod.isBehind;
  if (awaitsRestart) return false;
  if (rollout.uncured.includes(pod.name)) return !pod.ready;
  const isRefusing = hasRefused(pod, candidate, snapshot);
  // The pod has recovered without the candidate, so its refusal counts like any other.
  if (isRefusing && pod.ready) return false;
  const wasTried = runsOrIsAskedFor(pod, candidate) || isRefusing;
  return wasTried && readAnswer(snapshot, pod, candidate).kind === 'failed';
}

/** Sends an uncured pod back to stable, unless its replacement would be just the same. */
export function excuseUncuredPod(
  { rollout }: Snapshot,
  pod: TargetPod,
  release: Release | undefined,
): TargetPod {
  const wouldComeBackTheSame = currentRestart(rollout) !== null || release?.stage === 'open';
  return { ...pod, role: wouldComeBackTheSame ? 'ignored' : 'stable', isUncured: true };
}

/** The status has room for this many names of pods. */
const MAX_UNHEALTHY = 16;

/** The names of the pods that fail while others serve. A new rollout is not blamed for them. */
export function findUnhealthy(view: View): readonly string[] {
  const { situation, rollout } = view;
  const pods = startedPods(situation.pods);
  if (!pods.some(({ ready }) => ready)) return [];
  // A pod may fail because of the candidate that the new rollout supersedes. So a pod that is not
  // on stable is listed only if the superseded rollout had listed it too.
  const excused = isActive(rollout) ? rollout.unhealthy : [];
  // A pod without a pin is never listed: it may have read the edit.
  const readsLive = ({ pin }: TargetPod) => pin?.isPinned === false;
  const failing = pods
    .filter((pod) => isFailing(pod, view) && !readsLive(pod))
    .filter((pod) => mayRunStableTarget(pod, view) || excused.includes(pod.name));
  // If most pods are not Ready without an error, they are standbys, which may take over.
  const isMinority = failing.length < pods.length / 2;
  // A pod that reloads counts as failing only in a crash loop, which is an error.
  const hasError = (pod: TargetPod) => reloadsInPlace(pod) || pod.pin?.trouble != null;
  const counted = isMinority ? failing : failing.filter(hasError);
  return counted.map(({ name }) => name).slice(0, MAX_UNHEALTHY);
}

/** A pod of a template that has not passed is our own canary, whatever content it has. */
function mayRunStableTarget(pod: TargetPod, view: View): boolean {
  const hasUnprovedTemplate = view.state.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  return mayRunStable(pod, view) && !hasUnprovedTemplate;
}
