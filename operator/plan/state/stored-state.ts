/**
 * Converts between the planner's `State` and the flat `Progress` that the status stores.
 * `Progress` has no field for the rollout's `kind`, so that follows from other fields:
 * - With a `candidate`, the rollout is active. `loadStage` finds its stage.
 * - Without one, it is Returning until it has an `outcome`, and then Idle.
 */

import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { phaseOf } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import {
  type ActiveStage,
  bakingSince,
  type Candidacy,
  isActive,
  type Rollout,
  recordIn,
  type State,
} from './rollout.ts';

export function loadState(progress: Progress): State {
  const { stable, stableSpecs, stableSince: since, earlier, quarantined, repeats } = progress;
  const { releases, takenBack, renewedAt, usedMarks, request, refusal, edits, reasons } = progress;
  return {
    stable: stable === null ? null : { revision: stable, specs: stableSpecs ?? undefined, since },
    earlier,
    quarantined,
    repeats,
    rollout: loadRollout(progress),
    releases,
    takenBack,
    backlog: progress.backlog,
    podFailures: progress.podFailures,
    gateFailures: progress.gateFailures,
    signals: progress.signals,
    renewedAt,
    usedMarks,
    request,
    refusal,
    edits,
    reasons,
  };
}

/**
 * `Left` is loaded as `Idle`, because `completeLeave` checks again in each reconcile whether the
 * policy has left all its pods.
 */
function loadRollout(progress: Progress): Rollout {
  const { rollout: number, stable, candidate, outcome } = progress;
  const record = { number, ...recordIn(progress) };
  if (candidate !== null) {
    const target = { revision: candidate, specs: progress.candidateSpecs ?? undefined };
    return { ...record, candidate: target, ...candidacyIn(progress), ...loadStage(progress) };
  }
  const hasHadRollout = number > 0;
  const isReturning = stable !== null && hasHadRollout && outcome === null;
  return isReturning ? { ...record, kind: 'Returning' } : { ...record, kind: 'Idle', outcome };
}

function loadStage({ bakeStartedAt, waves }: Progress): ActiveStage {
  if (bakeStartedAt !== null) return { kind: 'Baking', since: bakeStartedAt };
  return { kind: waves.length === 0 ? 'Pending' : 'Rolling' };
}

export function storeState({ stable, rollout, ...unchanged }: State): Progress {
  return {
    ...INITIAL_PROGRESS,
    ...unchanged,
    rollout: rollout.number,
    ...recordIn(rollout),
    ...storeStage(rollout),
    stable: stable?.revision ?? null,
    stableSpecs: stable?.specs ?? null,
    stableSince: stable?.since ?? null,
    phase: phaseOf(unchanged.reasons),
  };
}

function storeStage(rollout: Rollout): Partial<Progress> {
  // The defaults already mean Returning: no candidate, and no outcome.
  if (rollout.kind === 'Returning') return {};
  if (!isActive(rollout)) return { outcome: rollout.outcome, hasLeft: rollout.kind === 'Left' };
  return {
    ...candidacyIn(rollout),
    candidate: rollout.candidate.revision,
    candidateSpecs: rollout.candidate.specs ?? null,
    bakeStartedAt: bakingSince(rollout),
  };
}

/** Picks the fields that only an active rollout has, and that `Progress` stores unchanged. */
export function candidacyIn(from: Omit<Candidacy, 'candidate'>): Omit<Candidacy, 'candidate'> {
  const { undone, pace, progressedAt, failed, forgiven } = from;
  const { canaries, unhealthy, isCure, isUrgent, skippedGates, isAtZero, noRoom } = from;
  return {
    undone,
    pace,
    progressedAt,
    failed,
    forgiven,
    canaries,
    unhealthy,
    isCure,
    isUrgent,
    skippedGates,
    isAtZero,
    noRoom,
  };
}
