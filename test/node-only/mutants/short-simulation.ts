/** Runs the first seeds of the simulation, and stops at the first broken promise without analyzing it. */
import { tell } from '../simulation/story.ts';

const SEEDS = 4;
const STEPS_A_SEED = 2_500;

for (let seed = 1; seed <= SEEDS; seed++) {
  const { failure } = await tell(seed, STEPS_A_SEED);
  if (failure !== null) process.exit(1);
}
