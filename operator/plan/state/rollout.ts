/** The planner's state. ARCHITECTURE.md has a diagram of the states of a rollout. */

import { INITIAL_ROLLOUT_RECORD, isLastWave } from '../../../lib/model/progress.ts';
import type {
  Candidacy,
  Millis,
  Outcome,
  PolicyRecord,
  Quarantined,
  RolloutRecord,
  Target,
} from '../../../lib/model/situation.ts';

export type State = PolicyRecord & {
  /** The target that serves. Null until the policy has adopted one. */
  readonly stable: (Target & { readonly since: Millis | null }) | null;
  /** The present rollout, or the last one. */
  readonly rollout: Rollout;
};

export type Rollout = ActiveRollout | (NumberedRecord & EndedStage);

/** A rollout that has a candidate. */
export type ActiveRollout = NumberedRecord &
  Candidacy &
  ActiveStage & { readonly candidate: Target };

type NumberedRecord = RolloutRecord & { readonly number: number };

export type ActiveStage =
  /** The first wave is waiting for an approval. */
  | { readonly kind: 'Pending' }
  /** The pods of the open wave are getting the candidate. */
  | { readonly kind: 'Rolling' }
  /** They all run it, and have to stay healthy and pass the gates. */
  | { readonly kind: 'Baking'; readonly since: Millis };

type EndedStage =
  /** The candidate was given up, and its pods are going back to stable. */
  | { readonly kind: 'Returning' }
  /** `outcome` is null before the first rollout. */
  | { readonly kind: 'Idle'; readonly outcome: Outcome | null };

export function isActive(rollout: Rollout): rollout is ActiveRollout {
  return 'candidate' in rollout;
}

export function bakingSince(rollout: Rollout): Millis | null {
  return rollout.kind === 'Baking' ? rollout.since : null;
}

/** The last rollout did not succeed: its pods are going back to stable, or have gone back. */
export function wasGivenUp(rollout: Rollout): boolean {
  if (isActive(rollout) || rollout.number === NO_ROLLOUT) return false;
  return rollout.kind === 'Returning' || rollout.outcome !== 'Succeeded';
}

/** Moves an active rollout to another stage, without the fields of the stage that it leaves. */
export function enter(rollout: ActiveRollout, stage: ActiveStage): ActiveRollout {
  // Drops `since`. Some stages lack that field, so `since: null` is there only for the compiler.
  const { since: _, ...shared } = { since: null, ...rollout };
  return { ...shared, ...stage };
}

/** Baking → Rolling: the pods of the wave have changed, so the bake has to begin again. */
export function withoutBake(rollout: ActiveRollout): ActiveRollout {
  return rollout.kind === 'Baking' ? enter(rollout, { kind: 'Rolling' }) : rollout;
}

/** Ends a rollout. Only its record stays. */
export function endAs(rollout: Rollout, stage: EndedStage): Rollout {
  return { number: rollout.number, ...pickFields(INITIAL_ROLLOUT_RECORD, rollout), ...stage };
}

/** Copies from `source` the fields that `shape` has. */
export function pickFields<T extends object>(shape: T, source: NoInfer<T>): T {
  const picked = { ...shape };
  for (const field in shape) picked[field] = source[field];
  return picked;
}

/** The failure that ended the last rollout, if any. */
export function lastFailure({
  quarantined,
  rollout,
}: Pick<State, 'quarantined' | 'rollout'>): Quarantined | undefined {
  return quarantined.findLast((it) => it.rollout === rollout.number);
}

/** The rollout number that means "no rollout". Real rollouts are numbered from 1. */
export const NO_ROLLOUT = 0;

/** A wave has passed its gates. One that a person has promoted does not count. */
export function hasPassedWave({ waves }: Rollout): boolean {
  return waves.some(({ passedAt }) => passedAt !== null);
}

/** The last wave is open, and an earlier one has passed its gates. */
export function isInProvedLastWave(rollout: Rollout): boolean {
  return isLastWave(rollout) && hasPassedWave(rollout);
}
