import { countsOf } from '../../../lib/policy/status.ts';
import { codeOf, type ReasonCode } from '../../plan/reasons.ts';
import type { GateVerdict, TargetPod, Millis, Outcome, Plan, Progress, Revision, Situation } from '../../plan/situation.ts';
import type { ObservedEdit } from '../../plan/progress.ts';
import { startedPods } from '../../plan/pods/state.ts';
import { deadlineOf } from '../../plan/steps/wave.ts';

/** What metrics say of one policy after a reconcile. */
export type Standing = {
  readonly stable: Revision | null;
  readonly phase: Progress['phase'];
  readonly reason: ReasonCode;
  readonly outcome: Outcome | null;
  readonly revisionsRunning: number;
  readonly skewedSince: Millis | null;
  readonly lastStepAt: Millis | null;
  readonly pods: ReturnType<typeof countsOf>;
  readonly gates: readonly GateVerdict[];
  /** What edits did while the policy only observed. */
  readonly edits: readonly ObservedEdit[];
  /** New pods would start on an edit that was refused. */
  readonly isRefusalLive: boolean;
};

export function standingOf(situation: Situation, { progress, assignments, gates }: Plan): Standing {
  const { fleet } = situation;
  const { revisions, since } = skewOf(fleet);
  const { stable, phase, reasons, outcome } = progress;
  return {
    stable,
    phase,
    reason: codeOf(reasons),
    outcome,
    revisionsRunning: revisions,
    skewedSince: since,
    lastStepAt: lastStepOf(situation, progress),
    pods: countsOf({ fleet, assignments, progress }),
    gates,
    edits: progress.edits.filter(({ isFirst }) => !isFirst),
    isRefusalLive: reasons.some((it) => it.reason === 'RefusedEditLive'),
  };
}

/**
 * On how many revisions the started pods are, and since when on more than one: since the second of these came. Read off what pods report,
 * so that the next leader says the same. Who has not reported counts for nothing.
 *
 * All on r1 since 9:00, a canary on r2 since 10:00: 2, since 10:00. All but one on r2: still since 10:00.
 */
export function skewOf(fleet: readonly TargetPod[]): { readonly revisions: number; readonly since: Millis | null } {
  const cameAt = new Map<string, Millis>();
  for (const { running } of startedPods(fleet)) {
    if (running === null || running.revision === null) continue;
    cameAt.set(running.revision, Math.min(running.at, cameAt.get(running.revision) ?? running.at));
  }
  const [, second = null] = [...cameAt.values()].toSorted((a, b) => a - b);
  return { revisions: cameAt.size, since: second };
}

/**
 * When anything moved last: what the deadline of a rollout counts from, so that a bake is no standstill. Between rollouts, when the last
 * pod applied, or the pods were called back. Null where there is nobody to make a step.
 */
export function lastStepOf(situation: Situation, progress: Progress): Millis | null {
  const { policy, fleet } = situation;
  const { candidate, stableSince, quarantined } = progress;
  if (candidate !== null) {
    const deadline = deadlineOf({ ...situation, progress }, candidate);
    return deadline === null ? null : deadline - policy.deadlineMs;
  }
  const started = startedPods(fleet);
  if (started.length === 0) return null;
  const applied = started.map(({ running }) => running?.at ?? 0);
  return applied.reduce((last, at) => Math.max(last, at), Math.max(stableSince ?? 0, quarantined.at(-1)?.at ?? 0));
}
