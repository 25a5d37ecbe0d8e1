import { setTimeout as sleep } from 'node:timers/promises';
import { KubeError } from '../../lib/kube/errors.ts';

const DEFAULT_INTERVAL_MS = 500;

/**
 * Calls `attempt` until it returns a value other than null. Returns null after `timeoutMs`. An outage of the API server is retried,
 * and thrown if it lasts until then. Unlike a watch, polling needs no extra right.
 */
export async function poll<T>(attempt: () => Promise<T | null>, timeoutMs: number, intervalMs = DEFAULT_INTERVAL_MS): Promise<T | null> {
  const deadline = performance.now() + timeoutMs;
  const isOver = () => performance.now() >= deadline;
  for (;;) {
    try {
      const answer = await attempt();
      if (answer !== null || isOver()) return answer;
    } catch (error) {
      if (isOver() || !(error instanceof KubeError) || error.kind !== 'outage') throw error;
    }
    await sleep(intervalMs);
  }
}
