/** The checks of the sidecar simulation that the state of a story can excuse, with their floors. */

import { createArmedChecks } from '../../../support/armed-checks.ts';

export const ON_A_TARGET = 'every started pod is on candidate or on stable (I5)';
export const EDIT_IS_ANSWERED = 'the status accounts for the latest edit (I5)';
export const RUNS_ITS_FILES = 'the app runs its files (I5)';
export const ROLLOUT_ENDS = 'every rollout ends, unless it waits and says so (I14)';

export const armed = createArmedChecks({
  [ON_A_TARGET]: 50,
  [EDIT_IS_ANSWERED]: 50,
  [RUNS_ITS_FILES]: 80,
  [ROLLOUT_ENDS]: 40,
});
