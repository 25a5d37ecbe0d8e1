/** Has the open wave passed or failed? */

export { findAnotherTry, hasOtherTemplate, renewalRetryAt } from './another-try.ts';
export { awaitControls } from './await-controls.ts';
export type { Wait } from './await-pods.ts';
export { planBaseline } from './before-and-after.ts';
export { mayEndWatch, maySucceedEarly, servesOnlyCandidate } from './early-success.ts';
export { recordEarlierStart, recordEvidence, withEvidence } from './edit-evidence.ts';
export { stableRecoveredAt, weighFailures } from './evidence.ts';
export { findWaveFinding, sayGates } from './gate-summary.ts';
export { judgeWave, type WaveVerdict } from './judge.ts';
export { findSkippedGates, haveFailedGatesRecovered, judgeGates } from './measured-gates.ts';
export { lastComparison, MIN_JUDGED_BAKE_MS, measurementsOf } from './measurements.ts';
export { nextRecoveryDeadline } from './other-cause.ts';
export { planMeasurement } from './plan-measurement.ts';
export { reconsiderFailure, secondTryAt, secondTryDelayMs } from './second-try.ts';
export { recordSignals } from './seen-signals.ts';
export { describeShortening, withShortestBakes } from './shorten-bake.ts';
export { sayChecked } from './success-message.ts';
export {
  evictedCanaries,
  judgeLostCanaries,
  outageDeadline,
  progressDeadline,
  recordCanaries,
} from './wave-limits.ts';
