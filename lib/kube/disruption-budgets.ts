import { conditionsIn, matches, type Selector } from './selector.ts';
import type { KubeObject } from './watch-events.ts';

/** What the operator keeps of a PodDisruptionBudget. */
export type DisruptionBudget = {
  readonly name: string;
  readonly namespace: string;
  readonly selector: Selector | null;
  /** How many of the budget's pods may be disrupted now. */
  readonly left: number;
};

export type RawBudget = KubeObject & {
  readonly metadata: { readonly generation?: number };
  readonly spec?: { readonly selector?: Selector | null };
  readonly status?: { readonly disruptionsAllowed?: number; readonly observedGeneration?: number };
};

/** The largest selector. Each pod is compared with every budget of its namespace, so that takes time. A policy has the same limit. */
const MAX_CONDITIONS = 100;

/** A budget whose selector is too large counts as one that covers all pods, and lets none be disrupted. */
export function stripBudget({ metadata, spec, status }: RawBudget): DisruptionBudget {
  if (conditionsIn(spec?.selector ?? {}) > MAX_CONDITIONS)
    return { name: metadata.name, namespace: metadata.namespace ?? '', selector: {}, left: 0 };
  // The controller's count is of no use until it is for the present spec.
  const isCounted = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return {
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    selector: spec?.selector ?? null,
    left: isCounted ? (status?.disruptionsAllowed ?? 0) : 0,
  };
}

/** Whether the budget covers a pod with these labels. As in policy/v1, no selector covers no pod, and an empty one covers all. */
export function covers({ selector }: DisruptionBudget, labels: Readonly<Record<string, string>>): boolean {
  return selector !== null && matches(selector, labels);
}
