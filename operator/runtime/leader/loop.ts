import { setImmediate } from 'node:timers/promises';
import { isKube, KubeError } from '../../../lib/kube/errors.ts';
import { createQueue, type Queue } from '../../../lib/kube/queue.ts';
import { reconcile } from '../reconcile.ts';
import type { Context } from '../context.ts';
import type { Pod } from '../../../lib/kube/pods.ts';

/** After a reconcile over so many pods, by a leader of that age. */
export function restMs(pods: number, leadershipMs: number): number {
  return pods * REST_MS_A_POD * (leadershipMs < RETURN_MS ? 2 : 1);
}

export type Loop = {
  readonly touch: (key: string) => void;
  /** Resolves when the passes under way have ended. */
  readonly stop: () => Promise<void>;
};

/** Policies that are passed over at the same time: a reconcile waits for the API server most of its time. */
const WORKERS = 8;
/** Of one namespace: whoever edits there without end keeps neither the other workers nor the API server busy, which all wait for. */
const WORKERS_A_NAMESPACE = 2;
/** Both of them for 20 s, and half of one after that. A reconcile makes some six requests, and the API server is everybody's. */
const ALLOWANCE = { share: 0.5, burstMs: 60_000 };
/** What comes at once is looked at together. */
const TOGETHER_MS = 20;
/** A reconcile over 10,000 pods takes some 100 ms: without a rest, one would follow the other for as long as their acks come. */
const REST_MS_A_POD = 0.1;
/** While a fleet comes back to a new leader, which decides little before all have reported, it rests twice as long: what a reconcile takes, a handshake lacks. */
const RETURN_MS = 60_000;

/** Level-triggered: whatever happened, the policy is looked at as a whole, once however often it was touched meanwhile. */
export function createLoop(context: Context, forgetPolicy: (key: string, uid: string) => void): Loop {
  const { log, metrics, now } = context;
  const uidOf = (key: string) => {
    const entry = context.policies.get(key);
    return entry?.kind === 'policy' ? entry.policy.metadata.uid : null;
  };
  const queue: Queue = createQueue({
    workers: WORKERS,
    groups: { of: (key) => key.slice(0, key.indexOf('/')), most: WORKERS_A_NAMESPACE, allowance: ALLOWANCE },
    onStart: metrics.waited,
    work: async (key) => {
      const startedAt = performance.now();
      const uid = uidOf(key);
      try {
        const wakeAt = await reconcile(key, context);
        metrics.passed('done', performance.now() - startedAt);
        if (wakeAt !== null) queue.addAfter(key, wakeAt - now());
      } catch (error) {
        metrics.passed('failed', performance.now() - startedAt);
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
    onError: (key, error, awayMs) => {
      const [namespace, policy] = key.split('/');
      const fields = { namespace, policy, retryInMs: Math.round(awayMs) };
      // Ordinary: another writer was faster, or the API server is away for a moment.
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
  return { touch: (key) => queue.addAfter(key, TOGETHER_MS), stop: queue.stop };
}

/** So long a loop over what others wrote has the thread to itself: the Lease is renewed, sidecars are answered, and other namespaces have their pass in between. */
const TURN_MS = 10;

/** To be awaited in each round of such a loop: it lets others go first when our turn is over. */
export function createTurns(now: () => number = () => performance.now(), next: () => Promise<void> = setImmediate): () => Promise<void> {
  let since = now();
  return async () => {
    if (now() - since < TURN_MS) return;
    await next();
    since = now();
  };
}

/**
 * Collects pods whose sidecars have news, and calls `touchPolicies` for them a moment later, in turns. To find the policies of a pod may take milliseconds, and
 * thousands of sidecars may speak at once. Pods with the same labels have the same policies, so one of them stands for all.
 */
export function createChangedPods(touchPolicies: (pod: Pod) => void): (pod: Pod) => void {
  const byNamespace = new Map<string, Map<Pod['labels'], Pod>>();
  return (pod) => {
    const pods = byNamespace.get(pod.namespace) ?? new Map<Pod['labels'], Pod>();
    pods.set(pod.labels, pod);
    if (byNamespace.has(pod.namespace)) return;
    byNamespace.set(pod.namespace, pods);
    void drain(pod.namespace, pods);
  };

  async function drain(namespace: string, pods: Map<Pod['labels'], Pod>): Promise<void> {
    await setImmediate();
    const turn = createTurns();
    // The loop also meets pods that are added while it waits.
    for (const [labels, pod] of pods) {
      pods.delete(labels);
      touchPolicies(pod);
      await turn();
    }
    byNamespace.delete(namespace);
  }
}
