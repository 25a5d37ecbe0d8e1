/**
 * When the status says what. "Pods" are all pods that can serve: also detached ones, and terminating ones that are still Ready.
 *
 * - Healthy, and Ready: every pod is known to run the present content of all that it reads, and pods do not fail.
 *   With the reason `ReadsLive` it only says that pods do not fail.
 * - Progressing: a rollout moves, or pods catch up. Pods that fail do not change this, because the rollout may be the fix.
 * - Paused: a person, a window or another policy has to act, and pods do not fail. Ready is Unknown if we cannot know what pods run.
 * - Degraded, and Stalled: an edit failed and the sources still have it, or pods fail now.
 * - Protected: a bad edit would be stopped. All pods are pinned or have the sidecar, and the operator sees all their sources.
 * - The outcome is Succeeded after the last wave's bake (steps/wave.ts), and RolledBack when no pod serves the candidate (`awaitReturn`).
 *
 * There are two stages. `deriveStatus` ends every plan: the steps only give reasons, and reasons.ts has the phase of each reason.
 * `judgeStatus` checks that phase against the pods, and gives the public status. No decision of the planner depends on its result.
 */

import { CAUSES, currentRestart, NO_WAVES } from './causes.ts';
import { type Health, judgeHealth, type PodVitals } from './pods/failing.ts';
import { startedPods } from './pods/state.ts';
import { isQuarantined } from '../../lib/model/progress.ts';
import {
  codeOf,
  isUnproved,
  joinReasons,
  phaseOf,
  type ReasonCode,
  sayReasons,
} from '../../lib/model/reasons.ts';
import { isUnbounded, type Release } from './releases.ts';
import type { Progress, Reason, Situation, TargetPod, Uid } from '../../lib/model/situation.ts';
import { rest } from './steps/between-rollouts.ts';
import { hasOtherTemplate } from './steps/start.ts';
import type { View } from './view.ts';
import { firstNames } from '../../lib/model/words.ts';
import { type Harm, HARMS } from './harm.ts';
import type { Condition, Finding, Verdict } from '../../lib/model/verdict.ts';

/** Each plan derives these again. */
const DERIVED: readonly ReasonCode[] = [
  'Renewing',
  'RenewalWaits',
  'Pinning',
  'Leaving',
  'NoWaves',
  'TemplateRefused',
  'RefusedEditLive',
];

export function withoutDerived(progress: Progress): Progress {
  const reasons = progress.reasons.filter(({ reason }) => !DERIVED.includes(reason));
  return reasons.length === progress.reasons.length || reasons.length === 0
    ? progress
    : { ...progress, reasons };
}

export function deriveStatus(view: View): Progress {
  const { progress, situation } = view;
  // A rollout has just succeeded. That says nothing about the sources, which may have moved on, or about old pods that still serve.
  const hasSucceeded =
    progress.outcome === 'Succeeded' &&
    situation.progress?.outcome === null &&
    progress.reasons[0]?.reason === 'Succeeded';
  const atRest = hasSucceeded ? rest(view).progress.reasons : [];
  const restart = sayRestart(view);
  const own = [...progress.reasons, ...atRest].filter(
    (it) => restart.length === 0 || hasSucceeded || phaseOf([it]) !== 'Healthy',
  );
  const reasons = joinReasons(
    own,
    restart,
    sayNoWaves(view),
    sayRefusedTemplates(view),
    sayLiveRefusal(view),
  );
  return { ...progress, reasons, phase: phaseOf(reasons) };
}

/** The restart that runs, or a renewal that is about to begin. */
function sayRestart(view: View): readonly Reason[] {
  const { progress, situation, isLeaving } = view;
  const restart =
    currentRestart(progress) ??
    (progress.candidate === null && isLeaving !== true ? CAUSES.Renewal.restart : undefined);
  const reason = restart?.say({ ...view, pods: situation.pods });
  return reason == null || progress.failed?.reason === 'RenewalFailed' ? [] : [reason];
}

function sayNoWaves({ progress, releases }: View): readonly Reason[] {
  if (progress.candidate === null) return [];
  if (progress.noWaves !== null)
    return [
      { reason: 'NoWaves', names: [progress.candidate], text: NO_WAVES[progress.noWaves].words },
    ];
  const [first, ...others] = releases.filter(
    ({ state, noWaves }) => state === 'open' && noWaves !== null,
  );
  if (first?.noWaves == null) return [];
  const names = firstNames(
    [first, ...others.filter(({ noWaves }) => noWaves === first.noWaves)].map(
      ({ owner }) => owner.name,
    ),
  );
  return [{ reason: 'NoWaves', names, text: NO_WAVES[first.noWaves].words }];
}

