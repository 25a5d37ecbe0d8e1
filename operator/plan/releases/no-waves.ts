/** Rollouts and releases without waves, and whether their failures are rolled back. */

import type { NoWaves } from '../../../lib/model/situation.ts';
import { isActive, type Release, type Snapshot } from '../state/index.ts';

/**
 * The reasons why a rollout, or the release of one workload, has no waves. All pods then move at
 * the workload's own pace. `goesBack` says whether a failure is rolled back. `words` gives the
 * reason in messages.
 */
export const NO_WAVES = {
  GoingBack: { goesBack: false, words: 'it was stable before' },
  NeverReady: { goesBack: false, words: 'no pod has ever been Ready' },
  Together: { goesBack: true, words: 'a source has together: true' },
  Unhealthy: { goesBack: false, words: 'most pods were already unhealthy' },
  NoPods: { goesBack: false, words: 'it had no pods' },
  Recreate: { goesBack: false, words: 'its strategy is Recreate' },
  NodeSurge: { goesBack: true, words: 'it is a DaemonSet with maxSurge' },
  UnknownStrategy: { goesBack: false, words: 'Fleet Reload does not know its update strategy' },
  Argo: { goesBack: false, words: 'Argo Rollouts paces and judges it' },
  Driven: { goesBack: false, words: 'Flagger or Kruise drives it' },
  Unbounded: { goesBack: false, words: 'this policy leaves its templates to Kubernetes' },
} as const satisfies Record<NoWaves, object>;

/** A one-way change is not rolled back. Null stands for the usual waves, which are. */
export function isOneWay(noWaves: NoWaves | null): boolean {
  return noWaves !== null && !NO_WAVES[noWaves].goesBack;
}

/**
 * Recreate goes back only to the same pod spec, because a new version may have changed the data.
 * So does a release that was made at zero replicas, such as an edit with a new checksum.
 */
export function isOneWayRelease({ rollout }: Snapshot, { noWaves, isSameSpec }: Release): boolean {
  const wasMadeAtZero = noWaves === 'NoPods' && isActive(rollout) && rollout.isAtZero;
  if (noWaves === 'Recreate' || wasMadeAtZero) return !isSameSpec;
  return isOneWay(noWaves);
}
