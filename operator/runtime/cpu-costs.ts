/** All reconciles share one thread. This file delays a policy whose reconciles use too much CPU again and again. */

import { isReturning } from '../plan/progress.ts';
import type { Millis, Progress } from '../plan/situation.ts';

/** A reconcile that needs more CPU than this is costly: it blocks all other reconciles and all sidecars meanwhile. */
const COSTLY_MS: Millis = 200;
/** After this many costly reconciles in a row, the policy's reconciles are delayed. */
const COSTLY_RECONCILES_BEFORE_DELAY = 3;
const FIRST_DELAY_MS: Millis = 5_000;
/** The longest delay between rollouts. A late reaction to an edit does no harm. */
const MAX_DELAY_MS: Millis = 600_000;
/** The longest delay during a rollout. An unhealthy canary must be rolled back soon. */
const MAX_DELAY_IN_ROLLOUT_MS: Millis = 10_000;

/** The CPU time that reconciles take, by the policy's uid. */
export type CpuCosts = {
  /** Runs a part of a reconcile, and counts its CPU. */
  readonly count: <T>(uid: string, run: () => T) => T;
  /** Ends the count for this reconcile. Returns true if the next reconcile is delayed. The delay doubles with each costly reconcile. */
  readonly settle: (uid: string, progress: Progress) => boolean;
  /** How long the policy waits for its next reconcile. */
  readonly awayMs: (uid: string) => Millis;
  readonly delete: (uid: string) => void;
};

/** `ms`: the CPU time of the running reconcile. `times`: the costly reconciles in a row. `awayMs`: the delay before the next one. */
type Cost = { readonly ms: Millis; readonly times: number; readonly awayMs: Millis };
const NO_COST: Cost = { ms: 0, times: 0, awayMs: 0 };

export function createCpuCosts(cpuMs: () => Millis = threadCpuMs): CpuCosts {
  const costs = new Map<string, Cost>();
  const costOf = (uid: string) => costs.get(uid) ?? NO_COST;
  return {
    count: (uid, run) => {
      const before = cpuMs();
      try {
        return run();
      } finally {
        const cost = costOf(uid);
        costs.set(uid, { ...cost, ms: cost.ms + cpuMs() - before });
      }
    },
    settle: (uid, progress) => {
      const cost = costOf(uid);
      const costlyInARow = cost.ms > COSTLY_MS ? cost.times + 1 : 0;
      const backoffMs =
        costlyInARow < COSTLY_RECONCILES_BEFORE_DELAY
          ? 0
          : FIRST_DELAY_MS * 2 ** Math.min(costlyInARow - COSTLY_RECONCILES_BEFORE_DELAY, 10);
      const awayMs = Math.min(backoffMs, maxDelayFor(progress));
      costs.set(uid, { ms: 0, times: costlyInARow, awayMs });
      return awayMs > 0;
    },
    awayMs: (uid) => costOf(uid).awayMs,
    delete: (uid) => void costs.delete(uid),
  };
}

/** A rollback is never delayed. */
function maxDelayFor(progress: Progress): Millis {
  if (isReturning(progress)) return 0;
  return progress.candidate === null ? MAX_DELAY_MS : MAX_DELAY_IN_ROLLOUT_MS;
}

function threadCpuMs(): Millis {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