/** A workload stays unfinished on a template that failed. Kubernetes makes the pods of a StatefulSet or DaemonSet on it all the same. */
function sayRefusedTemplates(view: View): readonly Reason[] {
  const { progress, releases, source, pods } = view;
  const failure =
    source.kind === 'present'
      ? progress.quarantined.find(({ revision }) => revision === source.revision)
      : undefined;
  const isRefused = (it: Release) => it.state === 'waiting' && !isUnbounded(it, progress);
  const refused = releases.find(isRefused);
  if (
    refused === undefined ||
    failure === undefined ||
    isUnproved(failure.reason) ||
    hasOtherTemplate(view, failure)
  )
    return [];
  const { owner, template, isSameSpec } = refused;
  const stranded =
    owner.kind === 'Deployment' || isSameSpec
      ? []
      : pods.filter((pod) => pod.template === template.name);
  return [
    {
      reason: 'TemplateRefused',
      text: owner.name,
      names: firstNames(stranded.map(({ name }) => name)),
    },
  ];
}

/** The live objects have a refused edit, and no webhook answers. New pods would start on that edit. */
function sayLiveRefusal({ source, progress, isWebhookAway = false }: View): readonly Reason[] {
  const isRefused =
    source.kind === 'held'
      ? source.reason === 'PreflightFailed'
      : source.kind === 'present' && isQuarantined(progress, source.revision);
  return isWebhookAway && isRefused ? [{ reason: 'RefusedEditLive' }] : [];
}

/** What the status needs to know, and the steps do not. */
export type Sight = {
  /** All pods that can serve: the target pods, the detached ones, and terminating ones that are still Ready. */
  readonly serving: readonly PodVitals[];
  /** Those that are pinned, or have the policy's sidecar. */
  readonly guarded: ReadonlySet<Uid>;
  /** Why the webhook left a pod out, if it said so. */
  readonly whyLeftOut: (pod: TargetPod) => string | null;
  /** How many pods of Jobs the policy selects. They are left out on purpose. */
  readonly jobs: number;
  /** Secrets that the pods read, and the operator may not see. */
  readonly unseen: readonly string[];
  /** Sources that change more than 20 times an hour. */
  readonly restless: readonly string[];
  /** Settings of the workloads that do not fit the policy. */
  readonly warnings?: readonly string[];
  /** Why the pods read all their sources live, if they do. */
  readonly liveBecause?: Harm | null;
};

/** These gaps in the protection do not change the phase. */
const HARMLESS_GAPS: readonly Finding['reason'][] = ['NoPods', 'PodsUnpinned', 'ReadsLive'];

/** One pod on a broken node does not make a large fleet Degraded. */
const FAILING_SHARE = 0.1;

/** With these reasons the policy looks after no pod. */
const INACTIVE: readonly ReasonCode[] = [
  'Observing',
  'Leaving',
  'Left',
  'PolicyConflict',
  'RightMissing',
  'PolicyTooLarge',
  'ClassUnusable',
];

/** Pods return from a failed edit, or have just returned, and the sources have moved on. Degraded would make Flux and Helm fail the revert or the fix. */
function afterRevert({ source }: Situation, progress: Progress): Progress {
  const { candidate, outcome, stable, reasons, rollout, quarantined } = progress;
  if (
    candidate !== null ||
    outcome === 'RollbackFailed' ||
    stable === null ||
    source.kind !== 'present'
  )
    return progress;
  const [first] = reasons;
  const failure = quarantined.find(
    (it) => it.rollout === rollout && first?.reason === it.reason && first.revision === it.revision,
  );
  // A template can fail with the content of stable, which is never in quarantine. Then the template has to go back, and not the sources.
  const isReverted =
    failure !== undefined &&
    (source.revision !== failure.revision || failure.reason === 'ReleaseUndone');
  const hasMovedOn = isReverted && !isQuarantined(progress, source.revision);
  return hasMovedOn
    ? {
        ...progress,
        phase: 'Progressing',
        reasons: [{ reason: 'GoingBack', revision: stable }, ...reasons],
      }
    : progress;
}

