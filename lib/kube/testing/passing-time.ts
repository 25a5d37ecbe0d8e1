import { setImmediate as turn } from 'node:timers/promises';
import type { Time } from '../queue.ts';

/** For the tests of what works by a queue: time passes by `pass` alone, and whoever is woken by it does its work before more of it passes. */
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
    for (let i = 0; i < 10; i++) await turn();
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
