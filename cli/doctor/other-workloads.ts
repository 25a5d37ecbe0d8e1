/**
 * Finds the workloads whose pod template `kubectl reload status` cannot read, such as those of
 * other operators. Pods that run to completion are left to jobs.ts.
 */

import { isObject } from '../../lib/text/json.ts';
import {
  ARGO_ROLLOUTS,
  type ArgoSpec,
  findReferredDeployment,
} from '../../lib/workloads/argo-rollouts.ts';
import { isJob } from '../../lib/workloads/pod-config.ts';
import { configIn, hasInlineConfig, type Referring } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';

type Manifest<Spec> = {
  readonly apiVersion?: string;
  readonly kind?: unknown;
  readonly spec?: Spec;
};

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

/**
 * `examined` has the workloads whose templates were read, as `shop Rollout web`. A static pod
 * belongs to its Node, and cannot refer to a ConfigMap.
 */
export function hasOtherWorkload(pod: Pod, examined: ReadonlySet<string>): boolean {
  if (pod.owner?.kind === 'Rollout') return !examined.has(`${pod.namespace} ${pod.owner.key}`);
  return pod.owner === null && !pod.isJob && pod.controller?.kind !== 'Node';
}

/** As kubectl names it: `cloneset/web`, or `pod/debug` for a pod without a controller. */
export function nameOtherWorkload(pod: Pod): string {
  const { kind, name } = pod.owner ?? pod.controller ?? { kind: 'Pod', name: pod.name };
  return `${kind.toLowerCase()}/${name}`;
}

/** The gap of such a pod, if no policy selects it. */
export function explainUnprotected({ owner, controller }: Pod): string {
  if (owner !== null) return 'unprotected: its pod template could not be read';
  if (controller === undefined) return 'unprotected: the label covers no pod without an owner';
  return 'unprotected: for this kind, the label covers only files that a sidecar can deliver';
}

/** Why the files do not show what the label would do for a workload. */
export function explainUnexamined({ apiVersion, spec }: Manifest<ArgoSpec>): string {
  if (apiVersion !== ARGO_ROLLOUTS.apiVersion || !spec?.workloadRef)
    return 'only its running pods show whether the label can protect it';
  const name = findReferredDeployment(spec);
  return name === undefined
    ? 'the label covers a workloadRef only if it names a Deployment'
    : `its workloadRef names Deployment ${name}, which is not in the files`;
}

/** Whether a manifest of any kind seems to keep pods running. Its spec may have any shape. */
export function runsPods({ kind, spec }: Manifest<unknown>): boolean {
  if (typeof kind !== 'string' || !isObject(spec)) return false;
  const podSpec = isObject(spec['template']) ? spec['template']['spec'] : spec;
  if (isObject(podSpec) && 'containers' in podSpec) return !isJob(podSpec);
  return WORKLOAD_KINDS.includes(kind) || WORKLOAD_FIELDS.some((field) => field in spec);
}
