/**
 * A circuit breaker for config servers. If several ExternalConfigs in a namespace use a server that
 * is failing, only one keeps polling it. The others wait, and report that poll's failure.
 *
 * There are two kinds of outage:
 * - `isServerDown`: the server accepts no connections. All other ExternalConfigs wait.
 * - `isFailing`: a timeout, 502, 503 or 504, which may affect only one path. An ExternalConfig
 *   waits only after its own poll has failed, and the waiting ones take turns polling.
 */

import type { Reason, Refused } from '../presets/preset.ts';

type Outage = {
  /** The `namespace/name` of the one ExternalConfig that still polls the server. */
  readonly pollingKey: string;
  /** Its last failure. */
  readonly result: Refused;
  /** The other ExternalConfigs, in the order in which they began to wait. */
  readonly waiting: Set<string>;
};

export function createCircuitBreaker() {
  const outages = new Map<string, Outage>();
  return {
    /** Returns the failure to report in place of a poll. Null: this ExternalConfig should poll. */
    lastFailure: (server: string, key: string): Refused | null => {
      const outage = outages.get(server);
      if (outage === undefined || outage.pollingKey === key) return null;
      const mustWait = outage.result.isServerDown || outage.waiting.has(key);
      if (!mustWait) return null;
      outage.waiting.add(key);
      return outage.result;
    },
    /**
     * Records the result of a poll. If the server answers again, returns the keys that were
     * waiting.
     */
    record: (
      server: string,
      key: string,
      result: Refused | { readonly kind: 'copied' | 'again' },
    ): readonly string[] => {
      if (result.kind !== 'refused') return endOutage(server);
      if (LOCAL_REASONS.includes(result.reason)) {
        leave(key);
        return [];
      }
      const isServerAtFault = result.isServerDown || result.isFailing;
      if (!isServerAtFault) return endOutage(server);
      recordFailure(server, key, result);
      return [];
    },
    leave,
  };

  function endOutage(server: string): readonly string[] {
    const waiting = outages.get(server)?.waiting ?? [];
    outages.delete(server);
    return [...waiting];
  }

  function recordFailure(server: string, key: string, result: Refused): void {
    const outage = outages.get(server);
    const waiting = outage?.waiting ?? new Set<string>();
    waiting.add(key);
    const isAnotherPolling = outage !== undefined && outage.pollingKey !== key;
    if (isAnotherPolling) return;

    // If only some paths may be failing, the ExternalConfigs take turns.
    const [longestWaiting = key] = waiting;
    const nextToPoll = result.isServerDown ? key : longestWaiting;
    waiting.delete(nextToPoll);
    outages.set(server, { pollingKey: nextToPoll, result, waiting });
  }

  /**
   * Forgets an ExternalConfig that was deleted or changed. If it was the one that polled, another
   * one takes over.
   */
  function leave(key: string): void {
    for (const [server, { pollingKey, waiting }] of outages) {
      waiting.delete(key);
      if (pollingKey === key) outages.delete(server);
    }
  }
}

/** These reasons say nothing about the server's health. */
const LOCAL_REASONS: readonly Reason[] = [
  'TargetTaken',
  'LoginMissing',
  'AddressRefused',
  'NotWritten',
];
