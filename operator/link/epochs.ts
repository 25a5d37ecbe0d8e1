/**
 * Every assignment to a sidecar carries an epoch: the pair (leaseTransitions of the leader's Lease,
 * sequence number). A sidecar refuses an epoch below the highest that it has seen, which locks out
 * old leaders. If the Lease is deleted or restored from a backup, leaseTransitions falls, and
 * sidecars refuse the current leader too. Sidecars report their highest epoch, and the leader then
 * raises the Lease above it. A sidecar may lie, so a report is believed only within limits.
 */

import type { Election } from '../../lib/kube/lease.ts';
import { createBucket } from '../../lib/limits/limiters.ts';
import type { Cancel, Clock, Log } from '../../lib/process/process.ts';
import { compareEpochs, type Epoch } from '../../lib/protocol/protocol.ts';
import type { Counters } from './counters.ts';
import type { LinkPod } from './token-review.ts';

export type SeenEpochs = ReturnType<typeof createSeenEpochs>;

type SeenEpochsOptions = {
  readonly log: Pick<Log, 'warn'>;
  readonly counters: Pick<Counters, 'outranked'>;
  /** The pod has our sidecar. Other pods are not believed. */
  readonly isManaged: (uid: string) => boolean;
};

/** Our own epoch, and the epochs that pods have seen from any leader. */
export function createSeenEpochs({ log, counters, isManaged }: SeenEpochsOptions) {
  let ours: Epoch | null = null;
  let highest: Epoch | null = null;

  /** True means that a later leader has sent the pod an assignment, or that the pod lies. */
  const isAboveOurs = (seen: Epoch | null) =>
    ours !== null && seen !== null && compareEpochs(seen, ours) > 0;
  const recordIfBelievable = (uid: string, seen: Epoch | null): boolean => {
    const isBelieved = isManaged(uid) && isBelievable(seen, ours);
    if (isBelieved) highest = higherEpoch(highest, seen);
    return isBelieved;
  };

  return {
    isLeading: () => ours !== null,
    /** A leadership begins, or its Lease was raised. */
    lead: (transitions: number) => {
      ours = [transitions, 0];
    },
    follow: () => {
      ours = null;
    },
    /** The epoch of the next assignment; null while we do not lead. */
    next: (): Epoch | null => {
      if (ours !== null) ours = [ours[0], ours[1] + 1];
      return ours;
    },
    isOfThisLeadership: ([transitions]: Epoch) => transitions === ours?.[0],
    isAboveOurs,
    recordIfBelievable,
    /**
     * Records the epoch that a pod has seen. Returns true, and logs a warning, if it is above ours.
     */
    record: (
      { uid, namespace, name }: LinkPod,
      seen: Epoch | null,
      by: 'hello' | 'ack',
    ): boolean => {
      const isBelieved = recordIfBelievable(uid, seen);
      if (!isAboveOurs(seen)) return false;
      const consequence = isBelieved
        ? 'the pod gets no edits until the operator has raised the epoch in its Lease'
        : 'the epoch of this pod is not trusted, so the pod gets no edits. If the Lease was deleted, raise its leaseTransitions and restart the operator: see the steps in docs/operations/troubleshooting.md';
      log.warn(
        { namespace, pod: name, seen, epoch: ours },
        `pod has seen a higher epoch than ours: ${consequence}`,
      );
      counters.outranked(by);
      return true;
    },
    highestAboveOurs: () => (isAboveOurs(highest) ? highest : null),
  };
}

/** `leaseTransitions` is an int32. This limit stays well below its maximum. */
const MAX_EPOCH = 1_000_000_000;
/**
 * An honest sidecar is never far ahead, because the leader also raises its Lease above the epochs
 * in the policies' status.
 */
const MAX_ABOVE_OURS = 100;

/**
 * Whether a reported epoch is plausible. Without this check, a malicious sidecar could make us
 * raise `leaseTransitions` to the maximum of an int32.
 */
export function isBelievable(seen: Epoch | null, ours: Epoch | null): boolean {
  return seen === null || seen[0] <= Math.min(MAX_EPOCH, (ours?.[0] ?? 0) + MAX_ABOVE_OURS);
}

export function higherEpoch(known: Epoch | null, seen: Epoch | null): Epoch | null {
  if (seen === null) return known;
  return known === null || compareEpochs(seen, known) > 0 ? seen : known;
}

/**
 * How often reports of sidecars may raise the Lease. A report is ignored if it is more than 100
 * above our value. So a sidecar that lies needs decades to reach MAX_EPOCH.
 */
const RAISE_RATE = { perSecond: 1 / 60, burst: 10 };
const RETRY_MS = 60_000;

type EpochOptions = {
  readonly transitions: number;
  readonly election: Pick<Election, 'raise'>;
  readonly link: {
    readonly lead: (transitions: number) => void;
    readonly outrankedBy: () => Epoch | null;
  };
  readonly log: Pick<Log, 'warn'>;
  readonly clock: Pick<Clock, 'now' | 'after'>;
};

/**
 * Keeps the first number of this leader's epoch, the Lease's `leaseTransitions`, and raises it when
 * a higher one was seen.
 */
export function createEpoch({ transitions, election, link, log, clock }: EpochOptions) {
  const takeRateLimitToken = createBucket(RAISE_RATE, clock);
  let currentTransitions = transitions;
  let raiseInFlight: Promise<void> | null = null;
  let cancelRetry: Cancel | null = null;
  let isStopped = false;

  const raiseLease = async (seenTransitions: number): Promise<void> => {
    currentTransitions = await election.raise(seenTransitions + 1);
    log.warn(
      { epoch: currentTransitions },
      'a higher epoch than ours was seen: the Lease was raised above it',
    );
    link.lead(currentTransitions);
  };

  /**
   * Raises `leaseTransitions` above a value that a sidecar reports, or that a policy's status has.
   * Throws if that is too high for a Lease.
   */
  const raiseAbove = async (seenTransitions: number): Promise<void> => {
    if (seenTransitions > MAX_EPOCH)
      throw new Error(
        `epoch ${seenTransitions} is too high for a Lease: somebody edited the status of a policy by hand. Remove status.memory.epoch`,
      );
    while (seenTransitions >= currentTransitions) {
      raiseInFlight ??= raiseLease(seenTransitions).finally(() => (raiseInFlight = null));
      await raiseInFlight;
    }
  };

  /**
   * Raises `leaseTransitions` if a sidecar reports a higher epoch than ours. Over the rate limit,
   * it tries again in a minute.
   */
  const checkPods = (): void => {
    const reported = link.outrankedBy();
    const isBusy = raiseInFlight !== null || cancelRetry !== null;
    if (isStopped || isBusy || reported === null) return;
    if (takeRateLimitToken()) {
      // Check again after the raise: a report that was ignored as too high may now be within 100 of
      // our value.
      raiseAbove(reported[0]).then(checkPods, (error: unknown) =>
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
