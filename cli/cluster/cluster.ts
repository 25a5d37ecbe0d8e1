/**
 * The connection of `kubectl reload` to a cluster, and helpers that many commands use: the user's
 * name and rights, and polling.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { V1SelfSubjectAccessReview, V1SelfSubjectReview } from '@kubernetes/client-node';
import { BY_MAX } from '../../crds/rollout.ts';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import { connectAs, type Kube, listInPages } from '../../lib/kube/client.ts';
import { findCredentials, loadKubeconfig, readKubeconfig } from '../../lib/kube/credentials.ts';
import { KubeError } from '../../lib/kube/errors.ts';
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

export type Cluster = { readonly kube: Kube; readonly namespace: string };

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
  const credentials = await (context
    ? loadKubeconfig(kubeconfig, context)
    : findCredentials(kubeconfig)
  ).catch(shortenYamlError);
  return {
    kube: connectAs(credentials, { version: VERSION }),
    namespace: namespace ?? credentials.namespace,
  };
}

export async function allContexts({ kubeconfig }: ClusterFlags): Promise<readonly string[]> {
  const { contexts } = await readKubeconfig(kubeconfig).catch(shortenYamlError);
  return contexts.map(({ name }) => name);
}

/** Keeps the first line of a YAML error. The other lines quote the file. */
function shortenYamlError(error: Error): never {
  if (error.name !== 'YAMLException') throw error;
  throw new Error(`the kubeconfig is not valid YAML: ${error.message.split('\n')[0]}`, {
    cause: error,
  });
}

const PAGE_SIZE = 500;

/**
 * Lists a large collection. Each page is converted as it arrives, so the raw objects are never all
 * in memory.
 */
export async function listAll<Raw, T>(kube: Kube, path: string, convert: (raw: Raw) => T) {
  const all: T[] = [];
  for await (const { items } of listInPages<Raw>(kube, path, PAGE_SIZE))
    all.push(...items.map((item) => convert(item)));
  return all;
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

const ACCESS_REVIEWS_PATH = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

/**
 * Asks the API server whether the user has a right, such as
 * `{ namespace, verb: 'list', group: '', resource: 'pods' }`.
 */
export async function isAllowed(kube: Kube, resourceAttributes: object): Promise<boolean> {
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  };
  const { status } = await kube.create<ApiJson<V1SelfSubjectAccessReview>>(
    ACCESS_REVIEWS_PATH,
    body,
    { query: MANAGER },
  );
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
