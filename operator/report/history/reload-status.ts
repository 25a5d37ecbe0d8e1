/**
 * Computes the status of a Reload, the record of one rollout, for history.ts to write. The field
 * `actions` lists the actions of people, such as pause or abort, that the operator has
 * acknowledged.
 */

import { LISTED_MESSAGE_MAX, MESSAGE_MAX, timeOf } from '../../../crds/kind.ts';
import { DETAILS_MAX, PODS_MAX, type Reload, type ReloadStatus } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import type { Outcome } from '../../../crds/rollout.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import type { Millis, Progress, TargetPod } from '../../../lib/model/situation.ts';
import { explain } from '../../../lib/policy/explain.ts';
import { wavesOf } from '../../../lib/policy/policy-status.ts';
import { toProse } from '../../../lib/policy/prose.ts';
import { cut, shortenDigests } from '../../../lib/text/cut.ts';
import { isSince, runsOrIsAskedFor } from '../../plan/pods/index.ts';
import { DUE } from '../messages/message.ts';
import { recallChange } from './rollout-origin.ts';

/** The pods that had the candidate when a rollout ended or began to roll back. */
export type PodsOnCandidate = {
  readonly rollout: number;
  readonly pods: NonNullable<ReloadStatus['pods']>;
};

export type FailedLog = {
  readonly rollout: number;
  readonly log: NonNullable<ReloadStatus['log']>;
};

/** The input for a Reload's status: the progress before and after one reconcile. */
export type Transition = {
  readonly policy: ReloadPolicy;
  readonly before: Progress | null;
  readonly after: Progress;
  readonly targetPods: readonly TargetPod[];
  readonly now: Millis;
  /** The pods that had the candidate when a rollout ended or began to roll back. */
  readonly pods: PodsOnCandidate | null;
  /** The log of a container that failed, if this leader has read one. */
  readonly failedLog: FailedLog | null;
  /** The names of the receivers of rollout messages. */
  readonly receivers: readonly string[];
};

/**
 * The status that the Reload should have now. Each reconcile derives it from the progress, so a
 * write that a crash skipped is repeated.
 */
export function buildReloadStatus(
  reload: Reload,
  currentStatus: ReloadStatus,
  transition: Transition,
): ReloadStatus {
  const { rollout } = reload.spec;
  const withTemplates = { ...currentStatus, ...releasedTemplates(reload, transition) };
  // The record of an ended rollout is final.
  if (currentStatus.outcome !== undefined)
    return { ...withTemplates, ...undoneFields(reload, currentStatus, transition) };
  const running = {
    ...withTemplates,
    ...approvalFields(rollout, currentStatus, transition),
    ...(transition.failedLog?.rollout === rollout && { log: transition.failedLog.log }),
    ...acknowledgedIn(rollout, currentStatus, transition),
  };
  return { ...running, ...finalRecordFields(reload, transition) };
}

/** The wave that is waiting for approval. */
function approvalFields(
  rollout: number,
  currentStatus: ReloadStatus,
  { after }: Transition,
): Pick<ReloadStatus, 'awaitsApproval'> {
  const wave =
    rollout === after.rollout
      ? after.reasons.find((it) => it.reason === 'AwaitingApproval')?.wave
      : undefined;
  const isOrWasWaiting = (wave ?? currentStatus.awaitsApproval) !== undefined;
  // A merge patch keeps a field that is left out, so the end of the wait is written as 0.
  return isOrWasWaiting ? { awaitsApproval: wave ?? 0 } : {};
}

/**
 * Sets `undoneIn` on a successful rollout if a later rollout has returned to the revision before
 * it, or if a person has undone it.
 */
function undoneFields(
  { spec }: Reload,
  { outcome, undoneIn }: ReloadStatus,
  { after }: Transition,
): ReloadStatus {
  const canBeUndone = outcome === 'Succeeded' && undoneIn === undefined;
  const hasLaterSuccess = after.rollout > spec.rollout && after.outcome === 'Succeeded';
  const isStillStable = spec.revision === after.stable;
  if (!canBeUndone || !hasLaterSuccess || isStillStable) return {};

  const isBackOnPredecessor = spec.from === after.stable;
  const isUndoneByPerson = after.quarantined.some(
    (it) => it.revision === spec.revision && it.reason === 'Undone',
  );
  return isBackOnPredecessor || isUndoneByPerson ? { undoneIn: after.rollout } : {};
}

