/**
 * Gives the public status of a policy. The planner's steps propose a phase, and this file checks it
 * against the pods. No decision of the planner depends on the result. The first matching row wins:
 *
 * | Proposed          | But                                           | Phase       |
 * | ----------------- | --------------------------------------------- | ----------- |
 * | after a failure   | the sources no longer have the failed edit    | Progressing |
 * | Healthy or Paused | pods fail now                                 | Degraded    |
 * | Healthy           | the sources or some pods differ from stable   | Progressing |
 * | Healthy           | new pods crash at their start after an edit   | Progressing |
 * | Healthy           | we cannot know what some pods run             | Paused      |
 * | Paused            | the edit only waits for the next pod          | Healthy     |
 * | any               |                                               | as proposed |
 *
 * Failing pods do not change Progressing, because the rollout may be the fix. A "finding" is
 * something that this check adds to the planner's reasons.
 */

import { HARMS } from '../../lib/model/delivery.ts';
import { isQuarantined } from '../../lib/model/progress.ts';
import { codeOf, type ReasonCode, sayReasons } from '../../lib/model/reasons.ts';
import type { Progress, Reason, Situation } from '../../lib/model/situation.ts';
import type { Condition, Finding, Verdict } from '../../lib/model/verdict.ts';
import { causeOf } from './causes.ts';
import { type Health, judgeHealth } from './pods/reported-health.ts';
import { isCutOff, startedPods } from './pods/state.ts';
import {
  findGaps,
  sayFindings,
  sayProtection,
  type StatusInput,
  whyAllLive,
} from './protection-gaps.ts';

/** These gaps in the protection do not change the phase. */
const HARMLESS_GAPS: readonly Finding['reason'][] = [
  'NoPods',
  'PodsUnpinned',
  'ReadsLive',
  'SidecarMissing',
  'InvalidDelivery',
];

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

/** A phase, with the reason and the message of its conditions. */
type Summary = Pick<Verdict, 'phase' | 'findings' | 'message'> & { readonly reason: string };

export function judgeStatus(situation: Situation, progress: Progress, input: StatusInput): Verdict {
  const { pods, now } = situation;
  const targets = new Set(pods.map(({ uid }) => uid));
  const vitals = input.serving.filter(({ uid }) => targets.has(uid));
  const health = judgeHealth(vitals, now);
  const { failing, changesAt } = health;
  const inactive = whyInactive(progress);
  const isInForce = inactive.length === 0;
  const gaps = isInForce ? findGaps(situation, input) : [];

  const ownSummary =
    summarizeRevert(situation, progress) ?? checkPhase(situation, progress, health, gaps);
  const summary = withOtherVerdict(withDeliveryNote(ownSummary, situation, input), input);
  const protection = isInForce ? sayProtection(gaps, input) : sayInactive(inactive);
  const conditions = [...conditionsOfPhase(summary), protection];
  const followsSources = isInForce && input.unseen.length === 0 && whyAllLive(input) === null;
  const protectedCount = followsSources ? input.guarded.size : 0;
  const { phase, findings, message } = summary;
  return { phase, findings, message, conditions, failing, protectedCount, changesAt };
}

/** A source is watched only because a restart would do harm. Nothing says that the app rereads it. */
function withDeliveryNote(
  summary: Summary,
  { pods }: Situation,
  { deliveries = [] }: StatusInput,
): Summary {
  const mayBeUnread = deliveries.some(
    ({ delivery, reason }) => delivery === 'Watch' && reason in HARMS,
  );
  if (summary.phase !== 'Healthy' || summary.findings.length > 0 || !mayBeUnread) return summary;
  if (!pods.some(({ running }) => running?.proof === 'Delivered')) return summary;

  const text = 'the files are delivered, but the app may read them only at its next start';
  return {
    ...summary,
    reason: 'Delivered',
    findings: [{ reason: 'Delivered', text }],
    message: `${text}; ${summary.message}`,
  };
}

function withOtherVerdict(summary: Summary, { otherVerdict }: StatusInput): Summary {
  return otherVerdict ? { ...summary, message: `${summary.message}; ${otherVerdict}` } : summary;
}

/** The table's first row. Degraded would make Flux and Helm fail the revert or the fix. */
function summarizeRevert({ source }: Situation, progress: Progress): Summary | null {
  const { candidate, outcome, stable, reasons } = progress;
  if (candidate !== null || outcome === 'RollbackFailed') return null;
  if (stable === null || source.kind !== 'present') return null;
  const failure = findReportedFailure(progress);
  if (failure === undefined || isQuarantined(progress, source.revision)) return null;
  // If a template failed with stable's content, the template is reverted and the sources stay.
  const isReverted = source.revision !== failure.revision || failure.reason === 'ReleaseUndone';
  if (!isReverted) return null;
  const message = sayReasons([{ reason: 'GoingBack', revision: stable }, ...reasons]);
  return { phase: 'Progressing', reason: 'GoingBack', message, findings: [] };
}

