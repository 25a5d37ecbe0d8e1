/**
 * The webhook normally asks the operator's leader which revision a new pod gets. If no leader
 * answers, operator/webhook/pinning.ts uses this file to decide from the policy's status alone.
 */

import { phaseOf } from '../../../lib/model/reasons.ts';
import type { Plan, Progress } from '../../../lib/model/situation.ts';
import type { Snapshot, View } from '../state/index.ts';
import { isReleased } from './release-records.ts';
import { hasTemplateFailed, isUnbounded } from './release-stages.ts';

export type LastKnown = {
  readonly progress: Progress;
  /** The sources had refused content when the leader last looked. */
  readonly isLiveRefused: boolean;
  /** We replace no pod of this workload, so a pod that misses an edit now keeps the old content. */
  readonly isNeverReplaced?: boolean;
  /** Without a leader, a sidecar starts on the stable files. The pin should agree with them. */
  readonly hasSidecar?: boolean;
  /** Digests of the pod specs that the leader has decided about. Undefined if too many to store. */
  readonly podSpecs: readonly string[] | undefined;
};

/** `spec` is the digest of the template's pod spec, or null if that could not be read. */
export type NewPod = { readonly template: string | null; readonly spec: string | null };

/**
 * Chooses the content of a new pod, which is usually `stable`. But a new pod spec may need the
 * content that came with it: the `candidate` if its release has begun, or else the `live` sources.
 */
export function startWithoutLeader(
  { progress, isLiveRefused, isNeverReplaced, hasSidecar, podSpecs }: LastKnown,
  { template, spec }: NewPod,
): 'stable' | 'candidate' | 'live' {
  const isInRollout = isReleased(progress, template ?? undefined);
  // Without a wave, the release is still waiting for its approval.
  const hasBegun = progress.waves.length > 0;
  const changesPodSpec = progress.candidateSpecs !== progress.stableSpecs;
  const isPacedByArgo = progress.releases.some(
    (it) => it.template === template && it.noWaves === 'Argo',
  );
  if (isInRollout && hasBegun && (changesPodSpec || isPacedByArgo)) return 'candidate';
  if (doFirstPodsGetCandidate(progress) && !hasSidecar) return 'candidate';
  const hasFailedElsewhere = progress.reasons.some(({ reason }) => reason === 'RefusedElsewhere');
  if (isLiveRefused || hasFailedElsewhere) return 'stable';
  if (isNeverReplaced) return 'live';

  // If `spec` or `podSpecs` is unknown, the spec does not count as new.
  const isNewSpec = spec !== null && podSpecs?.includes(spec) === false;
  // The pod reads the live sources, because no leader has made an immutable copy of them for it.
  return isNewSpec ? 'live' : 'stable';
}

/** An edit that came at zero replicas is waiting for pods, or is on all pods, and is not held. */
function doFirstPodsGetCandidate({ isAtZero, pace, waves, reasons }: Progress): boolean {
  const isOnAllPods = isAtZero && pace === 'Moving' && waves.some(({ pods }) => pods > 0);
  return isOnAllPods || reasons[0]?.reason === 'AwaitingScaleUp';
}

/**
 * The new pod specs that are waiting for their first rollout. The leader leaves them out of
 * `podSpecs`, so that they still count as new above.
 */
export function findUntriedSpecs({ releases }: Snapshot): readonly string[] {
  return releases
    .filter(({ stage, triedWith }) => stage === 'waiting' && triedWith === null)
    .filter(({ isSameSpec }) => !isSameSpec)
    .map(({ template }) => template.spec);
}

/**
 * The templates that we hold back. If reconciles stop, Kubernetes finishes a moving rollout after a
 * while. It must not finish one that has failed, or that waits for a person, a window or a freeze.
 */
export function findHeldTemplates(
  { releases, rollout, answers }: View,
  { reasons }: Progress,
): NonNullable<Plan['heldTemplates']> {
  // `PodsWait` also reports that our own deletes are refused. The controller's may be allowed.
  const phase = phaseOf(reasons.filter(({ reason }) => reason !== 'PodsWait'));
  const hasFailedPod = answers.some(({ answer }) => answer.kind === 'failed');
  const isStopped = phase === 'Paused' || phase === 'Degraded' || hasFailedPod;
  return releases
    .filter((release) => !isUnbounded(release, rollout))
    .map((release) => ({
      owner: release.owner.name,
      template: release.template.name,
      isMoving: !isStopped && !hasTemplateFailed(release),
    }));
}
