/**
 * In a namespace with the label `fleetreload.dev/protect=true`, the operator generates a ReloadPolicy for each workload.
 * This file creates, changes and deletes those policies. Only changes in the cluster start it: it has no timer.
 */

import { type DeliveryFields, toPolicyFields } from '../../lib/delivery/delivery-fields.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { pathIn, POLICIES, policiesAt } from '../../lib/kube/client.ts';
import { createQueue } from '../../lib/kube/queue.ts';
import { inBatches } from '../../lib/limits/limiters.ts';
import { type ClassLookup, policiesIn, policyIn } from '../../lib/policy/read-policy.ts';
import {
  countUnprotected,
  generatedName,
  planGeneratedPolicies,
  type PolicyWrite,
  type Protectable,
} from '../../lib/policy/protection.ts';
import {
  type DeliveryContext,
  isOnlyPinned,
  observeDeliveries,
} from '../observe/observe-deliveries.ts';
import type { ActContext } from './act-context.ts';
import { isAlive } from '../observe/selected-pods.ts';
import { distinctOwners, type WorkloadId } from '../../lib/kube/workload-id.ts';
import { Problem } from '../../lib/text/problem.ts';

/** The part of the watches that decides about generated policies. */
export type Protection = {
  /** The class of a protected namespace, or null. */
  readonly classNameIn: (namespace: string) => string | null;
  /** The Namespace has the label with the value `false`. Its workloads are unprotected on purpose. */
  readonly isOptedOut: (namespace: string) => boolean;
  readonly classOf: ClassLookup;
  /** Without a namespace: the workloads of all namespaces. */
  readonly workloadsIn: (
    namespace?: string,
  ) => readonly (Protectable & { readonly namespace: string })[];
};

type GeneratorContext = Pick<
  ActContext,
  | 'kube'
  | 'namespace'
  | 'policies'
  | 'pods'
  | 'sees'
  | 'lead'
  | 'metrics'
  | 'log'
  | 'now'
  | 'bindingClassIn'
> &
  DeliveryContext;

/** The pause after a run, for each workload of the namespace. Many changes in a large namespace then share one run. */
const REST_MS_PER_WORKLOAD = 0.2;

/** The pods of a workload wait for its policy only until the workload is this old. */
const MAX_DEFER_MS = 20_000;

