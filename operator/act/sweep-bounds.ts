/**
 * A safety net that keeps workloads from staying blocked. During a rollout, the operator labels
 * ReplicaSets with a *bound*: a floor or cap on their size, which the webhook enforces. This file
 * periodically removes the bounds that no rollout will lift.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy } from '../../lib/inject/claim.ts';
import { createQueue, type Queue } from '../../lib/kube/queue.ts';
import { removeBound } from '../../lib/kube/replica-sets.ts';
import type { Template } from '../../lib/kube/templates.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { findStoredHold } from '../../lib/policy/stored-holds.ts';
import { isWebhookAway } from '../observe/installation/observe-webhook.ts';
import type { ActContext } from './act-context.ts';
import { writeShield } from './shield-pods.ts';

const SWEEP_MS = 2_000;
const MAX_PODS_PER_SWEEP = 10;

/**
 * Removes the bounds that no planner would lift: no policy bounds the Deployment any more, or the
 * webhook is down. While the leader is down or failing, webhook/end-bounds.ts does that. This sweep
 * reads only the watches' caches.
 */
export function sweepBounds(
  allTemplates: () => readonly Template[],
  context: ActContext,
): Pick<Queue, 'stop'> {
  const { kube, policies, isLabelled, webhook, lead, log } = context;
  const queue = createQueue({
    workers: 1,
    work: async (key) => {
      const bounded = allTemplates().filter(({ bound }) => bound !== undefined);
      for (const [namespace, inNamespace] of Map.groupBy(bounded, (set) => set.namespace))
        await sweep(namespace, inNamespace);
      await sweepShields();
      queue.addAfter(key, SWEEP_MS);
    },
    onError: (_, error) => warn(error),
  });
  queue.add('bounds');
  return queue;

  async function sweep(namespace: string, sets: readonly Template[]): Promise<void> {
    const indexNow = () => indexPolicies(policiesIn(policies.list(namespace)));
    let policiesOf = indexNow();
    const byOwner = Map.groupBy(sets, ({ owner }) => owner?.key);
    for (const set of sets) {
      const policy = boundingPolicy(set, policiesOf(set), isLabelled(namespace));
      const setsOfOwner = byOwner.get(set.owner?.key) ?? [];
      const keepsBound = policy !== null && staysBounded(policy, setsOfOwner);
      if (keepsBound || !lead.isLeading()) continue;
      log.info(
        { namespace, replicaSet: set.name },
        'no rollout manages the ReplicaSet: removing its bound',
      );
      // A refusal for one set does not stop the others.
      await removeBound(kube, set).catch(warn);
      // The policies may have changed during the request.
      policiesOf = indexNow();
    }
  }

  /**
   * Removes the shields that no policy maintains. A shield is an annotation that keeps a
   * StatefulSet or DaemonSet from deleting a pod: see shield-pods.ts.
   */
  async function sweepShields(): Promise<void> {
    const shielded = context.pods.list().filter((pod) => pod.refusedGeneration !== undefined);
    for (const [namespace, pods] of Map.groupBy(shielded, (pod) => pod.namespace)) {
      const policiesOf = indexPolicies(policiesIn(policies.list(namespace)));
      const unattended = pods.filter((pod) => {
        // The size of the template counts, and not that of the pod.
        const { labels, owner } = pod;
        return boundingPolicy({ labels, owner }, policiesOf(pod), isLabelled(namespace)) === null;
      });
      // Anybody can annotate pods, so one namespace must not take up the sweep.
      for (const pod of unattended.slice(0, MAX_PODS_PER_SWEEP))
        await writeShield(pod, undefined, context);
    }
  }

  /**
   * While the webhook is down or switched off, a Deployment whose rollout is moving loses its
   * bounds.
   */
  function staysBounded(policy: ReloadPolicy, sets: readonly Template[]): boolean {
    if (!isWebhookAway(webhook.state()) && !context.isOff(policy.metadata.namespace)) return true;
    const isRefused = sets.some(({ bound }) => bound?.role === 'refused');
    return isRefused || findStoredHold(policy, sets[0]?.owner?.key ?? '')?.expiresAt === null;
  }

  function warn(error: unknown): void {
    log.warn({ message: String(error) }, 'the bound of a ReplicaSet could not be removed yet');
  }
}
