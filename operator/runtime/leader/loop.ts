import { setImmediate } from 'node:timers/promises';
import { isKube, KubeError } from '../../../lib/kube/errors.ts';
import { createQueue, type Queue } from '../../../lib/kube/queue.ts';
import { reconcile } from '../reconcile.ts';
import type { Context } from '../context.ts';
import type { Pod } from '../../../lib/kube/pods.ts';

/** The pause in ms after a reconcile of a policy with that many pods. `leadershipMs` is how long this replica has led. */
export function restMs(pods: number, leadershipMs: number): number {
  return pods * PAUSE_MS_PER_POD * (leadershipMs < RECONNECT_MS ? 2 : 1);
}

export type Loop = {
  /** Queues a reconcile of the policy `namespace/name`. */
  readonly touch: (key: string) => void;
  /** Resolves when the running reconciles have ended. */
  readonly stop: () => Promise<void>;
};

/** The number of concurrent reconciles. A reconcile mostly waits for the API server. */
const WORKERS = 8;
/** The limit for one namespace, so that endless edits there cannot occupy all workers or the API server. */
const WORKERS_PER_NAMESPACE = 2;
/** A namespace may use its workers fully for a burst, and half a worker after that. Each reconcile makes about six requests. */
const NAMESPACE_WORKER_BUDGET = { share: 0.5, burstMs: 60_000 };
/** Changes within this time share one reconcile. */
const DEBOUNCE_MS = 20;
/** A reconcile of 10,000 pods takes about 100 ms. Without a pause, their acks would cause one reconcile after another. */
const PAUSE_MS_PER_POD = 0.1;
/** A new leader pauses twice as long for this time. That leaves CPU for the TLS handshakes of sidecars that reconnect. */
const RECONNECT_MS = 60_000;

/**
 * Runs the queue of reconciles, by `namespace/name`.
 * It is level-triggered: many changes to a policy cause one reconcile of the whole policy.
 */
export function createLoop(context: Context, forgetPolicy: (key: string, uid: string) => void): Loop {
  const { log, metrics, now } = context;
  const uidOf = (key: string) => {
    const entry = context.policies.get(key);
    return entry?.kind === 'policy' ? entry.policy.metadata.uid : null;
  };
  const queue: Queue = createQueue({
    workers: WORKERS,
    groups: { of: (key) => key.slice(0, key.indexOf('/')), most: WORKERS_PER_NAMESPACE, allowance: NAMESPACE_WORKER_BUDGET },
    onStart: metrics.waited,
    work: async (key) => {
      const startedAt = performance.now();
      const uid = uidOf(key);
      try {
        const wakeAt = await reconcile(key, context);
        metrics.reconciled('done', performance.now() - startedAt);
        if (wakeAt !== null) queue.addAfter(key, wakeAt - now());
      } catch (error) {
        metrics.reconciled('failed', performance.now() - startedAt);
        throw error;
      } finally {
        // If the policy was deleted during the reconcile, the reconcile has stored things that nothing else would remove.
        if (uid !== null && uid !== uidOf(key)) forgetPolicy(key, uid);
      }
    },
    restMs: (key) => {
      const entry = context.policies.get(key);
      if (entry?.kind !== 'policy') return 0;
      const { metadata, status } = entry.policy;
      return Math.max(restMs(status?.pods?.total ?? 0, now() - context.lead.since), context.cache.cpuCosts.awayMs(metadata.uid));
    },
    onError: (key, error, retryDelayMs) => {
      const [namespace, policy] = key.split('/');
      const fields = { namespace, policy, retryInMs: Math.round(retryDelayMs) };
      // A conflict and a short outage of the API server are normal, so they are not logged as errors.
      if (isKube(error, 'Conflict')) log.debug(fields, 'status was changed meanwhile: looking again');
      else if (isKube(error, 'NamespaceTerminating'))
        log.info(fields, 'its namespace is being deleted: nothing can be made there any more');
      else if (error instanceof KubeError && error.kind === 'outage')
        log.warn({ ...fields, message: error.message }, 'the API server does not answer: looking again');
      else log.error({ ...fields, err: error }, 'the pass failed: looking again');
    },
  });
  metrics.queue(queue.depth);
  for (const entry of context.policies.list()) {
    if (entry.kind === 'policy') queue.add(`${entry.policy.metadata.namespace}/${entry.policy.metadata.name}`);
  }
  return { touch: (key) => queue.addAfter(key, DEBOUNCE_MS), stop: queue.stop };
}

/** A long loop may block the event loop for this long. Then the Lease, sidecars and other namespaces get their turn. */
const YIELD_AFTER_MS = 10;

/** Returns a function to await in each round of a long loop. It yields to the event loop every 10 ms. */
export function createYielder(
  now: () => number = () => performance.now(),
  yieldToEventLoop: () => Promise<void> = setImmediate,
): () => Promise<void> {
  let lastYieldAt = now();
  return async () => {
    if (now() - lastYieldAt < YIELD_AFTER_MS) return;
    await yieldToEventLoop();
    lastYieldAt = now();
  };
}

/**
 * Collects pods whose sidecars reported a change, and calls `touchPolicies` for them a moment later.
 * Finding a pod's policies can take milliseconds, and thousands of sidecars may report at once.
 * So pods with the same labels share one call.
 */
export function createChangedPods(touchPolicies: (pod: Pod) => void): (pod: Pod) => void {
  const byNamespace = new Map<string, Map<Pod['labels'], Pod>>();
  return (pod) => {
    const pods = byNamespace.get(pod.namespace) ?? new Map<Pod['labels'], Pod>();
    // The watch gives pods with equal labels the same labels object, so the object can be the key.
    pods.set(pod.labels, pod);
    if (byNamespace.has(pod.namespace)) return;
    byNamespace.set(pod.namespace, pods);
    void drain(pod.namespace, pods);
  };

  async function drain(namespace: string, pods: Map<Pod['labels'], Pod>): Promise<void> {
    await setImmediate();
    const yieldIfDue = createYielder();
    // The loop also meets pods that are added while it waits.
    for (const [labels, pod] of pods) {
      pods.delete(labels);
      touchPolicies(pod);
      await yieldIfDue();
    }
    byNamespace.delete(namespace);
  }
}
