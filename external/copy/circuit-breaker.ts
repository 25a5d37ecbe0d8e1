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
  const deadServers = new Map<string, { readonly key: string; readonly result: Refused; readonly waiting: Set<string> }>();
  return {
    lastFailure: (server, key) => {
      const known = deadServers.get(server);
      if (known === undefined || known.key === key) return null;
      if (!known.result.isAway && !known.waiting.has(key)) return null;
      known.waiting.add(key);
      return known.result;
    },
    record: (server, key, result) => {
      const known = deadServers.get(server);
      if (result.kind === 'refused' && LOCAL_REASONS.includes(result.reason)) leave(key);
      else if (result.kind === 'refused' && (result.isAway || result.isFailing)) {
        const waiting = known?.waiting ?? new Set<string>();
        waiting.add(key);
        if (known !== undefined && known.key !== key) return [];
        const [next = key] = result.isAway ? [key] : waiting;
        waiting.delete(next);
        deadServers.set(server, { key: next, result, waiting });
      } else {
        deadServers.delete(server);
        return [...(known?.waiting ?? [])];
      }
      return [];
    },
    leave,
  };

  function leave(key: string): void {
    for (const [server, { key: asking, waiting }] of deadServers) {
      waiting.delete(key);
      if (asking === key) deadServers.delete(server);
    }
  }
}

/** These reasons say nothing about the server's health. */
const LOCAL_REASONS: readonly Reason[] = ['TargetTaken', 'LoginMissing', 'AddressRefused', 'NotWritten'];