export function judgeStatus(situation: Situation, planned: Progress, sight: Sight): Verdict {
  const { pods, now } = situation;
  const progress = afterRevert(situation, planned);
  const targets = new Set(pods.map(({ uid }) => uid));
  const { failing, changesAt } = judgeHealth(
    sight.serving.filter(({ uid }) => targets.has(uid)),
    now,
  );
  const inactive = progress.reasons.filter(({ reason }) => INACTIVE.includes(reason));
  const isActive = inactive.length === 0;
  const gaps = isActive ? findGaps(pods, sight) : [];

  const isAtRest = ['Healthy', 'Paused'].includes(progress.phase) && inactive[0]?.reason !== 'Left';
  const failures = isAtRest
    ? [...sayFailing(failing, pods.length, progress), ...sayOutage(situation, progress)]
    : [];
  const isCatchingUp = isActive && progress.phase === 'Healthy' && isBehind(situation, progress);
  const claimed: Progress = isCatchingUp ? { ...progress, phase: 'Progressing' } : progress;
  const checked = checkClaim(claimed, failures, gaps);
  const { phase, findings, message } = checked;

  const ownReason = progress === planned ? codeOf(progress.reasons) : 'GoingBack';
  const conditions = [
    ...conditionsOfPhase(checked, findings[0]?.reason ?? ownReason),
    isActive ? sayProtection(gaps, sight) : sayInactive(inactive),
  ];
  const followsSources = isActive && sight.unseen.length === 0 && sight.liveBecause == null;
  const protectedCount = followsSources ? sight.guarded.size : 0;
  return { phase, findings, message, conditions, failing, protectedCount, changesAt };
}

/** The sources have moved on, or a sidecar has yet to answer for stable. */
function isBehind({ source, pods }: Situation, { stable }: Progress): boolean {
  const isOff = (revision: string | null = null) => revision !== null && revision !== stable;
  if (source.kind === 'present' && isOff(source.revision)) return true;
  return startedPods(pods).some(({ running }) => isOff(running?.revision));
}

type Checked = Pick<Verdict, 'phase' | 'findings' | 'message'>;

/** Corrects the planner's phase by what the pods show. */
function checkClaim(
  progress: Progress,
  failures: readonly Finding[],
  gaps: readonly Finding[],
): Checked {
  const isOnlyUnmanaged = progress.phase === 'Paused' && codeOf(progress.reasons) === 'Unmanaged';
  const claimsAllIsWell = progress.phase === 'Healthy' || isOnlyUnmanaged;
  const checked = (phase: Progress['phase'], findings: readonly Finding[]): Checked => {
    const isContradicted = claimsAllIsWell && findings.length > 0;
    const ownWords = isContradicted ? [] : [sayReasons(progress.reasons)];
    return { phase, findings, message: sayFindings(findings, ownWords) };
  };
  if (failures.length > 0) return checked('Degraded', failures);
  if (!claimsAllIsWell) return checked(progress.phase, []);
  const doubts = gaps.filter(({ reason }) => !HARMLESS_GAPS.includes(reason));
  if (doubts.length > 0) return checked('Paused', doubts);
  // We do not follow live sources, so the status must not claim that pods are up to date.
  const disclaimers = gaps.filter(({ reason }) => reason === 'ReadsLive');
  return checked(progress.phase, disclaimers);
}

/** kstatus reads these three. Reconciling and Stalled have a message only while they are True. */
function conditionsOfPhase(
  { phase, findings, message }: Checked,
  reason: string,
): readonly Condition[] {
  const abnormal = (isTrue: boolean) =>
    ({ status: isTrue ? 'True' : 'False', reason, message: isTrue ? message : '' }) as const;
  const isInDoubt = phase === 'Paused' && findings.length > 0;
  const notReady = isInDoubt ? 'Unknown' : 'False';
  return [
    { type: 'Ready', status: phase === 'Healthy' ? 'True' : notReady, reason, message },
    { type: 'Reconciling', ...abnormal(phase === 'Progressing' || phase === 'Paused') },
    { type: 'Stalled', ...abnormal(phase === 'Degraded') },
  ];
}

function sayInactive(reasons: readonly Reason[]): Condition {
  return {
    type: 'Protected',
    status: 'False',
    reason: codeOf(reasons),
    message: sayReasons(reasons),
  };
}

function sayFailing(
  failing: Health['failing'],
  total: number,
  progress: Progress,
): readonly Finding[] {
  const { candidate, stable, outcome, startedBy } = progress;
  // A renewal and a pin restart pods on the same revision, so there is nothing to undo.
  const mayUndo =
    candidate === null &&
    outcome === 'Succeeded' &&
    startedBy?.kind !== 'Renewal' &&
    startedBy?.kind !== 'Pin';
  const [first] = failing;
  if (first === undefined || failing.length < total * FAILING_SHARE) return [];
  const example = `${first.name}: ${first.message}`;
  const text = mayUndo
    ? `${failing.length} of ${total} pods fail since revision ${stable} (${example}). If that revision is the cause, kubectl reload undo goes back`
    : `${failing.length} of ${total} pods fail (${example})`;
  return [{ reason: 'PodsFailing', text }];
}

