/**
 * The rules that must hold throughout a `make suite NAME=twin` story. Each sample has the protected
 * workload (`ours`), its unprotected twin (`plain`), the user's latest commit (`git`), and the
 * history from facts.ts. A rule fails if it is broken continuously for longer than its tolerance.
 */

import { CALLER, isBad, isGood, isMismatch } from '../story/commits.ts';
import { asksForRestarts, maxSurge, maxUnavailable, mustKeepItsPods } from '../story/shape.ts';
import { type Action, changesTemplate, hasChange } from '../story/story.ts';
import { followsGit, isAfterUndo, isRefused, type Sample } from './facts.ts';
import { countWithData, isRevocation, listRedRuns } from './harms.ts';
import { type PodView, readyPods, type View } from './view.ts';

/** `rule` is a name as in `breaks` of test/known-failures.ts. */
export type Fault = { readonly rule: string; readonly message: string };

type Rule = Fault & {
  /** The twins do not move in step, so a rule may be broken for this long. */
  readonly toleranceSeconds: number;
  /** Kubernetes itself waits for `minReadySeconds` here, so they add to the tolerance. */
  readonly addsMinReady?: true;
  /** The samples that the rule is about. The default is all. */
  readonly applies?: (sample: Sample) => boolean;
  /** A documented limit switches the rule off. */
  readonly isExcused?: (sample: Sample) => boolean;
  /** In a whole run, at least this percentage of the rule's samples must have no excuse. */
  readonly floor: number;
  readonly isBroken: (sample: Sample) => boolean;
};

/** These reasons say that the app may not have read the edit. */
const DISCLAIMERS = [
  'ReadsLive',
  'SidecarMissing',
  'AwaitingNextStart',
  'Unconfirmed',
  'RestartNeeded',
];

/** The exit codes of `kubectl reload wait` for pods that may lack the edit, and that do lack it. */
const UNFINISHED_EXIT_CODES = [3, 8];

