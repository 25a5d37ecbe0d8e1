/** Keys that wait for a worker, in a line for each group, such as the policies of a namespace. */
export type Lines = {
  readonly has: (key: string) => boolean;
  /** `since`: when the key was due. A key that waits already keeps its place. */
  readonly add: (key: string, since: number) => void;
  readonly remove: (key: string) => boolean;
  /** Takes out the next key; null where none may begin. */
  readonly next: (
    running: ReadonlyMap<string, unknown>,
    rests?: (group: string) => boolean,
  ) => { readonly key: string; readonly since: number } | null;
  readonly size: () => number;
  readonly clear: () => void;
};

/**
 * The next key is of the group with the fewest keys at work. Of several such groups, it is the one whose last turn is longest ago. So a group with a thousand
 * keys does not keep others waiting. `most`: keys of one group that are at work at once.
 */
export function createLines(groupOf: (key: string) => string, max: number): Lines {
  const lines = new Map<string, Map<string, number>>();
  const remove = (key: string): boolean => {
    const group = groupOf(key);
    const line = lines.get(group);
    const wasThere = line?.delete(key) ?? false;
    if (line?.size === 0) lines.delete(group);
    return wasThere;
  };

  return {
    has: (key) => lines.get(groupOf(key))?.has(key) === true,
    add: (key, since) => {
      const group = groupOf(key);
      const line = lines.get(group) ?? new Map<string, number>();
      if (!line.has(key)) lines.set(group, line.set(key, since));
    },
    remove,
    next: (running, rests = () => false) => {
      const atWork = new Map<string, number>();
      for (const key of running.keys()) atWork.set(groupOf(key), (atWork.get(groupOf(key)) ?? 0) + 1);
      let [fewest, chosen] = [max, null as { readonly key: string; readonly since: number } | null];
      for (const [group, line] of lines) {
        const count = atWork.get(group) ?? 0;
        if (count >= fewest || rests(group)) continue;
        for (const [key, since] of line) {
          // A key that is being worked on waits until that has ended.
          if (running.has(key)) continue;
          [fewest, chosen] = [count, { key, since }];
          break;
        }
        if (fewest === 0) break;
      }
      if (chosen === null) return null;
      remove(chosen.key);
      // The group goes behind the others.
      const group = groupOf(chosen.key);
      const rest = lines.get(group);
      if (rest !== undefined && lines.delete(group)) lines.set(group, rest);
      return chosen;
    },
    size: () => {
      let size = 0;
      for (const line of lines.values()) size += line.size;
      return size;
    },
    clear: () => lines.clear(),
  };
}

/** How much of the workers' time a group may take. */
export type Allowance = {
  /** The part of one worker's time: 0.5 is half of it. */
  readonly share: number;
  /** A group that was quiet may work for `burstMs * share` before it has to rest. */
  readonly burstMs: number;
};

export type Allowances = {
  /** Counts the time that the group's work took. */
  readonly took: (group: string, ms: number, now: number) => void;
  /** For how long the group rests from now on; 0 where it may begin. */
  readonly restMs: (group: string, now: number) => number;
};

/** A group never rests longer: its work may have taken long because the API server was away. */
const LONGEST_REST_MS = 1_000;

/** A group that works all the time has to rest. So others find free workers, and a free API server. */
export function createAllowances({ share, burstMs }: Allowance): Allowances {
  /** For each group, when its work would have ended if it had kept to its share. Past times are deleted. */
  const dueAt = new Map<string, number>();
  return {
    took: (group, ms, now) => {
      for (const [other, at] of dueAt) if (at <= now) dueAt.delete(other);
      const at = Math.max(dueAt.get(group) ?? now, now) + ms / share;
      dueAt.set(group, Math.min(at, now + burstMs + LONGEST_REST_MS));
    },
    restMs: (group, now) => Math.max(0, (dueAt.get(group) ?? now) - burstMs - now),
  };
}
