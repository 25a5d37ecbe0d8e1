/** Limits on work that runs at the same time. */

import pLimit from 'p-limit';

/** Runs at most `max` pieces of work at once, in the order they came. Work starts in a later microtask, even if a slot is free. */
export function slots(max: number): <T>(work: () => Promise<T>) => Promise<T> {
  return pLimit(max);
}

/** `slots` for each key. A key without work is forgotten. */
export function slotsByKey(max: number): <T>(key: string, work: () => Promise<T>) => Promise<T> {
  const lines = new Map<string, { readonly inSlot: ReturnType<typeof slots>; users: number }>();
  return async (key, work) => {
    const line = lines.get(key) ?? { inSlot: slots(max), users: 0 };
    lines.set(key, line);
    line.users += 1;
    try {
      return await line.inSlot(work);
    } finally {
      line.users -= 1;
      if (line.users === 0) lines.delete(key);
    }
  };
}
