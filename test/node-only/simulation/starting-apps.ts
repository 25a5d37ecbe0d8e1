/** Apps that cannot reload while they start (I28). */

import type { FakeCluster } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';
import { seeded } from './random.ts';

export const SPARES_STARTS = 'our trigger ends no app that is starting (I28)';

/** For the sidecar simulation: how long after its start an app installs its signal handler. */
export function drawHandlerDelayMs(seed: number): number {
  // A separate generator, so that the other draws of a seed stay the same.
  return seeded(seed + 6_000_000).pick([0, 0, 0, 0, 2_000, 12_000]);
}

/** For the fake cluster: returns a check to run after each second. */
export function checkStartingApps(
  { endedByTrigger }: FakeCluster,
  promise: AssertPromise,
): () => void {
  return () => promise(endedByTrigger.size === 0, SPARES_STARTS, [...endedByTrigger].join(', '));
}
