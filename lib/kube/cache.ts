/** The in-memory store behind a watch, like client-go's, and a helper that saves memory. */

import type { KubeObject } from './client.ts';

/**
 * A change of one object. If another object takes the same name (it has another uid), the old one
 * is removed, then the new one added.
 */
export type Change<T> =
  | { readonly kind: 'added'; readonly key: string; readonly object: T }
  | { readonly kind: 'changed'; readonly key: string; readonly object: T; readonly before: T }
  | { readonly kind: 'removed'; readonly key: string; readonly object: T };

type ObjectName = { readonly namespace?: string | undefined; readonly name: string };

/** `namespace/name`; a cluster-wide object's key is its name. */
export function keyOf(object: { readonly metadata: ObjectName }): string {
  const { namespace, name } = object.metadata;
  return namespace ? `${namespace}/${name}` : name;
}

export type Cache = ReturnType<typeof createCache<KubeObject, unknown>>;

type Entry<T> = { readonly uid: string; readonly version: string; readonly object: T };

/**
 * Creates the cache of one watched collection. `strip` returns the part of an object that is kept.
 * Its `before` is the cached part. An object that comes again with the same uid and resourceVersion
 * is not a change.
 */
export function createCache<R extends KubeObject, T>(
  strip: (object: R, before?: T) => T,
  onChange: (change: Change<T>) => void,
) {
  // Objects are kept by namespace, so that listing one namespace does not scan the others.
  const byNamespace = new Map<string, Map<string, Entry<T>>>();
  /**
   * The list of each namespace, until its next change. Each reconcile lists its namespace many
   * times.
   */
  const lists = new Map<string, readonly T[]>();
  const find = (key: string) => byNamespace.get(namespaceOf(key))?.get(key);

  const remove = (key: string) => {
    const namespace = namespaceOf(key);
    const objects = byNamespace.get(namespace);
    const cached = objects?.get(key);
    if (!objects || !cached) return;
    objects.delete(key);
    lists.delete(namespace);
    if (objects.size === 0) byNamespace.delete(namespace);
    onChange({ kind: 'removed', key, object: cached.object });
  };

  const listIn = (namespace: string): readonly T[] => {
    const entries = byNamespace.get(namespace);
    if (entries === undefined) return [];
    const objects = lists.get(namespace) ?? [...entries.values()].map(({ object }) => object);
    lists.set(namespace, objects);
    return objects;
  };

  return {
    get: (key: string): T | undefined => find(key)?.object,
    /** The objects of one namespace, or of all. */
    list: (namespace?: string): readonly T[] => {
      if (namespace !== undefined) return listIn(namespace);
      const objects: T[] = [];
      for (const entries of byNamespace.values())
        for (const { object } of entries.values()) objects.push(object);
      return objects;
    },
    put: (raw: R): void => {
      const { uid, resourceVersion: version } = raw.metadata;
      const key = keyOf(raw);
      const cached = find(key);
      if (cached?.uid === uid && cached.version === version) return;
      const object = strip(raw, cached?.uid === uid ? cached.object : undefined);
      if (cached && cached.uid !== uid) remove(key);
      const namespace = namespaceOf(key);
      const objects = byNamespace.get(namespace) ?? new Map<string, Entry<T>>();
      byNamespace.set(namespace, objects.set(key, { uid, version, object }));
      lists.delete(namespace);
      onChange(
        cached?.uid === uid
          ? { kind: 'changed', key, object, before: cached.object }
          : { kind: 'added', key, object },
      );
    },
    /**
     * Repeats `strip` for an object that has not changed. Any other version is ignored, because it
     * may be older.
     */
    stripAgain: (raw: R): void => {
      const key = keyOf(raw);
      const cached = find(key);
      const { uid, resourceVersion: version } = raw.metadata;
      if (cached?.uid !== uid || cached.version !== version) return;
      const object = strip(raw, cached.object);
      byNamespace.get(namespaceOf(key))?.set(key, { uid, version, object });
      lists.delete(namespaceOf(key));
      onChange({ kind: 'changed', key, object, before: cached.object });
    },
    drop: (raw: R): void => {
      const key = keyOf(raw);
      if (find(key)?.uid === raw.metadata.uid) remove(key);
    },
    /** Removes all other objects. Called after a list, which names all that exist. */
    keepOnly: (keys: ReadonlySet<string>): void => {
      for (const objects of byNamespace.values())
        for (const key of objects.keys()) if (!keys.has(key)) remove(key);
    },
  };
}

/** The namespace in a key; '' for a cluster-wide object. */
export function namespaceOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')));
}

/**
 * Lets objects share equal values in these fields, to save memory: the labels of a Deployment's
 * pods are kept once.
 */
export type Interner = <T extends object>(object: T, ...fields: readonly (keyof T)[]) => T;

/**
 * This many values are remembered. Lists are ordered by namespace and name, so equal values follow
 * each other closely.
 */
const MAX_RECENT_VALUES = 500;
/**
 * Limits the total JSON of the remembered values. A pod's messages can be long, and differ from pod
 * to pod.
 */
const MAX_RECENT_CHARS = 500_000;

/**
 * Values are compared as JSON, and must not be changed. A value is freed with the last object that
 * has it.
 */
export function createInterner(maxRecent = MAX_RECENT_VALUES): Interner {
  let recent = new Map<string, unknown>();
  let older = new Map<string, unknown>();
  let chars = 0;

  return (object, ...fields) => {
    const copy = { ...object };
    for (const field of fields) if (field in object) copy[field] = intern(object[field]);
    return copy;
  };

  function intern<V>(value: V): V {
    const json = JSON.stringify(value ?? null);
    const known = (recent.get(json) ?? older.get(json) ?? value) as V;
    if (recent.has(json)) return known;
    // Two generations limit the memory: when `recent` is full, it replaces `older`.
    if (recent.size >= maxRecent || chars >= MAX_RECENT_CHARS)
      [recent, older, chars] = [new Map(), recent, 0];
    recent.set(json, known);
    chars += json.length;
    return known;
  }
}

/** A watch shows an object that we have created within this time. */
export const MAX_WATCH_LAG_MS = 5_000;