export const RULES: readonly Rule[] = [
  {
    rule: 'capacity',
    message: 'fewer pods are Ready than in the twin, and than the strategy allows',
    toleranceSeconds: 12,
    floor: 100,
    isBroken: isBelowStrategy,
  },
  {
    rule: 'capacity',
    message: 'fewer pods are Ready than in the twin',
    toleranceSeconds: 90,
    floor: 100,
    isBroken: ({ ours, plain }) => countReady(ours) < Math.min(countReady(plain), ours.replicas),
  },
  {
    rule: 'capacity',
    message: 'more pods were taken away than the strategy allows',
    toleranceSeconds: 1,
    isExcused: ({ wasFull }) => !wasFull,
    floor: 60,
    isBroken: isBelowStrategy,
  },
  {
    rule: 'surge',
    message: 'more pods are detached than the strategy replaces at once',
    toleranceSeconds: 10,
    applies: ({ git }) => git.kind === 'Deployment',
    floor: 100,
    isBroken: hasTooManyDetached,
  },
  {
    rule: 'blast',
    message: 'several pods have bad config',
    toleranceSeconds: 1,
    applies: hasBadConfig,
    isExcused: ({ limit }) => limit !== null,
    floor: 35,
    isBroken: ({ ours }) => countBad(ours.pods) > 1,
  },
  {
    rule: 'blast',
    message: 'a bad edit is on pods of both workloads',
    toleranceSeconds: 1,
    applies: (sample) => sample.others.length > 0 && hasBadConfig(sample) && !sample.hasNewTemplate,
    isExcused: ({ limit }) => limit !== null,
    floor: 35,
    isBroken: ({ ours, others, git }) =>
      isBad(git.value) &&
      [ours, ...others].every(({ pods }) => pods.some(({ value }) => value === git.value)),
  },
  {
    rule: 'blast',
    message: 'bare edits took the last good pod while the webhook was away',
    toleranceSeconds: 1,
    applies: ({ isWebhookAway, isOperatorAway, limit, git, actions }) =>
      isWebhookAway &&
      !isOperatorAway &&
      limit === 'outage' &&
      git.replicas > 1 &&
      actions.every((it) => it.verb === 'apply' && !changesTemplate(it)),
    floor: 100,
    isBroken: ({ ours }) => countBad(ours.pods) === ours.pods.length,
  },
  {
    rule: 'rollback',
    message: 'a pod keeps serving bad config',
    toleranceSeconds: 60,
    applies: hasBadConfig,
    isExcused: (sample) =>
      sample.limit !== null || cannotAct(sample) || sample.isBadConfigKept || awaitsRoom(sample),
    floor: 30,
    isBroken: ({ ours }) => countBad(readyPods(ours)) > 0,
  },
  {
    rule: 'repeat',
    message: 'a refused change that is applied again gets no canary',
    toleranceSeconds: 20,
    applies: ({ actions, repeats }) =>
      repeats === 1 && actions.length === 1 && actions.every((it) => hasChange(it, 'again')),
    isExcused: (sample) =>
      sample.limit !== null || mayBeBlocked(sample) || mustKeepItsPods(sample.git),
    floor: 35,
    isBroken: ({ hadCanary }) => !hadCanary,
  },
  {
    rule: 'pause',
    message: 'a pod of a paused Deployment was replaced',
    toleranceSeconds: 0,
    applies: ({ pausedPods }) => pausedPods.length > 0,
    floor: 100,
    isBroken: ({ ours, pausedPods }) =>
      pausedPods.some((uid) => !ours.pods.some((pod) => pod.uid === uid && !pod.isDetached)),
  },
  {
    rule: 'undo',
    message: 'kubectl rollout undo brought back older config',
    toleranceSeconds: 1,
    applies: (sample) => isAfterUndo(sample) && sample.actions.length === 1,
    floor: 100,
    isBroken: ({ ours, git }) =>
      ours.pods.some(({ value }) => value !== '?' && value !== git.value),
  },
  {
    rule: 'undo',
    message: 'kubectl rollout undo to a stable image is held',
    toleranceSeconds: 20,
    addsMinReady: true,
    applies: isAfterUndo,
    isExcused: mayBeBlocked,
    floor: 35,
    isBroken: ({ ours, plain, stableImages }) =>
      plain.isRolledOut &&
      images(plain.pods).isSubsetOf(stableImages) &&
      !images(ours.pods).isSubsetOf(images(plain.pods)),
  },
  {
    rule: 'zero',
    message: 'pods run after a scale to zero',
    toleranceSeconds: 15,
    applies: ({ git }) => git.replicas === 0,
    isExcused: cannotRemoveDetached,
    floor: 70,
    isBroken: ({ ours, plain }) => ours.pods.length > plain.pods.length,
  },
  {
    rule: 'revival',
    message: 'an old image runs after a scale from zero',
    toleranceSeconds: 0,
    applies: ({ imagesSinceZero }) => imagesSinceZero !== null,
    floor: 100,
    isBroken: ({ ours, plain, imagesSinceZero }) =>
      !readyImages(ours).isSubsetOf(images(plain.pods).union(imagesSinceZero ?? new Set())),
  },
  {
    rule: 'inheritance',
    message: 'a new workload starts on the config of a deleted one',
    toleranceSeconds: 1,
    applies: ({ podsOfDeleted, git }) => podsOfDeleted !== null && isGood(git),
    isExcused: (sample) => isRefused(sample, 'status', 'copies') || sharesPolicy(sample),
    floor: 60,
    isBroken: inheritsConfig,
  },
  {
    rule: 'overlap',
    message: 'the strategy Recreate runs two images',
    toleranceSeconds: 1,
    applies: ({ git }) => git.strategy === 'Recreate',
    floor: 100,
    isBroken: ({ ours, plain }) => readyImages(ours).size > Math.max(1, readyImages(plain).size),
  },
  {
    rule: 'twice',
    message: 'one replica runs twice, and its twin does not',
    toleranceSeconds: 8,
    addsMinReady: true,
    // An autoscaler shows that the app can run twice.
    applies: ({ git }) => git.replicas === 1 && git.hpa === 0,
    // A pause keeps any overlap in place. So does a refusal of the write that would end it.
    isExcused: (sample) =>
      sample.isPaused || cannotRemoveDetached(sample) || isRefused(sample, 'status', 'sets'),
    floor: 80,
    isBroken: ({ ours, plain }) => countReady(ours) > Math.max(1, countReady(plain)),
  },
  {
    rule: 'restart',
    message: 'a bare edit stopped a pod that cannot be replaced without harm',
    toleranceSeconds: 0,
    applies: ({ podsToKeep }) => podsToKeep.length > 0,
    floor: 100,
    isBroken: ({ ours, podsToKeep }) =>
      podsToKeep.some((uid) => !ours.pods.some((pod) => pod.uid === uid)),
  },
  {
    rule: 'restart',
    message: 'a good release replaced a pod of a StatefulSet with an identical one',
    toleranceSeconds: 0,
    applies: ({ git, actions, restedOn }) =>
      git.kind === 'StatefulSet' &&
      isGood(git) &&
      actions.length === 1 &&
      git.image !== restedOn.image,
    floor: 100,
    isBroken: ({ ours, podsBefore, restedOn }) =>
      ours.pods
        .filter(({ uid }) => !podsBefore.includes(uid))
        .some(({ image, value }) => image === restedOn.image && value === restedOn.value),
  },
  {
    rule: 'mismatch',
    message: 'a new image stays on older config',
    toleranceSeconds: 20,
    floor: 100,
    isBroken: ({ ours, plain }) => ours.pods.some(isMismatch) && !plain.pods.some(isMismatch),
  },
  {
    rule: 'status',
    message: 'the policy is Ready while a pod has other config',
    toleranceSeconds: 10,
    applies: ({ ours }) => ours.policy?.isReady === true,
    isExcused: (sample) => !followsGit(sample) || isStatusStale(sample) || hasDisclaimer(sample),
    floor: 40,
    isBroken: ({ ours, git }) => readyPods(ours).some(({ value }) => value !== git.value),
  },
  {
    rule: 'status',
    message: 'the policy says Protected while a pod reads its ConfigMap directly',
    toleranceSeconds: 10,
    applies: ({ ours, git }) => ours.policy?.isProtected === true && git.reads !== 'nothing',
    isExcused: isStatusStale,
    floor: 60,
    isBroken: ({ ours }) => ours.pods.some(({ isManaged }) => !isManaged),
  },
  {
    rule: 'verdict',
    message: 'wait has succeeded while a serving pod has other config',
    toleranceSeconds: 2,
    applies: (sample) => sample.waitExitCode === 0 && followsGit(sample),
    floor: 100,
    isBroken: ({ ours, git }) =>
      readyPods(ours).some(({ value }) => value !== '?' && value !== git.value),
  },
  {
    rule: 'auto',
    message: 'wait exits with 3 or 8, although Auto may replace the pods',
    toleranceSeconds: 0,
    applies: hasVerdictOnAuto,
    floor: 100,
    isBroken: ({ waitExitCode }) => UNFINISHED_EXIT_CODES.includes(waitExitCode ?? 0),
  },
  {
    rule: 'auto',
    message: 'wait does not succeed for a good commit with Auto',
    toleranceSeconds: 0,
    applies: (sample) => hasVerdictOnAuto(sample) && isGood(sample.git),
    isExcused: (sample) =>
      sample.hadGap || !followsGit(sample) || mayBeBlocked(sample) || sample.git.pdb !== 'none',
    floor: 80,
    isBroken: ({ waitExitCode }) => waitExitCode !== 0,
  },
  {
    rule: 'auto',
    message: 'a good edit has replaced several pods of an app that reloads',
    toleranceSeconds: 0,
    applies: isReloadedByAuto,
    floor: 100,
    isBroken: ({ ours, podsBefore }) =>
      podsBefore.filter((uid) => !ours.pods.some((pod) => pod.uid === uid)).length > 1,
  },
  {
    rule: 'data',
    message: 'fewer pods have kept their data than in the twin',
    toleranceSeconds: 5,
    applies: ({ podsWithData, git }) =>
      podsWithData.length > 0 && git.kind === 'StatefulSet' && !asksForRestarts(git),
    floor: 100,
    isBroken: (sample) => countWithData(sample.ours, sample) < countWithData(sample.plain, sample),
  },
  {
    rule: 'login',
    message: 'a revocation was undone: a new pod accepts the login',
    toleranceSeconds: 1,
    // A pod that the story itself adds or replaces gets stable while the revocation is being tried.
    applies: ({ git, actions }) =>
      !git.users.includes(CALLER) && actions.length === 1 && actions.every(isRevocation),
    floor: 100,
    isBroken: ({ ours, podsBefore }) =>
      ours.pods.some(({ uid, login }) => login === 'accepted' && !podsBefore.includes(uid)),
  },
  {
    rule: 'migration',
    message: 'an older image starts on migrated data',
    toleranceSeconds: 0,
    applies: ({ outdatedImages }) => outdatedImages.size > 0,
    floor: 100,
    isBroken: ({ ours, outdatedImages }) => !images(ours.pods).isDisjointFrom(outdatedImages),
  },
  {
    rule: 'pipeline',
    message: 'a pipeline is green, and red in the twin',
    toleranceSeconds: 0,
    applies: (sample) => listRedRuns(sample).first.length > 0,
    floor: 100,
    isBroken: (sample) => listRedRuns(sample).first.some(({ isOursGreen }) => isOursGreen),
  },
  {
    rule: 'rerun',
    message: 'a pipeline that runs again is green, and still red in the twin',
    toleranceSeconds: 0,
    applies: (sample) => listRedRuns(sample).repeated.length > 0,
    floor: 100,
    isBroken: (sample) => listRedRuns(sample).repeated.some(({ isOursGreen }) => isOursGreen),
  },
];

