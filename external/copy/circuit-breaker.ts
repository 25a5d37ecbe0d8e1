/**
 * If several ExternalConfigs of a namespace use a dead server, only one keeps polling. The others wait for its result.
 * If the server accepts no connections, all others wait. A 503 or a timeout may concern only one path. Then only those that also failed
 * wait, and they take turns.
 */

import type { Refused, Reason } from '../presets/preset.ts';

type Outage = {
  /** The `namespace/name` of the one ExternalConfig that still polls the server. */
  readonly key: string;
  /** Its last failure. */
  readonly result: Refused;
  /** The other ExternalConfigs, in the order in which they began to wait. */
  readonly waiting: Set<string>;
};

export function createCircuitBreaker() {
  const deadServers = new Map<string, Outage>();
  return {
    /** Returns the failure to report in place of a poll. Null: this ExternalConfig should poll. */
    lastFailure: (server: string, key: string): Refused | null => {
      const outage = deadServers.get(server);
      if (outage === undefined || outage.key === key) return null;
      // `isServerDown`: the server accepts no connections. `isFailing`: it timed out, or answered 502, 503 or 504.
      if (!outage.result.isServerDown && !outage.waiting.has(key)) return null;
      outage.waiting.add(key);
      return outage.result;
    },
    /** Records the result of a poll. If the server answers again, returns the keys that were waiting. */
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
    const waiting = deadServers.get(server)?.waiting ?? [];
    deadServers.delete(server);
    return [...waiting];
  }

  function recordFailure(server: string, key: string, result: Refused): void {
    const outage = deadServers.get(server);
    const waiting = outage?.waiting ?? new Set<string>();
    waiting.add(key);
    const isAnotherPolling = outage !== undefined && outage.key !== key;
    if (isAnotherPolling) return;

    // If only some paths may be failing, the ExternalConfigs take turns.
    const [longestWaiting = key] = waiting;
    const nextToPoll = result.isServerDown ? key : longestWaiting;
    waiting.delete(nextToPoll);
    deadServers.set(server, { key: nextToPoll, result, waiting });
  }

  /** Forgets an ExternalConfig that was deleted or changed. If it was the one that polled, another one takes over. */
  function leave(key: string): void {
    for (const [server, { key: pollingKey, waiting }] of deadServers) {
      waiting.delete(key);
      if (pollingKey === key) deadServers.delete(server);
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
