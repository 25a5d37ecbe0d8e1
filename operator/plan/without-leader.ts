/** What the webhook decides from the policy's status alone, while no leader answers. */

import type { Progress } from '../../lib/model/situation.ts';
import { isReleased } from './releases/release-records.ts';
import type { Snapshot } from './snapshot.ts';

export type LastKnown = {
  readonly progress: Progress;
  /** The sources had refused content when the leader last looked. */
  readonly isLiveRefused: boolean;
  /** We replace no pod of this workload, so a pod that misses an edit now keeps the old content. */
  readonly isNeverReplaced?: boolean;
  /** The digests of the pod specs that the leader has decided about. Undefined if they were too many. */
  readonly podSpecs: readonly string[] | undefined;
};

/** `spec` is the digest of the template's pod spec, or null if that could not be read. */
export type NewPod = { readonly template: string | null; readonly spec: string | null };

/**
 * A new pod starts on stable. But a new pod spec gets the content that came with it, unless
 * that content was refused, or we cannot tell that the spec is new.
 */
export function startWithoutLeader(
  { progress, isLiveRefused, isNeverReplaced, podSpecs }: LastKnown,
  { template, spec }: NewPod,
): 'stable' | 'candidate' | 'live' {
  // Without a wave, the release is still waiting for its approval.
  const isOfOpenRelease = isReleased(progress, template ?? undefined) && progress.waves.length > 0;
  if (isOfOpenRelease && progress.candidateSpecs !== progress.stableSpecs) return 'candidate';
  if (isNeverReplaced && !isLiveRefused) return 'live';

  const isNewSpec = spec !== null && podSpecs?.includes(spec) === false;
  // No leader has made an immutable copy of the content that came with a new spec.
  return isNewSpec && !isLiveRefused ? 'live' : 'stable';
}

/** The leader has seen these pod specs, but has yet to give them their content. */
export function findUntriedSpecs({ releases }: Snapshot): readonly string[] {
  return releases
    .filter(({ stage, triedWith }) => stage === 'waiting' && triedWith === null)
    .filter(({ isSameSpec }) => !isSameSpec)
    .map(({ template }) => template.spec);
}
