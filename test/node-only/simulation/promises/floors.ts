/** The checks of the sidecar simulation that the state of a story can excuse, with their floors. */

import { createArmedChecks } from '../../../support/armed-checks.ts';

export const ON_A_TARGET = 'every started pod is on candidate or on stable (I5)';
export const EDIT_IS_ANSWERED = 'the status accounts for the latest edit (I5)';
export const RUNS_ITS_FILES = 'the app runs its files (I5)';
export const ROLLOUT_ENDS = 'every rollout ends, unless it waits and says so (I14)';
export const FEW_RELOAD = 'no more pods are down for a reload than maxUnavailable allows (I1)';
export const FIRST_WAVE = 'an edit that breaks the readiness probe stays in the first wave (I25)';
export const SLOW_RELOAD = 'a good edit with a slow reload is not refused';

export const armed = createArmedChecks({
  [ON_A_TARGET]: 50,
  [EDIT_IS_ANSWERED]: 50,
  [RUNS_ITS_FILES]: 80,
  [ROLLOUT_ENDS]: 40,
  [FEW_RELOAD]: 60,
  [FIRST_WAVE]: 60,
  [SLOW_RELOAD]: 30,
});
