/**
 * Turns a policy, its Reloads (one object for each rollout) and its pods into the data that the
 * dashboard shows. `dashboard -o json` prints the same data. The functions here are pure.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { findFleetRule } from '../../lib/model/reasons.ts';
import { sayStart } from '../../lib/model/words.ts';
import { type Explanation, explain, explainPast } from '../../lib/policy/explain.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { compareNaturally } from '../../lib/text/natural-order.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { findWaveToApprove } from '../actions/request.ts';
import { describeWarnings, rolloutsOf } from '../cluster/objects.ts';
import { type ObservedPod, runningRevision } from '../cluster/pods.ts';
import { type KeyArrival, listArrivals } from '../cluster/reads.ts';
import { EMPTY_REPORT } from '../cluster/sidecar-log.ts';
import { describeRollout, withOrigin } from '../show/history.ts';
import { describePod } from '../show/policy-tree.ts';
import type { GateLine } from './gate-lines.ts';
import { type GateView, gateViews } from './gate-views.ts';
import { type WaveView, waveViews } from './wave-views.ts';

/**
 * `mark` is ✓ healthy, ● assigned, ! has a problem, ✗ refused, or ? unknown. `revision` is empty if
 * it is unknown.
 */
export type PodView = {
  readonly name: string;
  readonly revision: string;
  /** A pod is on the candidate if it has the rollout's revision and its pod template. */
  readonly role: 'candidate' | 'failed' | 'stable' | 'other' | 'unknown' | 'unprotected';
  readonly mark: string;
  readonly state: string;
  readonly message?: string | undefined;
};

export type RolloutView = {
  readonly rollout: number;
  readonly revision: string;
  /** The stable revision before this rollout. */
  readonly from: string | null;
  /** Null while the rollout runs. */
  readonly outcome: string | null;
  readonly startTime: string | null;
  readonly completionTime: string | null;
  /** What started the rollout, and who edited the source. */
  readonly why: string;
  readonly message: string;
  readonly explanation: Explanation;
  /** The operator has kept the log of a failed pod. */
  readonly hasLog: boolean;
};

/**
 * What a policy is doing, most urgent first. The phase alone hides too much: a rollback before a
 * second try, a running rollout and a queued edit are all Progressing.
 */
const STATES = [
  'Failing',
  'RolledBack',
  'Degraded',
  'Retrying',
  'NeedsApproval',
  'Progressing',
  'Paused',
  'Stopped',
  'Queued',
  'Unseen',
  'Healthy',
] as const;

export type PolicyView = {
  readonly namespace: string;
  readonly name: string;
  readonly resourceVersion: string;
  /** Null until an operator has reconciled the policy. */
  readonly phase: NonNullable<ReloadPolicyStatus['phase']> | null;
  /** `Failing`: pods fail now. After a rollback, the pods serve. */
  readonly state: (typeof STATES)[number];
  readonly message: string;
  /** It lacks the app's own error, which the page fetches for the policy on its screen. */
  readonly explanation: Explanation;
  readonly stable: string | null;
  readonly candidate: string | null;
  /** The revision of a change whose rollout has not begun. A new pod template keeps stable's. */
  readonly pending: string | null;
  /** The sources' revision if it is refused, unless the last rollout shows it. An undo does not. */
  readonly refused: string | null;
  /** The revision of the last rollout, if that rollout put it in quarantine. */
  readonly failed: string | null;
  /** A warning if the pods are not protected, or if nothing checks that the apps loaded an edit. */
  readonly unproved: string | null;
  /** The number of the current or last rollout, or 0 before the first rollout. */
  readonly rollout: number;
  /** The cause of the current rollout. Null between rollouts. */
  readonly begun: string | null;
  /** The wave that a person has to approve now. */
  readonly awaitsApproval: number | null;
  /** A string says why the pods are unknown. */
  readonly pods: readonly PodView[] | string;
  readonly waves: readonly WaveView[];
  /** The first gate is `readiness`. */
  readonly gates: readonly GateView[];
  /** How the last edit of each key arrived. */
  readonly arrivals: readonly KeyArrival[];
  /** Newest first. */
  readonly history: readonly RolloutView[];
};

