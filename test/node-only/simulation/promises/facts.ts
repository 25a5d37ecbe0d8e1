/**
 * Helpers that the simulation's invariants ("promises") share. Many of them read a pod's `Report`,
 * which is the operator's view of a sidecar: the content that it is `running`, the assignment that
 * it has not answered yet (`asked`), and the one that it has `refused`.
 */

import { millis } from '../../../../crds/duration.ts';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import type { Share } from '../../../../crds/schedule.ts';
import { phaseOf, readReason } from '../../../../lib/model/reasons.ts';
import { rememberedIn, shareOf } from '../../../../lib/policy/policy-status.ts';
import type { Assign } from '../../../../lib/protocol/protocol.ts';
import type { Pod as KubePod } from '../../../../lib/workloads/pods.ts';
import { afterAssign, type Report } from '../../../../operator/link/report.ts';
import { ACK_GRACE_MS, countReached } from '../../../../operator/plan/pods/index.ts';
import { longestLagMs } from '../kubelet.ts';
import type { Operator } from '../operator.ts';
import { isReady, type Pod } from '../pod.ts';
import type { Context } from '../world.ts';
import type { Judge } from './judge.ts';

/** An outgoing assignment, classified by what the sending operator knows. */
export type Frame = {
  readonly policy: ReloadPolicy;
  readonly status: ReloadPolicyStatus;
  /** The pod's report at the time of sending. */
  readonly report: Report;
  /** The pod's report as the latest reconcile observed it. */
  readonly before: Report | undefined;
  /** The frame starts an attempt, and does not merely repeat one. */
  readonly startsAttempt: boolean;
  /** `startsAttempt`, for content that the pod does not hold yet: see `holds`. */
  readonly isNew: boolean;
  /** `startsAttempt`, for a retry of content that the pod has refused. */
  readonly isRetry: boolean;
  /** The pod moves to the candidate, or catches up with stable. It is not being rolled back. */
  readonly isForward: boolean;
  /**
   * The frame may rest on an outdated decision, so some promises exempt it:
   * - A hello is answered at once with the previous reconcile's assignment.
   * - A deposed leader cannot know what its successor assigned. The sidecars' epochs stop it.
   */
  readonly isLate: boolean;
};

/** Returns null if the operator has no report of the pod, or no recorded status. */
export function frameOf(
  { revisionOf }: Judge,
  operator: Operator,
  pod: Pod,
  assign: Assign,
): Frame | null {
  const { observed, roster } = operator;
  const report = roster.report(pod.uid);
  const { policy } = observed;
  const status = policy?.status;
  if (report === undefined || policy === null || status === undefined) return null;
  const before = observed.reports.get(pod.uid);
  const seen = observed.pods.find(({ uid }) => uid === pod.uid);
  const isRescued =
    assign.revision !== status.candidateRevision && hasFailedOnEdit(seen, before, status);
  const startsAttempt = afterAssign(report, assign, 0).asked !== report.asked;
  return {
    policy,
    status,
    report,
    before,
    startsAttempt,
    isNew: startsAttempt && !holds(report, assign.content, status),
    isRetry:
      startsAttempt &&
      before?.asked === null &&
      before.refused?.content === assign.content &&
      before.refused.attempt !== assign.attempt,
    isForward: isForward(status, before, assign, revisionOf) && !isRescued,
    isLate: isLate(operator),
  };
}

export function isLate({
  deposedAt,
  isPublishing,
  isReconciling,
  needsReconcile,
}: Operator): boolean {
  return deposedAt !== null || (!isPublishing && (isReconciling || needsReconcile));
}

function isForward(
  status: ReloadPolicyStatus,
  before: Report | undefined,
  { revision }: Assign,
  revisionOf: Judge['revisionOf'],
): boolean {
  if (revision === status.candidateRevision) return true;
  // A pod that is still booting starts on stable, which is not a move forward.
  return before !== undefined && before.booted && !isRollingBack(before, status, revisionOf);
}

/**
 * Whether the pod is still failing, or is crashing on an edit that never became stable. Assigning
 * stable to such a pod counts as a rollback, and not as a move forward.
 */
