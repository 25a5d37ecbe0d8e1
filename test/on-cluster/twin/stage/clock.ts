/**
 * The clock of the stories. It slows down while Kubernetes' own controllers lag, as on a busy
 * machine. Otherwise a step would come too early, and the machine's delay would count as ours.
 */

import { setTimeout as sleep } from 'node:timers/promises';

export type Clock = {
  readonly seconds: () => number;
  /** 1 if a second of this clock takes one real second, and at most MAX_SLOWDOWN. */
  readonly slowdown: () => number;
};

const USUAL_LAG_MS = 300;
/** The clock never stops, so a lasting fault is found under any load. */
const MAX_SLOWDOWN = 4;
const PROBE_PAUSE_MS = 1_500;

/** `probe` takes as long as a controller needs for one change, without any part of ours. */
export function startClock(probe: () => Promise<void>, signal: AbortSignal): Clock {
  let lagMs = 0;
  let probingSince = Infinity;
  let readAt = performance.now();
  let seconds = 0;

  async function keepProbing(): Promise<void> {
    while (!signal.aborted) {
      probingSince = performance.now();
      // If the API server is away, the stories fail by themselves.
      await probe().catch(() => {});
      lagMs = (lagMs + performance.now() - probingSince) / 2;
      probingSince = Infinity;
      await sleep(PROBE_PAUSE_MS);
    }
  }

  function slowdown(): number {
    const worstMs = Math.max(USUAL_LAG_MS, lagMs, performance.now() - probingSince);
    return Math.min(MAX_SLOWDOWN, worstMs / USUAL_LAG_MS);
  }

  void keepProbing();
  return {
    slowdown,
    seconds: () => {
      const now = performance.now();
      seconds += (now - readAt) / 1000 / slowdown();
      readAt = now;
      return seconds;
    },
  };
}
