/**
 * Finds the open wave and the next one in the policy, which may have been edited during the
 * rollout.
 */

import type { Millis, TargetPod, Wave } from '../../../lib/model/situation.ts';
import { isActive } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { countReached } from './shares.ts';
import { isInWaves, startedPods } from './state.ts';

export const ALL_AT_ONCE: Wave = { upTo: '100%', bakeMs: 0, approval: false, spread: null };

/**
 * How many pods the open wave reaches. An edit of the policy applies only from the next wave on.
 */
export function waveSize({ pods, rollout }: Snapshot): number {
  const open = rollout.waves.at(-1);
  return open === undefined ? 0 : countReached(open.upTo, countPodsInWaves(pods));
}

/** The waves pick only pods without a role: see roles.ts. */
function countPodsInWaves(pods: readonly TargetPod[]): number {
  return startedPods(pods).filter(isInWaves).length;
}

/**
 * The bake of the open wave. A wave that is no longer in the policy bakes as long as the last one.
 */
export function openBakeMs(snapshot: Snapshot): Millis {
  const { rollout, policy } = snapshot;
  const skipsBakes = isActive(rollout) && (rollout.isCure || rollout.isUrgent);
  if (skipsBakes) return 0;
  return (findOpenWave(snapshot) ?? policy.waves.at(-1))?.bakeMs ?? 0;
}

/**
 * The wave after the open one, or the first one. Where the open wave is no longer in the policy:
 * the first wave that reaches further.
 */
export function nextWave(snapshot: Snapshot): Wave {
  const { policy, rollout } = snapshot;
  const { waves } = policy;
  const open = rollout.waves.at(-1);
  const isOpen = (wave: Wave | undefined) => wave !== undefined && wave.upTo === open?.upTo;
  if (open === undefined) return waves[0] ?? ALL_AT_ONCE;
  const openIndex = isOpen(waves[rollout.wave]) ? rollout.wave : waves.findIndex(isOpen);
  const next =
    openIndex >= 0 ? waves[openIndex + 1] : waves.find((wave) => reachesFurther(snapshot, wave));
  return next ?? waves.at(-1) ?? ALL_AT_ONCE;
}

/**
 * The wave reaches more pods than the open wave. For example, 10% of ten pods reaches no further
 * than a first wave of 1.
 */
export function reachesFurther(
  { pods, releases, rollout }: Snapshot,
  { upTo }: Pick<Wave, 'upTo'>,
): boolean {
  const inReleases = releases.flatMap(({ stage, noWaves, owner }) =>
    stage === 'open' && noWaves === null ? owner.wanted : [],
  );
  const sizes = [countPodsInWaves(pods), ...inReleases];
  return sizes.some(
    (size) => countReached(upTo, size) > countReached(rollout.waves.at(-1)?.upTo ?? 0, size),
  );
}

export function findOpenWave({ policy, rollout }: Snapshot): Wave | undefined {
  const upTo = rollout.waves.at(-1)?.upTo;
  return policy.waves.find((wave) => wave.upTo === upTo);
}
