import type { Clock } from '../process.ts';

/**
 * A fake clock for tests. Time stands still until `turn(ms)` advances it. `turn` runs the timers
 * that fall due, synchronously and in order.
 */
export function turnedClock(
  start = Date.parse('2026-11-24T12:00:00Z'),
): Clock & { turn(ms: number): void } {
  let now = start;
  const timers = new Set<{
    at: number;
    readonly everyMs: number | null;
    readonly run: () => void;
  }>();
  const add = (ms: number, everyMs: number | null, run: () => void) => {
    const entry = { at: now + ms, everyMs, run };
    timers.add(entry);
    return () => void timers.delete(entry);
  };
  return {
    now: () => now,
    after: (ms, run) => add(ms, null, run),
    every: (ms, run) => add(ms, ms, run),
    turn: (ms) => {
      const end = now + ms;
      for (;;) {
        const [next] = [...timers].filter(({ at }) => at <= end).toSorted((a, b) => a.at - b.at);
        if (!next) break;
        now = next.at;
        if (next.everyMs === null) timers.delete(next);
        else next.at += next.everyMs;
        next.run();
      }
      now = end;
    },
  };
}
