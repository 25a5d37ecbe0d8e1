/**
 * The leader's work queue. It runs the reconciles of policies, paces them, and retries those that
 * fail.
 */

import { setImmediate } from 'node:timers/promises';
import { isKube, KubeError } from '../../../lib/kube/errors.ts';
import { createQueue, type Queue, SLOW_TURNS } from '../../../lib/kube/queue.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import { policyIn } from '../../../lib/policy/read-policy.ts';
import { machineClock } from '../../../lib/process/process.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { SecretsUnknownError } from '../../observe/installation/rights.ts';
import type { Context } from '../context.ts';
import { reconcile } from '../reconcile.ts';
import { createReportBursts } from './report-bursts.ts';

/**
 * The pause in ms after a reconcile of a policy with that many pods. `leadershipMs` is how long
 * this replica has led.
 */
export function restMs(pods: number, leadershipMs: number): number {
  return pods * PAUSE_MS_PER_POD * (leadershipMs < RECONNECT_MS ? 2 : 1);
}

/** The number of concurrent reconciles. A reconcile mostly waits for the API server. */
const WORKERS = 16;
/**
 * The limit for one namespace, so that endless edits there cannot occupy all workers or the API
 * server.
 */
const WORKERS_PER_NAMESPACE = 4;
/**
 * An edit needs about 50 ms to reach its first pod. A namespace with a backlog pauses for that, and
 * still gets about 30 reconciles a second.
 */
const GIVE_WAY_MS = 100;
/**
 * A write conflict is logged as an error once the reconciles of its policy have failed this long.
 */
const CONFLICT_GRACE_MS = 30_000;
/** Changes within this time share one reconcile. */
const DEBOUNCE_MS = 20;
/**
 * A reconcile of 10,000 pods takes about 100 ms. Without a pause, their acks would cause one
 * reconcile after another.
 */
const PAUSE_MS_PER_POD = 0.1;
/**
 * A new leader pauses twice as long for this time. That leaves CPU for the TLS handshakes of
 * sidecars that reconnect.
 */
const RECONNECT_MS = 60_000;

/**
 * Runs the queue of reconciles, by `namespace/name`.
 * It is level-triggered: many changes to a policy cause one reconcile of the whole policy.
 */
export function createLoop(context: Context, forgetPolicy: (key: string, uid: string) => void) {
  const { log, metrics, cache, now } = context;
  const policyAt = (key: string) => policyIn(context.policies.get(key));
  const uidOf = (key: string) => policyAt(key)?.metadata.uid ?? null;
  const countPods = (key: string) => policyAt(key)?.status?.pods?.total ?? 0;
  const queue: Queue = createQueue({
    workers: WORKERS,
    perNamespace: WORKERS_PER_NAMESPACE,
    slowTurns: SLOW_TURNS,
    giveWayMs: GIVE_WAY_MS,
    onStart: metrics.waited,
    work: async (key) => {
      const startedAt = performance.now();
      const uid = uidOf(key);
      try {
        const wakeAt = await reconcile(key, context);
        if (uid !== null) cache.failingSince.delete(uid);
        metrics.reconciled('done', performance.now() - startedAt);
        if (wakeAt !== null) queue.addAfter(key, wakeAt - now());
      } catch (error) {
        if (uid !== null && !cache.failingSince.has(uid)) cache.failingSince.set(uid, now());
        if (error instanceof SecretsUnknownError && now() < error.reportAt)
          queue.addAfter(key, error.reportAt - now());
        metrics.reconciled('failed', performance.now() - startedAt);
        throw error;
      } finally {
        // If the policy was deleted during the reconcile, the reconcile has stored things that
        // nothing else would remove.
        if (uid !== null && uid !== uidOf(key)) forgetPolicy(key, uid);
      }
    },
    restMs: (key) => restMs(countPods(key), now() - context.lead.since),
    onError: (key, error, retryDelayMs) => {
      const [namespace, policy] = key.split('/');
      const fields = { namespace, policy, retryInMs: Math.round(retryDelayMs) };
      // A conflict and a short outage of the API server are normal, so they are not logged as
      // errors. A conflict that lasts is not normal.
      const failingSince = cache.failingSince.get(uidOf(key) ?? '') ?? Infinity;
      const isLasting = now() >= failingSince + CONFLICT_GRACE_MS;
      if (isKube(error, 'Conflict') && isLasting) cache.forgetWrite(uidOf(key) ?? '');
      if (isKube(error, 'Conflict') && !isLasting)
        log.debug(fields, 'status was changed concurrently: retrying');
      else if (isKube(error, 'NamespaceTerminating'))
        log.info(fields, 'its namespace is being deleted: nothing more can be created there');
      else if (error instanceof SecretsUnknownError) log.warn(fields, `${error.message}: retrying`);
      else if (error instanceof KubeError && error.kind === 'outage')
        log.warn({ ...fields, message: error.message }, 'the API server does not answer: retrying');
      else log.error({ ...fields, err: error }, 'the reconcile failed: retrying');
    },
  });
  metrics.queue(queue.depth);
  const enqueue = (key: string) => queue.addAfter(key, DEBOUNCE_MS);
  const addToBurst = createReportBursts(enqueue, machineClock);
  return {
    enqueue,
    enqueueAfterBurst: (key: string) => addToBurst(key, countPods(key)),
    enqueueInBackground: queue.addInBackground,
    stop: queue.stop,
  };
}

/**
 * Collects pods whose sidecars reported a change, and calls `enqueuePolicies` for them a moment
 * later. Finding a pod's policies can take milliseconds, and thousands of sidecars may report at
 * once. So pods with the same labels share one call.
 */
export function createChangedPods(enqueuePolicies: (pod: Pod) => void): (pod: Pod) => void {
  const byNamespace = new Map<string, Map<Pod['labels'], Pod>>();
  return (pod) => {
    const pods = byNamespace.get(pod.namespace) ?? new Map<Pod['labels'], Pod>();
    // The watch gives pods with equal labels the same labels object, so the object can be the key.
    // But two workloads may have the same labels and different policies. So a waiting pod of
    // another workload is handled now, before its entry is overwritten.
    const waiting = pods.get(pod.labels);
    if (waiting !== undefined && waiting.owner?.key !== pod.owner?.key) enqueuePolicies(waiting);
    pods.set(pod.labels, pod);
    if (byNamespace.has(pod.namespace)) return;
    byNamespace.set(pod.namespace, pods);
    void drain(pod.namespace, pods);
  };

  async function drain(namespace: string, pods: Map<Pod['labels'], Pod>): Promise<void> {
    await setImmediate();
    byNamespace.delete(namespace);
    for await (const pod of inBatches(pods.values())) enqueuePolicies(pod);
  }
}