/** The page shows at most this many rollouts. */
const MAX_ROLLOUTS = 20;

/**
 * `reloads` are from the policy's namespace. A Problem in `pods` says why the pods are unknown.
 */
export type ViewInput = {
  readonly policy: ReloadPolicy;
  readonly reloads: readonly Reload[];
  readonly pods: readonly ObservedPod[] | Problem;
  /** The charts, by gate name. */
  readonly lines?: ReadonlyMap<string, GateLine>;
};

export function policyView({ policy, reloads, pods, lines }: ViewInput): PolicyView {
  const { metadata, status = {} } = policy;
  const {
    phase = null,
    message = '',
    stableRevision = null,
    candidateRevision = null,
    rollout = 0,
  } = status;
  const history = rolloutsOf(metadata.name, reloads).toSorted(
    (a, b) => b.spec.rollout - a.spec.rollout,
  );
  const lastReload = history.find(({ spec }) => spec.rollout === rollout);
  const failed = findFailedRevision(status);
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    resourceVersion: metadata.resourceVersion,
    phase,
    state: findState(status),
    message: oneLine(message),
    explanation: explain(policy, { isOnPage: true }),
    stable: stableRevision,
    candidate: candidateRevision,
    pending: findPendingRevision(status),
    refused: findRefusedRevision(status, lastReload),
    failed,
    unproved: describeWarnings(policy).join('; ') || null,
    rollout,
    begun: candidateRevision ? describeCause(status, lastReload) : null,
    awaitsApproval: findWaveToApprove(status),
    pods: pods instanceof Problem ? pods.message : pods.map((pod) => podView(pod, status, failed)),
    waves: waveViews(policy),
    gates: gateViews(policy, lines),
    arrivals: listArrivals(policy),
    history: history.slice(0, MAX_ROLLOUTS).map(rolloutView),
  };
}

/**
 * The revision of this rollout, if the rollout put it in quarantine: the list of revisions that
 * have failed.
 */
function findFailedRevision({ quarantined = [], rollout }: ReloadPolicyStatus): string | null {
  return quarantined.findLast((it) => rollout && it.rollout === rollout)?.revision ?? null;
}

function describeCause(status: ReloadPolicyStatus, reload: Reload | undefined): string {
  const cause = sayStart(rememberedIn(status).startedBy);
  return oneLine(withOrigin(cause, reload?.spec));
}

function findState(status: ReloadPolicyStatus): PolicyView['state'] {
  const { phase, reasons = [], candidateRevision, sourceRevision, quarantined = [] } = status;
  if ((status.pods?.failing ?? 0) > 0 || reasons[0]?.reason === 'Outage') return 'Failing';
  if (phase === undefined) return 'Unseen';
  if (phase === 'Healthy' || phase === 'Degraded') return phase;
  const changes = status.memory?.fleet?.changes ?? [];
  if (changes.some(({ state }) => state === 'Retrying')) return 'Retrying';
  const isRefused = quarantined.some(({ revision }) => revision === sourceRevision);
  if (isRefused && phase === 'Progressing' && candidateRevision === undefined) return 'RolledBack';
  if (findWaveToApprove(status) !== null) return 'NeedsApproval';
  return findFleetState(reasons) ?? phase;
}

function findFleetState(reasons: NonNullable<ReloadPolicyStatus['reasons']>) {
  const rule = findFleetRule(reasons);
  if (rule === undefined) return null;
  return rule === 'Stop' ? 'Stopped' : 'Queued';
}

