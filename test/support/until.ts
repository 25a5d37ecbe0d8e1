import { setTimeout as sleep } from 'node:timers/promises';

const PAUSE_MS = { least: 10, most: 250 };

/** Polls until `condition` is true. After `ms`, throws an error that includes `what`. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  ms = 20_000,
): Promise<void> {
  const end = performance.now() + ms;
  for (let askedAt = performance.now(); !(await condition()); askedAt = performance.now()) {
    if (performance.now() > end) throw new Error(`waited ${ms} ms in vain until ${what}`);
    // A condition that runs kubectl without a pause takes a whole processor from what it waits for.
    await sleep(
      Math.min(PAUSE_MS.most, Math.max(PAUSE_MS.least, 2 * (performance.now() - askedAt))),
    );
  }
}
