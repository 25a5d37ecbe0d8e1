/**
 * Tracks what has happened so far in a `make suite NAME=twin` story, which applies the same steps
 * to a protected workload (`ours`) and to an unprotected twin (`plain`). rules.ts and end.ts use
 * these facts to decide which guarantees apply. For example, removing the label ends the promise
 * that bad config reaches only one pod, until the workload has recovered.
 *
 * A "bare edit" changes the ConfigMap, but not the pod template.
 */

import { CONFIG_NAME, type Commit, isBad, isGood } from '../story/commits.ts';
import { mustKeepItsPods } from '../story/shape.ts';
import {
  type Action,
  type ActionVerb,
  changesTemplate,
  DEPLOYING,
  hasChange,
  type OutageVerb,
  RECREATING,
  type RefusedWrite,
  takesPods,
} from '../story/story.ts';
import { beginHarms, followsLogins, type HarmFacts, noteHarmsOfAction } from './harms.ts';
import {
  findFirstLimit,
  findLimit,
  findOutageLimit,
  hasNoPin,
  hasUnrecordedTemplate,
  type OnePodLimit,
} from './limits.ts';
import { readyPods, type Twins, type View } from './view.ts';

/** `at` is in seconds since the first step. `git` is the user's latest commit. */
export type Moment = Twins & { readonly at: number; readonly git: Commit };
export type Sample = Moment & Facts;

export type Facts = HarmFacts & {
  /** Why bad config may reach several pods. Null while the promise is armed. */
  readonly limit: OnePodLimit | null;
  /** Git had bad config while the promise was off. Going back to that config has no waves. */
  readonly mayBadHaveBeenStable: boolean;
  /** When the last step ended. Infinity during a step. */
  readonly steppedAt: number;
  /** The commit on which the workload was last at rest. */
  readonly restedOn: Commit;
  /** The images on which it has ever been at rest. */
  readonly stableImages: ReadonlySet<string>;
  /** The last new image that has had all its pods Ready since then. We do not go back from it. */
  readonly availableImage: string | null;
  /** Such an image came with bad config, which therefore stays. */
  readonly isBadConfigKept: boolean;
  /** The actions since it was at rest. */
  readonly actions: readonly Action[];
  /** One of these actions has changed the pod template. */
  readonly hasNewTemplate: boolean;
  /** An action has removed or added pods, and no later one has changed the pod template. */
  readonly tookPodsSinceTemplate: boolean;
  /** Since the last action, a pod has had Git's config. */
  readonly hadCanary: boolean;
  /** How often the story has applied a bad commit again. */
  readonly repeats: number;
  /** The last refusal of our writes. `until` includes the operator's backoff after it. */
  readonly refusal: {
    readonly write: RefusedWrite;
    readonly since: number;
    readonly until: number;
  } | null;
  readonly mostReplicas: number;
  /** Pods may have started without protection, so an edit need not reach them. */
  readonly hadGap: boolean;
  /** `mustKeepItsPods` has been true throughout, so no bare edit was allowed to replace a pod. */
  readonly wasAlwaysKept: boolean;
  /** Git has had a bad commit, which an undo may bring back. */
  readonly hadBadCommit: boolean;
  /** An `undo` has made the template differ from Git. */
  readonly isUndone: boolean;
  readonly isPaused: boolean;
  readonly isInstalled: boolean;
  readonly isLabelled: boolean;
  readonly isOperatorAway: boolean;
  readonly isWebhookAway: boolean;
  /** When each of them was last away. */
  readonly operatorAwayAt: number;
  readonly webhookAwayAt: number;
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
  /** When a delete of ours that the story has stalled takes effect. */
  readonly deleteArrivesAt: number;
  /**
   * The uids of pods that were created before the last commit, but started after it. They are
   * pinned to the older config, while an unprotected pod would read the new one.
   */
  readonly podsPinnedEarly: readonly string[];
  /** The images that Git has named since the workload was at zero. Null if it never was. */
  readonly imagesSinceZero: ReadonlySet<string> | null;
  /** The uids of the pods that must outlive the last bare edit. */
  readonly podsToKeep: readonly string[];
  /** The uids of the pods of a Deployment that was paused at rest, and only deployed to since. */
  readonly pausedPods: readonly string[];
  /** The uids of the pods from before the last action. */
  readonly podsBefore: readonly string[];
  /** If the last action made the workload anew: the uids of the pods of the deleted one. */
  readonly podsOfDeleted: readonly string[] | null;
  /** The exit code of `kubectl reload wait`, until the next action. */
  readonly waitExitCode: number | null;
};

