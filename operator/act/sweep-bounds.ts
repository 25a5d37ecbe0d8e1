/**
 * A safety net that keeps workloads from staying blocked. During a rollout, the operator labels
 * ReplicaSets with a *bound*: a floor or cap on their size, which the webhook enforces. This file
 * periodically removes the bounds that no rollout will lift.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy } from '../../lib/inject/claim.ts';
import { BY_NAMESPACE, createQueue, type Queue, type Time } from '../../lib/kube/queue.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { findFence, mayBeRestored } from '../../lib/policy/stored-fences.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { removeBound } from '../../lib/workloads/replica-sets.ts';
import type { Template } from '../../lib/workloads/templates.ts';
import { isWebhookAway } from '../observe/installation/observe-webhook.ts';
import type { ActContext } from './act-context.ts';
import { writeShield } from './shield-pods.ts';

const SWEEP_MS = 2_000;
const MAX_PODS_PER_SWEEP = 10;
/** The key that finds the namespaces with work. All other keys are namespaces. */
const SEARCH = '*';

/**
 * Removes the bounds that no planner would lift: no policy bounds the Deployment any more, or the
 * webhook is down. While the leader is down or failing, webhook/end-bounds.ts does that. This sweep
 * reads only the watches' caches.
 */
export function sweepBounds(context: ActContext, time?: Time): Pick<Queue, 'stop'> {
  const { kube, templatesOf, policies, isLabelled, webhook, lead, log } = context;
  const queue: Queue = createQueue({
    ...BY_NAMESPACE,
    time,
    work: async (key) => (key === SEARCH ? search() : await sweep(key)),
    onError: (_, error) => warn(error),
  });
  queue.add(SEARCH);
  return queue;

  function search(): void {
    const bounded = Map.groupBy(templatesOf().filter(isBounded), (set) => set.namespace);
    for (const [namespace, sets] of bounded)
      if (!sets.every(createBoundTest(namespace, sets))) queue.add(namespace);
    const shielded = Map.groupBy(context.pods.list().filter(isShielded), (pod) => pod.namespace);
    for (const [namespace, pods] of shielded)
      if (findUnattended(namespace, pods).length > 0) queue.add(namespace);
    queue.addAfter(SEARCH, SWEEP_MS);
  }

  async function sweep(namespace: string): Promise<void> {
    const sets = templatesOf(namespace).filter(isBounded);
    let keepsBound = createBoundTest(namespace, sets);
    for (const set of sets) {
      if (keepsBound(set) || !lead.isLeading()) continue;
      log.info(
        { namespace, replicaSet: set.name },
        'no rollout manages the ReplicaSet: removing its bound',
      );
      // A refusal for one set does not stop the others.
      await removeBound(kube, set).catch(warn);
      // The policies may have changed during the request.
      keepsBound = createBoundTest(namespace, sets);
    }
    const unattended = findUnattended(namespace, context.pods.list(namespace).filter(isShielded));
    // Anybody can annotate pods, so one sweep writes only a few.
    for (const pod of unattended.slice(0, MAX_PODS_PER_SWEEP))
      await writeShield(pod, undefined, context);
  }

  /** Returns a test of whether one of the namespace's bounded `sets` keeps its bound. */
  function createBoundTest(namespace: string, sets: readonly Template[]) {
    const policiesOf = indexPolicies(policiesIn(policies.list(namespace)));
    const byOwner = Map.groupBy(sets, ({ owner }) => owner?.key);
    return (set: Template): boolean => {
      const policy = boundingPolicy(set, policiesOf(set), isLabelled(namespace));
      return policy !== null && staysBounded(policy, byOwner.get(set.owner?.key) ?? []);
    };
  }

  /**
   * Finds the shields that no policy maintains. A shield is an annotation that keeps a StatefulSet
   * or DaemonSet from deleting a pod: see shield-pods.ts.
   */
  function findUnattended(namespace: string, shielded: readonly Pod[]): readonly Pod[] {
    const policiesOf = indexPolicies(policiesIn(policies.list(namespace)));
    return shielded.filter((pod) => {
      if (isLabelled(namespace) && awaitsRestore(pod)) return false;
      // The size of the template counts, and not that of the pod.
      const { labels, owner } = pod;
      return boundingPolicy({ labels, owner }, policiesOf(pod), isLabelled(namespace)) === null;
    });
  }

  /** A restore creates the pods before their workload. */
  function awaitsRestore({ namespace, owner }: Pod): boolean {
    if (owner === null) return true;
    const workload = context.workloadOf(namespace, owner);
    return workload !== undefined && mayBeRestored(workload, context.now());
  }

  /**
   * While the webhook is down or switched off, a Deployment whose rollout is moving loses its
   * bounds.
   */
  function staysBounded(policy: ReloadPolicy, sets: readonly Template[]): boolean {
    if (!isWebhookAway(webhook.state()) && !context.isOff(policy.metadata.namespace)) return true;
    const isRefused = sets.some(({ bound }) => bound?.role === 'refused');
    return isRefused || findFence(policy, sets[0]?.owner?.key ?? '')?.expiresAt === null;
  }

  function warn(error: unknown): void {
    log.warn({ message: String(error) }, 'the bound of a ReplicaSet could not be removed yet');
  }
}

function isBounded({ bound }: Template): boolean {
  return bound !== undefined;
}

function isShielded({ refusedGeneration }: Pod): boolean {
  return refusedGeneration !== undefined;
}
