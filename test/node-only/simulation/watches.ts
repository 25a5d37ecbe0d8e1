/**
 * One operator's watches on the fake API server. The server has a table and a log of changes for
 * each kind of object. A watch reads that log in order, and may lag behind.
 */

import { type Api, type Objects, TABLES, type Table } from './api.ts';

export type Watches = { readonly [T in Table]: Watch<Objects[T]> };
/** `known` is the cache. `seen` is the position in the log of changes. */
type Watch<O> = { readonly known: Map<string, O>; seen: number };

/** Watches that have just finished their initial lists, and so are up to date. */
export function createWatches(api: Api): Watches {
  return Object.fromEntries(
    TABLES.map((table) => [
      table,
      { known: new Map<string, unknown>(api.tables[table]), seen: api.changes[table].length },
    ]),
  ) as unknown as Watches;
}

/** An independent copy that lags behind as much as the original. */
export function copyWatches(watches: Watches): Watches {
  return Object.fromEntries(
    TABLES.map((table) => [
      table,
      { known: new Map<string, unknown>(watches[table].known), seen: watches[table].seen },
    ]),
  ) as unknown as Watches;
}

/** A watch event. `before` is the cached object, and `object` is null for a deletion. */
export type WatchEvent = {
  readonly table: Table;
  readonly key: string;
  readonly before: Objects[Table] | undefined;
  readonly object: Objects[Table] | null;
};

/** Applies the next change to the cache, and returns it. Null if the watch is up to date. */
export function nextChange(api: Api, watches: Watches, table: Table): WatchEvent | null {
  const watch: Watch<unknown> = watches[table];
  const change = api.changes[table][watch.seen];
  if (change === undefined) return null;
  watch.seen++;
  const before = watch.known.get(change.key) as Objects[Table] | undefined;
  if (change.object === null) watch.known.delete(change.key);
  else watch.known.set(change.key, withEarlierStarts(table, change.object, before));
  return { table, before, ...change };
}

/** Like the real cache, remembers container starts that a pod's status no longer lists. */
function withEarlierStarts(
  table: Table,
  object: Objects[Table],
  before: Objects[Table] | undefined,
): Objects[Table] {
  if (table !== 'pods' || before === undefined) return object;
  const [pod, last] = [object as Objects['pods'], before as Objects['pods']];
  const starts = [
    ...new Set([...last.containers, ...pod.containers].flatMap((container) => container.starts)),
  ].toSorted((a, b) => a - b);
  return { ...pod, containers: pod.containers.map((container) => ({ ...container, starts })) };
}

/** Relists after a broken watch. Returns only the net changes: states in between are missed. */
export function listAgain(api: Api, watches: Watches, table: Table): readonly WatchEvent[] {
  const watch: Watch<unknown> = watches[table];
  const current: ReadonlyMap<string, Objects[Table]> = api.tables[table];
  const keys = new Set([...watch.known.keys(), ...current.keys()]);
  watch.seen = api.changes[table].length;
  return [...keys].flatMap((key): WatchEvent[] => {
    const before = watch.known.get(key) as Objects[Table] | undefined;
    const object = current.get(key) ?? null;
    if (before === object || (before === undefined && object === null)) return [];
    if (object === null) watch.known.delete(key);
    else watch.known.set(key, withEarlierStarts(table, object, before));
    return [{ table, key, before, object }];
  });
}

/** Rewinds the watch, as a lagging API server would: the last changes are delivered again. */
export function goBack(watches: Watches, table: Table, changes: number): void {
  const watch = watches[table];
  watch.seen = Math.max(0, watch.seen - changes);
}

export function isBehind(api: Api, watches: Watches, table: Table): boolean {
  return watches[table].seen < api.changes[table].length;
}
