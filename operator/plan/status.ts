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
 * The steps only give reasons, and lib/model/reasons.ts has the phase of each reason.
 * `judgeStatus` checks that phase against the pods, and gives the public status. No decision of the planner depends on its result.
 */

import { isQuarantined } from '../../lib/model/progress.ts';
import { codeOf, type ReasonCode, sayReasons } from '../../lib/model/reasons.ts';
import type { Progress, Reason, Situation } from '../../lib/model/situation.ts';
import type { Condition, Finding, Verdict } from '../../lib/model/verdict.ts';
import { causeOf } from './causes.ts';
import { type Health, judgeHealth } from './pods/failing.ts';
import { startedPods } from './pods/state.ts';
import { findGaps, sayFindings, sayProtection, type Sight } from './protection-gaps.ts';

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
  const isInForce = inactive.length === 0;
  const gaps = isInForce ? findGaps(pods, sight) : [];

  const isAtRest = ['Healthy', 'Paused'].includes(progress.phase) && inactive[0]?.reason !== 'Left';
  const failures = isAtRest
    ? [...sayFailing(failing, pods.length, progress), ...sayOutage(situation, progress)]
    : [];
  const isCatchingUp = isInForce && progress.phase === 'Healthy' && isBehind(situation, progress);
  const claimed: Progress = isCatchingUp ? { ...progress, phase: 'Progressing' } : progress;
  const checked = checkClaim(claimed, failures, gaps);
  const { phase, findings, message } = checked;

  const ownReason = progress === planned ? codeOf(progress.reasons) : 'GoingBack';
  const conditions = [
    ...conditionsOfPhase(checked, findings[0]?.reason ?? ownReason),
    isInForce ? sayProtection(gaps, sight) : sayInactive(inactive),
  ];
  const followsSources = isInForce && sight.unseen.length === 0 && sight.liveBecause == null;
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
  const { candidate, stable, outcome } = progress;
  // A restart keeps the revision, so there is nothing to undo.
  const mayUndo =
    candidate === null && outcome === 'Succeeded' && causeOf(progress).restart === null;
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
