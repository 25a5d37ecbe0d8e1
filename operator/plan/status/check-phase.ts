/**
 * The planner's reasons propose a phase, and this file checks it against the pods. A "finding" is
 * something that the check has found, and the reasons do not say. The first matching row wins:
 *
 * |   | Proposed          | But                                         | Phase                  |
 * | - | ----------------- | ------------------------------------------- | ---------------------- |
 * | 1 | after a failure   | the sources no longer have the failed edit  | Progressing            |
 * | 2 | Healthy or Paused | a tenth of the pods fail now                | Degraded               |
 * | 3 | Paused            | the edit only waits for the next pod        | Healthy                |
 * | 4 | Healthy           | the sources or some pods differ from stable | Progressing            |
 * | 5 | all is well       | pods have yet to start on their revision    | Progressing            |
 * | 6 | all is well       | we cannot know or change what some pods run | Paused                 |
 * | 7 | all is well       | no workload, or pods follow live sources    | as proposed, and noted |
 * | 8 | any               |                                             | as proposed            |
 *
 * "All is well" means Healthy, or Paused only because no pod is managed. Each `check…` function
 * returns null if its row does not match. The result of any row is then checked by
 * `checkServing`, and by check-verdicts.ts.
 *
 * A policy is "at rest" while it is Healthy or Paused. While it is Progressing, failing pods do not
 * change the phase, because the rollout may be the fix.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Finding, PublicStatus } from '../../../lib/model/public-status.ts';
import { codeOf, phaseOf, sayReasons, traitsOf } from '../../../lib/model/reasons.ts';
import type { Progress, Reason, Situation } from '../../../lib/model/situation.ts';
import type { VerdictGroup } from '../../../lib/model/verdicts.ts';
import { isCutOff, startedPods } from '../pods/index.ts';
import { causeOf, liveRevision } from '../state/index.ts';
import { GAP_EFFECTS, type Gap, type StatusInput } from './protection-gaps.ts';
import type { Health } from './reported-health.ts';

/** A phase, with the reason and the message of its conditions. */
export type Summary = Pick<PublicStatus, 'phase' | 'findings' | 'message'> & {
  readonly reason: string;
};

/** This share of the pods must fail, so that one broken node does not degrade a large workload. */
const FAILING_SHARE = 0.1;

/** All that the checks of the phase read. `progress` is the result of this plan. */
export type StatusFacts = {
  readonly situation: Situation;
  readonly progress: Progress;
  readonly input: StatusInput;
  readonly health: Health;
  readonly gaps: readonly Gap[];
  readonly verdicts: readonly VerdictGroup[];
};

export function checkPhase(facts: StatusFacts): Summary {
  const { progress } = facts;
  return (
    checkRevert(facts) ??
    checkFailingPods(facts) ??
    checkNextStart(facts) ??
    (isCatchingUp(facts) ? fromReasons('Progressing', progress.reasons) : null) ??
    checkNewPods(facts) ??
    checkGaps(facts) ??
    fromReasons(progress.phase, progress.reasons)
  );
}

/**
 * A policy is not Healthy while pods are wanted and none is Ready. The phase is only Progressing,
 * because a first start may take any time. A policy without a workload wants no pod: a tool may be
 * waiting for the policy before it applies the workload.
 * A trial of earlier files follows a crash, so without a Ready pod the phase is Degraded.
 */
export function checkServing(summary: Summary, facts: StatusFacts): Summary {
  const { situation, progress, input } = facts;
  const { pods, workloads } = situation;
  const vitals = [...input.vitals, ...input.departing];
  const hasCrashed = summary.phase === 'Progressing' && isTryingEarlierFiles(facts);
  if (!hasCrashed && (summary.phase !== 'Healthy' || codeOf(progress.reasons) === 'Left'))
    return summary;
  if (vitals.some(({ readySince }) => readySince !== undefined)) return summary;
  const wantsPods = pods.length > 0 || workloads.some(({ wanted }) => wanted > 0);
  if (!wantsPods) return summary;
  const reason = hasCrashed ? 'PodsFailing' : 'NoPodServing';
  const unserved = withFinding(summary, { reason, text: 'no pod is Ready' });
  return { ...unserved, phase: hasCrashed ? 'Degraded' : 'Progressing' };
}

/** False if a new edit is waiting, because Degraded would make Flux and Helm fail that fix. */
function isTryingEarlierFiles({ situation, progress: { reasons, stable } }: StatusFacts): boolean {
  const hasNewEdit = (liveRevision(situation.source) ?? stable) !== stable;
  return !hasNewEdit && reasons.some(({ reason }) => reason === 'TryingEarlierFiles');
}