/** The final fields of a record. Empty while its rollout runs. */
function finalRecordFields(reload: Reload, transition: Transition): ReloadStatus {
  const { spec, status } = reload;
  const { rollout } = spec;
  const { after, targetPods, receivers } = transition;
  // The policy has not reached this number. The Reload belongs to an earlier policy of the same
  // name.
  if (rollout > after.rollout) return {};
  const ownProgress = progressOfRollout(rollout, transition);
  const isSuperseded =
    ownProgress === null || (ownProgress !== after && ownProgress.outcome === null);
  const end = isSuperseded
    ? supersededFields(ownProgress, transition)
    : outcomeFields(ownProgress, transition);
  if (end.outcome === undefined) return {};
  // The receivers are recorded together with the outcome. So a receiver that is added later gets no
  // messages about old rollouts.
  const initialMarks = Object.fromEntries(receivers.map((name) => [name, DUE]));
  const messages =
    receivers.length === 0 ? {} : { messages: { ...initialMarks, ...status?.messages } };
  const keepsRevision = spec.from === spec.revision;
  const podsOfRollout = keepsRevision ? replacedPods(targetPods, ownProgress) : targetPods;
  return {
    ...end,
    ...(ownProgress === after && explanationFields(reload, transition.policy)),
    ...(ownProgress && { waves: wavesOf(ownProgress) }),
    ...(ownProgress?.startedAt != null && { startTime: timeOf(ownProgress.startedAt) }),
    podCounts: countPods(podsOfRollout, ownProgress, spec.revision),
    ...(transition.pods?.rollout === rollout && { pods: transition.pods.pods }),
    conditions: finalConditions(end.outcome, end.message ?? '', transition.now),
    ...messages,
  };
}

/** The app's log is left out: everybody who may read a Reload gets this text. */
function explanationFields(reload: Reload, policy: ReloadPolicy): ReloadStatus {
  const status = narrowToRollout(policy.status ?? {});
  if (status === null) return {};
  const evidence = { change: recallChange(reload, policy) };
  const { what, why, next, details } = explain({ ...policy, status }, evidence);
  if (what === '') return {};
  const fit = (text: string) => cut(text, MESSAGE_MAX);
  const explanation = {
    what: fit(what),
    ...(why !== null && { why: fit(why) }),
    ...(next !== null && { next: fit(next) }),
    ...(details.length > 0 && { details: details.slice(0, DETAILS_MAX).map(fit) }),
  };
  return { explanation };
}

/**
 * The status with only the reasons of the rollout that has ended. If the write is repeated, the
 * policy's reasons may already describe a revert or the next edit. Null if the outcome says all.
 */
function narrowToRollout(status: ReloadPolicyStatus): ReloadPolicyStatus | null {
  const { outcome, rollout, reasons = [], quarantined = [] } = status;
  if (outcome === undefined || outcome === 'Superseded') return null;
  if (outcome === 'Succeeded')
    return { phase: 'Healthy', reasons: reasons.filter(({ reason }) => reason === 'Succeeded') };
  const failure = quarantined.findLast((it) => it.rollout === rollout);
  if (failure === undefined) return outcome === 'RollbackFailed' ? status : null;
  const { reason, revision, message: text } = failure;
  if (reasons.some((it) => it.reason === reason && it.revision === revision)) return status;
  // In this phase, an explanation advises no step. The user has taken one already.
  return { ...status, phase: 'Progressing', reasons: [{ reason, revision, text }] };
}

function finalConditions(
  outcome: Outcome,
  message: string,
  now: Millis,
): ReloadStatus['conditions'] {
  const common = { reason: outcome, lastTransitionTime: timeOf(now) };
  return [
    { type: 'Complete', status: 'True', ...common, message: 'the rollout has finished' },
    { type: 'Succeeded', status: outcome === 'Succeeded' ? 'True' : 'False', ...common, message },
  ];
}

/** Null if the policy had moved on from this rollout before this reconcile. */
function progressOfRollout(rollout: number, { before, after }: Transition): Progress | null {
  if (rollout === after.rollout) return after;
  return rollout === before?.rollout ? before : null;
}

function outcomeFields(progress: Progress, { now, policy }: Transition): ReloadStatus {
  const { outcome, reasons } = progress;
  if (outcome === null) return {};
  // After a success, further reasons describe the policy at that moment, and not the rollout.
  const own = reasons[0]?.reason === 'Succeeded' ? reasons.slice(0, 1) : reasons;
  const message = cut(toProse(sayReasons(own), progress, policy.status?.memory), MESSAGE_MAX);
  return { outcome, message, completionTime: timeOf(now) };
}

