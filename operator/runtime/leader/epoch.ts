import type { Election } from '../../../lib/kube/lease.ts';
import { createBucket } from '../../../lib/limits/limiters.ts';
import type { Cancel, Clock, Log } from '../../../lib/process/process.ts';
import type { Link } from '../../link/link.ts';

/** The first number of this leader's epoch: the Lease's transitions. */
export type Epoch = {
  readonly value: () => number;
  /**
   * Raises the Lease above an epoch that a sidecar or a status has seen. This is needed after the Lease was deleted or restored.
   * Throws if `seen` is too high for a Lease.
   */
  readonly raiseAbove: (seen: number) => Promise<void>;
  /** Checks whether pods have seen a higher epoch. If so, it raises the Lease as soon as the rate limit allows. */
  readonly checkPods: () => void;
  /** Cancels a postponed raise. The next leadership has its own epoch. */
  readonly stop: () => void;
};

/** Kubernetes counts a Lease's transitions in 31 bits. */
const MAX_EPOCH = 1_000_000_000;

/**
 * The rate at which claims of pods may raise the Lease, each time by at most 100. A lying pod needs decades to reach the limit.
 * An epoch in a policy's status comes from the operator, so it has no rate limit.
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

export function createEpoch({ transitions, election, link, log, clock }: EpochOptions): Epoch {
  const mayRaise = createBucket(RAISE_RATE, clock);
  let epoch = transitions;
  let raising: Promise<void> | null = null;
  let cancelRetry: Cancel | null = null;
  let isOver = false;

  const raise = async (seen: number): Promise<void> => {
    epoch = await election.raise(seen + 1);
    log.warn({ epoch }, 'a higher epoch than ours was seen: the Lease was raised above it');
    link.lead(epoch);
  };

  const raiseAbove = async (seen: number): Promise<void> => {
    if (seen > MAX_EPOCH)
      throw new Error(`epoch ${seen} is too high for a Lease: somebody edited the status of a policy by hand. Remove status.epoch`);
    while (seen >= epoch) {
      raising ??= raise(seen).finally(() => {
        raising = null;
      });
      await raising;
    }
  };

  const checkPods = (): void => {
    const seen = link.outrankedBy();
    if (isOver || seen === null || raising !== null || cancelRetry !== null) return;
    if (mayRaise()) {
      // An epoch that was too far above ours may be believable after this raise.
      raiseAbove(seen[0]).then(checkPods, (error: unknown) => log.warn({ message: String(error) }, 'the Lease could not be raised yet'));
      return;
    }
    cancelRetry = clock.after(RETRY_MS, () => {
      cancelRetry = null;
      checkPods();
    });
  };

  const stop = (): void => {
    isOver = true;
    cancelRetry?.();
  };

  return { value: () => epoch, raiseAbove, checkPods, stop };
}
