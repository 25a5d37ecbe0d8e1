/**
 * An epoch is the pair (transitions of the leader's Lease, sequence number). Every assignment carries one. A sidecar refuses an epoch
 * below the highest that it has seen, which locks out old leaders.
 * Sidecars report that highest epoch. A sidecar may lie, so a report is believed only within limits.
 */

import { type Epoch, compareEpochs } from '../../lib/protocol/protocol.ts';
import type { LinkPod } from './authenticate.ts';
import type { Log } from '../../lib/process/process.ts';
import type { Counters } from './counters.ts';

export type SeenEpochs = ReturnType<typeof createSeenEpochs>;

export type SeenEpochsOptions = {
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
  const isAboveOurs = (seen: Epoch | null) => ours !== null && seen !== null && compareEpochs(seen, ours) > 0;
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
    /** Records the epoch that a pod has seen. Returns true, and logs a warning, if it is above ours. */
    record: ({ uid, namespace, name }: LinkPod, seen: Epoch | null, by: 'hello' | 'ack'): boolean => {
      const isBelieved = recordIfBelievable(uid, seen);
      if (!isAboveOurs(seen)) return false;
      const consequence = isBelieved
        ? 'the pod gets no edits until the operator has raised the epoch in its Lease'
        : 'the epoch of this pod is not trusted, so the pod gets no edits. If the Lease was deleted, raise its leaseTransitions and restart the operator: see the steps in docs/operations/troubleshooting.md';
      log.warn({ namespace, pod: name, seen, epoch: ours }, `pod has seen a higher epoch than ours: ${consequence}`);
      counters.outranked(by);
      return true;
    },
    highest: () => highest,
  };
}

/**
 * The limits for a reported number of transitions: in all, and above our own.
 * An honest sidecar is never far ahead, because the leader also raises its Lease above the epochs in the policies' status.
 */
const MAX_BELIEVABLE = { transitions: 1_000_000_000, aboveOurs: 100 };

/** A sidecar that lies must not push the Lease's transitions to the end of their int32. `leader/epoch.ts` limits how often they are raised. */
export function isBelievable(seen: Epoch | null, ours: Epoch | null): boolean {
  return seen === null || seen[0] <= Math.min(MAX_BELIEVABLE.transitions, (ours?.[0] ?? 0) + MAX_BELIEVABLE.aboveOurs);
}

export function higherEpoch(known: Epoch | null, seen: Epoch | null): Epoch | null {
  if (seen === null) return known;
  return known === null || compareEpochs(seen, known) > 0 ? seen : known;
}
