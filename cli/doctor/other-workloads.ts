/**
 * Finds the workloads that `kubectl reload status` cannot examine, because they are no Deployment,
 * StatefulSet or DaemonSet. Pods that run to completion are left out, as in rollouts.
 */

import { isJob } from '../../lib/kube/pod-config.ts';
import { configIn, hasInlineConfig, type Referring } from '../../lib/kube/pod-spec.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { isObject } from '../../lib/text/json.ts';

const ARGO_HASH_LABEL = 'rollouts-pod-template-hash';

/** A custom resource without a pod template runs pods if its spec has one of these fields. */
const WORKLOAD_FIELDS = ['replicas', 'instances', 'nodeSets', 'podTemplate', 'workloadRef'];
/** These kinds run pods even without such a field. */
const WORKLOAD_KINDS = [
  'Prometheus',
  'PrometheusAgent',
  'Alertmanager',
  'ThanosRuler',
  'OpenTelemetryCollector',
];

export function readsConfig(spec: Referring = {}): boolean {
  return configIn(spec).length > 0 || hasInlineConfig(spec);
}

/** A static pod belongs to its Node, and cannot refer to a ConfigMap. */
export function hasOtherWorkload(pod: Pod): boolean {
  return pod.owner === null && !pod.isJob && pod.controller?.kind !== 'Node';
}

/** As kubectl names it: `rollout/web`, or `pod/debug` for a pod without a controller. */
export function nameOtherWorkload({ name, controller, labels }: Pod): string {
  if (controller === undefined) return `pod/${name}`;
  const argoSuffix = `-${labels[ARGO_HASH_LABEL]}`;
  if (ARGO_HASH_LABEL in labels && controller.name.endsWith(argoSuffix))
    return `rollout/${controller.name.slice(0, -argoSuffix.length)}`;
  return `${controller.kind.toLowerCase()}/${controller.name}`;
}

/** Whether a manifest of any kind seems to keep pods running. Its spec may have any shape. */
export function runsPods({
  kind,
  spec,
}: {
  readonly kind?: unknown;
  readonly spec?: unknown;
}): boolean {
  if (typeof kind !== 'string' || !isObject(spec)) return false;
  const podSpec = isObject(spec['template']) ? spec['template']['spec'] : spec;
  if (isObject(podSpec) && 'containers' in podSpec) return !isJob(podSpec);
  return WORKLOAD_KINDS.includes(kind) || WORKLOAD_FIELDS.some((field) => field in spec);
}
