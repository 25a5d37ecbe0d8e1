/** Limits on work that runs at the same time. */

/** Runs at most `max` pieces of work at once, in the order they came. */
export function slots(max: number): <T>(work: () => Promise<T>) => Promise<T> {
  let free = max;
  const waiting: (() => void)[] = [];
  return async (work) => {
    if (free > 0) free -= 1;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = waiting.shift();
      if (next) next();
      else free += 1;
    }
  };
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
