/** What does each pod run, and is it healthy? */

export {
  findTrialPod,
  isTrialOpen,
  provesStartAt,
  settledAt,
  triedRevision,
} from './app-starts.ts';
export {
  awaitsLogin,
  createAssignment,
  hasRefused,
  isExhausted,
  needsSending,
  nextAttempt,
  retryWaitsUntil,
} from './attempts.ts';
export { cureProvedAt, hasStableRecovered, isCure, isStableDown } from './cure.ts';
export { describeEdit, findRefusalGate } from './known-edit.ts';
export { classifyLoad, type Load, revisionOfDetached, withLoads } from './loads.ts';
export { countMissing, MAX_MISSING, missingPods } from './missing.ts';
export { isNextStart, mayAwaitPerson, mayReplaceDespite, sayNextStart } from './next-start.ts';
export { mayGetContentFirst, returnsOnOldTemplate } from './old-template.ts';
export {
  countRestarts,
  graceEndsAt,
  hasExitedBeforeRevision,
  hasLostReadiness,
  isCrashing,
  isDown,
  isFailing,
  isFullyReady,
  isServing,
  isYetToServe,
  lastReadyAt,
  podsHealthyBefore,
  restartsAfterReady,
  UNREADY_MS,
  wasEverReady,
  wasOnceReady,
  wasUnhealthyBefore,
} from './pod-health.ts';
export {
  countedRevision,
  isEditUnread,
  isNewerThanStable,
  isOnSuperseded,
  isPinnedTo,
  isSentBack,
  mayRunStable,
  OTHER_REVISION,
  runsCandidate,
  runsOrIsAskedFor,
  runsStable,
  stablePods,
  wasRemovedWithCandidate,
} from './pod-revision.ts';
export {
  hasReloaded,
  isReadyAnew,
  isUnconfirmed,
  listUnreadFiles,
  probeFailsBy,
  probeRecoversBy,
  readyDeadline,
  reloadingUntil,
  restartsSince,
} from './reloading.ts';
export { allowedFailures, allowedUnavailable, countReached, maxUnavailablePods } from './shares.ts';
export {
  awaySince,
  bootsFromSidecar,
  cutOffAt,
  followsLiveSources,
  hasReported,
  hasUnknownFiles,
  isCutOff,
  isUnreported,
  REPORT_MS,
  reportsDeadline,
  unreportedPods,
} from './sidecar-reports.ts';
export { findSpare, listSpares, mustRunAlone } from './spare.ts';
export {
  awaitsApp,
  describeWait,
  isYetToBeReady,
  sayStartingApps,
  startingUntil,
} from './starting.ts';
export {
  ACK_GRACE_MS,
  ackDeadline,
  areAllPodsDown,
  byName,
  byOwner,
  countReady,
  isInWaves,
  isLate,
  isSince,
  isStarted,
  RELEASE_STARTUP_MS,
  reloadsInPlace,
  servingDetached,
  startDeadlines,
  startedPods,
  timeoutMs,
  withUnaffectedPods,
} from './state.ts';
export { findAwaitedSuccessors } from './successors.ts';
export {
  missedItsPin,
  PIN_RETRY_MS,
  readsAllOf,
  type Unpinned,
  unpinnedSince,
} from './unpinned.ts';
export { type Edit, judgePod, judgeUnread, type PodVerdict } from './verdict.ts';
