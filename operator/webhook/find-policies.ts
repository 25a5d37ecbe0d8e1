/**
 * Finds the policies that the webhook applies to a new pod, also those that were created a moment
 * ago.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { alwaysReplacesPods, identify, policiesSelecting } from '../../lib/inject/claim.ts';
import { createBucket, createExpiring, createLimiter } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { copyOf } from '../../lib/text/cut.ts';
import { ARGO_HASH_LABEL } from '../../lib/workloads/argo-rollouts.ts';
import { withoutAdditions } from '../../lib/workloads/pod-additions.ts';
import { isJob } from '../../lib/workloads/pod-config.ts';
import { TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { configIn, type PodManifest } from '../../lib/workloads/pod-spec.ts';

/**
 * Finds the policies of a new pod's namespace. With `isHurried`, it answers at once from the watch.
 * Throws if the policies cannot be read: then the webhook's failurePolicy decides.
 */
export type FindPolicies = (
  namespace: string,
  pod: PodManifest,
  isHurried?: boolean,
) => Promise<readonly ReloadPolicy[]>;

export type PolicyFinderOptions = {
  /** The policies that the watch knows. */
  readonly known: (namespace: string) => readonly ReloadPolicy[];
  /** The policies that the API server has now. Null where they are too many to list. */
  readonly list: (namespace: string) => Promise<readonly ReloadPolicy[] | null>;
  readonly clock: Pick<Clock, 'now' | 'after'>;
};

type Policies = readonly ReloadPolicy[];

/** `deadline` is in ms since 1970. */
type Search = { readonly namespace: string; readonly pod: PodManifest; readonly deadline: number };

/** One rate limit covers the lists of all namespaces, because any client can send reviews. */
const LIST_RATE = { perSecond: 10, burst: 50 };
/** The watch almost always brings a new policy within this time. */
const WATCH_LAG_MS = 300;
/**
 * The API server waits 3 s for the webhook. After this wait there must be time to ask the leader.
 */
const TIMEOUT_MS = 2_200;
/** A policy counts as new for this long. Its creationTimestamp has only whole seconds. */
const NEW_POLICY_MS = 3_000;
const MAX_NEW_POLICIES = 10_000;

/**
 * Returns the policies from the watch. If none of them selects the pod, it asks the API server,
 * because the watch may be late.
 *
 * Helm creates a chart's policy after its Deployment, and so does the operator in a protected
 * namespace. So a pod may wait about 2 s for two things:
 * - The policy. Without it, the pod would get no sidecar or pin.
 * - The policy's first reconcile, which measures the size of the sources and copies the CA into the
 *   namespace. Without the CA, the sidecar could not connect for a minute.
 */
export function createPolicyFinder({
  known: watchedPolicies,
  list,
  clock,
}: PolicyFinderOptions): FindPolicies {
  const mayList = createBucket(LIST_RATE, clock);
  const wait = createBoundedWait(clock);
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  /** By uid: when a review first saw a new policy. */
  const seenAt = createExpiring<number>(MAX_NEW_POLICIES, clock.now);
  const listFromApiServer = oneAtATime(async (namespace) => {
    const found = mayList() ? await list(namespace) : null;
    if (found !== null) return found;
    await sleep(WATCH_LAG_MS);
    return watchedPolicies(namespace);
  });
  const isNew = ({ metadata }: ReloadPolicy) =>
    clock.now() - Date.parse(metadata.creationTimestamp ?? '') < NEW_POLICY_MS;
  return async (namespace, pod, isHurried = false) => {
    if (isHurried) return watchedPolicies(namespace);
    const search = { namespace, pod, deadline: clock.now() + TIMEOUT_MS };
    const first = await awaitFirstPolicy(search);
    const all = await awaitFurtherPolicies(search, first);
    return await awaitReconciles(search, all);
  };

  async function awaitFirstPolicy({ namespace, pod, deadline }: Search): Promise<Policies> {
    const isWatched = () => selecting(pod, watchedPolicies(namespace)).length > 0;
    if (isWatched()) return watchedPolicies(namespace);
    const listed = await listFromApiServer(namespace);
    if (selecting(pod, listed).length > 0) return listed;
    // A pod of a Job, or one without config, needs no reload, so it does not wait.
    if (isJob(pod.spec) || configIn(withoutAdditions(pod)).length === 0) return listed;
    await wait(namespace, namePrefixOf(pod), deadline, isWatched);
    return watchedPolicies(namespace);
  }

  /**
   * A new policy may be the first of several that are created together. The wait counts from its
   * first review, so that it delays only a workload's first pods.
   */
  async function awaitFurtherPolicies(search: Search, known: Policies): Promise<Policies> {
    const { namespace, pod, deadline } = search;
    const until = Math.max(...selecting(pod, known).filter(isNew).map(noteSeen)) + WATCH_LAG_MS;
    if (until <= clock.now() || until >= deadline) return known;
    await sleep(until - clock.now());
    const watched = watchedPolicies(namespace);
    const hasMore = selecting(pod, watched).length > selecting(pod, known).length;
    return hasMore ? await awaitFurtherPolicies(search, watched) : known;
  }

  function noteSeen({ metadata: { uid } }: ReloadPolicy): number {
    const at = seenAt.get(uid) ?? clock.now();
    seenAt.set(uid, at, at + NEW_POLICY_MS);
    return at;
  }

  /** A policy that replaces pods adds no sidecar, so it needs no CA and is not awaited. */
  async function awaitReconciles(search: Search, known: Policies): Promise<Policies> {
    const { namespace, pod, deadline } = search;
    const unreconciled = selecting(pod, known).filter(
      (policy) => !alwaysReplacesPods(policy) && awaitsFirstReconcile(policy),
    );
    if (unreconciled.length === 0) return known;
    const findWatched = ({ metadata }: ReloadPolicy) =>
      watchedPolicies(namespace).find((it) => it.metadata.uid === metadata.uid);
    for (const policy of unreconciled) {
      const isReconciled = () => !awaitsFirstReconcile(findWatched(policy) ?? policy);
      await wait(namespace, policy.metadata.uid, deadline, isReconciled);
    }
    return known.map((policy) => findWatched(policy) ?? policy);
  }
}

