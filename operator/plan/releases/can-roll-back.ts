/**
 * Decides whether a failed rollout is rolled back. If not, its pods stay, as they would without us.
 * There are three questions, and each builds on the one before:
 *
 * | Function           | Question                                                          |
 * | ------------------ | ----------------------------------------------------------------- |
 * | `canRestoreStable` | May the pods get the stable target again?                         |
 * | `canRollBack`      | And would some pod still serve afterwards?                        |
 * | `isReportOnly`     | Is the rollback impossible, or too risky to do on weak evidence?  |
 *
 * `staysOnCandidateAfter` picks the question that fits a failure.
 */

import type { Failure, NoWaves, TargetPod } from '../../../lib/model/situation.ts';
import { isFailing, isServing, stablePods, wasUnhealthyBefore } from '../pods/index.ts';
import {
  currentRestart,
  digestSpecs,
  hasExpiredCertificate,
  hasRevokedVersion,
  isActive,
  type Release,
  type Snapshot,
} from '../state/index.ts';
import { findKeptImages } from './new-images.ts';
import { openReleases } from './release-stages.ts';

/**
 * The reasons why a rollout, or the release of one workload, has no waves. All pods then move at
 * the workload's own pace. `goesBack` says whether a failure is rolled back. `words` gives the
 * reason in messages.
 */
export const NO_WAVES = {
  GoingBack: { goesBack: false, words: 'it was stable before' },
  NeverReady: { goesBack: false, words: 'no pod has ever been Ready' },
  Together: { goesBack: true, words: 'a source has together: true' },
  Unhealthy: { goesBack: false, words: 'most pods were already unhealthy' },
  NoPods: { goesBack: false, words: 'it had no pods' },
  Recreate: { goesBack: false, words: 'its strategy is Recreate' },
  NodeSurge: { goesBack: true, words: 'it is a DaemonSet with maxSurge' },
  UnknownStrategy: { goesBack: false, words: 'Fleet Reload does not know its update strategy' },
  Argo: { goesBack: false, words: 'Argo Rollouts paces and judges it' },
  Driven: { goesBack: false, words: 'Flagger or Kruise drives it' },
  Unbounded: { goesBack: false, words: 'this policy leaves its templates to Kubernetes' },
} as const satisfies Record<NoWaves, object>;

/** Whether the pods can get the stable target again, however well it works now. */
export function canRestoreStable(snapshot: Snapshot): boolean {
  const { rollout, stable, isGenerated } = snapshot;
  // A restart does not change the target, so there is nothing to restore.
  if (currentRestart(rollout) !== null) return false;
  if (hasExpiredCertificate(snapshot, stable)) return false;
  if (hasRevokedVersion(snapshot, stable)) return false;
  if (findKeptImages(snapshot).length > 0) return false;
  if (isOldSpecLost(snapshot) && servesOnlyOnNewSpec(snapshot)) return false;
  if (isOneWay(rollout.noWaves)) return false;
  // A StatefulSet or DaemonSet keeps its new template in a rollback. Its only pod would become
  // Ready on that template with the old config, and Helm would report success for a failed release.
  // A generated policy must not cause that.
  const wouldMisleadHelm = ({ keepsOldTemplate, owner }: Release) =>
    isGenerated && !keepsOldTemplate && owner.wanted === 1;
  return !openReleases(snapshot).some(
    (it) => isOneWayRelease(snapshot, it) || wouldMisleadHelm(it),
  );
}

export function canRollBack(snapshot: Snapshot): boolean {
  return canRestoreStable(snapshot) && !wouldCrashAllPods(snapshot);
}

/**
 * Whether the failure `WorseThanBefore` is only reported, and not rolled back. It compares pods
 * with their own past (see judge/before-and-after.ts), which is weak evidence.
 */
export function isReportOnly(snapshot: Snapshot): boolean {
  return !canRollBack(snapshot) || isRollbackRisky(snapshot);
}

/** After this failure, the rollout waits for its pods to recover on the candidate. */
export function staysOnCandidateAfter(snapshot: Snapshot, failure: Failure | null): boolean {
  return failure?.reason === 'WorseThanBefore' ? isReportOnly(snapshot) : !canRollBack(snapshot);
}

/**
 * The rollout changes both content and pod spec, and Kubernetes can no longer create pods of the
 * stable spec. A rollback could only put the old content into the new spec, which nobody has asked
 * for. Always false with several workloads, because they share one digest of their specs.
 */
export function isOldSpecLost({ state, rollout, workloads, releases }: Snapshot): boolean {
  const { stable } = state;
  if (!isActive(rollout) || stable?.specs === undefined || workloads.length !== 1) return false;
  const { revision, specs = stable.specs } = rollout.candidate;
  const changesBoth = revision !== stable.revision && specs !== stable.specs;
  // `from` is the new template itself if Kubernetes has deleted the old one.
  const hasOldTemplate = releases.some(
    ({ keepsOldTemplate, from, template }) => keepsOldTemplate && from !== template,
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
 * Stable was crashing before the rollout, and still is. A rollback would crash the last pods that
 * serve, because they reload in place. A pod that is replaced serves until its successor is Ready.
 */
function wouldCrashAllPods(snapshot: Snapshot): boolean {
  const { replacesPods, pods, rollout } = snapshot;
  if (replacesPods || !pods.some(isServing)) return false;
  const onStable = stablePods(snapshot);
  if (onStable.some(isServing)) return false;
  // A disconnected or still failing pod may have a problem of its own, so it is no evidence.
  return onStable
    .filter(({ link, isStillFailing }) => link.kind === 'connected' && !isStillFailing)
    .some((pod) => isFailing(pod, snapshot) && wasUnhealthyBefore(pod, rollout.startedAt ?? 0));
}

/** A rollback would do a harmful restart, stop an only pod, or start an old image. */
function isRollbackRisky(snapshot: Snapshot): boolean {
  const { replacesPods, workloads, harm } = snapshot;
  const open = openReleases(snapshot);
  const needsNewPods = replacesPods || open.length > 0;
  // Without a surge, the only pod stops before its successor starts. In a release, the controller
  // may also stop it first if `maxUnavailable` allows that.
  const stopsOnlyPod =
    workloads.some(({ wanted, surge }) => wanted === 1 && surge === 0) ||
    open.some(({ owner }) => owner.wanted === 1 && owner.unavailable > 0);
  // The new image may have migrated the data.
  const startsOldImage = open.some(({ template, from }) => template.images !== from.images);
  const isRestartHarmful = harm !== undefined;
  return needsNewPods && (isRestartHarmful || stopsOnlyPod || startsOldImage);
}

/** A one-way change is not rolled back. Null stands for the usual waves, which are. */
export function isOneWay(noWaves: NoWaves | null): boolean {
  return noWaves !== null && !NO_WAVES[noWaves].goesBack;
}

/**
 * Recreate goes back only to the same pod spec, because a new version may have changed the data.
 * So does a release that was made at zero replicas, such as an edit with a new checksum.
 */
function isOneWayRelease({ rollout }: Snapshot, { noWaves, isSameSpec }: Release): boolean {
  const wasMadeAtZero = noWaves === 'NoPods' && isActive(rollout) && rollout.isAtZero;
  if (noWaves === 'Recreate' || wasMadeAtZero) return !isSameSpec;
  return isOneWay(noWaves);
}
