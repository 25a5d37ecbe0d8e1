/**
 * Finds workloads in the watches, and adds what follows from other objects. Two kinds need more
 * than their own object: a Rollout with `workloadRef`, and another owner of pods.
 */

import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { findOtherOwners, type OwnedPod } from '../../../lib/policy/other-owners.ts';
import { type Protectable, withTemplateOf } from '../../../lib/policy/protection.ts';
import type { Autoscaler } from '../../../lib/workloads/namespace-limits.ts';
import { isOtherOwner } from '../../../lib/workloads/pod-owner.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import { type WorkloadId, workloadId } from '../../../lib/workloads/workload-id.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';

export type WatchedWorkload = Workload & {
  readonly protectable: Protectable & { readonly namespace: string };
};

type WorkloadCaches = {
  /** By kind, such as `Deployment`. */
  readonly workloads: ReadonlyMap<string, WatchCache<WatchedWorkload>>;
  readonly templates: readonly WatchCache<Template>[];
  readonly pods: WatchCache<OwnedPod>;
  readonly autoscalers: WatchCache<Autoscaler>;
};

export function createWorkloadQueries({ workloads, templates, pods, autoscalers }: WorkloadCaches) {
  /**
   * The ReplicaSets and ControllerRevisions of a namespace: its current and earlier pod templates.
   */
  const templatesOf = (namespace?: string) => templates.flatMap((cache) => cache.list(namespace));
  return {
    templatesOf,
    workloadOf,
    shapeOf: (namespace: string, id: WorkloadId) => find(namespace, id)?.protectable.shape,
    /** Without a namespace: the workloads of all namespaces. */
    workloadsIn: (namespace?: string) => list(namespace).map(({ protectable }) => protectable),
  };

  /** Undefined if the workload does not exist, or the operator may not list its kind. */
  function workloadOf(namespace: string, id: WorkloadId): Workload | undefined {
    const { kind, name, key } = id;
    const workload = find(namespace, id);
    if (workload === undefined) return undefined;
    // `Driven` means that another tool controls the workload's releases. Flagger owns only the
    // Deployment `<name>-primary`, but it also scales the user's Deployment, so both are driven.
    const primary = workloads.get(kind)?.get(`${namespace}/${name}-primary`);
    if (primary?.ownPace === 'Driven') return { ...workload, ownPace: 'Driven' };
    // If a single-pod workload has an autoscaler, its app can run in two pods at once.
    const mayHaveSpare = workload.wanted === 1 && workload.surge > 0 && !workload.hasWritableClaim;
    if (mayHaveSpare && autoscalers.list(namespace).some(({ scales }) => scales === key))
      return { ...workload, canRunTwice: true };
    // Only a workload with the strategy Recreate has a `digest`.
    if (workload.digest === undefined || workload.isPaused) return workload;
    // With Recreate, the controller makes the new ReplicaSet only after the old pods are gone.
    const hasNewReplicaSet = templatesOf(namespace).some(
      (it) => it.owner?.key === key && it.digest === workload.digest,
    );
    return hasNewReplicaSet ? workload : { ...workload, isChanging: true };
  }

  function list(namespace?: string): readonly WatchedWorkload[] {
    return [
      ...[...workloads.values()].flatMap((cache) => cache.list(namespace).map(withTemplate)),
      ...findOtherOwners(pods.list(namespace)),
    ];
  }

  function find(namespace: string, { kind, name }: WorkloadId): WatchedWorkload | undefined {
    if (isOtherOwner({ kind })) {
      const { key } = workloadId(kind, name);
      const owned = pods.list(namespace).filter((pod) => pod.otherOwner?.owner.key === key);
      return findOtherOwners(owned)[0];
    }
    const workload = workloads.get(kind)?.get(`${namespace}/${name}`);
    return workload && withTemplate(workload);
  }

  function withTemplate(workload: WatchedWorkload): WatchedWorkload {
    const { namespace, templateFrom, protectable } = workload;
    if (templateFrom === undefined) return workload;
    const deployment = workloads.get('Deployment')?.get(`${namespace}/${templateFrom}`);
    if (deployment === undefined) return workload;
    return { ...workload, protectable: withTemplateOf(protectable, deployment.protectable) };
  }
}
