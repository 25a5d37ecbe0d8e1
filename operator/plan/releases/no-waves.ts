/** Rollouts and releases without waves, and whether their failures are rolled back. */

import type { NoWaves } from '../../../lib/model/situation.ts';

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