/** The time until the controllers have acted on a step, and we have seen it. */
const LAG_SECONDS = 3;
/** The longest wait before a failed reconcile is tried again: see lib/kube/queue.ts. */
const MAX_BACKOFF_SECONDS = 60;

export function beginFacts(git: Commit): Facts {
  return {
    ...beginHarms(git),
    limit: findFirstLimit(git),
    mayBadHaveBeenStable: false,
    steppedAt: -Infinity,
    restedOn: git,
    stableImages: new Set([git.image]),
    availableImage: null,
    isBadConfigKept: false,
    actions: [],
    hasNewTemplate: false,
    tookPodsSinceTemplate: false,
    hadCanary: false,
    repeats: 0,
    refusal: null,
    mostReplicas: git.replicas,
    hadGap: mustKeepItsPods(git) || git.reads === 'nothing',
    wasAlwaysKept: mustKeepItsPods(git),
    hadBadCommit: !isGood(git),
    isUndone: false,
    isPaused: false,
    isInstalled: true,
    isLabelled: true,
    isOperatorAway: false,
    isWebhookAway: false,
    operatorAwayAt: -Infinity,
    webhookAwayAt: -Infinity,
    disturbedAt: -Infinity,
    wasFull: false,
    unevenRemovals: 0,
    imagesSinceZero: null,
    allUnevenRemovals: 0,
    deleteArrivesAt: -Infinity,
    podsPinnedEarly: [],
    podsToKeep: [],
    pausedPods: [],
    podsBefore: [],
    podsOfDeleted: null,
    waitExitCode: null,
  };
}

/** `moment` has the action's commit, and the pods from before the action. */
export function noteAction(facts: Facts, action: Action, moment: Moment): Facts {
  const { verb, changes } = action;
  const { git, ours } = moment;
  const hadGap = facts.hadGap || verb === 'unlabel' || mustKeepItsPods(git);
  const disturbs = takesPods(action) || git.replicas !== ours.replicas;
  // An `apply` without changes may follow a release before our view of the pods shows it.
  const hasEdit = changes.length > 0 || facts.podsToKeep.length > 0;
  const isBareEdit = verb === 'apply' && hasEdit && changes.every(({ kind }) => kind === 'edit');
  const isSettled = facts.wasFull && followsGit(facts) && ours.isRolledOut;
  const mustKeepPods = mustKeepItsPods(git) && isBareEdit && isSettled;
  const uids = ours.pods.map(({ uid }) => uid);
  const unstarted = ours.pods.filter(({ value }) => value === '?').map(({ uid }) => uid);
  // Once the policy has left, chance decides on both sides whether a starting pod reads a bad edit.
  const hasLeft = !facts.isLabelled && ours.policy === null;
  const leftToChance = hasLeft && isBareEdit && isBad(git.value) ? unstarted.length : 0;
  // Promise I15: without the label we hold no controller, and a delete cannot be called back.
  const meetsOurDelete =
    !facts.isLabelled &&
    moment.at < facts.deleteArrivesAt &&
    bringsTemplate(action, facts.restedOn, git);
  const endsPause = verb === 'resume' || verb === 'orphan' || RECREATING.includes(verb);
  const template = {
    hasNewTemplate: facts.hasNewTemplate || bringsTemplate(action, facts.restedOn, git),
    isUndone: verb === 'undo' || (facts.isUndone && !DEPLOYING.includes(verb)),
  };
  return {
    ...facts,
    ...template,
    ...noteHarmsOfAction(facts, action, git),
    limit: facts.limit ?? findLimit(action, { ...moment, ...facts, ...template }),
    steppedAt: Infinity,
    actions: [...facts.actions, action],
    tookPodsSinceTemplate:
      takesPods(action) || (facts.tookPodsSinceTemplate && !changesTemplate(action)),
    hadCanary: false,
    repeats: facts.repeats + Number(hasChange(action, 'again')),
    mostReplicas: Math.max(facts.mostReplicas, git.replicas),
    hadGap,
    wasAlwaysKept: facts.wasAlwaysKept && mustKeepItsPods(git),
    hadBadCommit: facts.hadBadCommit || !isGood(git),
    isPaused: verb === 'pause' || (facts.isPaused && !endsPause),
    isLabelled: verb === 'label' || (facts.isLabelled && verb !== 'unlabel'),
    pausedPods: listPausedPods(facts, action, uids),
    unevenRemovals:
      facts.unevenRemovals +
      countUnevenRemovals(verb, moment) +
      leftToChance +
      Number(meetsOurDelete) +
      Number(takesExtraPod(action, moment) && !isFirstDeleteHeld(facts, git)),
    allUnevenRemovals: facts.allUnevenRemovals + countUnevenRemovals(verb, moment),
    podsPinnedEarly: changes.length > 0 ? unstarted : facts.podsPinnedEarly,
    podsToKeep: mustKeepPods ? uids : [],
    podsBefore: uids,
    podsOfDeleted: RECREATING.includes(verb) ? uids : null,
    waitExitCode: null,
    ...(disturbs && { wasFull: false, disturbedAt: Infinity }),
  };
}

