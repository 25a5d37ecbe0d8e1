/**
 * Every assignment to a sidecar carries an epoch: the pair (leaseTransitions of the leader's Lease, sequence number). A sidecar refuses an
 * epoch below the highest that it has seen. That locks out old leaders.
 * If the Lease is deleted or restored from a backup, leaseTransitions falls, and sidecars refuse the current leader too. This file then
 * raises leaseTransitions.
 */

import type { Election } from '../../../lib/kube/lease.ts';
import { createBucket } from '../../../lib/limits/limiters.ts';
import type { Cancel, Clock, Log } from '../../../lib/process/process.ts';
import type { Link } from '../../link/link.ts';

/** `leaseTransitions` is an int32. This limit stays well below its maximum. */
const MAX_EPOCH = 1_000_000_000;

/**
 * How often reports of sidecars may raise the Lease. A report is ignored if it is more than 100 above our value. So a sidecar that
 * lies needs decades to reach MAX_EPOCH.
 */
const RAISE_RATE = { perSecond: 1 / 60, burst: 10 };
const RETRY_MS = 60_000;

type EpochOptions = {
  readonly transitions: number;
  readonly election: Pick<Election, 'raise'>;
  readonly link: Pick<Link, 'lead' | 'outrankedBy'>;
  readonly log: Pick<Log, 'warn'>;
  readonly clock: Pick<Clock, 'now' | 'after'>;
};

/** Keeps the first number of this leader's epoch: the Lease's `leaseTransitions`. */
export function createEpoch({ transitions, election, link, log, clock }: EpochOptions) {
  const takeRateLimitToken = createBucket(RAISE_RATE, clock);
  let currentTransitions = transitions;
  let raiseInFlight: Promise<void> | null = null;
  let cancelRetry: Cancel | null = null;
  let isStopped = false;

  const raiseLease = async (seenTransitions: number): Promise<void> => {
    currentTransitions = await election.raise(seenTransitions + 1);
    log.warn({ epoch: currentTransitions }, 'a higher epoch than ours was seen: the Lease was raised above it');
    link.lead(currentTransitions);
  };

  /** Raises `leaseTransitions` above a value that a sidecar reports, or that a policy's status has. Throws if that is too high for a Lease. */
  const raiseAbove = async (seenTransitions: number): Promise<void> => {
    if (seenTransitions > MAX_EPOCH)
      throw new Error(
        `epoch ${seenTransitions} is too high for a Lease: somebody edited the status of a policy by hand. Remove status.memory.epoch`,
      );
    while (seenTransitions >= currentTransitions) {
      raiseInFlight ??= raiseLease(seenTransitions).finally(() => {
        raiseInFlight = null;
      });
      await raiseInFlight;
    }
  };

  /** Raises `leaseTransitions` if a sidecar reports a higher epoch than ours. Over the rate limit, it tries again in a minute. */
  const checkPods = (): void => {
    const highestReportedEpoch = link.outrankedBy();
    if (isStopped || highestReportedEpoch === null || raiseInFlight !== null || cancelRetry !== null) return;
    if (takeRateLimitToken()) {
      // Check again after the raise: a report that was ignored as too high may now be within 100 of our value.
      raiseAbove(highestReportedEpoch[0]).then(checkPods, (error: unknown) =>
        log.warn({ message: String(error) }, 'the Lease could not be raised yet'),
      );
      return;
    }
    cancelRetry = clock.after(RETRY_MS, () => {
      cancelRetry = null;
      checkPods();
    });
  };

  /** Cancels the retry. Call this when the leadership ends. */
  const stop = (): void => {
    isStopped = true;
    cancelRetry?.();
  };

  return { value: () => currentTransitions, raiseAbove, checkPods, stop };
}
