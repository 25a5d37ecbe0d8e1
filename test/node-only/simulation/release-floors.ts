/** The checks of releases.test.ts that have an excuse, with their floors. */

import { createArmedChecks } from '../../support/armed-checks.ts';
import { FEW_GO_BACK, FEW_RELOAD } from './slow-reloads.ts';

export const WITHIN_WAVE = 'no pod gets the candidate beyond the open wave (I1)';
export const ONE_POD = 'a revision that every pod refuses reaches only one pod (I1)';
export const ENOUGH_SERVE = 'no Ready pod is taken while too few serve (I15)';
export const NO_OLD_CODE = 'old code starts after a complete release only for a rollback';
export const ROLLOUT_ENDS = 'every rollout ends, and the workload is whole (I14, I16)';

export const armed = createArmedChecks({
  [WITHIN_WAVE]: 80,
  [ONE_POD]: 80,
  [ENOUGH_SERVE]: 80,
  [FEW_RELOAD]: 100,
  [FEW_GO_BACK]: 100,
  [NO_OLD_CODE]: 35,
  [ROLLOUT_ENDS]: 70,
});
