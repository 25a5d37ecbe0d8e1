/**
 * Answers whether a StatefulSet or DaemonSet must keep a pod that it wants to delete.
 *
 * Each reconcile calls `fence` with its decisions, and the webhook calls `keeps` for each delete. A
 * controller backs off for minutes after refusals, so `keeps` asks for a fresh decision first.
 */

import type { Deletion } from '../../../lib/model/situation.ts';
import { WATCH_LAG_MS, Waiters } from './waiters.ts';

class PolicyDeletes {
  /** The decisions of the last reconcile, by pod name. */
  decisions: ReadonlyMap<string, Deletion> = new Map();
  /** Since when a question has been waiting for a reconcile. Null if one has run since. */
  askedAt: number | null = null;
  /** The pods whose last delete was refused. Their controller is backing off. */
  readonly refused = new Set<string>();
  readonly waiters = new Waiters();
}

/** How long a question waits for the reconcile's decision. */
const DECISION_MS = 2_250;
/** The limit for each policy, because reviews can be forged. */
const MAX_REFUSED = 100;

type FencedDeletesOptions = {
  readonly now: () => number;
  readonly requestReconcile: (policyUid: string) => boolean;
  /** By policy uid: since when no reconcile has carried out its plan. */
  readonly unfinishedSince: ReadonlyMap<string, number>;
  /** Whether a wait that began at this time is so long that the leader counts as absent. */
  readonly isOutage: (since: number | null | undefined) => boolean;
};

export function createFencedDeletes(options: FencedDeletesOptions) {
  const { now, requestReconcile, unfinishedSince, isOutage } = options;
  const stateByPolicy = new Map<string, PolicyDeletes>();
  const stateOf = (uid: string): PolicyDeletes => {
    const state = stateByPolicy.get(uid) ?? new PolicyDeletes();
    stateByPolicy.set(uid, state);
    return state;
  };
  const cannotDecide = (uid: string, { askedAt }: PolicyDeletes) =>
    isOutage(unfinishedSince.get(uid)) || isOutage(askedAt);
  return {
    fence: (uid: string, decisions: ReadonlyMap<string, Deletion>): void => {
      const state = stateOf(uid);
      state.decisions = decisions;
      state.askedAt = null;
      state.waiters.wake();
    },
    /**
     * Waits up to 2.5 s for a decision, unless `isHurried`. `undecided`: the policy's reconciles
     * have been failing for a while.
     */
    keeps: async (uid: string, pod: string, isHurried = false): Promise<boolean | 'undecided'> => {
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return false;
      const state = stateOf(uid);
      if (state.decisions.get(pod) !== 'allowed' && !isHurried)
        await awaitDecision(uid, state, pod);
      if (cannotDecide(uid, state)) return 'undecided';
      const isKept = isRefused(state, pod);
      if (!isKept) state.refused.delete(pod);
      else if (state.refused.size < MAX_REFUSED) state.refused.add(pod);
      return isKept;
    },
    /**
     * By policy uid: the pods whose delete was refused, and may pass now. It has been allowed
     * since, or an outage has begun. Each is returned once.
     */
    takeStalled: (): ReadonlyMap<string, ReadonlySet<string>> => {
      const stalled = new Map<string, Set<string>>();
      for (const [uid, state] of stateByPolicy) {
        const { refused, decisions, askedAt } = state;
        const hasActed = !unfinishedSince.has(uid) && askedAt === null;
        for (const pod of refused) {
          const mayPass = cannotDecide(uid, state) || decisions.get(pod) === 'allowed';
          if (mayPass) stalled.set(uid, (stalled.get(uid) ?? new Set<string>()).add(pod));
          if (mayPass || (hasActed && !decisions.has(pod))) refused.delete(pod);
        }
      }
      return stalled;
    },
    /** A question that is waiting is still refused. The controller's next try is allowed. */
    forget: (uid: string): void => void stateByPolicy.delete(uid),
  };

  async function awaitDecision(uid: string, state: PolicyDeletes, pod: string): Promise<void> {
    const isAllowed = () => state.decisions.get(pod) === 'allowed';
    await state.waiters.until(isAllowed, WATCH_LAG_MS);
    if (isAllowed()) return;
    state.askedAt ??= now();
    requestReconcile(uid);
    const isDecided = () => (state.decisions.get(pod) ?? 'deciding') !== 'deciding';
    await state.waiters.until(() => state.askedAt === null && isDecided(), DECISION_MS);
  }
}

function isRefused({ decisions, askedAt }: PolicyDeletes, pod: string): boolean {
  const decision = decisions.get(pod);
  if (decision === 'allowed') return false;
  // While the reconcile is late or being retried, the controller has to try again.
  const awaitsReconcile = askedAt !== null;
  return awaitsReconcile || decision === 'refused' || decision === 'deciding';
}
