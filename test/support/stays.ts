import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls the condition for `ms`, and throws as soon as it is false. Use it to assert that something
 * does not happen.
 */
export async function stays(
  what: string,
  condition: () => boolean | Promise<boolean>,
  ms: number,
): Promise<void> {
  const end = performance.now() + ms;
  do {
    if (!(await condition())) throw new Error(`it was not so any more that ${what}`);
    await sleep(20);
  } while (performance.now() < end);
}