function supersededFields(
  ownProgress: Progress | null,
  { policy, after, now }: Transition,
): ReloadStatus {
  const failed = ownProgress?.failed
    ? `; it had failed: ${shortenDigests(ownProgress.failed.message)}`
    : '';
  const successor = `${policy.metadata.name}-${after.rollout}`;
  const message = cut(`superseded by ${successor}${failed}`, MESSAGE_MAX);
  return { outcome: 'Superseded', message, completionTime: timeOf(now) };
}

/**
 * Counts the pods at the rollout's end. `assigned` is the larger of two counts, because either may
 * be too low: the last wave's count is recorded only on transitions, and after a rollback no pod
 * runs the revision any more.
 */
function countPods(
  targetPods: readonly TargetPod[],
  progress: Progress | null,
  revision: string,
): NonNullable<ReloadStatus['podCounts']> {
  const count = (matches: (pod: TargetPod) => boolean) => targetPods.filter(matches).length;
  return {
    assigned: Math.max(
      progress?.waves.at(-1)?.pods ?? 0,
      count((pod) => runsOrIsAskedFor(pod, revision) || pod.refused?.revision === revision),
    ),
    applied: count((pod) => hasApplied(pod, revision)),
    refused: count(({ refused }) => refused?.revision === revision),
  };
}

/**
 * The pods that have the candidate, in the reconcile in which its rollout ends or begins to roll
 * back. Null in other reconciles.
 */
export function findPodsOnCandidate(
  before: Progress | null,
  after: Progress,
  targetPods: readonly TargetPod[],
): PodsOnCandidate | null {
  const revision = before?.candidate ?? null;
  if (before === null || revision === null) return null;
  const isStillRollingOut = after.rollout === before.rollout && after.candidate === revision;
  if (isStillRollingOut) return null;

  const concerned = revision === before.stable ? replacedPods(targetPods, before) : targetPods;
  const names = (matches: (pod: TargetPod) => boolean) =>
    concerned.flatMap((pod) => (matches(pod) ? pod.name : [])).toSorted();
  const refused = names((pod) => pod.refused?.revision === revision);
  const applied = names((pod) => pod.refused?.revision !== revision && hasApplied(pod, revision));
  const others = Math.max(0, refused.length - PODS_MAX) + Math.max(0, applied.length - PODS_MAX);
  const pods = {
    applied: applied.slice(0, PODS_MAX),
    refused: refused.slice(0, PODS_MAX),
    ...(others > 0 && { others }),
  };
  return { rollout: before.rollout, pods };
}

/**
 * If a rollout keeps the revision, all pods run it. Only the pods that were made since its start
 * belong to it.
 */
function replacedPods(
  targetPods: readonly TargetPod[],
  progress: Progress | null,
): readonly TargetPod[] {
  return targetPods.filter(({ bornAt }) => isSince(bornAt, progress?.startedAt ?? 0));
}

function hasApplied({ running, pin }: TargetPod, revision: string): boolean {
  return running?.revision === revision || pin?.on?.includes(revision) === true;
}

/** The pod templates that were released together with the revision. */
function releasedTemplates(
  { spec: { rollout, revision } }: Reload,
  { after }: Transition,
): Pick<ReloadStatus, 'templates'> {
  if (rollout !== after.rollout || after.candidate !== revision) return {};
  const templates = after.releases
    .filter((it) => it.rollout === rollout)
    .map(({ template, from }) => ({ name: template, from }));
  return templates.length === 0 ? {} : { templates };
}

/** The API names an action as a ReloadRequest does. */
const PUBLIC_ACTIONS = {
  abort: 'Abort',
  pause: 'Pause',
  promote: 'Promote',
  approve: 'Approve',
} as const;

function acknowledgedIn(
  rollout: number,
  currentStatus: ReloadStatus,
  { before, after }: Transition,
): Pick<ReloadStatus, 'actions'> {
  const progress = [after, before].find((it) => it?.rollout === rollout);
  if (!progress || (progress.actions.length === 0 && (currentStatus.actions ?? []).length === 0))
    return {};
  const actions = progress.actions.map(({ verb, wave, by, reason, at, refused }) => ({
    action: PUBLIC_ACTIONS[verb],
    ...(wave !== null && { wave }),
    by,
    ...(reason !== null && { reason }),
    time: timeOf(at),
    ...(refused !== null && { refused: cut(shortenDigests(refused), LISTED_MESSAGE_MAX) }),
  }));
  return { actions };
}
