/** The planner's state. ARCHITECTURE.md has a diagram of the states of a rollout. */

import { isLastWave } from '../../../lib/model/progress.ts';
import type {
  EarlierTarget,
  Millis,
  Outcome,
  Progress,
  Quarantined,
  Target,
} from '../../../lib/model/situation.ts';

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
  | 'releases' // The workloads' new templates.
  | 'repeats' // How often refused targets were applied again.
  | 'takenBack' // Changes that people have undone. An edit that brings one back needs an approval.
  | 'backlog' // Edits that come faster than they roll out.
  | 'podFailures' // The pods that the latest failure names.
  | 'gateFailures' // The gates that have failed in the latest rollout.
  | 'signals' // What the gates have read from the app.
  | 'renewedAt' // When the last renewal began.
  | 'usedMarks' // The values of the annotation `urgent` that were used already.
  | 'request' // The last retry or undo that was accepted.
  | 'refusal' // The last one that was refused.
  | 'edits' // What `mode: Observe` has seen.
  | 'reasons' // The explanation in the status.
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
  | { readonly kind: 'Baking'; readonly since: Millis };

type EndedRollout = RolloutRecord & EndedStage;

type EndedStage =
  /** The candidate was given up, and its pods are going back to stable. */
  | { readonly kind: 'Returning' }
  /** `outcome` is null before the first rollout. */
  | { readonly kind: 'Idle'; readonly outcome: Outcome | null }
  /** `mode: Leave` is complete: no pod has our sidecar or pin. */
  | { readonly kind: 'Left'; readonly outcome: Outcome | null };

/** What is kept of a rollout until the next one begins. */
type RolloutRecord = { readonly number: number } & Pick<
  Progress,
  | 'startedBy' // The cause: see causes.ts.
  | 'startedAt'
  | 'noWaves' // Why all pods move at once, if they do.
  | 'wave' // The open wave, from 0.
  | 'waves' // The waves that were opened so far.
  | 'actions' // People's actions that were read, such as a pause.
  | 'stillFailing' // Pods that fail with and without the candidate.
>;

/** What exists only while there is a candidate. */
export type Candidacy = { readonly candidate: Target } & Pick<
  Progress,
  | 'undone' // In an undo: the revision that the sources still have.
  | 'pace' // Whether the deadline is running.
  | 'progressedAt' // The deadline counts from here.
  | 'failed' // A failure that was not rolled back.
  | 'forgiven' // How many failed pods a promotion has accepted.
  | 'canaries' // The pods that got the candidate in this wave.
  | 'unhealthy' // Pods that were failing before the rollout.
  | 'isCure' // No bakes, because stable is failing.
  | 'isUrgent' // No bakes, because a person said so.
  | 'skippedGates' // Gates that do not hold an urgent edit.
  | 'isAtZero' // It began at zero replicas: see releases/at-zero.ts.
  | 'noRoom' // The nodes are full, and the rollout tries again later.
>;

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
  return { number: rollout.number, ...recordIn(rollout), ...stage };
}

/** Picks the fields that every rollout has, and that `Progress` stores unchanged. */
export function recordIn(from: Omit<RolloutRecord, 'number'>): Omit<RolloutRecord, 'number'> {
  const { startedBy, startedAt, noWaves, wave, waves, actions, stillFailing } = from;
  return { startedBy, startedAt, noWaves, wave, waves, actions, stillFailing };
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