function selecting(pod: PodManifest, policies: Policies): Policies {
  return policiesSelecting(identify(pod.metadata), policies);
}

/** Whether the policy still has the CRD's default status, `observedGeneration: 0`. */
export function awaitsFirstReconcile({ status }: ReloadPolicy): boolean {
  return status?.observedGeneration === 0 && status.reasons === undefined;
}

/**
 * The name prefix that all pods of a workload share, such as `web-`, without the template's hash.
 * Restored pods have only a name. They share a wait of their own, so that the first pod of the
 * restored workload still gets one.
 */
function namePrefixOf({ metadata: { name = '', generateName, labels } = {} }: PodManifest): string {
  const hash = labels?.[TEMPLATE_HASH] ?? labels?.[ARGO_HASH_LABEL];
  if (generateName !== undefined)
    return hash === undefined ? generateName : generateName.replace(`${hash}-`, '');
  const hadController = (hash ?? labels?.['controller-revision-hash']) !== undefined;
  return hadController ? `restored/${name.slice(0, name.lastIndexOf('-'))}` : name;
}

/**
 * Runs one `read` at a time for each key. Callers that arrive meanwhile share the next call, so no
 * caller gets an old result. A thousand pods cost two or three calls.
 */
function oneAtATime<T>(read: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const limiter = createLimiter({ perNamespace: 1, total: Infinity });
  const waitingReads = new Map<string, Promise<T>>();
  return (key) => {
    const start = () => {
      waitingReads.delete(key);
      return read(key);
    };
    const shared = waitingReads.get(key) ?? limiter.run(key, start);
    waitingReads.set(key, shared);
    return shared;
  };
}

/**
 * Waits until `isDone` is true, or until `deadline` (ms since 1970).
 * After a timeout, the same `subject` does not wait again for an hour.
 */
export type BoundedWait = (
  namespace: string,
  subject: string,
  deadline: number,
  isDone: () => boolean,
) => Promise<void>;

const POLL_MS = 50;
/** Each wait blocks one of the API server's connections, and other reviews need some too. */
const MAX_CONCURRENT_WAITS = { perNamespace: 32, total: 64 };
const TIMEOUT_CACHE = { max: 10_000, ttlMs: 3_600_000 };
/** A real namespace and name fit in this length. Only a forged review has longer ones. */
const MAX_KEY_LENGTH = 512;

export function createBoundedWait(clock: Pick<Clock, 'now' | 'after'>): BoundedWait {
  const timedOut = createExpiring<true>(TIMEOUT_CACHE.max, clock.now);
  const limiter = createLimiter(MAX_CONCURRENT_WAITS);
  return async (namespace, subject, deadline, isDone) => {
    const key = `${namespace}/${subject}`;
    const reservation = limiter.reserve(namespace);
    if (isDone() || key.length > MAX_KEY_LENGTH || timedOut.get(key) || !reservation.fits(1))
      return;
    while (clock.now() < deadline && !isDone())
      await new Promise<void>((resolve) => clock.after(POLL_MS, resolve));
    reservation.release();
    // `subject` may be a slice of a long string. Without a copy, the whole string would stay in
    // memory.
    if (!isDone()) timedOut.set(copyOf(key), true, clock.now() + TIMEOUT_CACHE.ttlMs);
  };
}
