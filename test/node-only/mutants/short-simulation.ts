/**
 * A quick run of the sidecar simulation, for mutation testing with stryker.config.mjs. It exits
 * with 1 at the first broken invariant, without shrinking or printing the failure.
 */

import { tell } from '../simulation/story.ts';

const SEEDS = 4;
const STEPS_PER_SEED = 2_500;

for (let seed = 1; seed <= SEEDS; seed++) {
  const { failure } = await tell(seed, STEPS_PER_SEED);
  if (failure !== null) process.exit(1);
}