/** Puts the finding before all that the summary says. */
export function withFinding({ phase, findings, message }: Summary, first: Finding): Summary {
  const { reason, text } = first;
  return { phase, reason, findings: [first, ...findings], message: `${text}; ${message}` };
}

/**
 * Row 1: the reasons still report a failed edit, but a person has reverted or fixed that edit. The
 * phase is Progressing, because Degraded would make Flux and Helm fail the revert or the fix.
 */
function checkRevert({ situation: { source }, progress }: StatusFacts): Summary | null {
  const { candidate, outcome, stable, reasons, quarantined, rollout } = progress;
  if (candidate !== null || outcome === 'RollbackFailed') return null;
  if (stable === null || source.kind !== 'present') return null;
  // The failure of the last rollout, if the reasons still begin with it.
  const [first] = reasons;
  const failure = quarantined.find(
    (it) => it.rollout === rollout && first?.reason === it.reason && first.revision === it.revision,
  );
  if (failure === undefined || isQuarantined(progress, source.revision)) return null;
  if (source.revision === failure.revision) return null;
  const message = sayReasons([{ reason: 'GoingBack', revision: stable }, ...reasons]);
  return { phase: 'Progressing', reason: 'GoingBack', message, findings: [] };
}

/** Row 2. `failuresAtRest` finds nothing unless the proposed phase is Healthy or Paused. */
function checkFailingPods(facts: StatusFacts): Summary | null {
  const { progress, health } = facts;
  const degraded = fromFindings('Degraded', failuresAtRest(facts, health.failing));
  if (degraded === null) return null;
  // The message keeps reasons that still matter, such as a pause. It drops "all is well".
  const doReasonsMatter = !claimsAllIsWell(progress) || isCatchingUp(facts);
  if (!doReasonsMatter) return degraded;
  return { ...degraded, message: `${degraded.message}; ${sayReasons(progress.reasons)}` };
}

/** Row 3. */
function checkNextStart({ progress: { reasons } }: StatusFacts): Summary | null {
  const [first, ...ofNextEdit] = reasons;
  if (first?.reason === 'AwaitingScaleUp' && ofNextEdit[0]?.reason === 'RevisionComesNext')
    return fromReasons(phaseOf(ofNextEdit), ofNextEdit);
  return traitsOf({ reason: codeOf(reasons) })?.public === 'AwaitingNextStart'
    ? fromReasons('Healthy', reasons)
    : null;
}

/**
 * Row 5. A new pod may crash for a minute, for example until its database has started. So the phase
 * is only Progressing. After that minute the pod counts as failing, and row 2 applies. A pod
 * that crashed on an earlier revision is awaited until it has tried its present one.
 */
function checkNewPods(facts: StatusFacts): Summary | null {
  const { progress, health, input } = facts;
  if (!claimsAllIsWell(progress)) return null;
  const hasLiveEdit = input.startupSources?.some(({ values }) => values.length > 1);
  const isAfterEdit = hasChangeSucceeded(progress) || hasLiveEdit;
  const crashing = isAfterEdit ? failuresAtRest(facts, health.crashingAtStart) : [];
  return fromFindings('Progressing', [...crashing, ...sayRestarting(facts)]);
}

/** Rows 6 and 7. A "gap" is a reason why a bad edit would not be stopped. */
function checkGaps({ progress, gaps }: StatusFacts): Summary | null {
  if (!claimsAllIsWell(progress)) return null;
  const pausingGaps = gaps.filter(({ reason }) => GAP_EFFECTS[reason] === 'pauses');
  const notedGaps = gaps.filter(({ reason }) => GAP_EFFECTS[reason] === 'isReported');
  return fromFindings('Paused', pausingGaps) ?? fromFindings(progress.phase, notedGaps);
}

function claimsAllIsWell({ phase, reasons }: Progress): boolean {
  return phase === 'Healthy' || (phase === 'Paused' && codeOf(reasons) === 'Unmanaged');
}

/** Row 4: the sources have moved on, or a sidecar has yet to run stable. */
function isCatchingUp({ situation, progress, input }: StatusFacts): boolean {
  const { source, pods } = situation;
  const { phase, stable } = progress;
  // An inactive policy moves no pod. For example, it only observes.
  if (phase !== 'Healthy' || whyInactive(progress).length > 0) return false;
  const differs = (revision: string | null = null) => revision !== null && revision !== stable;
  if (differs(liveRevision(source) ?? input.lastRead)) return true;
  // A renewal has just become stable. Only the next reconcile sees the edit that waited behind it.
  if (source.kind === 'present' && source.hidesEdit !== undefined) return true;
  // The last report of a sidecar that is cut off says nothing about its files.
  return startedPods(pods).some(
    (pod) => differs(pod.running?.revision) && !isCutOff(situation, pod),
  );
}