/** Returns the queue of namespaces. It also gives the metrics their count of unprotected workloads. */
export function createPolicyGenerator(
  { classNameIn, isOptedOut, classOf, workloadsIn }: Protection,
  context: GeneratorContext,
) {
  const { kube, log } = context;
  const listPolicies = (namespace: string) => policiesIn(context.policies.list(namespace));
  // The webhook is never asked about pods of these two namespaces.
  const isServed = (namespace: string) =>
    !['kube-system', context.namespace].includes(namespace) &&
    context.sees.policiesSince(namespace) !== null;
  context.metrics.unprotected(() =>
    [...Map.groupBy(workloadsIn(), ({ namespace }) => namespace)]
      .filter(([namespace]) => isServed(namespace) && !isOptedOut(namespace))
      .map(([namespace, workloads]) => [
        namespace,
        countUnprotected(workloads, listPolicies(namespace)),
      ]),
  );
  /** The namespaces in which the last run could not write a policy. */
  const refusing = new Set<string>();
  const queue = createQueue({
    workers: 2,
    work: updateNamespace,
    restMs: (namespace) => workloadsIn(namespace).length * REST_MS_PER_WORKLOAD,
    onError: (namespace, error) =>
      log.warn(
        { namespace, message: String(error) },
        'a generated policy could not be written: trying again',
      ),
  });
  for (const { namespace } of workloadsIn()) queue.add(namespace);
  for (const { metadata } of policiesIn(context.policies.list())) queue.add(metadata.namespace);
  return { ...queue, deferMs };

  /** How much longer the webhook may defer the pods of a workload. 0 if no policy is going to protect them. */
  function deferMs(namespace: string, key: string): number {
    const className = classNameIn(namespace);
    if (className === null || !isServed(namespace) || refusing.has(namespace)) return 0;
    const workload = workloadsIn(namespace).find(({ owner }) => owner.key === key);
    if (workload === undefined || workload.isOptedOut || !workload.readsConfig) return 0;
    if (isObserving(context.bindingClassIn(namespace) ?? workload.className ?? className)) return 0;
    const createdAt = context.workloadOf(namespace, workload.owner)?.createdAt ?? 0;
    const ageMs = Math.max(0, context.now() - createdAt);
    return Math.max(0, MAX_DEFER_MS - ageMs);
  }

  function isObserving(className: string): boolean {
    const found = classOf(className);
    return !(found instanceof Problem) && found?.mode === 'Observe';
  }

  async function updateNamespace(namespace: string): Promise<void> {
    if (!isServed(namespace)) return;
    let pinnedOwners: ReadonlyMap<string, WorkloadId> | undefined;
    const pinnedPods = () =>
      context.pods
        .list(namespace)
        .filter((pod) => (pod.slot !== undefined || pod.managed) && isAlive(pod));
    const bindingClass = context.bindingClassIn(namespace);
    const workloads = workloadsIn(namespace).map((workload) =>
      bindingClass === null ? workload : { ...workload, className: bindingClass },
    );
    const fields = await chooseFields(namespace, workloads);
    const writes = planGeneratedPolicies({
      className: classNameIn(namespace),
      workloads,
      fieldsOf: ({ uid }) => fields.get(uid) ?? {},
      policies: listPolicies(namespace),
      isObserving,
      hasPinnedPods: (owner) => (pinnedOwners ??= distinctOwners(pinnedPods())).has(owner.key),
    });
    // One refused write does not stop the others.
    const errors: unknown[] = [];
    for (const write of writes) {
      if (!context.lead.isLeading()) return;
      await carryOut(namespace, write).catch((error: unknown) => {
        // The watch is behind the cluster. Its next event starts another run.
        if (!isKube(error, 'AlreadyExists', 'NotFound', 'Conflict', 'NamespaceTerminating'))
          errors.push(error);
      });
    }
    if (errors.length === 0) return void refusing.delete(namespace);
    refusing.add(namespace);
    throw errors[0];
  }

  /** By workload uid. Nothing is read in a namespace without the label. */
  async function chooseFields(namespace: string, workloads: readonly Protectable[]) {
    const fields = new Map<string, DeliveryFields>();
    const className = classNameIn(namespace);
    if (className === null) return fields;

    const withPinnedPods = distinctOwners(context.pods.list(namespace).filter(isOnlyPinned));
    for await (const workload of inBatches(workloads.filter(({ isOptedOut }) => !isOptedOut))) {
      const { uid, ref, owner, shape } = workload;
      const policy = policyIn(context.policies.get(`${namespace}/${generatedName(ref)}`));
      const deliveries = await observeDeliveries(
        { namespace, owner, className: workload.className ?? className, policy },
        context,
      );
      if (deliveries !== null)
        fields.set(uid, toPolicyFields(deliveries, shape, withPinnedPods.has(owner.key)));
    }
    return fields;
  }

  async function carryOut(namespace: string, write: PolicyWrite): Promise<void> {
    if (write.kind === 'create') {
      await kube.create(pathIn(POLICIES, namespace), write.body);
      return log.info({ namespace, policy: write.body.metadata.name }, 'a policy was generated');
    }
    const { name, uid } = write.policy.metadata;
    if (write.kind === 'patch')
      await kube.patch(
        policiesAt(namespace, name),
        { metadata: { uid }, spec: write.spec },
        'merge',
      );
    else await kube.remove(policiesAt(namespace, name), { preconditions: { uid } });
    log.info({ namespace, policy: name, action: write.kind }, 'a generated policy was updated');
  }
}
