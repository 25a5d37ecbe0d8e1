import { setImmediate } from 'node:timers/promises';
import type { Time } from '../queue.ts';

/** The turns of the event loop that pending asynchronous work is given to finish. */
const SETTLE_TURNS = 10;

/**
 * A fake clock for tests of code that uses the work queue. Time advances only through `pass(ms)`,
 * which fires the due timers in order, and lets the work of each one run before it fires the next.
 */
export function passingTime(): {
  readonly time: Time;
  readonly pass: (ms: number) => Promise<void>;
} {
  let now = 0;
  const timers = new Set<{ readonly at: number; readonly run: () => void }>();
  const after = (ms: number, run: () => void) => {
    const timer = { at: now + ms, run };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  const settle = async () => {
    for (let i = 0; i < SETTLE_TURNS; i++) await setImmediate();
  };
  const pass = async (ms: number) => {
    const end = now + ms;
    await settle();
    for (;;) {
      const [next] = [...timers].filter(({ at }) => at <= end).toSorted((a, b) => a.at - b.at);
      if (next === undefined) break;
      timers.delete(next);
      now = next.at;
      next.run();
      await settle();
    }
    now = end;
  };
  return { time: { now: () => now, after }, pass };
}
