/** What is known about a rollout, and how is it stored? */

export {
  findAccepted,
  findApprover,
  findPromoter,
  isPromoted,
} from './accepted-actions.ts';
export {
  CAUSES,
  type Cause,
  causeOf,
  currentCause,
  currentRestart,
  isChangingTarget,
  isGoingBack,
} from './causes.ts';
export {
  historyAfterAdvance,
  historyAfterReturn,
  isRevert,
  revisionsOfPresentSpecs,
  wasStable,
} from './earlier-targets.ts';
export { listFallbacks } from './fallbacks.ts';
export {
  addToQuarantine,
  cutFailure,
  findFailure,
  LISTED_MESSAGE_MAX,
  MAX_QUARANTINED,
  MESSAGE_MAX,
  reasonOfFailure,
  recallFailure,
  restoreRefusal,
} from './quarantine.ts';
export {
  type ActiveRollout,
  bakingSince,
  endAs,
  enter,
  hasPassedWave,
  isActive,
  isInProvedLastWave,
  lastFailure,
  NO_ROLLOUT,
  type Rollout,
  type State,
  wasGivenUp,
  withoutBake,
} from './rollout.ts';
export { changesOnlySecrets, changesSecret, differsFromStable } from './secret-changes.ts';
export {
  type ActiveSnapshot,
  type ActiveView,
  type AnsweredPod,
  areAllUnmanaged,
  type Facts,
  hasCandidate,
  hasExpiredCertificate,
  hasNewUrgentMark,
  hasReplicaSets,
  hasRevokedVersion,
  liveRevision,
  type PodAnswer,
  pendingEdit,
  type Release,
  type Snapshot,
  type StepResult,
  sayRevoked,
  type View,
  withReasons,
} from './snapshot.ts';
export { loadState, storeState } from './stored-state.ts';
export { digestSpecList, digestSpecs, inServingSpecs, isSameTarget, targetOf } from './targets.ts';
export { listGuardedChanges, quarantineUndone, rememberTakenBack } from './undone-changes.ts';
