import { setTimeout as sleep } from 'node:timers/promises';
import { KubeError } from '../../lib/kube/errors.ts';

const EVERY_MS = 500;

/**
 * Calls `ask` until it returns a value other than null. Returns null after `ms`. An outage of the API server is retried, and thrown if it
 * lasts until then. Unlike a watch, polling needs no extra right.
 */
export async function poll<T>(ask: () => Promise<T | null>, ms: number, everyMs = EVERY_MS): Promise<T | null> {
  const end = performance.now() + ms;
  const isOver = () => performance.now() >= end;
  for (;;) {
    try {
      const answer = await ask();
      if (answer !== null || isOver()) return answer;
    } catch (error) {
      if (isOver() || !(error instanceof KubeError) || error.kind !== 'outage') throw error;
    }
    await sleep(everyMs);
  }
}
