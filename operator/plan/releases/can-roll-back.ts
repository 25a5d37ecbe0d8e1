/**
 * Decides whether a failed rollout is rolled back. If not, its pods stay, as they would without us.
 * A rollout cannot roll back:
 * - from a restart, which does not change the target.
 * - to a certificate that has expired, or to a Secret's value that was revoked.
 * - to a pod spec that is gone, while only the new one serves.
 * - if the rollback would make a failed release look successful to Helm.
 * - from most rollouts without waves: see `NO_WAVES`.
 * - to a stable target that was already crashing, if the last serving pods would reload it.
 *
 * Even if it can, weak evidence does not justify a risky rollback: see `isReportOnly`.
 */

import type { Failure, NoWaves, TargetPod } from '../../../lib/model/situation.ts';
import {
  currentRestart,
  digestSpecs,
  hasExpiredCertificate,
  hasRevokedSecret,
  isActive,
  type Release,
  type Snapshot,
} from '../state/index.ts';
import { isFailing, isServing, isStarted, runsStable, wasUnhealthyBefore } from '../pods/index.ts';
import { NO_WAVES } from './no-waves.ts';

/** After this failure, the rollout waits for its pods to recover on the candidate. */
export function staysOnCandidateAfter(snapshot: Snapshot, failure: Failure | null): boolean {
  return failure?.reason === 'WorseThanBefore' ? isReportOnly(snapshot) : !canRollBack(snapshot);
}

/**
 * Whether the failure `WorseThanBefore` is only reported, and not rolled back. It compares pods
 * with their own past (see judge/before-and-after.ts), which is weak evidence.
 */
export function isReportOnly(snapshot: Snapshot): boolean {
  return !canRollBack(snapshot) || isRollbackRisky(snapshot);
}

export function canRollBack(snapshot: Snapshot): boolean {
  return canRestoreStable(snapshot) && !wouldCrashAllPods(snapshot);
}

/** Whether the pods can get the stable target again, however well it works now. */
export function canRestoreStable(snapshot: Snapshot): boolean {
  const { rollout, releases } = snapshot;
  if (currentRestart(rollout) !== null) return false;
  if (hasExpiredCertificate(snapshot, snapshot.stable)) return false;
  if (hasRevokedSecret(snapshot, snapshot.stable)) return false;
  if (isOldSpecLost(snapshot) && servesOnlyOnNewSpec(snapshot)) return false;
  const open = releases.filter(({ stage }) => stage === 'open');
  if (open.some((release) => wouldMisleadHelm(snapshot, release))) return false;
  return allowsRollback(rollout.noWaves) && open.every((it) => canReleaseGoBack(snapshot, it));
}

/**
 * The rollout changes both content and pod spec, and Kubernetes can no longer create pods of the
 * stable spec. A rollback could only put the old content into the new spec, which nobody has asked
 * for. Always false with several workloads, because they share one digest of their specs.
 */
export function isOldSpecLost({
  state: { stable },
  rollout,
  workloads,
  releases,
}: Snapshot): boolean {
  if (!isActive(rollout) || stable?.specs === undefined || workloads.length !== 1) return false;
  const { revision, specs = stable.specs } = rollout.candidate;
  const changesBoth = revision !== stable.revision && specs !== stable.specs;
  // `from` is the new template itself if Kubernetes has deleted the old one.
  const hasOldTemplate = releases.some(
    ({ driver, from, template }) => driver.keepsOldTemplate && from !== template,
  );
  const hasStableSpecAgain = digestSpecs(workloads) === stable.specs;
  return changesBoth && !hasOldTemplate && !hasStableSpecAgain;
}

/** All serving pods have the newest template, so trying the old content would risk them all. */
function servesOnlyOnNewSpec({ pods, workloads: [owner] }: Snapshot): boolean {
  const servesOnOldSpec = (pod: TargetPod) =>
    isServing(pod) && pod.template !== owner?.templates[0]?.name;
  return pods.some(isServing) && !pods.some(servesOnOldSpec);
}

/**
 * A StatefulSet or DaemonSet keeps its new template in a rollback. Its only pod would become Ready
 * on that template with the old config, and Helm would report success for a failed release. A
 * generated policy must not cause that.
 */
function wouldMisleadHelm({ isGenerated }: Snapshot, { driver, owner }: Release): boolean {
  return isGenerated === true && !driver.keepsOldTemplate && owner.wanted === 1;
}

/**
 * Recreate goes back only to the same pod spec, because a new version may have changed the data.
 * So does a release that was made at zero replicas, such as an edit with a new checksum.
 */
function canReleaseGoBack({ rollout }: Snapshot, { noWaves, isSameSpec }: Release): boolean {
  const wasMadeAtZero = noWaves === 'NoPods' && isActive(rollout) && rollout.isAtZero;
  return noWaves === 'Recreate' || wasMadeAtZero ? isSameSpec : allowsRollback(noWaves);
}

/** Null stands for the usual waves, which always allow a rollback. */
function allowsRollback(noWaves: NoWaves | null): boolean {
  return noWaves === null || NO_WAVES[noWaves].goesBack;
}

/**
 * Pods that reload all go back at once. That would stop the last ones that serve, if stable was
 * crashing before the rollout and still is. A pod that is replaced waits for its budget instead.
 */
function wouldCrashAllPods(snapshot: Snapshot): boolean {
  const { driver, pods, rollout } = snapshot;
  if (driver.replacesPods || !pods.some(isServing)) return false;
  const isOnStable = (pod: TargetPod) => isStarted(pod) && runsStable(pod, snapshot);
  if (pods.some((pod) => isOnStable(pod) && isServing(pod))) return false;
  // A disconnected or still failing pod may have a problem of its own, so it is no evidence.
  return pods
    .filter(isOnStable)
    .filter(({ link, isStillFailing }) => link.kind === 'connected' && !isStillFailing)
    .some((pod) => isFailing(pod, snapshot) && wasUnhealthyBefore(pod, rollout.startedAt ?? 0));
}

/** A rollback would do a harmful restart, stop an only pod, or start an old image. */
function isRollbackRisky({ driver, releases, workloads, harm }: Snapshot): boolean {
  const open = releases.filter(({ stage }) => stage === 'open');
  const replacesPods = driver.replacesPods || open.length > 0;
  // Without a surge, the only pod stops before its successor starts. In a release, the controller
  // may also stop it first if `maxUnavailable` allows that.
  const stopsOnlyPod =
    workloads.some(({ wanted, surge }) => wanted === 1 && surge === 0) ||
    open.some(({ owner }) => owner.wanted === 1 && owner.unavailable > 0);
  // The new image may have migrated the data.
  const startsOldImage = open.some(({ template, from }) => template.images !== from.images);
  const isRestartHarmful = harm !== undefined;
  return replacesPods && (isRestartHarmful || stopsOnlyPod || startsOldImage);
}
