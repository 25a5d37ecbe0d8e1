/** Which content and templates do the user's objects ask for? */

export { acceptPassedTemplates, followServingSpecs, recordAsPassed } from './accept-templates.ts';
export { awaitsPromotion, isEditOfArgoRelease, takesEdit } from './argo-releases.ts';
export {
  awaitsScaleUp,
  awaitsTurn,
  findFailureAtZero,
  isScaledToZero,
  isTriedOnFirstPods,
  passesAtZero,
  renewsCandidate,
  staysAtZero,
} from './at-zero.ts';
export {
  canRestoreStable,
  canRollBack,
  isOldSpecLost,
  isOneWay,
  isReportOnly,
  NO_WAVES,
  staysOnCandidateAfter,
} from './can-roll-back.ts';
export {
  type ContentParts,
  chooseNextContent,
  overridesChoice,
  type RenewalTraits,
  separatesRenewals,
} from './choose-content.ts';
export { findFencedTemplates, findUntriedTemplates } from './fenced-templates.ts';
export { findReleases } from './find-releases.ts';
export { isFromRolloutRestart } from './needs-rollout.ts';
export { hasLeftOldImages, markOldImagesGone, sayNoRollback } from './new-images.ts';
export { hasNeverServed, isEmptyDeployment } from './nothing-to-protect.ts';
export { awaitsEditUntil, awaitsTemplateUntil, isAwaitingEdit, pairingTimes } from './pairing.ts';
export {
  hasUnpassedTemplate,
  isReleased,
  listCanaryTemplates,
  listUnpassedTemplates,
  MAX_RELEASES,
  recordOpened,
  recordsOfRollout,
} from './release-records.ts';
export { withReleaseRole } from './release-roles.ts';
export {
  blockingReleases,
  hasOlderPods,
  hasTemplateFailed,
  hasTwoTemplates,
  hasUnpassedRelease,
  hasUntriedTemplate,
  isUnbounded,
  openReleases,
  unpassedReleases,
  waitingReleases,
} from './release-stages.ts';
export {
  doRenewalsNeedApproval,
  hasRenewedSource,
  isEditHidden,
  isNeededNow,
  isRenewal,
  joinsRunningRenewal,
  nextRenewalAt,
  rollsOutWith,
  waitsForEdit,
} from './renewals.ts';
export { acceptRepeat, findRepeat, markWithdrawn } from './repeats.ts';
export { chooseSecretsAlone, listSecretChanges } from './secrets-alone.ts';
