import type { Reason, Refused } from '../presets/preset.ts';

/**
 * The circuit breaker. Of the ExternalConfigs of a namespace that name a dead server, one goes on asking, and the others wait for it.
 * If the server accepts no connections, all others wait. A 503 or a timeout may concern only one path: then only those wait that failed, too, and they take turns.
 */
export type CircuitBreaker = {
  /** What the one that asks was told last. Null: ask yourself. */
  readonly lastFailure: (server: string, key: string) => Refused | null;
  /** After each request. Returns who waited, where somebody answers again. */
  readonly record: (server: string, key: string, result: Refused | { readonly kind: 'copied' | 'again' }) => readonly string[];
  /** That ExternalConfig is gone, or asks somebody else. Another one takes its turn. */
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

/** These say nothing of the server. */
const LOCAL_REASONS: readonly Reason[] = ['TargetTaken', 'LoginMissing', 'AddressRefused', 'NotWritten'];