function hasFailedOnEdit(
  pod: KubePod | undefined,
  report: Report | undefined,
  status: ReloadPolicyStatus,
): boolean {
  if (pod === undefined || report?.running == null) return false;
  const { stillFailing, stableSince } = rememberedIn(status);
  const crashes = pod.containers.some(
    ({ endedAt, starts }) => endedAt !== null && starts.length > 1,
  );
  return stillFailing.includes(pod.name) || (crashes && report.running.at >= (stableSince ?? 0));
}

/**
 * Whether the app is being reloaded with the assigned content, and not rolled back. For an app that
 * watches its files, the swap is the reload.
 */
export function isReloadingForward({ sidecar }: Pod): boolean {
  const step = sidecar?.driver.state().journal.try?.step;
  return step === 'fire' || step === 'swap';
}

/**
 * Whether assigning stable to this pod is a rollback, which no budget or hold limits. That is so if
 * the pod is mid-attempt, or runs unknown, failed or abandoned content. A pod on an earlier stable
 * revision is only catching up.
 */
export function isRollingBack(
  { asked, running }: Report,
  status: ReloadPolicyStatus,
  revisionOf: Judge['revisionOf'],
): boolean {
  const { candidateRevision, quarantined } = status;
  if (asked !== null || running === null) return true;
  if (quarantined?.some(({ revision }) => revision === revisionOf(running.content))) return true;
  return candidateRevision === undefined && running.at >= (rememberedIn(status).stableSince ?? 0);
}

/** Whether a person's request has begun the last rollout. */
export function isRequested(status: ReloadPolicyStatus): boolean {
  const cause = rememberedIn(status).startedBy?.kind;
  return cause === 'Retry' || cause === 'Undo';
}

/** Whether the last rollout is being rolled back, or has been. */
export function isGoingBack({
  candidateRevision,
  outcome,
  rollout = 0,
}: ReloadPolicyStatus): boolean {
  return candidateRevision === undefined && outcome !== 'Succeeded' && rollout > 0;
}

/** How many of `size` pods the open wave reaches, by its recorded share. 0 if no wave is open. */
export function openReach({ waves = [] }: ReloadPolicyStatus, size: number): number {
  const last = waves.at(-1);
  return last === undefined ? 0 : countReached(shareIn(last.upTo), size);
}

function shareIn(upTo: string): Share {
  return shareOf(upTo);
}

/**
 * Whether the pod holds a slot in the wave: it is being asked for the content, runs it and is not
 * being asked for other content, or has refused it in this rollout.
 */
export function holds(
  report: Report | undefined,
  content: string,
  { rollout }: ReloadPolicyStatus,
): boolean {
  if (report === undefined) return false;
  const { asked, running, refused } = report;
  return (
    (asked ?? running)?.content === content ||
    (refused?.content === content && refused.attempt.startsWith(`${rollout}.`))
  );
}

export function isLive({ managed, phase }: KubePod): boolean {
  return managed && phase === 'Running';
}

export function isAllReady({ containers }: KubePod): boolean {
  return containers.every(({ ready }) => ready);
}

/**
 * Whether the operator can be blamed for what the apps really do. It cannot while its watch is
 * missing a change of readiness, or if its clock was set while it was waiting for a probe.
 */
export function seesPodsAsTheyAre(context: Context, { observed }: Operator): boolean {
  if (context.time.now() < context.clockSetAt + longestLagMs(context)) return false;
  return observed.pods.every((seen) => {
    const pod = context.pods.get(seen.name);
    return pod?.uid === seen.uid && isAllReady(seen) === isReady(pod.app);
  });
}

export function timeoutOf({ spec }: ReloadPolicy): number {
  return millis(spec.handle.timeout) + ACK_GRACE_MS;
}

/** Finds the action in the status, unless it was refused. */
export function accepted(
  status: ReloadPolicyStatus,
  action: 'abort' | 'pause' | 'promote' | 'approve',
) {
  return rememberedIn(status).actions.find((it) => it.verb === action && it.refused === null);
}

/** The status says that the rollout is held, or that it has failed and stays so. */
export function waitsForPerson({
  phase,
  reasons = [],
  candidateRevision,
  stableRevision,
}: ReloadPolicyStatus): boolean {
  const staysFailed =
    phase === 'Degraded' && (candidateRevision !== undefined || stableRevision === undefined);
  return (
    staysFailed ||
    reasons.some((it) => phaseOf([readReason(it) ?? { reason: 'AwaitingSources' }]) === 'Paused')
  );
}
