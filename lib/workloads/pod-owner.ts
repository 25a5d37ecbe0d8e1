/** Finds a pod's workload from the pod's own metadata, without reading its ReplicaSet. */

import type { Metadata } from '../kube/client.ts';
import { ARGO_HASH_LABEL } from './argo-rollouts.ts';
import { controllerIn, DETACHED_PREFIX, TEMPLATE_HASH } from './pod-marks.ts';
import { ownsPodsDirectly, type WorkloadId, workloadId } from './workload-id.ts';

export type PodOwner = {
  /** The Deployment, StatefulSet, DaemonSet or Argo Rollout of the pod. Null for any other pod. */
  readonly owner: WorkloadId | null;
  /** The hash of the owner's pod template that the pod was created from. */
  readonly templateHash: string | null;
  /**
   * The controller of a pod without such an owner. Absent where the pod has an owner, or no
   * controller at all.
   */
  readonly controller?: Controller;
  /**
   * The pod was detached from its ReplicaSet, so that its successor starts while it still serves.
   */
  readonly isDetached?: true;
  /**
   * The pod is detached and has no controller: its ReplicaSet has let go, and its Deployment does
   * not own it yet.
   */
  readonly isOrphan?: true;
  /** The orphan has owners that are not controllers. Other tools add such references. */
  readonly hasOtherOwners?: true;
};

/** As a pod's owner reference names it, such as a CloneSet of `apps.kruise.io/v1alpha1`. */
export type Controller = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
};

const NO_OWNER: PodOwner = { owner: null, templateHash: null };

/** Returns the pod's workload, and the hash of the template that the pod was created from. */
export function ownerOf(metadata: Metadata = {}): PodOwner {
  return ownerOfDetachedPod(metadata) ?? ownerByController(metadata);
}

/**
 * A detached pod has left its ReplicaSet, but its generateName is still `<deployment>-<hash>-`. If
 * a restore from a backup has dropped that field, the owner is unknown. Null for other pods.
 */
function ownerOfDetachedPod({
  labels = {},
  ownerReferences = [],
  generateName,
}: Metadata): PodOwner | null {
  const label = labels[TEMPLATE_HASH];
  if (!label?.startsWith(DETACHED_PREFIX)) return null;
  const templateHash = label.slice(DETACHED_PREFIX.length);
  const owner = deploymentBefore(`-${templateHash}-`, generateName ?? '');
  const isOrphan = controllerIn(ownerReferences) === undefined;
  const isRestored = generateName === undefined && isOrphan;
  if (owner === null && !isRestored) return null;
  const hasOtherOwners = isOrphan && ownerReferences.length > 0;
  return {
    owner,
    templateHash,
    isDetached: true,
    ...(isOrphan && { isOrphan }),
    ...(hasOtherOwners && { hasOtherOwners }),
  };
}

function ownerByController({ labels = {}, ownerReferences = [] }: Metadata): PodOwner {
  const controller = controllerIn(ownerReferences);
  if (controller === undefined) return NO_OWNER;
  const { apiVersion, kind, name } = controller;
  // Other API groups have kinds of the same names, such as Kruise's StatefulSet.
  if (apiVersion !== undefined && !apiVersion.startsWith('apps/'))
    return { ...NO_OWNER, controller: { apiVersion, kind, name } };

  const replicaSetHash = labels[TEMPLATE_HASH];
  if (kind === 'ReplicaSet' && replicaSetHash !== undefined) {
    const owner = deploymentBefore(`-${replicaSetHash}`, name);
    if (owner !== null) return { owner, templateHash: replicaSetHash };
  }

  const argoHash = labels[ARGO_HASH_LABEL];
  if (kind === 'ReplicaSet' && argoHash !== undefined && name.endsWith(`-${argoHash}`))
    return {
      owner: workloadId('Rollout', name.slice(0, -argoHash.length - 1)),
      templateHash: argoHash,
    };

  const revisionHash = labels['controller-revision-hash'];
  if (ownsPodsDirectly(controller) && revisionHash !== undefined)
    return { owner: workloadId(kind, name), templateHash: revisionHash };

  if (apiVersion === undefined) return NO_OWNER;
  return { ...NO_OWNER, controller: { apiVersion, kind, name } };
}

/**
 * With the suffix `-5d9c7b`, the name `web-5d9c7b` belongs to the Deployment `web`. Null if the
 * name ends differently.
 */
function deploymentBefore(suffix: string, name: string): WorkloadId | null {
  return name.endsWith(suffix) ? workloadId('Deployment', name.slice(0, -suffix.length)) : null;
}

/**
 * How a policy names the kind of another owner, such as `CloneSet.apps.kruise.io`. The group tells
 * it from the kinds that we know: Kruise has a StatefulSet, too.
 */
export function qualifyKind({ apiVersion, kind }: Controller): string {
  const slash = apiVersion.indexOf('/');
  return `${kind}.${slash < 0 ? 'core' : apiVersion.slice(0, slash)}`;
}

export function isOtherOwner({ kind }: Pick<WorkloadId, 'kind'>): boolean {
  return kind.includes('.');
}
