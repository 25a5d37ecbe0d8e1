/** The planner's state. ARCHITECTURE.md has a diagram of the states of a rollout. */

import { isLastWave } from '../../lib/model/progress.ts';
import type {
  EarlierTarget,
  Millis,
  Outcome,
  Progress,
  Quarantined,
  Target,
} from '../../lib/model/situation.ts';

export type State = {
  /** The target that serves. Null until the policy has adopted one. */
  readonly stable: (Target & { readonly since: Millis | null }) | null;
  /** The targets that were stable before, the latest first. Going back to one is quick. */
  readonly earlier: readonly EarlierTarget[];
  /** The targets that failed, the latest last. */
  readonly quarantined: readonly Quarantined[];
  /** The present rollout, or the last one. */
  readonly rollout: Rollout;
} & Pick<
  Progress,
  'releases' | 'takenBack' | 'renewedAt' | 'usedMarks' | 'request' | 'edits' | 'reasons'
>;

export type Rollout = ActiveRollout | EndedRollout;

/** A rollout that has a candidate. */
export type ActiveRollout = RolloutRecord & Candidacy & ActiveStage;

export type ActiveStage =
  /** The first wave is waiting for an approval. */
  | { readonly kind: 'Pending' }
  /** The pods of the open wave are getting the candidate. */
  | { readonly kind: 'Rolling' }
  /** They all run it, and have to stay healthy and pass the gates. */
  | { readonly kind: 'Baking'; readonly since: Millis }
  /**
   * Pods have failed, and none is left on stable. A trial is finding out why: see pods/trial.ts.
   */
  | { readonly kind: 'Comparing'; readonly since: Millis };

type EndedRollout = RolloutRecord & EndedStage;

type EndedStage =
  /** The candidate was given up, and its pods are going back to stable. */
  | { readonly kind: 'Returning' }
  /** `outcome` is null before the first rollout. */
  | { readonly kind: 'Idle'; readonly outcome: Outcome | null }
  /** `mode: Leave` is complete: no pod has our sidecar or pin. */
  | { readonly kind: 'Left'; readonly outcome: Outcome | null };

/** What is kept of a rollout until the next one begins. `Progress` describes each field. */
type RolloutRecord = { readonly number: number } & Pick<
  Progress,
  'startedBy' | 'startedAt' | 'noWaves' | 'wave' | 'waves' | 'heard' | 'uncured'
>;

/** What exists only while there is a candidate. `Progress` describes each field. */
export type Candidacy = { readonly candidate: Target } & Pick<
  Progress,
  | 'undone'
  | 'pace'
  | 'progressedAt'
  | 'failed'
  | 'forgiven'
  | 'canaries'
  | 'unhealthy'
  | 'isCure'
  | 'isUrgent'
  | 'isAtZero'
  | 'noRoom'
>;

export function isActive(rollout: Rollout): rollout is ActiveRollout {
  return 'candidate' in rollout;
}

export function bakingSince(rollout: Rollout): Millis | null {
  return rollout.kind === 'Baking' ? rollout.since : null;
}

/** The last rollout did not succeed: its pods are going back to stable, or have gone back. */
export function isGoingBack(rollout: Rollout): boolean {
  if (isActive(rollout) || rollout.number === NO_ROLLOUT) return false;
  return rollout.kind === 'Returning' || rollout.outcome !== 'Succeeded';
}

/** Moves an active rollout to another stage, without the fields of the stage that it leaves. */
export function enter(rollout: ActiveRollout, stage: ActiveStage): ActiveRollout {
  const { since: _, ...shared } = { since: null, ...rollout };
  return { ...shared, ...stage };
}

/** Baking → Rolling: the pods of the wave have changed, so the bake has to begin again. */
export function withoutBake(rollout: ActiveRollout): ActiveRollout {
  return rollout.kind === 'Baking' ? enter(rollout, { kind: 'Rolling' }) : rollout;
}

/** Ends a rollout. Only its record stays. */
export function endAs(rollout: Rollout, stage: EndedStage): Rollout {
  const { number, startedBy, startedAt, noWaves, wave, waves, heard, uncured } = rollout;
  return { number, startedBy, startedAt, noWaves, wave, waves, heard, uncured, ...stage };
}

/** The failure that ended the last rollout, if any. */
export function lastFailure({
  quarantined,
  rollout,
}: Pick<State, 'quarantined' | 'rollout'>): Quarantined | undefined {
  return quarantined.findLast((it) => it.rollout === rollout.number);
}

/** In place of the number of a rollout, where there was none. Rollouts are numbered from 1. */
export const NO_ROLLOUT = 0;

/** The last wave is open, and an earlier one has passed its gates. */
export function isInProvedLastWave(rollout: Rollout): boolean {
  return isLastWave(rollout) && rollout.waves.some(({ passedAt }) => passedAt !== null);
}
