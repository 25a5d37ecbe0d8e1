/**
 * Tracks what has happened so far in a `make suite NAME=twin` story, which applies the same steps to a
 * protected workload (`ours`) and to an unprotected twin (`plain`). rules.ts and end.ts use these
 * facts to decide which guarantees apply. For example, after a webhook outage we no longer promise
 * that bad config reaches only one pod.
 *
 * A "bare edit" changes the ConfigMap, but not the pod template.
 */

import { type Commit, isBad, isGood, isMismatch } from '../story/commits.ts';
import { mustKeepItsPods } from '../story/shape.ts';
import type { Action, ActionVerb, OutageVerb } from '../story/story.ts';
import { readyPods, type Twins } from './view.ts';

/** `at` is in seconds since the first step. `git` is the user's latest commit. */
export type Moment = Twins & { readonly at: number; readonly git: Commit };
export type Sample = Moment & Facts;

export type Facts = {
  /** The story has met none of the documented limits of "bad config reaches one pod". */
  readonly isOnePodPromised: boolean;
  /** Pods may have started without protection, so an edit need not reach them. */
  readonly hadGap: boolean;
  /** `mustKeepItsPods` has been true throughout, so no bare edit was allowed to replace a pod. */
  readonly wasAlwaysKept: boolean;
  /**
   * A template came just before the last edit, or before that edit had served on a pod. So the two
   * may be one release.
   */
  readonly isEditPaired: boolean;
  /** When the last restart or new image came. */
  readonly templateAt: number;
  /** Git has had a bad commit, which an undo may bring back. */
  readonly hadBadCommit: boolean;
  /** No `undo` or `pause` has made the cluster differ from Git. */
  readonly followsGit: boolean;
  readonly isPaused: boolean;
  readonly isInstalled: boolean;
  readonly isOperatorAway: boolean;
  /** When the story itself last took pods away, or asked for more. Infinity while it does so. */
  readonly disturbedAt: number;
  /** All our pods have been Ready since then. */
  readonly wasFull: boolean;
  /**
   * How many pods the story has removed during a rollout, since our pods were last all Ready. The
   * twins roll out at different speeds, so a removal may hit a Ready pod on only one side.
   */
  readonly unevenRemovals: number;
  /** All such removals of the story. With OnDelete, the twins may differ by these pods for ever. */
  readonly allUnevenRemovals: number;
  /**
   * The uids of pods that were created before the last commit, but started after it. They are
   * pinned to the older config, while an unprotected pod would read the new one.
   */
  readonly podsPinnedEarly: readonly string[];
  /** The images that Git has named since the workload was at zero. Null if it never was. */
  readonly imagesSinceZero: ReadonlySet<string> | null;
  /** The uids of the pods that must outlive the last bare edit. */
  readonly podsToKeep: readonly string[];
  /** If the last action made the workload anew: the uids of the pods of the deleted one. */
  readonly podsOfDeleted: readonly string[] | null;
};

const RECREATING: readonly ActionVerb[] = ['replace', 'recreate'];
const DISTURBING: readonly ActionVerb[] = [
  ...RECREATING,
  'scale',
  'delete',
  'evict',
  'delete-old-sets',
];
/** The time until the controllers have acted on a step, and we have seen it. */
const LAG_SECONDS = 3;
/** The longest that a new template waits for an edit: see operator/plan/releases/pairing.ts. */
const PAIR_SECONDS = 3;

export function beginFacts(git: Commit): Facts {
  const hadGap = mustKeepItsPods(git) || git.reads === 'nothing';
  return {
    isOnePodPromised: isGood(git) && canHaveWaves(git) && !hadGap,
    hadGap,
    wasAlwaysKept: mustKeepItsPods(git),
    isEditPaired: false,
    templateAt: -Infinity,
    hadBadCommit: !isGood(git),
    followsGit: true,
    isPaused: false,
    isInstalled: true,
    isOperatorAway: false,
    disturbedAt: -Infinity,
    wasFull: false,
    unevenRemovals: 0,
    imagesSinceZero: null,
    allUnevenRemovals: 0,
    podsPinnedEarly: [],
    podsToKeep: [],
    podsOfDeleted: null,
  };
}

/** `moment` has the action's commit, and the pods from before the action. */
export function noteAction(facts: Facts, action: Action, moment: Moment): Facts {
  const { verb, changes } = action;
  const { git, ours } = moment;
  const hadGap = facts.hadGap || verb === 'unlabel' || mustKeepItsPods(git);
  const disturbs = DISTURBING.includes(verb) || git.replicas !== ours.replicas;
  // An `apply` without changes may follow a release before our view of the pods shows it.
  const hasEdit = changes.length > 0 || facts.podsToKeep.length > 0;
  const isBareEdit = verb === 'apply' && hasEdit && changes.every(({ kind }) => kind === 'edit');
  const isAtRest = facts.wasFull && facts.followsGit && ours.isRolledOut;
  const mustKeepPods = mustKeepItsPods(git) && isBareEdit && isAtRest;
  const uids = ours.pods.map(({ uid }) => uid);
  const unstarted = ours.pods.filter(({ value }) => value === '?').map(({ uid }) => uid);
  return {
    ...facts,
    isOnePodPromised: facts.isOnePodPromised && !hadGap && !hitsKnownLimit(facts, action, moment),
    hadGap,
    wasAlwaysKept: facts.wasAlwaysKept && mustKeepItsPods(git),
    isEditPaired: isEditPaired(facts, action, moment),
    templateAt: bringsTemplate(action) ? moment.at : facts.templateAt,
    hadBadCommit: facts.hadBadCommit || !isGood(git),
    followsGit: facts.followsGit && verb !== 'undo' && verb !== 'pause',
    isPaused: verb === 'pause' || (facts.isPaused && verb !== 'resume'),
    unevenRemovals: facts.unevenRemovals + countUnevenRemovals(verb, moment),
    allUnevenRemovals: facts.allUnevenRemovals + countUnevenRemovals(verb, moment),
    podsPinnedEarly: changes.length > 0 ? unstarted : facts.podsPinnedEarly,
    podsToKeep: mustKeepPods ? uids : [],
    podsOfDeleted: RECREATING.includes(verb) ? uids : null,
    ...(disturbs && { wasFull: false, disturbedAt: Infinity }),
  };
}