/** Policies that need attention come first. */
export function byUrgency(a: PolicyView, b: PolicyView): number {
  return (
    STATES.indexOf(a.state) - STATES.indexOf(b.state) ||
    compareNaturally(a.namespace, b.namespace) ||
    compareNaturally(a.name, b.name)
  );
}

function findPendingRevision(status: ReloadPolicyStatus): string | null {
  const { sourceRevision, stableRevision, candidateRevision, quarantined = [] } = status;
  if (sourceRevision === undefined || stableRevision === undefined) return null;
  const isWaiting = status.reasons?.some(({ reason }) => reason === 'RevisionWaits');
  if (isWaiting && candidateRevision === undefined) return sourceRevision;
  // The history shows the changes of a revision that has had a rollout.
  const begun = [stableRevision, candidateRevision, ...quarantined.map((it) => it.revision)];
  return begun.includes(sourceRevision) ? null : sourceRevision;
}

function findRefusedRevision(status: ReloadPolicyStatus, last: Reload | undefined): string | null {
  const { sourceRevision, stableRevision, quarantined = [] } = status;
  // A new pod template is refused under the stable revision.
  if (sourceRevision === stableRevision || sourceRevision === last?.spec.revision) return null;
  return quarantined.find(({ revision }) => revision === sourceRevision)?.revision ?? null;
}

function podView(pod: ObservedPod, status: ReloadPolicyStatus, failed: string | null): PodView {
  const isSidecarLogUnread = pod.managed && pod.report === null;
  const podWithReport = isSidecarLogUnread ? { ...pod, report: reportFromCounts(status) } : pod;
  const { mark, state, message } = describePod(podWithReport, status);
  return {
    name: pod.name,
    revision: runningRevision(podWithReport) ?? '',
    role: findRole(podWithReport, status, failed),
    // A coloured mark is [colour, symbol].
    mark: typeof mark === 'string' ? mark : mark[1],
    state,
    ...(message && { message: oneLine(message) }),
  };
}

function findRole(
  pod: ObservedPod,
  { candidateRevision, stableRevision }: ReloadPolicyStatus,
  failed: string | null,
): PodView['role'] {
  if (!pod.managed) return 'unprotected';
  const revision = runningRevision(pod);
  if (!revision) return 'unknown';
  const isOfRollout = pod.isOfRollout ?? revision !== stableRevision;
  if (isOfRollout && revision === candidateRevision) return 'candidate';
  if (isOfRollout && revision === failed) return 'failed';
  return revision === stableRevision ? 'stable' : 'other';
}

/**
 * A report in place of the sidecar's log, if the status says that all pods run stable. Else null.
 */
function reportFromCounts(status: ReloadPolicyStatus): ObservedPod['report'] {
  const revision = stableIfAllPodsRunIt(status);
  return revision ? { ...EMPTY_REPORT, running: { revision, proof: 'on stable' } } : null;
}

/** The stable revision, if the status counts all pods on it. Else null. */
export function stableIfAllPodsRunIt(status: ReloadPolicyStatus): string | null {
  const { phase, reasons = [], candidateRevision, stableRevision, pods } = status;
  const areAllApplied = pods !== undefined && pods.applied === pods.managed;
  const isSettled = phase === 'Healthy' || reasons[0]?.reason === 'RestartNeeded';
  const isAtRest = isSettled && candidateRevision === undefined;
  return isAtRest && areAllApplied ? (stableRevision ?? null) : null;
}

function rolloutView(reload: Reload): RolloutView {
  const { metadata, spec, status = {} } = reload;
  return {
    rollout: spec.rollout,
    revision: spec.revision,
    from: spec.from ?? null,
    outcome: status.undoneIn === undefined ? (status.outcome ?? null) : 'Undone',
    startTime: status.startTime ?? metadata.creationTimestamp ?? null,
    completionTime: status.completionTime ?? null,
    why: oneLine(describeRollout(spec)),
    message: oneLine(status.message ?? ''),
    explanation: explainPast(reload),
    hasLog: status.log !== undefined,
  };
}
