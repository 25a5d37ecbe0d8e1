/** A fake clock in ms. Only `pass` advances it, and runs the timers that become due, in order. */
export type Time = {
  readonly now: () => number;
  /** Sets a timer. Returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
  readonly advance: (ms: number) => void;
  /** When the next timer is due; null where there is none. */
  readonly next: () => number | null;
};

export function createTime(): Time {
  let now = 0;
  const timers = new Set<{ readonly at: number; readonly run: () => void }>();
  const earliest = () =>
    [...timers].reduce<{ at: number; run: () => void } | null>(
      (a, b) => (a === null || b.at < a.at ? b : a),
      null,
    );
  return {
    now: () => now,
    after: (ms, run) => {
      const timer = { at: now + Math.max(0, ms), run };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
    advance: (ms) => {
      const end = now + ms;
      for (let timer = earliest(); timer !== null && timer.at <= end; timer = earliest()) {
        timers.delete(timer);
        now = timer.at;
        timer.run();
      }
      now = end;
    },
    next: () => earliest()?.at ?? null,
  };
}
