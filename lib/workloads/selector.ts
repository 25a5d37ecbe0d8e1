/**
 * Decides which pods a policy or a PodDisruptionBudget selects, and which nodes a DaemonSet
 * selects.
 */

import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Labels } from '../kube/client.ts';
import { type Controller, qualifyKind } from './pod-owner.ts';
import type { WorkloadId } from './workload-id.ts';

/** A LabelSelector of Kubernetes. All its conditions must hold. */
export type Selector = NonNullable<Targets['selector']>;

/** A pod, or the pods of a template. */
export type Selectable = {
  readonly labels: Labels;
  readonly owner: WorkloadId | null;
  readonly controller?: Controller | undefined;
};

/** A policy's `spec.targets`. It has exactly one of the two fields. */
export type Targets = ReloadPolicySpec['targets'];

/**
 * A workload's pods are found by their owner, not by its selector: the selectors of two workloads
 * may overlap.
 */
export function selects(
  { workload, selector }: Targets,
  { labels, owner, controller }: Selectable,
): boolean {
  if (workload === undefined) return selector !== undefined && matches(selector, labels);
  if (controller !== undefined)
    return controller.name === workload.name && qualifyKind(controller) === workload.kind;
  return owner?.name === workload.name && owner.kind === workload.kind;
}

export function matches({ matchLabels, matchExpressions }: Selector, labels: Labels): boolean {
  // This runs for every pod and policy of a namespace, so it allocates nothing.
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false;
  if (matchExpressions === undefined) return true;
  return matchExpressions.every(({ key, operator, values = [] }) => {
    const value = labels[key];
    switch (operator) {
      case 'In':
        return value !== undefined && values.includes(value);
      // As in Kubernetes, a pod without the label matches.
      case 'NotIn':
        return value === undefined || !values.includes(value);
      case 'Exists':
        return value !== undefined;
      case 'DoesNotExist':
        return value === undefined;
    }
  });
}

/** Such as `app=web`. */
export function listLabels(labels: Labels | undefined): readonly string[] {
  return Object.entries(labels ?? {}).map((pair) => pair.join('='));
}

/** How many labels, conditions and values a pod is compared with at most. */
export function conditionsIn({ matchLabels = {}, matchExpressions = [] }: Selector): number {
  return (
    Object.keys(matchLabels).length +
    matchExpressions.reduce((sum, { values = [] }) => sum + 1 + values.length, 0)
  );
}

type Requirement = NonNullable<Selector['matchExpressions']>[number];
type NodeRequirement = Omit<Requirement, 'operator'> & {
  readonly operator: Requirement['operator'] | 'Gt' | 'Lt';
};

/** A pod's `nodeSelector`, together with one term of its node affinity. */
export type NodeSelector = {
  readonly matchLabels?: Selector['matchLabels'];
  readonly matchExpressions?: readonly NodeRequirement[] | undefined;
  readonly matchFields?: readonly NodeRequirement[];
};

export function matchesNode(selector: NodeSelector, name: string, labels: Labels): boolean {
  const { matchFields = [] } = selector;
  const matchesName = matchFields.every((it) => meetsRequirement(it, { 'metadata.name': name }));
  return matchesName && matchesNodeLabels(selector, labels);
}

/** Like `matchesNode`, for a node whose name is not known. */
export function matchesNodeLabels(
  { matchLabels, matchExpressions = [] }: NodeSelector,
  labels: Labels,
): boolean {
  return (
    matches({ matchLabels }, labels) && matchExpressions.every((it) => meetsRequirement(it, labels))
  );
}

function meetsRequirement(
  { key, operator, values = [] }: NodeRequirement,
  labels: Labels,
): boolean {
  if (operator === 'Gt') return Number(labels[key]) > Number(values[0]);
  if (operator === 'Lt') return Number(labels[key]) < Number(values[0]);
  return matches({ matchExpressions: [{ key, operator, values }] }, labels);
}