export function judgeSamples(samples: readonly Sample[]): readonly Fault[] {
  return RULES.flatMap(({ rule, message, toleranceSeconds, addsMinReady, ...tests }) => {
    const isArmed = (it: Sample) => (tests.applies?.(it) ?? true) && !tests.isExcused?.(it);
    const breach = findLongestBreach(samples, (it) => isArmed(it) && tests.isBroken(it));
    if (breach === null) return [];
    const { first, seconds } = breach;
    const allowed = toleranceSeconds + (addsMinReady ? first.git.minReady : 0);
    if (seconds <= allowed) return [];
    return { rule, message: `${message}, for ${seconds.toFixed()} s from ${first.at.toFixed()} s` };
  });
}

function findLongestBreach(samples: readonly Sample[], isBroken: Rule['isBroken']) {
  let longest: { first: Sample; seconds: number } | null = null;
  let first: Sample | null = null;
  for (const sample of samples) {
    if (!isBroken(sample)) {
      first = null;
      continue;
    }
    first ??= sample;
    const seconds = sample.at - first.at;
    if (longest === null || seconds > longest.seconds) longest = { first, seconds };
  }
  return longest;
}

function isBelowStrategy({ ours, plain, git, unevenRemovals }: Sample): boolean {
  const replicas = Math.min(git.replicas, ours.replicas);
  const floor = replicas - maxUnavailable({ ...git, replicas });
  return countReady(ours) + unevenRemovals < Math.min(countReady(plain), floor);
}

