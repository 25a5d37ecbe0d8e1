import { setTimeout as sleep } from 'node:timers/promises';

/** Polls until `ask` returns a value other than null or undefined, and returns that value. Returns null after the timeout. */
export async function until<T>(ask: () => T | null | undefined | Promise<T | null | undefined>, seconds: number): Promise<T | null> {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(50)) {
    const answer = await ask();
    if (answer !== null && answer !== undefined) return answer;
  }
  return null;
}
