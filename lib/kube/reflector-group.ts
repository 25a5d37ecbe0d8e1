/**
 * Runs many reflectors (local caches that follow the API server), one for each collection and
 * namespace, and tracks which are synced.
 */

import type { KubeObject } from './client.ts';
import { type Health, type ReflectOptions, reflect, type Store } from './reflector.ts';

/** A namespace, or null for the whole cluster. */
export type Scope = string | null;

type Watched<R, T> = Pick<
  ReflectOptions<R, T>,
  'strip' | 'onChange' | 'metadataOnly' | 'nextSignOfKind' | 'after'
> & {
  /** The collection's name, such as `pods`. */
  readonly name: string;
  /** One reflector is started for each of these scopes. */
  readonly in: readonly Scope[];
  /** The path and query of the collection in a scope. */
  readonly at: (scope: Scope) => Pick<ReflectOptions<R, T>, 'path' | 'query'>;
  /**
   * What happens if RBAC forbids the list in a namespace: wait for it, ignore the whole namespace,
   * or go on without this collection. A tenant can delete our Role, and that must not block other
   * namespaces. A cluster-wide list is always waited for.
   */
  readonly ifRefused?: 'wait' | 'skip namespace' | 'do without';
};

type StartedReflector = {
  readonly name: string;
  readonly scope: Scope;
  /** When the first list was complete, or null. */
  syncedAt: number | null;
  readonly isCurrent: () => boolean;
  readonly isStale: () => boolean;
  /** Resolves when `watchLast` need not wait for this collection any more. */
  readonly ready: Promise<unknown>;
  /** Resolves when the namespace is given up, because this list is forbidden. */
  readonly givenUp: Promise<unknown>;
};

export function createReflectors(
  base: Pick<ReflectOptions<never, never>, 'kube' | 'signal' | 'log'>,
) {
  const started: StartedReflector[] = [];
  /** The labels of the collections that are still awaited, by the promise that ends the wait. */
  const missing = new Map<Promise<unknown>, string>();

  return {
    watch: <R extends KubeObject, T>(watched: Watched<R, T>) => {
      const stores = watched.in.map((scope) => start(watched, scope, []));
      const stripAgain = (object: R): void => {
        for (const store of stores) store.stripAgain(object);
      };
      return { ...joinCaches(stores), stripAgain };
    },
    /**
     * Like `watch`, but starts in a scope only after its other collections are synced. So a policy
     * is never seen before its pods.
     */
    watchLast: <R extends KubeObject, T>(watched: Watched<R, T>) => {
      const prerequisites = [...started];
      const startedIn = (scope: Scope) =>
        prerequisites.filter((it) => scope === null || it.scope === scope);
      return joinCaches(watched.in.map((scope) => start(watched, scope, startedIn(scope))));
    },
    /**
     * Since when the collection is synced for the namespace, in ms since 1970. Null before that.
     */
    seesSince: (name: string, namespace: string) => find(name, namespace)?.syncedAt ?? null,
    /** Whether the collection follows the API server right now, for the namespace. */
    isCurrent: (name: string, namespace: string) => find(name, namespace)?.isCurrent() ?? false,
    /** The collections of the namespace that are waiting for their list after an outage. */
    listStale: (namespace: string): readonly string[] =>
      started
        .filter((it) => (it.scope === null || it.scope === namespace) && it.isStale())
        .map(({ name }) => name),
    /** Resolves when every collection is synced or forbidden. */
    known: async (): Promise<void> => void (await Promise.all(missing.keys())),
    /** The collections that are not synced yet, such as `pods in shop`. */
    missing: (): readonly string[] => [...missing.values()],
  };

  function find(name: string, namespace: string) {
    return started.find((it) => it.name === name && (it.scope === null || it.scope === namespace));
  }

  function start<R extends KubeObject, T>(
    watched: Watched<R, T>,
    scope: Scope,
    prerequisites: readonly StartedReflector[],
  ) {
    const { name, in: _, at, ifRefused = 'skip namespace', ...options } = watched;
    const isOptional = ifRefused === 'do without';
    const label = scope === null ? name : `${name} in ${scope}`;
    const refused = Promise.withResolvers<void>();
    // A refusal is handled once. It is ignored if the collection must be waited for.
    let ignoresRefusal = scope === null || ifRefused === 'wait';
    const onRefused = () => {
      if (ignoresRefusal) return;
      ignoresRefusal = true;
      refused.resolve();
      const consequence = isOptional
        ? 'policies that name them are paused'
        : 'its policies are left alone';
      base.log.error(
        { namespace: scope },
        `permission is missing to list ${label}: ${consequence}, until a Role there grants it`,
      );
    };
    const after = Promise.all([watched.after, ...prerequisites.map((it) => it.ready)]);
    const store = reflect<R, T>({ ...base, ...options, ...at(scope), after, onRefused });
    // If a required list is forbidden, `ready` stays pending, so `watchLast` does not start in that
    // namespace. `givenUp` then keeps `known()` from waiting for the watch that has not started.
    const givenUp = isOptional ? NEVER_RESOLVES : refused.promise;
    // The wait ends when the list is complete or forbidden, or when its namespace is given up.
    const settled = Promise.race([
      store.synced,
      refused.promise,
      ...prerequisites.map((it) => it.givenUp),
    ]);
    const ready = isOptional ? settled : store.synced;
    const reflector: StartedReflector = {
      name,
      scope,
      syncedAt: null,
      isCurrent: store.isCurrent,
      isStale: store.isStale,
      ready,
      givenUp,
    };
    started.push(reflector);
    missing.set(settled, label);
    // Both promises reject only at shutdown.
    settled.then(() => missing.delete(settled)).catch(() => {});
    store.synced.then(() => (reflector.syncedAt = Date.now())).catch(() => {});
    return store;
  }
}

const NEVER_RESOLVES = new Promise<never>(() => {});

/** The part of a store that several stores can offer as one. */
export type WatchCache<T> = Pick<Store<T>, 'get' | 'list' | 'isSynced' | 'health'>;

/** Joins stores that have no object in common, such as the pods of several namespaces. */
export function joinCaches<T>(stores: readonly WatchCache<T>[]): WatchCache<T> {
  return {
    get: (key) => stores.find((store) => store.get(key) !== undefined)?.get(key),
    // `flatMap` copies item by item, and takes many times as long as `concat`.
    list: (namespace) => ([] as T[]).concat(...stores.map((store) => store.list(namespace))),
    isSynced: () => stores.every((store) => store.isSynced()),
    health: () => joinHealth(stores.map((store) => store.health())),
  };
}

/** The health of all: the oldest `lastResponseAt`, the first failure, and sums of the counts. */
function joinHealth(healths: readonly Health[]): Health {
  const times = healths.flatMap(({ lastResponseAt }) => lastResponseAt ?? []);
  const sum = (count: (health: Health) => number) =>
    healths.reduce((all, health) => all + count(health), 0);
  return {
    lastResponseAt: times.length === 0 ? null : Math.min(...times),
    failing: healths.find(({ failing }) => failing !== null)?.failing ?? null,
    relists: sum(({ relists }) => relists),
    reconnects: sum(({ reconnects }) => reconnects),
    stalls: sum(({ stalls }) => stalls),
    garbled: sum(({ garbled }) => garbled),
  };
}
