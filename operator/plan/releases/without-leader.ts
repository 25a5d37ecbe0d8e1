/**
 * The webhook normally asks the operator's leader which revision a new pod gets. If no leader
 * answers, operator/webhook/pinning.ts uses this file to decide from the policy's status alone.
 */

import { phaseOf, traitsOf } from '../../../lib/model/reasons.ts';
import type { Plan, Progress } from '../../../lib/model/situation.ts';
import type { Snapshot, View } from '../state/index.ts';
import { isReleased } from './release-records.ts';
import { hasTemplateFailed, isUnbounded } from './release-stages.ts';

type LastKnown = {
  readonly progress: Progress;
  /** The sources had refused or held content when the leader last looked. */
  readonly isLiveKeptOut: boolean;
  /** We replace no pod of this workload, so a pod that misses an edit now keeps the old content. */
  readonly isNeverReplaced?: boolean;
  /** Without a leader, a sidecar starts on the stable files. The pin should agree with them. */
  readonly hasSidecar?: boolean;
  /** The templates that the leader has decided about. Undefined if too many to store. */
  readonly templates: readonly string[] | undefined;
};

/**
 * Chooses the content of a new pod, which is usually `stable`. But a new template gets the content
 * that came with it, as in plain Kubernetes: the `candidate` if its release has begun, or else the
 * `live` sources. Otherwise a `helm upgrade` would succeed on the old config.
 */
export function startWithoutLeader(
  { progress, isLiveKeptOut, isNeverReplaced, hasSidecar, templates }: LastKnown,
  template: string | null,
): 'stable' | 'candidate' | 'live' {
  // Without a wave, the release is still waiting for its approval.
  const hasBegun = isReleased(progress, template ?? undefined) && progress.waves.length > 0;
  const isCandidateFree = !isLiveKeptOut || progress.isBypassFree;
  if (hasBegun && (isCandidateFree || mayNeedCandidate(progress, template))) return 'candidate';
  if (doFirstPodsGetCandidate(progress) && !hasSidecar) return 'candidate';
  if (isLiveKeptOut) return 'stable';
  const isNew = template !== null && templates?.includes(template) === false;
  // The pod reads the live sources, because no leader has made an immutable copy of them for it.
  return isNew || isNeverReplaced ? 'live' : 'stable';
}

/** A new pod spec may not work with stable. Argo Rollouts must judge what it will promote. */
function mayNeedCandidate(progress: Progress, template: string | null): boolean {
  const isPacedByArgo = progress.releases.some(
    (it) => it.template === template && it.noWaves === 'Argo',
  );
  return isPacedByArgo || progress.candidateSpecs !== progress.stableSpecs;
}

/** An edit that came at zero replicas is waiting for pods, or is on all pods, and is not held. */
function doFirstPodsGetCandidate({ isAtZero, pace, waves, reasons }: Progress): boolean {
  const isOnAllPods = isAtZero && pace === 'Moving' && waves.some(({ pods }) => pods > 0);
  return isOnAllPods || reasons[0]?.reason === 'AwaitingScaleUp';
}

/** The templates that are waiting for their first rollout. They still count as new above. */
export function findUntriedTemplates({ releases }: Snapshot): readonly string[] {
  return releases
    .filter(({ stage, triedWith }) => stage === 'waiting' && triedWith === null)
    .map(({ template }) => template.name);
}

/**
 * The templates that we hold back. If reconciles stop, Kubernetes finishes a moving rollout after a
 * while. It must not finish one that has failed, or that is held.
 */
export function findHeldTemplates(
  { releases, rollout, answers }: View,
  { reasons, live, isBypassFree }: Progress,
): NonNullable<Plan['heldTemplates']> {
  // `PodsWait` also reports that our own deletes are refused. The controller's may be allowed.
  const phase = phaseOf(reasons.filter(({ reason }) => reason !== 'PodsWait'));
  const hasFailedPod = answers.some(({ answer }) => answer.kind === 'failed');
  // `live` also covers the holds that the message does not show. But it is about the sources, so a
  // template without an edit is held only by the reasons.
  const isHeld =
    (live === 'held' && !isBypassFree) || reasons.some((it) => traitsOf(it)?.live === 'held');
  const isStopped = phase === 'Paused' || phase === 'Degraded' || hasFailedPod || isHeld;
  return releases
    .filter((release) => !isUnbounded(release, rollout))
    .map((release) => ({
      owner: release.owner.name,
      template: release.template.name,
      isMoving: !isStopped && !hasTemplateFailed(release),
    }));
}
