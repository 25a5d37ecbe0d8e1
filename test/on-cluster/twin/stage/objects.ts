/**
 * Converts Kubernetes objects into the snapshots that `make suite NAME=twin` judges: see
 * ../judge/view.ts.
 */

import { type Condition, findTrueCondition, type KubeObject } from '../../../../lib/kube/client.ts';
import { FINDINGS } from '../../../../lib/model/public-status.ts';
import { SIDECAR_CONTAINER } from '../../../../lib/workloads/pod-marks.ts';
import type { PodSpec } from '../../../../lib/workloads/pod-spec.ts';
import type { PodView, PolicyView, SetView } from '../judge/view.ts';
import { imageTag } from './images.ts';

type ContainerState = { readonly terminated?: { readonly message?: string } };

export type RawPod = KubeObject & {
  readonly spec: PodSpec & { readonly schedulerName: string; readonly affinity?: object };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly Readonly<Record<'state' | 'lastState', ContainerState>>[];
  };
};

/** A Deployment, ReplicaSet, StatefulSet or DaemonSet. Only the counts of its status are read. */
export type RawWorkload = KubeObject & {
  readonly spec: {
    readonly replicas?: number;
    readonly updateStrategy?: { readonly type: string };
  };
  readonly status: Readonly<Record<string, number>>;
};

export type RawPolicy = KubeObject & {
  readonly spec: { readonly targets: { readonly workload?: { readonly name: string } } };
  readonly status?: {
    readonly phase?: string;
    readonly message?: string;
    readonly reasons?: readonly { readonly reason: string }[];
    readonly conditions?: readonly Condition[];
  };
};

export function isReady({ status }: RawPod): boolean {
  return findTrueCondition('Ready', status.conditions) !== undefined;
}

export function hasSidecar({ spec }: RawPod): boolean {
  return spec.initContainers?.some(({ name }) => name === SIDECAR_CONTAINER) ?? false;
}

/**
 * `answer` is the config that the app last served. A crashed app reports its config in its
 * termination message instead.
 */
export function viewPod(pod: RawPod, answer = '?', login: PodView['login'] = null): PodView {
  const { name, uid, annotations, ownerReferences } = pod.metadata;
  const app = pod.status.containerStatuses?.[0];
  const terminationMessage = (app?.state.terminated ?? app?.lastState.terminated)?.message;
  return {
    name,
    uid,
    image: imageTag(pod.spec.containers[0]?.image),
    value: isReady(pod) ? answer : (terminationMessage ?? answer),
    isReady: isReady(pod),
    isManaged: hasSidecar(pod) || annotations?.['fleetreload.dev/revision'] !== undefined,
    isDetached: !ownerReferences?.[0]?.kind.endsWith('Set'),
    login,
  };
}

export function viewSet({ metadata, spec }: RawWorkload): SetView {
  return {
    name: metadata.name,
    revision: Number(metadata.annotations?.['deployment.kubernetes.io/revision']),
    replicas: spec.replicas ?? 0,
    desiredReplicas: Number(metadata.annotations?.['deployment.kubernetes.io/desired-replicas']),
    bound: metadata.labels?.['fleetreload.dev/bound'] ?? null,
  };
}

export function viewPolicy({ status = {} }: RawPolicy): PolicyView {
  const { phase = 'New', message = '', conditions = [], reasons = [] } = status;
  // The judge needs the exact finding. The condition has only its group.
  const finding = FINDINGS.find((code) => code === reasons[0]?.reason);
  return {
    phase,
    reason: finding ?? conditions.find(({ type }) => type === 'Ready')?.reason ?? '',
    message: message.replaceAll(/\s+/g, ' '),
    isReady: findTrueCondition('Ready', conditions) !== undefined,
    isProtected: findTrueCondition('Protected', conditions) !== undefined,
  };
}

export function viewWorkload(workload: RawWorkload | undefined) {
  if (workload === undefined) return { replicas: 0, isRolledOut: false };
  const { metadata, spec, status } = workload;
  const replicas = spec.replicas ?? status.desiredNumberScheduled ?? 0;
  const counts = [
    status.replicas ?? status.currentNumberScheduled,
    status.availableReplicas ?? status.numberAvailable,
  ];
  const updatesPods = spec.updateStrategy?.type !== 'OnDelete';
  if (updatesPods) counts.push(status.updatedReplicas ?? status.updatedNumberScheduled);
  const isObserved = status.observedGeneration === metadata.generation;
  return { replicas, isRolledOut: isObserved && counts.every((it) => (it ?? 0) === replicas) };
}