function sayOutage({ measured }: Situation, { reasons }: Progress): readonly Finding[] {
  const last = [...(measured?.measurements.values() ?? [])].map((measurements) =>
    measurements.at(-1),
  );
  const isOutage =
    reasons.some(({ reason }) => reason === 'GateUnknown') &&
    last.some((it) => it?.kind === 'unknown' && it.isOutage);
  return isOutage ? [{ reason: 'Outage', text: 'the app fails a gate on stable, too' }] : [];
}

/** What keeps a bad edit from being stopped, each with its remedy. */
function findGaps(
  pods: readonly TargetPod[],
  { guarded, whyLeftOut, jobs, unseen, liveBecause }: Sight,
): readonly Finding[] {
  if (liveBecause != null) return findLiveGaps(pods, liveBecause);
  const leftOut = pods.filter(({ managed }) => !managed);
  const older = pods.filter(({ managed, pin }) => managed && pin?.mayBeOlder === true);
  const unpinned = pods.filter(
    ({ uid, managed, pin }) => managed && !guarded.has(uid) && pin?.mayBeOlder !== true,
  );
  const [why = null, ...otherWhys] = new Set(leftOut.map(whyLeftOut));
  const advice =
    why === null || otherWhys.length > 0
      ? `kubectl reload doctor ${sortedNames(leftOut)[0]} says why`
      : why;
  const gap = (count: number, reason: Finding['reason'], text: string) =>
    count === 0 ? [] : [{ reason, text }];
  const some = (group: readonly TargetPod[]) => `${group.length} of ${pods.length} pods`;
  const names = (group: readonly TargetPod[]) => firstThree(sortedNames(group));
  return [
    ...gap(pods.length + jobs === 0 ? 1 : 0, 'NoPods', 'the selector matches no pod'),
    ...gap(
      leftOut.length,
      'Unmanaged',
      `${some(leftOut)} take no part (${names(leftOut)}): ${advice}`,
    ),
    ...gap(
      unseen.length,
      'SecretsUnseen',
      `the operator may not see these Secrets: ${firstThree(unseen)}. Switch the chart's value secrets.enabled on, or name the other sources in spec.sources`,
    ),
    ...gap(
      older.length,
      'PodsMayBeOlder',
      `${some(older)} may run older content, since they started before the last edit (${names(older)}): kubectl reload pin restarts them in waves`,
    ),
    ...gap(
      unpinned.length,
      'PodsUnpinned',
      `${some(unpinned)} read the live objects (${names(unpinned)}): kubectl reload pin restarts them in waves`,
    ),
  ];
}

function findLiveGaps(pods: readonly TargetPod[], harm: Harm): readonly Finding[] {
  const readsLive: Finding = {
    reason: 'ReadsLive',
    text: `edits arrive as without Fleet Reload, because a restart could harm this workload: ${HARMS[harm]}. To allow restarts, write a policy for it`,
  };
  const pinned = sortedNames(pods.filter(({ pin }) => pin?.isLeftover === true));
  if (pinned.length === 0) return [readsLive];
  const text = `no edit reaches pods that are still pinned (${firstThree(pinned)}): delete them when a restart is safe`;
  return [{ reason: 'PinLeftOver', text }, readsLive];
}

function sayProtection(
  gaps: readonly Finding[],
  { jobs, restless, warnings = [] }: Sight,
): Condition {
  const notes = [
    ...(gaps.length > 0
      ? []
      : ['every pod is pinned or has the sidecar, and the operator sees the sources']),
    ...(jobs === 0
      ? []
      : [
          `${jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`} no part: Job pods are never reloaded`,
        ]),
    ...(restless.length === 0
      ? []
      : [
          `${firstThree(restless)} changed more than 20 times within an hour: let the policy name its sources without it, or set trigger.minInterval`,
        ]),
    ...warnings.slice(0, 1),
  ];
  const status = gaps.length === 0 ? 'True' : 'False';
  return {
    type: 'Protected',
    status,
    reason: gaps[0]?.reason ?? 'Protected',
    message: sayFindings(gaps, notes),
  };
}

function sayFindings(findings: readonly Finding[], more: readonly string[]): string {
  return [...findings.map(({ text }) => text), ...more].join('; ');
}

function sortedNames(pods: readonly TargetPod[]): readonly string[] {
  return pods.map(({ name }) => name).toSorted();
}

function firstThree(names: readonly string[]): string {
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}
