import { type Copy, joined, reflect, type ReflectOptions } from './reflector.ts';
import type { KubeObject } from './watch-events.ts';
import type { Log } from '../process/process.ts';

/** A namespace, or null for the whole cluster. */
export type Scope = string | null;

type Watched<R, T> = Pick<ReflectOptions<R, T>, 'strip' | 'onChange' | 'metadataOnly'> & {
  /** The collection's name, such as `pods`. */
  readonly name: string;
  readonly in: readonly Scope[];
  readonly at: (scope: Scope) => Pick<ReflectOptions<R, T>, 'path' | 'query'>;
  /**
   * What happens if RBAC forbids the list in a namespace: wait for it, ignore the whole namespace, or go on without this collection.
   * A tenant can delete our Role, and that must not block other namespaces. A cluster-wide list is always waited for.
   */
  readonly ifRefused?: 'wait' | 'leave the namespace' | 'do without';
};

/** Runs a reflector for each collection and scope, and tells when enough is synced to begin. */
export type Reflectors = {
  readonly watch: <R extends KubeObject, T>(watched: Watched<R, T>) => Copy<T>;
  /** Like `watch`, but starts in a scope only after its other collections are synced. So a policy is never seen before its pods. */
  readonly watchLast: <R extends KubeObject, T>(watched: Watched<R, T>) => Copy<T>;
  /** Since when the collection is synced for the namespace, in ms since 1970. Null before that. */
  readonly seesSince: (name: string, namespace: string) => number | null;
  /** Resolves when every collection is synced or forbidden. */
  readonly known: () => Promise<void>;
  /** The collections that are not synced yet, such as `pods in shop`. */
  readonly missing: () => readonly string[];
};

type StartedReflector = {
  readonly name: string;
  readonly scope: Scope;
  /** When the first list was complete, or null. */
  readonly since: () => number | null;
  /** Resolves when `watchLast` need not wait for this collection any more. */
  readonly enough: Promise<unknown>;
  /** Resolves when the namespace is given up, because this list is forbidden. */
  readonly left: Promise<unknown>;
};

export function createReflectors(base: Pick<ReflectOptions<never, never>, 'kube' | 'signal'> & { readonly log: Log }): Reflectors {
  const started: StartedReflector[] = [];
  const missing = new Map<Promise<unknown>, string>();

  return {
    watch: (watched) => joined(watched.in.map((scope) => start(watched, scope, []))),
    watchLast: (watched) => {
      const prerequisites = [...started];
      const startedIn = (scope: Scope) => prerequisites.filter((it) => scope === null || it.scope === scope);
      return joined(watched.in.map((scope) => start(watched, scope, startedIn(scope))));
    },
    seesSince: (name, namespace) =>
      started.find((it) => it.name === name && (it.scope === null || it.scope === namespace))?.since() ?? null,
    known: async () => void (await Promise.all(missing.keys())),
    missing: () => [...missing.values()],
  };

  function start<R extends KubeObject, T>(watched: Watched<R, T>, scope: Scope, prerequisites: readonly StartedReflector[]) {
    const { name, at, ifRefused = 'leave the namespace', strip, onChange, metadataOnly = false } = watched;
    const label = scope === null ? name : `${name} in ${scope}`;
    const refused = Promise.withResolvers<void>();
    // A refusal is handled once. It is ignored if the collection must be waited for.
    let ignoresRefusal = scope === null || ifRefused === 'wait';
    const onRefused = () => {
      if (ignoresRefusal) return;
      ignoresRefusal = true;
      refused.resolve();
      const consequence = ifRefused === 'do without' ? 'policies that name them are paused' : 'its policies are left alone';
      base.log.error({ namespace: scope }, `there is no right to list ${label}: ${consequence}, until a Role there grants it`);
    };
    const after = Promise.all(prerequisites.map((it) => it.enough));
    const store = reflect<R, T>({ ...base, ...at(scope), strip, onChange, metadataOnly, after, onRefused });
    const left = ifRefused === 'do without' ? NEVER_RESOLVES : refused.promise;
    // The wait ends when the list is complete or forbidden, or when its namespace is given up.
    const known = Promise.race([store.synced, refused.promise, ...prerequisites.map((it) => it.left)]);
    let since: number | null = null;
    started.push({ name, scope, since: () => since, left, enough: ifRefused === 'do without' ? known : store.synced });
    missing.set(known, label);
    // Both promises reject only at shutdown.
    known.then(() => missing.delete(known)).catch(() => {});
    store.synced.then(() => (since = Date.now())).catch(() => {});
    return store;
  }
}

const NEVER_RESOLVES = new Promise<never>(() => {});
