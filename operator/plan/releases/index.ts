/** Which content and templates do the user's objects ask for? */

export { acceptPassedTemplates, recordAsPassed, followServingSpecs } from './accept-templates.ts';
export {
  awaitsScaleUp,
  awaitsTurn,
  isScaledToZero,
  isTriedOnFirstPods,
  passesAtZero,
  renewsCandidate,
  staysAtZero,
} from './at-zero.ts';
export { chooseContent, type ContentParts, keepsItsTurn } from './choose-content.ts';
export {
  blockingReleases,
  findReleases,
  hasTwoTemplates,
  isUnbounded,
  waitingReleases,
} from './find-releases.ts';
export {
  hasNeverServed,
  isEmptyDeployment,
} from './nothing-to-protect.ts';
export { awaitsEditUntil, awaitsTemplateUntil, isAwaitingEdit, pairingTimes } from './pairing.ts';
export { isReleased, MAX_RELEASES, recordOpened, recordsOfRollout } from './release-records.ts';
export { OTHER_REVISION, withReleaseRole } from './release-roles.ts';
export {
  isEditHidden,
  doRenewalsNeedApproval,
  hasRenewedSource,
  isNeededNow,
  isRenewal,
  joinsRunningRenewal,
  nextRenewalAt,
  rollsOutWith,
  waitsForEdit,
} from './renewals.ts';
export { acceptRepeat, findRepeat, markWithdrawn } from './repeats.ts';
export { countReady } from './stable-template.ts';
export {
  canRestoreStable,
  canRollBack,
  isOldSpecLost,
  isReportOnly,
  staysOnCandidateAfter,
} from './can-roll-back.ts';
export { isOneWay, NO_WAVES } from './no-waves.ts';
export { findHeldTemplates, findUntriedSpecs, startWithoutLeader } from './without-leader.ts';
export { awaitsPromotion, isEditOfArgoRelease, takesEdit } from './argo-releases.ts';
export { judgeOldSecret, type OldSecret } from './revocation.ts';
