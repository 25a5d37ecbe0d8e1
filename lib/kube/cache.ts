import type { KubeObject } from './watch-events.ts';

/** A change of one object. If another object takes the same name (it has another uid), the old one is removed, then the new one added. */
export type Change<T> =
  | { readonly kind: 'added'; readonly key: string; readonly object: T }
  | { readonly kind: 'changed'; readonly key: string; readonly object: T; readonly before: T }
  | { readonly kind: 'removed'; readonly key: string; readonly object: T };

export type Cache<R, T> = {
  readonly get: (key: string) => T | undefined;
  /** The objects of one namespace, or of all. */
  readonly list: (namespace?: string) => readonly T[];
  readonly put: (object: R) => void;
  readonly drop: (object: R) => void;
  /** Removes all other objects. Called after a list, which names all that exist. */
  readonly keepOnly: (keys: ReadonlySet<string>) => void;
};

/** `namespace/name`; a cluster-wide object's key is its name. */
export function keyOf({ metadata: { namespace, name } }: { metadata: { namespace?: string | undefined; name: string } }): string {
  return namespace ? `${namespace}/${name}` : name;
}

type Kept<T> = { readonly uid: string; readonly version: string; readonly object: T };

/**
 * The stripped objects of one reflector. An object that comes again with the same uid and resourceVersion is no change. `before`: what was kept of the same
 * object.
 */
export function createCache<R extends KubeObject, T>(
  strip: (object: R, before?: T) => T,
  onChange: (change: Change<T>) => void,
): Cache<R, T> {
  // Objects are kept by namespace, so that listing one namespace does not scan the others.
  const kept = new Map<string, Map<string, Kept<T>>>();
  const find = (key: string) => kept.get(namespaceOf(key))?.get(key);

  const remove = (key: string) => {
    const namespace = namespaceOf(key);
    const objects = kept.get(namespace);
    const last = objects?.get(key);
    if (!objects || !last) return;
    objects.delete(key);
    if (objects.size === 0) kept.delete(namespace);
    onChange({ kind: 'removed', key, object: last.object });
  };

  return {
    get: (key) => find(key)?.object,
    list: (namespace) => {
      const chosen = namespace === undefined ? kept.values() : [kept.get(namespace) ?? new Map<string, Kept<T>>()];
      const objects: T[] = [];
      for (const keptThere of chosen) for (const { object } of keptThere.values()) objects.push(object);
      return objects;
    },
    put: (raw) => {
      const { uid, resourceVersion: version } = raw.metadata;
      const key = keyOf(raw);
      const last = find(key);
      if (last?.uid === uid && last.version === version) return;
      const object = strip(raw, last?.uid === uid ? last.object : undefined);
      if (last && last.uid !== uid) remove(key);
      const namespace = namespaceOf(key);
      const objects = kept.get(namespace) ?? new Map<string, Kept<T>>();
      kept.set(namespace, objects.set(key, { uid, version, object }));
      onChange(last?.uid === uid ? { kind: 'changed', key, object, before: last.object } : { kind: 'added', key, object });
    },
    drop: (raw) => {
      const key = keyOf(raw);
      if (find(key)?.uid === raw.metadata.uid) remove(key);
    },
    keepOnly: (keys) => {
      for (const objects of kept.values()) for (const key of objects.keys()) if (!keys.has(key)) remove(key);
    },
  };
}

/** The namespace in a key; '' for a cluster-wide object. */
function namespaceOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')));
}

/** Lets objects share equal values in these fields, to save memory: the labels of a Deployment's pods are kept once. */
export type Interner = <T extends object>(object: T, ...fields: readonly (keyof T)[]) => T;

/** This many values are remembered. Lists are ordered by namespace and name, so equal values follow each other closely. */
const MAX_RECENT_VALUES = 500;
/** Limits the total JSON of the remembered values. A pod's messages can be long, and differ from pod to pod. */
const MAX_RECENT_CHARS = 500_000;

/** Values are compared as JSON, and must not be changed. A value is freed with the last object that has it. */
export function createInterner(maxRecent = MAX_RECENT_VALUES): Interner {
  let recent = new Map<string, unknown>();
  let before = new Map<string, unknown>();
  let chars = 0;

  return (object, ...fields) => {
    const kept = { ...object };
    for (const field of fields) if (field in object) kept[field] = intern(object[field]);
    return kept;
  };

  function intern<V>(value: V): V {
    const json = JSON.stringify(value ?? null);
    const known = (recent.get(json) ?? before.get(json) ?? value) as V;
    if (recent.has(json)) return known;
    if (recent.size >= maxRecent || chars >= MAX_RECENT_CHARS) [recent, before, chars] = [new Map(), recent, 0];
    recent.set(json, known);
    chars += json.length;
    return known;
  }
}

/** Objects that we made a moment ago, and that the watch may not know yet. They are forgotten after some seconds. */
export type RecentlyCreated = {
  readonly isRecent: (key: string, now: number) => boolean;
  readonly add: (key: string, now: number) => void;
  readonly delete: (key: string) => void;
  readonly size: number;
};

const WATCH_MS = 5_000;

export function createRecentlyCreated(): RecentlyCreated {
  const made = new Map<string, number>();
  return {
    isRecent: (key, now) => now < (made.get(key) ?? Number.NEGATIVE_INFINITY) + WATCH_MS,
    add: (key, now) => {
      made.delete(key);
      made.set(key, now);
      // The map is in the order of time, so the oldest come first.
      for (const [known, at] of made) {
        if (now < at + WATCH_MS) return;
        made.delete(known);
      }
    },
    delete: (key) => void made.delete(key),
    get size() {
      return made.size;
    },
  };
}