export function noteStepDone(facts: Facts, at: number): Facts {
  return { ...facts, steppedAt: at, disturbedAt: Math.min(facts.disturbedAt, at) };
}

export function noteStalledDelete(facts: Facts, deleteArrivesAt: number): Facts {
  return { ...facts, deleteArrivesAt };
}

/** `write` is null when the refusal ends. */
export function noteRefusal(facts: Facts, write: RefusedWrite | null, at: number): Facts {
  if (write !== null) return { ...facts, refusal: { write, since: at, until: Infinity } };
  if (facts.refusal === null) return facts;
  // The backoff doubles, so the last wait is about as long as all waits before it.
  const backoff = Math.min(at - facts.refusal.since, MAX_BACKOFF_SECONDS);
  return { ...facts, refusal: { ...facts.refusal, until: at + backoff } };
}

/** Whether one of these writes is being refused. */
export function isRefused({ refusal }: Facts, ...writes: readonly RefusedWrite[]): boolean {
  return refusal !== null && (refusal.write === 'all' || writes.includes(refusal.write));
}

/** No `undo` or `pause` is making the cluster differ from Git. */
export function followsGit({ isUndone, isPaused }: Facts): boolean {
  return !isUndone && !isPaused;
}

/** Whether the last action was an undo that left the template naming Git's ConfigMap. */
export function isAfterUndo({ actions, git }: Sample): boolean {
  return actions.at(-1)?.verb === 'undo' && git.configName === CONFIG_NAME;
}

/** docs/operations/failures.md says what an outage costs. */
export function noteOutage(facts: Facts, verb: OutageVerb, argument: string): Facts {
  const inOutage: Facts = { ...facts, hadGap: true };
  switch (verb) {
    case 'meet':
    case 'upgrade':
      return facts;
    case 'operator':
      return { ...inOutage, isOperatorAway: argument === '0' };
    case 'webhook':
      return { ...inOutage, isWebhookAway: argument === '0' };
    case 'uninstall':
      return { ...inOutage, isOperatorAway: true, isWebhookAway: true, isInstalled: false };
  }
}

export function noteMoment(facts: Facts, moment: Moment): Facts {
  const { at, git, ours, others } = moment;
  const pods = [ours, ...others].flatMap((view) => view.pods);
  const hasBadConfig = [git, ...pods].some(({ value }) => isBad(value));
  const isFull = readyPods(ours).length >= git.replicas && at > facts.disturbedAt + LAG_SECONDS;
  const outages = {
    operatorAwayAt: facts.isOperatorAway ? at : facts.operatorAwayAt,
    webhookAwayAt: facts.isWebhookAway ? at : facts.webhookAwayAt,
  };
  return {
    ...facts,
    ...outages,
    limit: facts.limit ?? findOutageLimit({ ...moment, ...facts, ...outages }),
    hadGap: facts.hadGap || hasUnrecordedTemplate(facts),
    ...(isFull && { wasFull: true }),
    ...(isFull && at > facts.deleteArrivesAt && { unevenRemovals: 0 }),
    imagesSinceZero: noteImage(facts, moment),
    ...noteAvailableImage(facts, moment),
    hadCanary: facts.hadCanary || pods.some(({ value }) => value === git.value),
    mayBadHaveBeenStable: facts.mayBadHaveBeenStable || (facts.limit !== null && hasBadConfig),
    refusal: facts.refusal !== null && at < facts.refusal.until ? facts.refusal : null,
    ...(isAtRest(facts, moment) && noteRest(facts, moment)),
  };
}