function hasTooManyDetached({ ours, git, mostReplicas }: Sample): boolean {
  const shape = { ...git, replicas: mostReplicas };
  const detached = ours.pods.filter(({ isDetached }) => isDetached);
  return detached.length > maxSurge(shape) + maxUnavailable(shape);
}

/** No controller deletes a detached pod, so it stays while we may not remove it. */
function cannotRemoveDetached(sample: Sample): boolean {
  const hasDetached = sample.ours.pods.some(({ isDetached }) => isDetached);
  return hasDetached && isRefused(sample, 'deletes', 'evictions');
}

function hasBadConfig({ git, ours }: Sample): boolean {
  return isBad(git.value) || countBad(ours.pods) > 0;
}

/** Whether the cluster or the workload may keep pods from being replaced. */
function mayBeBlocked(sample: Sample): boolean {
  const { git, isPaused } = sample;
  return git.quota > 0 || git.strategy === 'OnDelete' || isPaused || cannotAct(sample);
}

function cannotAct({ refusal, isOperatorAway, isWebhookAway }: Sample): boolean {
  return refusal !== null || isOperatorAway || isWebhookAway;
}

/** The rule `capacity` forbids taking the bad pod away. So the status has to name it. */
export function awaitsRoom({ git, ours }: Sample): boolean {
  const isFull =
    git.quota > 0 && ours.pods.length >= git.quota && ours.pods.length <= ours.replicas;
  const isNamed = ({ name, value }: PodView) =>
    isBad(value) && ours.policy?.message.includes(`${name} still serves`);
  return isFull && maxUnavailable(git) === 0 && ours.pods.some(isNamed);
}

function hasVerdictOnAuto({ git, waitExitCode }: Sample): boolean {
  return git.auto > 0 && waitExitCode !== null && !mustKeepItsPods(git);
}

/** Promise I33. The only action since the workload was at rest is a good bare edit. */
function isReloadedByAuto({ git, actions, hadGap }: Sample): boolean {
  if (git.auto === 0 || git.watches === 0 || !isGood(git) || hadGap) return false;
  const isBareEdit = (it: Action) => it.verb === 'apply' && !changesTemplate(it);
  return actions.length === 1 && actions.every(isBareEdit);
}

function sharesPolicy({ git }: Sample): boolean {
  return git.workloads > 1 && git.policy !== 'generated';
}

function inheritsConfig({ ours, git, podsOfDeleted }: Sample): boolean {
  const newPods = ours.pods.filter(({ uid }) => !podsOfDeleted?.includes(uid));
  return newPods.some(({ value }) => value !== '?' && value !== git.value);
}

function isStatusStale(sample: Sample): boolean {
  return sample.isOperatorAway || isRefused(sample, 'status');
}

function hasDisclaimer({ ours, git }: Sample): boolean {
  // An autoscaler takes its time to follow Git.
  const shape = { ...git, replicas: ours.replicas };
  return mustKeepItsPods(shape) && DISCLAIMERS.includes(ours.policy?.reason ?? '');
}

function countReady(view: View): number {
  return readyPods(view).length;
}

function countBad(pods: readonly PodView[]): number {
  return pods.filter(({ value }) => isBad(value)).length;
}

function images(pods: readonly PodView[]): ReadonlySet<string> {
  return new Set(pods.map(({ image }) => image));
}

function readyImages(view: View): ReadonlySet<string> {
  return images(readyPods(view));
}
