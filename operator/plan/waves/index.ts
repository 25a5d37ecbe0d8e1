/** Which pods belong to the open wave, and how have they answered? */

export { exceedsMaxFailures, readAnswer } from './answer.ts';
export { findExitOnStable, mayAwaitNeighbour } from './early-refusal.ts';
export { allowedInRelease, countOldCanaries, countUnreleased, releasedPods } from './reach.ts';
export { freshPods, hasSlot, lacksSilentPods, pickNext } from './reached-pods.ts';
export { findUnhealthy } from './still-failing.ts';
export { affordableBakeMs, isWaveUnaffordable } from './time-budget.ts';
export { createFacts, createSnapshot, createView, withRollout, withState } from './view.ts';
export {
  ALL_AT_ONCE,
  findOpenWave,
  MIN_POD_AGE_MS,
  makesUpForShortBakes,
  nextWave,
  openBakeMs,
  pinsWithoutBakes,
  reachesFurther,
  secondTryBakeMs,
  wasJustCreatedInWave,
  waveSize,
} from './waves.ts';
