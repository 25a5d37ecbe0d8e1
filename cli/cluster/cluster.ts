/**
 * The connection of `kubectl reload` to a cluster, and helpers that many commands use: the user's
 * name and rights, and polling.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { V1SelfSubjectAccessReview, V1SelfSubjectReview } from '@kubernetes/client-node';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { BY_MAX } from '../../crds/rollout.ts';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import {
  type CallOptions,
  connectAs,
  type Kube,
  type Labels,
  listInPages,
  type Metadata,
  pathOf,
  type Resource,
} from '../../lib/kube/client.ts';
import { loadKubeconfig } from '../../lib/kube/credentials.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { readKubeconfig } from '../../lib/kube/kubeconfig.ts';
import { VERSION } from '../../lib/process/process.ts';
import { isKubeconfigMistake } from '../terminal/outcome.ts';

/**
 * The field manager of our writes. In `managedFields`, it tells the plugin's writes from the
 * operator's.
 */
export const MANAGER = { fieldManager: 'kubectl-reload' };

export type ClusterFlags = {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
};

export type ObjectName = { readonly namespace?: string | undefined; readonly name: string };

export type Cluster = {
  readonly kube: Kube;
  readonly namespace: string;
  /** The name of the kubeconfig's context. A pod's ServiceAccount has none. */
  readonly context?: string | undefined;
  /** Tells the user what the command cannot know. Each message is printed once. */
  readonly warn?: (message: string) => void;
  /** With this cache, `listPolicies` reads each list once. For commands that only look. */
  readonly policyLists?: Map<string, Promise<readonly ReloadPolicy[]>>;
};

/**
 * One kubeconfig context of a command that runs with `--contexts`. An unusable context throws only
 * when `open` is called, so the command can still run in the other contexts.
 */
export type ContextCluster = { readonly context: string; readonly open: () => Cluster };

/**
 * Finds the cluster as kubectl does, and sends no request. Throws a message for the user if there
 * is no usable kubeconfig.
 */
export async function createCluster(flags: ClusterFlags): Promise<Cluster> {
  const { kubeconfig, context, namespace } = flags;
  const credentials = await loadKubeconfig(kubeconfig, context);
  // A login program may wait for a person, so it runs before the timeout of a request begins. The
  // first request gets its result, and reports its error.
  const pending = [credentials.read()];
  await Promise.allSettled(pending);
  const read = () => pending.pop() ?? credentials.read();
  return {
    kube: connectAs({ ...credentials, read }, { version: VERSION }),
    namespace: namespace || credentials.namespace,
    context: credentials.context,
  };
}

export async function allContexts({ kubeconfig }: ClusterFlags): Promise<readonly string[]> {
  return [...(await readKubeconfig(kubeconfig)).contexts.keys()];
}

/** A command that takes protection away says this first. */
export function describeContext({ kube, context }: Cluster): string {
  return `Context: ${context ?? "this pod's ServiceAccount"} (${kube.server})`;
}

const PAGE_SIZE = 500;

/**
 * Lists a collection in small pages. Each page is converted as it arrives, so the raw objects are
 * never all in memory. A tenant can make each of them larger than a megabyte, so `convert` should
 * keep only what the command needs.
 */
export async function listAll<Raw, T>(
  kube: Pick<Kube, 'list'>,
  path: string,
  convert: (raw: Raw) => T,
  options?: CallOptions,
): Promise<readonly T[]> {
  const all: T[] = [];
  for await (const { items } of listInPages<Raw>(kube, path, PAGE_SIZE, options))
    all.push(...items.map((item) => convert(item)));
  return all;
}

/** Merges `metadata` into the metadata of an object. A null value removes its key. */
export function patchMetadata(kube: Kube, kind: Resource, object: ObjectName, metadata: object) {
  return kube.patch(pathOf(kind, object), { metadata }, 'merge', { query: MANAGER });
}

/** The most characters that are kept of an object's labels, and of its annotations. */
const MAX_MARKS_SIZE = 32 << 10;
/** Each entry takes memory, however short it is. */
const ENTRY_SIZE = 64;

/** Drops `managedFields`, and the longest labels and annotations of an object that has too many. */
export function withLeanMetadata<T extends { readonly metadata: Metadata }>(object: T): T {
  const { managedFields: _, labels, annotations, ...others } = object.metadata;
  const metadata = {
    ...others,
    ...(labels && { labels: keepShortest(labels) }),
    ...(annotations && { annotations: keepShortest(annotations) }),
  };
  return { ...object, metadata };
}

function keepShortest(marks: Labels): Labels {
  const sizeOf = ([key, value]: readonly [string, string]) =>
    ENTRY_SIZE + key.length + value.length;
  const shortestFirst = Object.entries(marks).toSorted((a, b) => sizeOf(a) - sizeOf(b));
  let left = MAX_MARKS_SIZE;
  const kept = shortestFirst.filter((entry) => (left -= sizeOf(entry)) >= 0);
  return left >= 0 ? marks : Object.fromEntries(kept);
}

const SELF_REVIEWS_PATH = '/apis/authentication.k8s.io/v1/selfsubjectreviews';

/**
 * The `by` field of a request such as `approve`: the user's name at the API server. If the name is
 * unknown or too long, the result is empty, and the operator records the field manager.
 */
export async function readUserField({ kube }: Cluster): Promise<{ readonly by?: string }> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const answer = await kube
    .create<ApiJson<V1SelfSubjectReview>>(SELF_REVIEWS_PATH, review, { query: MANAGER })
    .catch(() => null);
  const by = answer?.status?.userInfo?.username ?? '';
  return by === '' || by.length > BY_MAX ? {} : { by };
}

type AccessReview = ApiJson<V1SelfSubjectAccessReview>;

const ACCESS_REVIEWS_PATH = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

/**
 * Asks the API server whether the user has a right, such as
 * `{ namespace, verb: 'list', group: '', resource: 'pods' }`.
 */
export async function isAllowed(kube: Kube, resourceAttributes: object): Promise<boolean> {
  const type = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview' };
  const body = { ...type, spec: { resourceAttributes } };
  const { status } = await kube.create<AccessReview>(ACCESS_REVIEWS_PATH, body, { query: MANAGER });
  return status?.allowed === true;
}

const POLL_INTERVAL_MS = 500;

/** Whether this is an outage that may end without the user's help. */
export function isRetryable(error: unknown): boolean {
  return error instanceof KubeError && error.kind === 'outage' && !isKubeconfigMistake(error);
}

/**
 * Calls `attempt` until it returns a value other than null. Returns null after `timeoutMs`. An
 * outage of the API server is retried, and thrown if it lasts until then. Unlike a watch, polling
 * needs no extra right.
 */
export async function poll<T>(
  attempt: () => Promise<T | null>,
  timeoutMs: number,
  intervalMs = POLL_INTERVAL_MS,
): Promise<T | null> {
  const deadline = performance.now() + timeoutMs;
  const isOver = () => performance.now() >= deadline;
  for (;;) {
    try {
      const answer = await attempt();
      if (answer !== null || isOver()) return answer;
    } catch (error) {
      if (isOver() || !isRetryable(error)) throw error;
    }
    await sleep(intervalMs);
  }
}

/** Polls until `isDone` returns true. Returns false after `timeoutMs`. */
export async function waitUntil(
  isDone: () => Promise<boolean>,
  timeoutMs: number,
  intervalMs?: number,
): Promise<boolean> {
  return (await poll(async () => (await isDone()) || null, timeoutMs, intervalMs)) !== null;
}
