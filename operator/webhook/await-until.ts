/** Ends a wait in time for the answer to an admission review. */

import type { Clock } from '../../lib/process/process.ts';

/** Null if the answer has not come by that time. */
export async function awaitUntil<T>(
  answer: Promise<T>,
  until: number,
  clock: Pick<Clock, 'now' | 'after'>,
): Promise<T | null> {
  const timeout = Promise.withResolvers<null>();
  const cancel = clock.after(Math.max(0, until - clock.now()), () => timeout.resolve(null));
  return await Promise.race([answer, timeout.promise]).finally(cancel);
}
