/**
 * The planner's reasons propose a phase, and this file checks it against the pods. A "finding" is
 * something that the check has found, and the reasons do not say. The first matching row wins:
 *
 * |   | Proposed          | But                                         | Phase                  |
 * | - | ----------------- | ------------------------------------------- | ---------------------- |
 * | 1 | after a failure   | the sources no longer have the failed edit  | Progressing            |
 * | 2 | Healthy or Paused | pods fail now                               | Degraded               |
 * | 3 | Paused            | the edit only waits for the next pod        | Healthy                |
 * | 4 | Healthy           | the sources or some pods differ from stable | Progressing            |
 * | 5 | all is well       | new pods crash at their start after an edit | Progressing            |
 * | 6 | all is well       | we cannot know what some pods run           | Paused                 |
 * | 7 | all is well       | pods follow the live sources                | as proposed, and noted |
 * | 8 | any               |                                             | as proposed            |
 *
 * "All is well" means Healthy, or Paused only because no pod is managed.
 */

import { isQuarantined } from '../../lib/model/progress.ts';
import { codeOf, sayReasons } from '../../lib/model/reasons.ts';
import type { Progress, Reason, Revision, Situation } from '../../lib/model/situation.ts';
import type { Finding, Verdict } from '../../lib/model/verdict.ts';
import { failuresAtRest, mayUndo, whyInactive } from './failures-at-rest.ts';
import type { Health } from './pods/reported-health.ts';
import { isCutOff } from './pods/sidecar-reports.ts';
import { startedPods } from './pods/state.ts';
import { type Gap, GAP_EFFECTS } from './protection-gaps.ts';
import { liveRevision } from './snapshot.ts';

/** A phase, with the reason and the message of its conditions. */
export type Summary = Pick<Verdict, 'phase' | 'findings' | 'message'> & { readonly reason: string };

/** `lastRead` stands in for sources that cannot be read now. */
export function checkPhase(
  situation: Situation,
  progress: Progress,
  health: Health,
  gaps: readonly Gap[],
  lastRead?: Revision,
): Summary {
  const revert = summarizeRevert(situation, progress);
  if (revert !== null) return revert;

  const { phase: proposed, reasons } = progress;
  const isInForce = whyInactive(progress).length === 0;
  const isCatchingUp =
    proposed === 'Healthy' && isInForce && differsFromStable(situation, progress, lastRead);
  const isOnlyUnmanaged = proposed === 'Paused' && codeOf(reasons) === 'Unmanaged';
  const claimsAllIsWell = (proposed === 'Healthy' && !isCatchingUp) || isOnlyUnmanaged;

  // Row 2. `failuresAtRest` finds nothing unless the proposed phase is Healthy or Paused.
  const degraded = fromFindings('Degraded', failuresAtRest(situation, progress, health.failing));
  if (degraded !== null) return claimsAllIsWell ? degraded : appendReasons(degraded, reasons);
  // Rows 3 and 4.
  if (codeOf(reasons) === 'AwaitingNextStart') return fromReasons('Healthy', reasons);
  if (isCatchingUp) return fromReasons('Progressing', reasons);
  // Rows 5 to 8.
  const objection = claimsAllIsWell ? findObjection(situation, progress, health, gaps) : null;
  return objection ?? fromReasons(proposed, reasons);
}

/**
 * Row 1: the reasons still report a failed edit, but a person has reverted or fixed that edit. The
 * phase is Progressing, because Degraded would make Flux and Helm fail the revert or the fix.
 */
function summarizeRevert({ source }: Situation, progress: Progress): Summary | null {
  const { candidate, outcome, stable, reasons } = progress;
  if (candidate !== null || outcome === 'RollbackFailed') return null;
  if (stable === null || source.kind !== 'present') return null;
  const failure = findReportedFailure(progress);
  if (failure === undefined || isQuarantined(progress, source.revision)) return null;
  // `kubectl rollout undo` is a revert too, although it leaves the sources as they are.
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

/** The sources have moved on, or a sidecar has yet to answer for stable. */
function differsFromStable(
  situation: Situation,
  { stable }: Progress,
  lastRead?: Revision,
): boolean {
  const { source, pods } = situation;
  const differs = (revision: string | null = null) => revision !== null && revision !== stable;
  if (differs(liveRevision(source) ?? lastRead)) return true;
  // A renewal has just become stable. Only the next reconcile sees the edit that waited behind it.
  if (source.kind === 'present' && source.hidesEdit !== undefined) return true;
  // The last report of a sidecar that is cut off says nothing about its files.
  return startedPods(pods).some(
    (pod) => differs(pod.running?.revision) && !isCutOff(situation, pod),
  );
}

/** Rows 5 to 7. Null if all really is well. */
function findObjection(
  situation: Situation,
  progress: Progress,
  { struggling }: Health,
  gaps: readonly Gap[],
): Summary | null {
  const isAfterEdit = mayUndo(progress);
  const crashes = isAfterEdit ? failuresAtRest(situation, progress, struggling) : [];
  const { pauses = [], isReported = [] } = Object.groupBy(gaps, (gap) => GAP_EFFECTS[gap.reason]);
  return (
    fromFindings('Progressing', crashes) ??
    fromFindings('Paused', pauses) ??
    fromFindings(progress.phase, isReported)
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

function appendReasons(summary: Summary, reasons: readonly Reason[]): Summary {
  return { ...summary, message: `${summary.message}; ${sayReasons(reasons)}` };
}
