/**
 * A pod is still failing if it was failing before the rollout (`rollout.unhealthy`), and fails on
 * the candidate too. It is no evidence against the candidate, so it leaves the waves.
 * `rollout.stillFailing` remembers such pods by name.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { hasRefused, runsOrIsAskedFor } from '../pods/index.ts';
import { currentRestart, hasCandidate, type Release, type Snapshot } from '../state/index.ts';
import { readAnswer } from './answer.ts';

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

/**
 * Sends a still failing pod back to stable. In a restart or an open release the pod is left alone
 * instead, because its successor would be just the same.
 */
export function excuseStillFailingPod(
  { rollout }: Snapshot,
  pod: TargetPod,
  release: Release | undefined,
): TargetPod {
  const wouldComeBackTheSame = currentRestart(rollout) !== null || release?.stage === 'open';
  return { ...pod, role: wouldComeBackTheSame ? 'ignored' : 'stable', isStillFailing: true };
}
