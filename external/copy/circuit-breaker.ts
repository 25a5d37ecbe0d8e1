import type { Reason, Refused } from '../presets/preset.ts';

/**
 * If several ExternalConfigs of a namespace use a dead server, only one keeps polling. The others wait for its result.
 * If the server accepts no connections, all others wait. A 503 or a timeout may concern only one path. Then only those that also failed
 * wait, and they take turns.
 */
export type CircuitBreaker = {
  /** Returns the failure to report in place of a poll. Null: this ExternalConfig should poll. */
  readonly lastFailure: (server: string, key: string) => Refused | null;
  /** Records the result of a poll. If the server answers again, returns the keys that were waiting. */
  readonly record: (server: string, key: string, result: Refused | { readonly kind: 'copied' | 'again' }) => readonly string[];
  /** Forgets an ExternalConfig that was deleted or changed. If it was the one that polled, another one takes over. */
  readonly leave: (key: string) => void;
};

export function createCircuitBreaker(): CircuitBreaker {
  /** By server: the one ExternalConfig that still polls (`key`), the last failure, and the ExternalConfigs that wait. */
  const deadServers = new Map<string, { readonly key: string; readonly result: Refused; readonly waiting: Set<string> }>();
  return {
    lastFailure: (server, key) => {
      const outage = deadServers.get(server);
      if (outage === undefined || outage.key === key) return null;
      // `isAway`: the server accepts no connections. `isFailing`: it timed out, or answered 502, 503 or 504.
      if (!outage.result.isAway && !outage.waiting.has(key)) return null;
      outage.waiting.add(key);
      return outage.result;
    },
    record: (server, key, result) => {
      const outage = deadServers.get(server);
      if (result.kind === 'refused' && LOCAL_REASONS.includes(result.reason)) leave(key);
      else if (result.kind === 'refused' && (result.isAway || result.isFailing)) {
        const waiting = outage?.waiting ?? new Set<string>();
        waiting.add(key);
        if (outage !== undefined && outage.key !== key) return [];
        // If only some paths may be failing, the ExternalConfig that has waited longest polls next.
        const [nextToPoll = key] = result.isAway ? [key] : waiting;
        waiting.delete(nextToPoll);
        deadServers.set(server, { key: nextToPoll, result, waiting });
      } else {
        deadServers.delete(server);
        return [...(outage?.waiting ?? [])];
      }
      return [];
    },
    leave,
  };

  function leave(key: string): void {
    for (const [server, { key: pollingKey, waiting }] of deadServers) {
      waiting.delete(key);
      if (pollingKey === key) deadServers.delete(server);
    }
  }
}

/** These reasons say nothing about the server's health. */
const LOCAL_REASONS: readonly Reason[] = ['TargetTaken', 'LoginMissing', 'AddressRefused', 'NotWritten'];
