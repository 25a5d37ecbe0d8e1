import { collectDefaultMetrics, Registry } from 'prom-client';
import { certificateMetrics } from './replica-metrics.ts';
import { injectionMetrics } from './replica-metrics.ts';
import { linkMetrics } from './replica-metrics.ts';
import { messageMetrics } from './replica-metrics.ts';
import { reconcileMetrics } from './replica-metrics.ts';
import { policyMetrics } from './policy-metrics.ts';
import { reloadMetrics } from './reload-metrics.ts';
import type { Standing } from './policy-standing.ts';
import { watchMetrics } from '../../../lib/kube/watch-metrics.ts';

export type Metrics = ReturnType<typeof createMetrics>;

/**
 * All that /metrics has. Labels are bounded: no pod, no text; `reason` is one word of few. A policy has some
 * 20 series at rest and 45 after its first rollout, all of them on the leader and gone with the policy; all else together has fewer than 150.
 */
export function createMetrics(now: () => number = Date.now) {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const { beginAtZero, gone: uncount, ...reloads } = reloadMetrics(registry);
  const policies = policyMetrics(registry, now);
  const passes = reconcileMetrics(registry);

  return {
    registry,
    text: () => registry.metrics(),
    contentType: registry.contentType,
    counters: linkMetrics(registry),
    ...reloads,
    ...watchMetrics(registry),
    serves: certificateMetrics(registry).serves,
    ...messageMetrics(registry),
    leads: passes.leads,
    passed: passes.passed,
    waited: passes.waited,
    queue: passes.queue,
    stands: (namespace: string, policy: string, standing: Standing) => {
      if (!policies.isKnown(namespace, policy)) beginAtZero(namespace, policy);
      policies.stands(namespace, policy, standing);
    },
    /** The policy is gone, and all its series with it: a cluster that makes and deletes policies all day must not keep them. */
    gone: (namespace: string, policy: string) => {
      policies.gone(namespace, policy);
      uncount(namespace, policy);
    },
    /** Who leads no more has nothing to say of what runs. What was counted stays. */
    forget: () => {
      policies.forget();
      passes.forget();
    },
  };
}

/** All that /metrics of the webhook has. */
export function createWebhookMetrics() {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return {
    registry,
    text: () => registry.metrics(),
    contentType: registry.contentType,
    ...watchMetrics(registry),
    webhookServes: certificateMetrics(registry).webhookServes,
    ...injectionMetrics(registry),
  };
}
