/**
 * Converts between the planner's `State` and the flat `Progress` that the status stores.
 * `Progress` has no field for the rollout's `kind`, so that follows from other fields:
 * - With a `candidate`, the rollout is active. `loadStage` finds its stage.
 * - Without one, it is Returning until it has an `outcome`, and then Idle.
 */

import {
  INITIAL_CANDIDACY,
  INITIAL_POLICY_RECORD,
  INITIAL_PROGRESS,
  INITIAL_ROLLOUT_RECORD,
} from '../../../lib/model/progress.ts';
import { phaseOf } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import {
  type ActiveStage,
  bakingSince,
  isActive,
  pickFields,
  type Rollout,
  type State,
} from './rollout.ts';

export function loadState(progress: Progress): State {
  const { stable, stableSpecs, stableSince: since } = progress;
  return {
    ...pickFields(INITIAL_POLICY_RECORD, progress),
    stable: stable === null ? null : { revision: stable, specs: stableSpecs ?? undefined, since },
    rollout: loadRollout(progress),
  };
}

function loadRollout(progress: Progress): Rollout {
  const { rollout: number, stable, candidate, outcome } = progress;
  const record = { number, ...pickFields(INITIAL_ROLLOUT_RECORD, progress) };
  if (candidate !== null) {
    const target = { revision: candidate, specs: progress.candidateSpecs ?? undefined };
    const candidacy = pickFields(INITIAL_CANDIDACY, progress);
    return { ...record, candidate: target, ...candidacy, ...loadStage(progress) };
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
    ...pickFields(INITIAL_ROLLOUT_RECORD, rollout),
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
  if (!isActive(rollout)) return { outcome: rollout.outcome };
  return {
    ...pickFields(INITIAL_CANDIDACY, rollout),
    candidate: rollout.candidate.revision,
    candidateSpecs: rollout.candidate.specs ?? null,
    bakeStartedAt: bakingSince(rollout),
  };
}
