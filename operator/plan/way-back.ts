/**
 * Decides whether a failed rollout is rolled back. If not, its pods stay, as they would without us.
 * There is no way back:
 * - from a restart, which does not change the target.
 * - to a certificate that has expired.
 * - to a pod spec that is gone, while only the new one serves.
 * - if the rollback would make a failed release look successful to Helm.
 * - from most rollouts without waves: see `NO_WAVES`.
 * - to a stable target that was already crashing, if the last serving pods would reload it.
 *
 * Even with a way back, weak evidence does not justify a risky rollback: see `isReportOnly`.
 */

import type { Failure, NoWaves, TargetPod } from '../../lib/model/situation.ts';
import { currentRestart } from './causes.ts';
import { wasUnhealthyBefore } from './pods/evidence.ts';
import { isFailing, isServing } from './pods/pod-health.ts';
import { runsStable } from './pods/pod-revision.ts';
import { startedPods } from './pods/state.ts';
import { isActive } from './rollout.ts';
import { hasExpiredCertificate, type Release, type Snapshot } from './snapshot.ts';
import { digestSpecs } from './targets.ts';

/**
 * Why a rollout, or the release of one workload, has no waves: they could only hurt. All pods then
 * move at the workload's own pace. `goesBack`: a failure is rolled back. Otherwise the pods stay,
 * as they would without us.
 */
export const NO_WAVES = {
  GoingBack: { goesBack: false, words: 'it was stable before' },
  NeverReady: { goesBack: false, words: 'no pod has ever been Ready' },
  Together: { goesBack: true, words: 'a source has together: true' },
  Unhealthy: { goesBack: false, words: 'most pods were already unhealthy' },
  NoPods: { goesBack: false, words: 'it had no pods' },
  Recreate: { goesBack: false, words: 'its strategy is Recreate' },
  NodeSurge: { goesBack: true, words: 'it is a DaemonSet with maxSurge' },
  Driven: { goesBack: false, words: 'Flagger or Kruise drives it' },
  Unbounded: { goesBack: false, words: 'this policy leaves its templates to Kubernetes' },
} as const satisfies Record<NoWaves, object>;

/** After this failure, the rollout waits for its pods to recover on the candidate. */
export function staysOnCandidateAfter(snapshot: Snapshot, failure: Failure | null): boolean {
  return failure?.reason === 'WorseThanBefore' ? isReportOnly(snapshot) : !hasWayBack(snapshot);
}

/**
 * Whether the failure `WorseThanBefore` is only reported, and not rolled back. It compares pods
 * with their own past (see steps/before-and-after.ts), which is weak evidence.
 */
export function isReportOnly(snapshot: Snapshot): boolean {
  return !hasWayBack(snapshot) || isRollbackRisky(snapshot);
}

export function hasWayBack(snapshot: Snapshot): boolean {
  return canRestoreStable(snapshot) && !wouldCrashAllPods(snapshot);
}

/** Whether the pods can get the stable target again, however well it works now. */
export function canRestoreStable(snapshot: Snapshot): boolean {
  const { rollout, releases } = snapshot;
  if (currentRestart(rollout) !== null) return false;
  if (hasExpiredCertificate(snapshot, snapshot.stable)) return false;
  if (isOldSpecLost(snapshot) && servesOnlyOnNewSpec(snapshot)) return false;
  const open = releases.filter(({ stage }) => stage === 'open');
  if (open.some((release) => wouldLookFinished(snapshot, release))) return false;
  return goesBack(rollout.noWaves) && open.every(canReleaseGoBack);
}

/**
 * Kubernetes cannot make pods of the stable spec any more. A rollback could only try the old
 * content in the new spec, a pair that nobody has delivered. Known only for a policy with one
 * workload.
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
  const isUndone = digestSpecs(workloads) === stable.specs;
  return changesBoth && !hasOldTemplate && !isUndone;
}

/** Trying the old content would risk all the pods that still serve. */
function servesOnlyOnNewSpec({ pods, workloads: [owner] }: Snapshot): boolean {
  const servesOnOldSpec = (pod: TargetPod) =>
    isServing(pod) && pod.template !== owner?.templates[0]?.name;
  return pods.some(isServing) && !pods.some(servesOnOldSpec);
}

/**
 * The only pod of a StatefulSet or DaemonSet would become Ready on the new template, with the old
 * config. Helm would then report success for a release that has failed. A generated policy must
 * not cause that.
 */
function wouldLookFinished({ isGenerated }: Snapshot, { driver, owner }: Release): boolean {
  return isGenerated === true && !driver.keepsOldTemplate && owner.wanted === 1;
}

/**
 * Recreate goes back only to the same pod spec, because a new version may have changed the data.
 */
function canReleaseGoBack({ noWaves, isSameSpec }: Release): boolean {
  return noWaves === 'Recreate' ? isSameSpec : goesBack(noWaves);
}

function goesBack(noWaves: NoWaves | null): boolean {
  return noWaves === null || NO_WAVES[noWaves].goesBack;
}

/**
 * Pods that reload all go back at once. That would stop the last ones that serve, if stable was
 * crashing before the rollout and still is. A pod that is replaced waits for its budget instead.
 */
function wouldCrashAllPods(snapshot: Snapshot): boolean {
  const { driver, pods, rollout } = snapshot;
  if (driver.replacesPods || !pods.some(isServing)) return false;
  const onStable = startedPods(pods).filter((pod) => runsStable(pod, snapshot));
  if (onStable.some(isServing)) return false;
  // A pod that is away, or that the candidate has not cured, may have a problem of its own.
  return onStable
    .filter(({ link, isUncured }) => link.kind === 'connected' && !isUncured)
    .some((pod) => isFailing(pod, snapshot) && wasUnhealthyBefore(pod, rollout.startedAt ?? 0));
}

/** A rollback would do a harmful restart, stop an only pod, or start an old image. */
function isRollbackRisky({ driver, releases, workloads, harm }: Snapshot): boolean {
  const open = releases.filter(({ stage }) => stage === 'open');
  const replacesPods = driver.replacesPods || open.length > 0;
  // We use a surge if there is one. In a release, the controller also uses `maxUnavailable`.
  const stopsOnlyPod =
    workloads.some(({ wanted, surge }) => wanted === 1 && surge === 0) ||
    open.some(({ owner }) => owner.wanted === 1 && owner.unavailable > 0);
  // The new image may have migrated the data.
  const startsOldImage = open.some(({ template, from }) => template.images !== from.images);
  const isRestartHarmful = harm !== undefined;
  return replacesPods && (isRestartHarmful || stopsOnlyPod || startsOldImage);
}
