/** May the rollout move forward now? */

export { sayAwaitingArgo } from './argo-holds.ts';
export { findTooFastSources, isLongBacklog, trackBacklog } from './backlog.ts';
export { type Burst, burstOf } from './bursts.ts';
export { choosePreflight, isOnlyRestarted } from './choose-preflight.ts';
export { blocksOnlyTheEdit } from './fault-holds.ts';
export { awaitsApproval, listAnswers, replacesPodsFor } from './fleet-holds.ts';
export { createFleetJudge, isCounted } from './fleet-limit.ts';
export {
  currentHold,
  currentStop,
  holdBeforeStart,
  listHolds,
  listStartHolds,
  stopsLoginRetries,
} from './holds.ts';
export { keepWaiting, stopsDeadline } from './keep-waiting.ts';
export { mayLeaveNow } from './leaving.ts';
export { awaitsFinish } from './next-revision.ts';
export { currentNoRoom, keepsOnlyPod, noRoomTimes, recordNoRoom } from './no-room.ts';
export { holdForPair } from './pacing.ts';
export { sayPaused } from './paused-workloads.ts';
export {
  claimsTurn,
  isStoppable,
  needsTurn,
  type OtherPolicy,
  stopsOthers,
  whoseTurn,
} from './turns.ts';