/** Null if there are no findings. */
function fromFindings(phase: Summary['phase'], findings: readonly Finding[]): Summary | null {
  const [first] = findings;
  if (first === undefined) return null;
  const message = findings.map(({ text }) => text).join('; ');
  return { phase, findings, message, reason: first.reason };
}

function fromReasons(phase: Summary['phase'], reasons: readonly Reason[]): Summary {
  return { phase, findings: [], message: sayReasons(reasons), reason: codeOf(reasons) };
}

/** Describes the failing pods of a policy at rest, unless that policy has left its pods. */
function failuresAtRest(facts: StatusFacts, failing: Health['failing']): readonly Finding[] {
  const { situation, progress } = facts;
  const isAtRest = progress.phase === 'Healthy' || progress.phase === 'Paused';
  const hasLeft = whyInactive(progress)[0]?.reason === 'Left';
  if (!isAtRest || hasLeft) return [];
  const findings = sayFailing(facts, withoutPodsBehind(facts, failing));

  // In an outage, a gate has no verdict because its last measurement failed on stable too.
  const hasUnknownGate = progress.reasons.some(({ reason }) => reason === 'GateUnknown');
  const lastOfEachGate = [...(situation.measured?.measurements.values() ?? [])].map((it) =>
    it.at(-1),
  );
  const failsOnStable = lastOfEachGate.some((it) => it?.kind === 'unknown' && it.isOutage);
  if (!hasUnknownGate || !failsOnStable) return findings;
  return [...findings, { reason: 'Outage', text: 'the app fails a gate on stable, too' }];
}

/** In a Healthy policy, a pod on another revision is about to get stable, which may cure it. */
function withoutPodsBehind({ situation, progress }: StatusFacts, failing: Health['failing']) {
  const isCatchingUp = progress.phase === 'Healthy' && whyInactive(progress).length === 0;
  if (failing.length === 0 || !isCatchingUp) return failing;
  const behind = situation.pods.filter(
    ({ running, link }) =>
      running?.revision && running.revision !== progress.stable && link.kind === 'connected',
  );
  const names = new Set(behind.map(({ name }) => name));
  return failing.filter(({ name }) => !names.has(name));
}

/** Reports the pods that their present revision may yet cure, if there are enough of them. */
function sayRestarting({ situation, progress, health }: StatusFacts): readonly Finding[] {
  const { restarting, failing } = health;
  const [first] = restarting;
  const isEnough = restarting.length + failing.length >= situation.pods.length * FAILING_SHARE;
  if (first === undefined || !isEnough || whyInactive(progress).length > 0) return [];
  const text = `${first.name} exited before it got its present files: waiting until it has restarted and is Ready`;
  return [{ reason: 'AwaitingRestart', text }];
}

/** Reports the failing pods if there are enough of them. Suggests an undo if one is possible. */
function sayFailing(facts: StatusFacts, failing: Health['failing']): readonly Finding[] {
  const { situation, progress, input } = facts;
  const { stable } = progress;
  const total = situation.pods.length;
  const [first] = failing;
  if (first === undefined || failing.length < total * FAILING_SHARE) return [];
  const sinceStable = failing.filter(({ predatesRevision }) => !predatesRevision);
  // After an undo, pods may still be recovering from the undone revision.
  const isStableSuspect =
    sinceStable.length > 0 && hasChangeSucceeded(progress) && progress.startedBy?.kind !== 'Undo';
  const { name, message } = sinceStable[0] ?? first;
  const example = `${name}: ${message}`;
  const advisesUndo = isStableSuspect && input.acceptsUndo?.() === true;
  const wayBack = advisesUndo
    ? 'kubectl reload undo goes back'
    : 'revert the change in your own objects';
  const text = isStableSuspect
    ? `${sinceStable.length} of ${total} pods have been failing since revision ${stable} (${example}). If that revision is the cause, ${wayBack}`
    : `${failing.length} of ${total} pods fail (${example})`;
  return [{ reason: 'PodsFailing', text }];
}

/** The last rollout has succeeded, and was not just a restart. */
function hasChangeSucceeded(progress: Progress): boolean {
  const { candidate, outcome } = progress;
  return candidate === null && outcome === 'Succeeded' && causeOf(progress).restart === null;
}

/** The reasons why the policy looks after no pod. Empty for a policy that is in force. */
export function whyInactive({ reasons }: Progress): readonly Reason[] {
  return reasons.filter((it) => traitsOf(it)?.isInForce === false);
}