function noteAvailableImage(facts: Facts, { git, ours }: Moment): Partial<Facts> {
  if (git.image === facts.restedOn.image || git.image === facts.availableImage) return {};
  const updated = readyPods(ours).filter((pod) => pod.image === git.image && pod.value !== '?');
  if (updated.length < Math.max(1, git.replicas)) return {};
  const isBadConfigKept = facts.isBadConfigKept || updated.some(({ value }) => isBad(value));
  return { availableImage: git.image, isBadConfigKept };
}

/** All of Fleet Reload is running, and each workload serves a good commit with all its pods. */
function isAtRest(facts: Facts, { at, git, ours, others }: Moment): boolean {
  const isProtected = facts.isLabelled && !facts.isOperatorAway && !facts.isWebhookAway;
  if (!isProtected || isRefused(facts, 'status') || !followsGit(facts)) return false;
  if (at < facts.steppedAt + LAG_SECONDS || !isGood(git) || git.replicas === 0) return false;
  return [ours, ...others].every((view) => servesCommit(view, git) && followsLogins(view, git));
}

function servesCommit({ pods, policy, isRolledOut }: View, git: Commit): boolean {
  const isPolicyDone = policy?.phase === 'Healthy' || policy?.reason === 'PodsMayBeOlder';
  if (!isPolicyDone || !isRolledOut || pods.length !== git.replicas) return false;
  return pods.every((pod) => pod.isReady && pod.image === git.image && pod.value === git.value);
}

/** The workload has recovered, so the checks are armed again. */
function noteRest(facts: Facts, { git, ours }: Moment): Partial<Facts> {
  const isManaged = !mustKeepItsPods(git) && ours.pods.every((pod) => pod.isManaged);
  return {
    limit: hasNoPin(git) ? 'reads live' : null,
    hadGap: facts.hadGap && !isManaged,
    restedOn: git,
    stableImages: new Set([...facts.stableImages, git.image]),
    availableImage: null,
    isBadConfigKept: false,
    actions: [],
    hasNewTemplate: false,
    allUnevenRemovals: 0,
  };
}

function bringsTemplate(action: Action, before: Commit, git: Commit): boolean {
  if (action.verb === 'restart' || action.verb === 'undo') return true;
  const fields = ['image', 'checksum', 'configName', 'reads', 'watches', 'extra'] as const;
  return fields.some((field) => git[field] !== before[field]);
}

function listPausedPods(facts: Facts, action: Action, uids: readonly string[]): readonly string[] {
  if (action.verb === 'pause' && facts.actions.length === 0) return uids;
  // A rollback still runs during a pause.
  return action.verb === 'apply' && !hasChange(action, 'revert') ? facts.pausedPods : [];
}

/**
 * For a new template, a Parallel StatefulSet deletes its highest pod even while a lower one is
 * down.
 */
function takesExtraPod(action: Action, { git, ours, plain }: Moment): boolean {
  const areBothShort = [ours, plain].every((view) => readyPods(view).length < git.replicas);
  return git.strategy === 'Parallel' && changesTemplate(action) && areBothShort;
}

/** We hold a controller while a pod is starting, but not if that pod fails or we cannot act. */
function isFirstDeleteHeld({ hadBadCommit, hadGap, refusal }: Facts, git: Commit): boolean {
  const mayPodFail = hadBadCommit || !isGood(git) || git.quota > 0;
  return !mayPodFail && !hadGap && refusal === null;
}

function countUnevenRemovals(verb: ActionVerb, { ours, plain }: Twins): number {
  const areInStep = ours.isRolledOut && plain.isRolledOut && ours.policy?.phase !== 'Progressing';
  if (areInStep) return 0;
  if (verb === 'delete' || verb === 'evict') return 1;
  const deletedSets = verb === 'delete-old-sets' ? ours.sets.slice(0, -1) : [];
  return deletedSets.reduce((sum, { replicas }) => sum + replicas, 0);
}

function noteImage(facts: Facts, { git, ours }: Moment) {
  // A rollback or an undo rightly brings an older image back.
  if (!isGood(git) || !followsGit(facts)) return null;
  const image = new Set([git.image]);
  const isAtZero = git.replicas === 0 && ours.pods.length === 0;
  return isAtZero ? image : (facts.imagesSinceZero?.union(image) ?? null);
}
