/**
 * Holds the timers of the global `setTimeout` and of `AbortSignal.timeout`, so that a stalled
 * process cannot miss a deadline.
 * Unlike `t.mock.timers`, it supports `timer.refresh()`, and it can still clear real timers.
 * `until`, `node:timers/promises` and sockets keep using real time.
 */

import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';

const REAL_TIMERS = { setTimeout, clearTimeout };
const REAL_SIGNAL = { timeout: AbortSignal.timeout.bind(AbortSignal) };

/** Holds the timers until the test ends. Without a test, they are held until the process ends. */
export function holdClock(t?: TestContext) {
  const clock = turnedClock(0);
  const cancels = new WeakMap<object, () => void>();
  const setHeldTimeout = (run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
    const timer = {
      ref: () => timer,
      unref: () => timer,
      refresh: () => {
        cancels.get(timer)?.();
        const cancel = clock.after(ms, () => run(...args));
        cancels.set(timer, cancel);
        return timer;
      },
    };
    return timer.refresh();
  };
  const clearHeldTimeout = (timer: NodeJS.Timeout) => {
    const cancel = cancels.get(timer);
    if (cancel === undefined) REAL_TIMERS.clearTimeout(timer);
    else cancel();
  };
  const createHeldSignal = (ms: number) => {
    const controller = new AbortController();
    clock.after(ms, () => controller.abort(new DOMException('timed out', 'TimeoutError')));
    return controller.signal;
  };
  Object.assign(AbortSignal, { timeout: createHeldSignal });
  Object.assign(globalThis, { setTimeout: setHeldTimeout, clearTimeout: clearHeldTimeout });
  t?.after(() => {
    Object.assign(AbortSignal, REAL_SIGNAL);
    Object.assign(globalThis, REAL_TIMERS);
  });
  return {
    /** The ms that have been turned so far. */
    now: clock.now,
    /** Advances the time, and runs the timers that fall due. */
    turn: (ms: number) => clock.turn(ms),
    /**
     * Turns in two halves, and lets sockets deliver data before each. A timer that data restarts
     * does not fire.
     */
    async turnBetweenReads(ms: number): Promise<void> {
      for (let half = 0; half < 2; half++) {
        await setImmediate();
        await setImmediate();
        clock.turn(ms / 2);
      }
    },
  };
}
