import { setTimeout as sleep } from 'node:timers/promises';

/** The deadline of a wait. It only turns a hang into a failure, so no slow machine may reach it. */
export const HANG_MS = 300_000;

const PAUSE_MS = { min: 10, max: 250 };

/** Polls until `condition` is true. After `ms`, throws an error that includes `what`. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  ms = HANG_MS,
): Promise<void> {
  const end = performance.now() + ms;
  for (let checkedAt = performance.now(); !(await condition()); checkedAt = performance.now()) {
    if (performance.now() > end) throw new Error(`waited ${ms} ms in vain until ${what}`);
    // Pause twice as long as the check took. Running kubectl back to back would take a whole CPU
    // away from the cluster.
    await sleep(
      Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, 2 * (performance.now() - checkedAt))),
    );
  }
}

/**
 * The readiness timeout of an app that reloads. It cannot be `HANG_MS`, because each wave bakes
 * until a hanging probe would have failed.
 */
export const PROBE_TIMEOUT_SECONDS = 5;