export function noteActionDone(facts: Facts, at: number): Facts {
  return { ...facts, disturbedAt: Math.min(facts.disturbedAt, at) };
}

/** docs/concepts/when-something-dies.md says what an outage costs. */
export function noteOutage(facts: Facts, verb: OutageVerb, argument: string): Facts {
  switch (verb) {
    case 'meet':
    case 'upgrade':
      return facts;
    case 'operator':
      return { ...facts, isOnePodPromised: false, hadGap: true, isOperatorAway: argument === '0' };
    case 'webhook':
      return { ...facts, isOnePodPromised: false, hadGap: true };
    case 'uninstall':
      return { ...noteOutage(facts, 'operator', '0'), isInstalled: false };
  }
}

export function noteMoment(facts: Facts, moment: Moment): Facts {
  const { at, git, ours } = moment;
  const isFull = readyPods(ours).length >= git.replicas && at > facts.disturbedAt + LAG_SECONDS;
  return {
    ...facts,
    ...(isFull && { wasFull: true, unevenRemovals: 0 }),
    imagesSinceZero: noteImage(facts, moment),
  };
}

function isEditPaired(facts: Facts, action: Action, { at, git, ours }: Moment): boolean {
  if (hasChange(action, 'release', 'rename')) return false;
  if (hasChange(action, 'edit')) return at < facts.templateAt + PAIR_SECONDS;
  const hasEditServed = readyPods(ours).some(({ value }) => value === git.value);
  return facts.isEditPaired || (bringsTemplate(action) && !hasEditServed);
}

function bringsTemplate(action: Action): boolean {
  return action.verb === 'restart' || hasChange(action, 'image', 'picky-image');
}

function hasChange({ changes }: Action, ...kinds: readonly string[]): boolean {
  return changes.some(({ kind }) => kinds.includes(kind));
}

function countUnevenRemovals(verb: ActionVerb, { ours, plain }: Twins): number {
  const areInStep = ours.isRolledOut && plain.isRolledOut && ours.policy?.phase !== 'Progressing';
  if (areInStep) return 0;
  if (verb === 'delete' || verb === 'evict') return 1;
  const deletedSets = verb === 'delete-old-sets' ? ours.sets.slice(0, -1) : [];
  return deletedSets.reduce((sum, { replicas }) => sum + replicas, 0);
}

function noteImage({ imagesSinceZero, followsGit }: Facts, { git, ours }: Moment) {
  // A rollback or an undo rightly brings an older image back.
  if (!isGood(git) || !followsGit) return null;
  const image = new Set([git.image]);
  const isAtZero = git.replicas === 0 && ours.pods.length === 0;
  return isAtZero ? image : (imagesSinceZero?.union(image) ?? null);
}

/**
 * Whether the action runs into one of the limits in docs/guides/releases.md, so that bad config may
 * reach several pods. Examples are a workload's first template, and a mostly unhealthy workload.
 */
function hitsKnownLimit(
  { podsOfDeleted, hadBadCommit }: Facts,
  { verb, changes }: Action,
  moment: Moment,
): boolean {
  const { git, ours } = moment;
  if (!canHaveWaves(git)) return true;
  if (isBad(git.image) || isMismatch(git)) return true;
  // An undo can bring a template that names bad config, whatever Git has.
  if (verb === 'undo' && git.replicas === 0 && hadBadCommit) return true;
  if (isGood(git)) return false;
  if (RECREATING.includes(verb) || git.replicas === 0) return true;
  if (isBoundToBadConfig(verb, moment)) return true;
  // Just after a workload was created again, the pods of the deleted one may still be Ready.
  const serving = readyPods(ours).filter(({ uid }) => !podsOfDeleted?.includes(uid));
  const isMostlyUnhealthy = serving.length < git.replicas / 2;
  return changes.length > 0 && isMostlyUnhealthy;
}

/**
 * Whether pods may have no alternative to the bad config. A new image never gets older config, so
 * they would need the old image. Kubernetes cannot start that for a StatefulSet or DaemonSet, or
 * once the old ReplicaSet has been deleted.
 */
function isBoundToBadConfig(verb: ActionVerb, { git, ours }: Moment): boolean {
  if (verb === 'delete-old-sets') return true;
  const hasNewImage = ours.pods.some(({ image }) => image !== git.image);
  if (!hasNewImage) return false;
  if (git.kind === 'Deployment') return git.replicas === 1 && git.history === 0;
  const makesNewPods = DISTURBING.includes(verb) || git.replicas > ours.pods.length;
  return git.replicas === 1 || makesNewPods;
}

function canHaveWaves({ kind, strategy }: Commit): boolean {
  const isSurgingDaemonSet = kind === 'DaemonSet' && strategy === 'surge1';
  return strategy !== 'Recreate' && !isSurgingDaemonSet;
}
