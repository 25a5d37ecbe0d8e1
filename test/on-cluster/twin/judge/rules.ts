/**
 * The rules that must hold throughout a `make suite NAME=twin` story. Each sample has the protected workload
 * (`ours`), its unprotected twin (`plain`), the user's latest commit (`git`), and the history from
 * facts.ts. A rule fails if it is broken continuously for longer than its tolerance.
 */

import { isBad, isGood, isMismatch } from '../story/commits.ts';
import { maxUnavailable, mustKeepItsPods } from '../story/shape.ts';
import type { Sample } from './facts.ts';
import { type PodView, readyPods, type View } from './view.ts';

/** `rule` is a name as in `breaks` of test/known-failures.ts. */
export type Fault = { readonly rule: string; readonly message: string };

type Rule = Fault & {
  /** The twins do not move in step, so a rule may be broken for this long. */
  readonly toleranceSeconds: number;
  /** Kubernetes itself waits for `minReadySeconds` here, so they add to the tolerance. */
  readonly addsMinReady?: true;
  readonly isBroken: (sample: Sample) => boolean;
};

/** These reasons say that the app may not have read the edit. */
const DISCLAIMERS = ['ReadsLive', 'SidecarMissing', 'AwaitingNextStart', 'Delivered'];

const RULES: readonly Rule[] = [
  {
    rule: 'capacity',
    message: 'fewer pods are Ready than in the twin, and than the strategy allows',
    toleranceSeconds: 12,
    isBroken: isBelowStrategy,
  },
  {
    rule: 'capacity',
    message: 'fewer pods are Ready than in the twin',
    toleranceSeconds: 90,
    isBroken: ({ ours, plain }) => countReady(ours) < Math.min(countReady(plain), ours.replicas),
  },
  {
    rule: 'capacity',
    message: 'more pods were taken away than the strategy allows',
    toleranceSeconds: 1,
    isBroken: (sample) => sample.wasFull && isBelowStrategy(sample),
  },
  {
    rule: 'blast',
    message: 'several pods have bad config',
    toleranceSeconds: 1,
    isBroken: ({ ours, isOnePodPromised }) => isOnePodPromised && countBad(ours.pods) > 1,
  },
  {
    rule: 'rollback',
    message: 'a pod keeps serving bad config',
    toleranceSeconds: 60,
    isBroken: ({ ours, isOnePodPromised }) => isOnePodPromised && countBad(readyPods(ours)) > 0,
  },
  {
    rule: 'zero',
    message: 'pods run after a scale to zero',
    toleranceSeconds: 15,
    isBroken: ({ ours, plain, git }) => git.replicas === 0 && ours.pods.length > plain.pods.length,
  },
  {
    rule: 'revival',
    message: 'an old image runs after a scale from zero',
    toleranceSeconds: 0,
    isBroken: ({ ours, plain, imagesSinceZero }) =>
      imagesSinceZero !== null &&
      !readyImages(ours).isSubsetOf(imagesSinceZero.union(images(plain.pods))),
  },
  {
    rule: 'inheritance',
    message: 'a new workload starts on the config of a deleted one',
    toleranceSeconds: 1,
    isBroken: inheritsConfig,
  },
  {
    rule: 'overlap',
    message: 'the strategy Recreate runs two images',
    toleranceSeconds: 1,
    isBroken: ({ ours, plain, git }) =>
      git.strategy === 'Recreate' && readyImages(ours).size > Math.max(1, readyImages(plain).size),
  },
  {
    rule: 'twice',
    message: 'one replica runs twice, and its twin does not',
    toleranceSeconds: 8,
    addsMinReady: true,
    isBroken: runsTwice,
  },
  {
    rule: 'restart',
    message: 'a bare edit stopped a pod that cannot be replaced without harm',
    toleranceSeconds: 0,
    isBroken: ({ ours, podsToKeep }) =>
      podsToKeep.some((uid) => !ours.pods.some((pod) => pod.uid === uid)),
  },
  {
    rule: 'mismatch',
    message: 'a new image stays on older config',
    toleranceSeconds: 20,
    isBroken: ({ ours, plain }) => ours.pods.some(isMismatch) && !plain.pods.some(isMismatch),
  },
  {
    rule: 'status',
    message: 'the policy is Ready while a pod has other config',
    toleranceSeconds: 10,
    isBroken: isWronglyReady,
  },
  {
    rule: 'status',
    message: 'the policy says Protected while a pod reads its ConfigMap directly',
    toleranceSeconds: 10,
    isBroken: ({ ours, git, isOperatorAway }) =>
      !isOperatorAway &&
      ours.policy?.isProtected === true &&
      git.reads !== 'nothing' &&
      ours.pods.some(({ isManaged }) => !isManaged),
  },
];

export function judgeSamples(samples: readonly Sample[]): readonly Fault[] {
  return RULES.flatMap(({ rule, message, toleranceSeconds, addsMinReady, isBroken }) => {
    const breach = findLongestBreach(samples, isBroken);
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

/**
 * Whether a workload of one replica has a second Ready pod that its twin lacks. That is allowed
 * with an autoscaler, which shows that the app can run twice, and during a pause, which keeps any
 * overlap in place.
 */
function runsTwice({ ours, plain, git, isPaused }: Sample): boolean {
  const mustRunOnce = git.replicas === 1 && git.hpa === 0 && !isPaused;
  return mustRunOnce && countReady(ours) > Math.max(1, countReady(plain));
}

function inheritsConfig({ ours, git, podsOfDeleted }: Sample): boolean {
  if (podsOfDeleted === null || !isGood(git)) return false;
  const newPods = ours.pods.filter(({ uid }) => !podsOfDeleted.includes(uid));
  return newPods.some(({ value }) => value !== '?' && value !== git.value);
}

function isWronglyReady({ ours, git, followsGit, isOperatorAway }: Sample): boolean {
  if (!followsGit || isOperatorAway || !ours.policy?.isReady) return false;
  // An autoscaler takes its time to follow Git.
  const shape = { ...git, replicas: ours.replicas };
  if (mustKeepItsPods(shape) && DISCLAIMERS.includes(ours.policy.reason ?? '')) return false;
  return readyPods(ours).some(({ value }) => value !== git.value);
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
