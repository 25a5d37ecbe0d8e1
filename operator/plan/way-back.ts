/** Decides whether a failed rollout is rolled back. If not, its pods stay, as they would without us. */

import type { NoWaves } from '../../lib/model/situation.ts';
import { currentRestart } from './causes.ts';
import type { Release, Snapshot } from './snapshot.ts';

/**
 * Why a rollout, or the release of one workload, has no waves: they could only hurt. All pods then move at the workload's own pace.
 * `goesBack`: a failure is rolled back. Otherwise the pods stay, as they would without us.
 */
export const NO_WAVES = {
  GoingBack: { goesBack: false, words: 'it was stable before' },
  NeverReady: { goesBack: false, words: 'no pod has ever been Ready' },
  Together: { goesBack: true, words: 'a source has together: true' },
  Unhealthy: { goesBack: false, words: 'most pods were unhealthy already' },
  NoPods: { goesBack: false, words: 'it had no pods' },
  Recreate: { goesBack: false, words: 'its strategy is Recreate' },
  Driven: { goesBack: false, words: 'Flagger or Kruise drives it' },
  Unbounded: { goesBack: false, words: 'this policy leaves its templates to Kubernetes' },
} as const satisfies Record<NoWaves, object>;

export function hasWayBack(snapshot: Snapshot): boolean {
  const { rollout, releases } = snapshot;
  if (currentRestart(rollout) !== null) return false;
  const open = releases.filter(({ stage }) => stage === 'open');
  return goesBack(rollout.noWaves) && open.every(canReleaseGoBack);
}

/** Recreate goes back only to the same pod spec, because a new version may have changed the data. */
function canReleaseGoBack({ noWaves, isSameSpec }: Release): boolean {
  return noWaves === 'Recreate' ? isSameSpec : goesBack(noWaves);
}

function goesBack(noWaves: NoWaves | null): boolean {
  return noWaves === null || NO_WAVES[noWaves].goesBack;
}
