/**
 * The documented limits of the promise "bad config reaches one pod":
 * see docs/reference/release-cases.md.
 * A limit switches the promise off until the workload has recovered, which facts.ts decides.
 */

import { CONFIG_NAME, type Commit, isBad, isGood, isMismatch } from '../story/commits.ts';
import { canHaveWaves, maxUnavailable, mustKeepItsPods } from '../story/shape.ts';
import { type Action, hasChange, RECREATING, takesPods } from '../story/story.ts';
import type { Facts, Sample } from './facts.ts';
import { readyPods, type View } from './view.ts';

export type OnePodLimit =
  | 'outage'
  | 'refused write'
  | 'no label'
  | 'reads live'
  | 'no pods'
  | 'unhealthy'
  | 'strategy without waves'
  | 'no old template'
  | 'bad config was stable';

/** A new template waits this long for an edit, before its rollout is recorded. */
const PAIR_SECONDS = 3;
/** A part that has just become Ready needs this long to take up its work. */
const RETURN_SECONDS = 4;

/** The limit that a workload has from its start. */
export function findFirstLimit(git: Commit): OnePodLimit | null {
  if (!isGood(git)) return 'no pods';
  return hasNoPin(git) ? 'reads live' : null;
}

/** `sample` has the action's commit, and the pods from before the action. */
export function findLimit(action: Action, sample: Sample): OnePodLimit | null {
  const { git, ours, hasNewTemplate } = sample;
  if (action.verb === 'unlabel') return 'no label';
  if (hasNoPin(git)) return 'reads live';
  if (sample.isBadConfigKept) return 'no old template';
  if (!isBad(git.value) && !mayNameBadConfig(sample)) return null;

  const goesBack = mayNameBadConfig(sample) || hasChange(action, 'again');
  if (goesBack && sample.mayBadHaveBeenStable) return 'bad config was stable';
  if (RECREATING.includes(action.verb) || git.replicas === 0) return 'no pods';
  if (hasNewTemplate && !canHaveWaves(git)) return 'strategy without waves';
  if (isUnhealthy(action, sample)) return 'unhealthy';

  const makesPods = takesPods(action) || git.replicas > ours.pods.length;
  const isPodStarting = !sample.wasFull || readyPods(ours).length < git.replicas;
  if (mustKeepItsPods(git) && (makesPods || isPodStarting)) return 'reads live';
  return lacksOldTemplate(action, sample, makesPods) ? 'no old template' : null;
}

/**
 * Without the webhook, new pods get no pin. Without the operator, only templates lose their waves.
 */
export function findOutageLimit(sample: Sample): OnePodLimit | null {
  const { at, git, hasNewTemplate, operatorAwayAt, webhookAwayAt } = sample;
  if (!isBad(git.value) && !mayNameBadConfig(sample)) return null;
  if (hasUnrecordedTemplate(sample)) return 'refused write';
  const awayAt = hasNewTemplate ? Math.max(operatorAwayAt, webhookAwayAt) : webhookAwayAt;
  return at < awayAt + RETURN_SECONDS ? 'outage' : null;
}

/** A template may have come while reconciles fail. The operator then counts as away. */
export function hasUnrecordedTemplate({ refusal, hasNewTemplate, steppedAt }: Facts): boolean {
  if (refusal === null || !['status', 'sets', 'all'].includes(refusal.write)) return false;
  return hasNewTemplate && refusal.since < steppedAt + PAIR_SECONDS;
}

/** An undo can bring a template that names a bad ConfigMap, whatever Git has. */
function mayNameBadConfig({ isUndone, hadBadCommit, git }: Sample): boolean {
  return isUndone && hadBadCommit && git.configName !== CONFIG_NAME;
}

/** The workload has no config of ours to go back to. */
export function hasNoPin(git: Commit): boolean {
  // The files reach all pods untried, and the controller's next rolling update starts on them.
  const rollsOnFiles = git.reads === 'volume' && git.strategy !== 'OnDelete';
  return git.reads === 'nothing' || (mustKeepItsPods(git) && (git.replicas === 1 || rollsOnFiles));
}

/** A crashing image may take half of the pods down, or a change finds most pods down. */
function isUnhealthy({ changes }: Action, sample: Sample): boolean {
  const { git, ours, others, podsOfDeleted } = sample;
  const hasCrashingImage = [git, ...ours.pods].some((it) => isBad(it.image) || isMismatch(it));
  const keepsMostOldPods = git.kind === 'Deployment' && maxUnavailable(git) < git.replicas / 2;
  if (hasCrashingImage && !keepsMostOldPods) return true;
  // Just after a workload was created again, the pods of the deleted one may still be Ready.
  const areMostDown = (view: View) =>
    readyPods(view).filter(({ uid }) => !podsOfDeleted?.includes(uid)).length < git.replicas / 2;
  const ofPolicy = git.policy === 'generated' ? [ours] : [ours, ...others];
  return changes.length > 0 && ofPolicy.some(areMostDown);
}

/**
 * Whether pods may have no alternative to the bad config. A new image never gets older config, so
 * they would need the old image. Kubernetes cannot start that for a StatefulSet or DaemonSet, or
 * once the old ReplicaSet has been deleted.
 */
function lacksOldTemplate({ verb }: Action, sample: Sample, makesPods: boolean): boolean {
  const { git, ours, hasNewTemplate } = sample;
  if (verb === 'delete-old-sets') return hasNewTemplate;
  // A rollback of such an only pod would make Helm report success, so the label does none.
  const isOnlyPodOfSet = git.kind !== 'Deployment' && git.replicas === 1;
  if (hasNewTemplate && isOnlyPodOfSet && git.policy === 'generated') return true;
  const hasNewImage = ours.pods.some(({ image }) => image !== git.image);
  if (!hasNewImage) return false;
  if (git.kind === 'Deployment') return git.replicas === 1 && git.history === 0;
  return git.replicas === 1 || makesPods;
}
