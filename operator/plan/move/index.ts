/** Which pods are reloaded, replaced or scaled now? */

export { assignRevisions } from './assign.ts';
export { rollingOwners } from './busy-workloads.ts';
export { addsSidecarsNow, mayChangeDriver, replacesForAuto, replacesNow } from './choose-driver.ts';
export { endDetachedPods } from './detached.ts';
export { fateOfDetached } from './detached-without-policy.ts';
export { NO_EXEMPTIONS, planExemptions } from './exemptions.ts';
export {
  findOwnersAwaitingPods,
  findShielded,
  judgeDeletions,
  whyUnwanted,
} from './judge-deletions.ts';
export { findLostNodeFailure, NOTICE_MS, sayLostPods } from './lost.ts';
export { nextInReleases } from './release.ts';
export { assignToSidecars, sidecarTimes } from './reload.ts';
export {
  findRollbackBlockers,
  isMidReload,
  returnsAtOnce,
  settleDeadlines,
  whyReloadsWait,
} from './reload-budget.ts';
export { planRestarts, replacementTimes } from './replace.ts';
export { findOnRefusedContent } from './replace-unpinned.ts';
export { scalingTimes, sizeSets } from './scale.ts';
export { podsThatSkipStable } from './skip-stable.ts';
export { findObstacles, whyReplacementsWait } from './stuck.ts';
export { hasNoRoom } from './surplus.ts';
export { replaceTrialPod } from './trial-pod.ts';
