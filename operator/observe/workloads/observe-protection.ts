/**
 * Observes which workloads the label `fleetreload.dev/protect=true` protects, and with which class.
 */

import { type DeliveryFields, toPolicyFields } from '../../../lib/delivery/delivery-fields.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import type { NamespaceState } from '../../../lib/policy/plan-generated-policies.ts';
import {
  classOfWorkload,
  generatedName,
  type NamespaceClasses,
  type Protectable,
} from '../../../lib/policy/protection.ts';
import { policiesIn, policyIn } from '../../../lib/policy/read-policy.ts';
import { Problem } from '../../../lib/text/problem.ts';
import { isOtherOwner } from '../../../lib/workloads/pod-owner.ts';
import { distinctOwners, type WorkloadId } from '../../../lib/workloads/workload-id.ts';
import { SecretsUnknownError } from '../installation/rights.ts';
import type { ObserveContext } from '../observe-context.ts';
import { isAlive } from '../pods/selected-pods.ts';
import { type DeliveryContext, isOnlyPinned, observeDeliveries } from './observe-deliveries.ts';

/** The part of the watches that decides about generated policies. */
type Protection = {
  readonly classesIn: (namespace: string) => NamespaceClasses;
  /** The Namespace has the label with the value `false`, or is in `excludedNamespaces`. */
  readonly isUnprotectedOnPurpose: (namespace: string) => boolean;
  /** Without a namespace: the workloads of all namespaces. */
  readonly workloadsIn: (
    namespace?: string,
  ) => readonly (Protectable & { readonly namespace: string })[];
};

export type ProtectionContext = Protection &
  DeliveryContext &
  Pick<ObserveContext, 'namespace' | 'policies' | 'pods' | 'sees' | 'now' | 'isAnalysisPending'>;

/** Whether the label can have an effect in the namespace. */
export function canProtect(namespace: string, context: ProtectionContext): boolean {
  const isSkippedByWebhook = namespace === 'kube-system' || namespace === context.namespace;
  return !isSkippedByWebhook && context.sees.policiesSince(namespace) !== null;
}

export function isObserving(className: string, { classOf }: ProtectionContext): boolean {
  const found = classOf(className);
  return !(found instanceof Problem) && found?.mode === 'Observe';
}

/** Collects the input of `planGeneratedPolicies`. */
export async function observeProtection(
  namespace: string,
  context: ProtectionContext,
): Promise<NamespaceState & { readonly retryAt: number | null }> {
  const workloads = context.workloadsIn(namespace);
  const { fields, waiting, retryAt } = await chooseFields(namespace, workloads, context);
  // Few runs ask for the pinned pods, so they are listed on demand.
  let pinnedOwners: ReadonlyMap<string, WorkloadId> | undefined;
  return {
    ...context.classesIn(namespace),
    workloads: workloads.filter(({ uid }) => !waiting.has(uid)),
    retryAt,
    policies: policiesIn(context.policies.list(namespace)),
    fieldsOf: ({ uid }) => fields.get(uid) ?? {},
    isObserving: (className) => isObserving(className, context),
    hasPinnedPods: ({ key }) => (pinnedOwners ??= findPinnedOwners(namespace, context)).has(key),
  };
}

function findPinnedOwners(namespace: string, { pods }: ProtectionContext) {
  const alive = pods.list(namespace).filter(isAlive);
  return distinctOwners(alive.filter((pod) => pod.slot !== undefined || pod.managed));
}

/**
 * The delivery fields of each protected workload's policy, by the workload's uid. The policies of
 * `waiting` workloads stay as they are, because their Secrets cannot be read yet.
 */
async function chooseFields(
  namespace: string,
  workloads: readonly Protectable[],
  context: ProtectionContext,
) {
  const fields = new Map<string, DeliveryFields>();
  const waiting = new Set<string>();
  let retryAt: number | null = null;
  const classes = context.classesIn(namespace);
  if (classes.className === null) return { fields, waiting, retryAt };

  const withPinnedPods = distinctOwners(context.pods.list(namespace).filter(isOnlyPinned));
  for await (const workload of inBatches(workloads)) {
    const className = classOfWorkload(workload, classes);
    if (className === null) continue;
    const { uid, ref, owner, shape } = workload;
    const policy = policyIn(context.policies.get(`${namespace}/${generatedName(ref)}`));
    try {
      const deliveries = await observeDeliveries({ namespace, owner, className, policy }, context);
      // Another owner is unknown while its only pod is being recreated.
      if (deliveries === null && isOtherOwner(ref)) waiting.add(uid);
      if (deliveries !== null)
        fields.set(uid, toPolicyFields(deliveries, shape, withPinnedPods.has(owner.key)));
    } catch (error) {
      if (!(error instanceof SecretsUnknownError)) throw error;
      // In the end a new workload gets a policy anyway, so that its status can report the problem.
      const isEarly = context.now() < error.reportAt;
      if (isEarly) retryAt = error.reportAt;
      if (isEarly || policy !== undefined) waiting.add(uid);
    }
  }
  return { fields, waiting, retryAt };
}