/** The failure of the last rollout, if the reasons still begin with it. */
function findReportedFailure({ quarantined, rollout, reasons: [first] }: Progress) {
  return quarantined.find(
    (it) => it.rollout === rollout && first?.reason === it.reason && first.revision === it.revision,
  );
}

/** The table's other rows. */
function checkPhase(
  situation: Situation,
  progress: Progress,
  { failing, struggling }: Health,
  gaps: readonly Finding[],
): Summary {
  const { phase: proposed, reasons } = progress;
  const isCatchingUp =
    proposed === 'Healthy' &&
    whyInactive(progress).length === 0 &&
    differsFromStable(situation, progress);
  const isOnlyUnmanaged = proposed === 'Paused' && codeOf(reasons) === 'Unmanaged';
  const claimsAllIsWell = (proposed === 'Healthy' && !isCatchingUp) || isOnlyUnmanaged;
  const summarize = (phase: Progress['phase'], findings: readonly Finding[] = []): Summary => {
    const isContradicted = claimsAllIsWell && findings.length > 0;
    const message = sayFindings(findings, isContradicted ? [] : [sayReasons(reasons)]);
    return { phase, findings, message, reason: findings[0]?.reason ?? codeOf(reasons) };
  };

  const failures = failuresAtRest(situation, progress, failing);
  if (failures.length > 0) return summarize('Degraded', failures);
  if (codeOf(reasons) === 'AwaitingNextStart') return summarize('Healthy');
  if (isCatchingUp) return summarize('Progressing');
  if (!claimsAllIsWell) return summarize(proposed);
  const crashes = mayUndo(progress) ? failuresAtRest(situation, progress, struggling) : [];
  if (crashes.length > 0) return summarize('Progressing', crashes);
  const doubts = gaps.filter(({ reason }) => !HARMLESS_GAPS.includes(reason));
  if (doubts.length > 0) return summarize('Paused', doubts);
  // We do not follow live sources, so the status must not claim that pods are up to date.
  const disclaimers = gaps.filter(
    ({ reason }) => reason === 'ReadsLive' || reason === 'SidecarMissing',
  );
  return summarize(proposed, disclaimers);
}

function failuresAtRest(
  situation: Situation,
  progress: Progress,
  failing: Health['failing'],
): readonly Finding[] {
  const isAtRest = progress.phase === 'Healthy' || progress.phase === 'Paused';
  const hasLeft = whyInactive(progress)[0]?.reason === 'Left';
  if (!isAtRest || hasLeft) return [];
  return [
    ...sayFailing(failing, situation.pods.length, progress),
    ...sayOutage(situation, progress),
  ];
}

function whyInactive({ reasons }: Progress): readonly Reason[] {
  return reasons.filter(({ reason }) => INACTIVE.includes(reason));
}

/** The sources have moved on, or a sidecar has yet to answer for stable. */
function differsFromStable(situation: Situation, { stable }: Progress): boolean {
  const { source, pods } = situation;
  const isOff = (revision: string | null = null) => revision !== null && revision !== stable;
  if (source.kind === 'present' && isOff(source.revision)) return true;
  // A renewal has just become stable. Only the next reconcile sees the edit that waited behind it.
  if (source.kind === 'present' && source.hidesEdit !== undefined) return true;
  // The last report of a sidecar that is cut off says nothing about its files.
  return startedPods(pods).some((pod) => isOff(pod.running?.revision) && !isCutOff(situation, pod));
}

/** kstatus reads these three. Reconciling and Stalled have a message only while they are True. */
function conditionsOfPhase({ phase, findings, reason, message }: Summary): readonly Condition[] {
  const statusIf = (isTrue: boolean) =>
    ({ status: isTrue ? 'True' : 'False', reason, message: isTrue ? message : '' }) as const;
  const isInDoubt = phase === 'Paused' && findings.length > 0;
  const notReady = isInDoubt ? 'Unknown' : 'False';
  return [
    { type: 'Ready', status: phase === 'Healthy' ? 'True' : notReady, reason, message },
    { type: 'Reconciling', ...statusIf(phase === 'Progressing' || phase === 'Paused') },
    { type: 'Stalled', ...statusIf(phase === 'Degraded') },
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
  const { stable } = progress;
  const [first] = failing;
  if (first === undefined || failing.length < total * FAILING_SHARE) return [];
  const example = `${first.name}: ${first.message}`;
  const text = mayUndo(progress)
    ? `${failing.length} of ${total} pods fail since revision ${stable} (${example}). If that revision is the cause, kubectl reload undo goes back`
    : `${failing.length} of ${total} pods fail (${example})`;
  return [{ reason: 'PodsFailing', text }];
}

/** The last rollout has succeeded. A restart keeps the revision, so it leaves nothing to undo. */
function mayUndo(progress: Progress): boolean {
  const { candidate, outcome } = progress;
  return candidate === null && outcome === 'Succeeded' && causeOf(progress).restart === null;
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
