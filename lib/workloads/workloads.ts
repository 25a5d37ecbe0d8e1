/**
 * Reduces a Deployment, StatefulSet, DaemonSet or Argo Rollout to the fields that the operator
 * caches.
 */

import type {
  V1DaemonSetStatus,
  V1DeploymentSpec,
  V1DeploymentStatus,
  V1DeploymentStrategy,
  V1StatefulSetSpec,
  V1StatefulSetStatus,
  V1StatefulSetUpdateStrategy,
} from '@kubernetes/client-node';
import type { ApiFields, ApiJson } from '../kube/api-types.ts';
import { findTrueCondition, type KubeObject, type Labels, type Metadata } from '../kube/client.ts';
import type { Owner } from '../model/situation.ts';
import { cut } from '../text/cut.ts';
import {
  ARGO_ROLLOUTS,
  type ArgoFields,
  type ArgoSpec,
  type ArgoStatus,
  type ArgoStrategy,
  readArgoFields,
  readMaxUnavailable,
} from './argo-rollouts.ts';
import { findLocalData, type LocalData } from './local-data.ts';
import {
  boundLabels,
  controllerUid,
  isSidecarContainer,
  MAX_NAME_LENGTH,
  ON_STABLE_ANNOTATION,
  RUN_TWICE_ANNOTATION,
  SIDECAR_CONTAINER,
} from './pod-marks.ts';
import { hasWritableClaim, type PodSpec, type PodTemplate } from './pod-spec.ts';
import type { NodeSelector, Selector } from './selector.ts';
import { digestTemplate } from './template-digests.ts';
import { readCreation } from './templates.ts';
import { ownsPodsDirectly, type WorkloadId, workloadId } from './workload-id.ts';

/** What the operator keeps of a workload. */
export type Workload = Pick<
  Owner,
  | 'wanted'
  | 'surge'
  | 'unavailable'
  | 'firstOrdinal'
  | 'stuck'
  | 'canRunTwice'
  | 'restartsOnStable'
  | 'isOrdered'
> & {
  readonly namespace: string;
  /** The workload itself, as its pods name their owner. */
  readonly owner: WorkloadId;
  readonly uid?: string;
  readonly createdAt?: number;
  /** Of a StatefulSet or DaemonSet: its `metadata.generation`. */
  readonly generation?: number;
  /** The uid of the object that controls it, such as a Prometheus. */
  readonly controller?: string;
  /**
   * Set if the controller leaves pods of older templates running (`OnDelete`, `partition`). It says
   * which template a new pod gets.
   */
  readonly keepsPods?: KeepsPods;
  /**
   * Of a StatefulSet without `rollingUpdate`: the template from which it creates its low ordinals.
   */
  readonly currentRevision?: string;
  /** Its update strategy is `OnDelete`: a person decides when a pod restarts. */
  readonly isOnDelete?: true;
  /** We know the workload only by its pods: see lib/policy/other-owners.ts. */
  readonly isOtherOwner?: true;
  readonly hasWritableClaim?: true;
  readonly localData?: LocalData;
  /** Of a DaemonSet: its pods belong on a node that matches one of these. */
  readonly nodes?: readonly NodeSelector[];
  /** Of a DaemonSet: how many nodes have a pod, although they do not count in `wanted`. */
  readonly misscheduled?: number;
  /** Of a DaemonSet: it may adopt any pod without a controller that has these labels. */
  readonly matchLabels?: Labels;
  /** A pod counts as available after it has been Ready for this time. */
  readonly minReadyMs: number;
  /** Since when the workload cannot create pods. */
  readonly stuckSince?: number;
  /** The controller has not observed the last change yet, which may be a new template. */
  readonly isChanging?: true;
  /** A Deployment's `progressDeadlineSeconds`. */
  readonly deadlineSeconds?: number;
  /** A Deployment's `spec.paused`. */
  readonly isPaused?: true;
  /**
   * The workload cannot go in waves: its strategy is Recreate or unknown, or another tool drives
   * it.
   */
  readonly ownPace?: 'Recreate' | 'Argo' | 'Driven' | 'UnknownStrategy';
  /**
   * A DaemonSet with `maxSurge`. The webhook normally slows a DaemonSet's release by denying pod
   * deletions. That does not work here, because new pods start before the old ones are deleted.
   */
  readonly surgesOnNodes?: true;
  /** With the strategy Recreate: the digest of its pod template, as its ReplicaSet has it too. */
  readonly digest?: string;
  /** Somebody wrote the sidecar into its template. */
  readonly hasSidecar?: true;
} & ArgoFields;

export const BUILT_IN_WORKLOADS = [
  { kind: 'Deployment', apiVersion: 'apps/v1', plural: 'deployments' },
  { kind: 'StatefulSet', apiVersion: 'apps/v1', plural: 'statefulsets' },
  { kind: 'DaemonSet', apiVersion: 'apps/v1', plural: 'daemonsets' },
] as const;

/** Most clusters do not serve Rollouts. */
export const WORKLOADS = [...BUILT_IN_WORKLOADS, ARGO_ROLLOUTS] as const;

export type WorkloadKind = (typeof WORKLOADS)[number]['kind'];

/** Which template a new pod gets, in a workload that leaves pods of older templates running. */
type KeepsPods = {
  /** The newest template. Null if the workload's status does not name it. */
  readonly updateRevision: string | null;
  readonly currentRevision: string | null;
  /** Pods with an ordinal below this get `currentRevision`. */
  readonly partition: number;
};

const MAX_MESSAGE_LENGTH = 120;

type IntOrPercent = number | string;

export type RawWorkload = KubeObject & { readonly spec?: Spec; readonly status?: Status };

type Spec = ArgoSpec &
  ApiFields<V1DeploymentSpec, 'replicas' | 'progressDeadlineSeconds' | 'paused'> &
  ApiFields<V1StatefulSetSpec, 'ordinals' | 'podManagementPolicy' | 'minReadySeconds'> & {
    readonly selector?: Selector;
    readonly strategy?: RawStrategy & ArgoStrategy;
    readonly updateStrategy?: RawStrategy;
    readonly template?: PodTemplate;
  };

type Status = ArgoStatus &
  ApiJson<V1DeploymentStatus> &
  ApiFields<V1StatefulSetStatus, 'currentRevision' | 'updateRevision'> &
  ApiFields<
    V1DaemonSetStatus,
    'updatedNumberScheduled' | 'numberAvailable' | 'desiredNumberScheduled' | 'numberMisscheduled'
  >;

type RawStrategy = ApiJson<V1DeploymentStrategy & V1StatefulSetUpdateStrategy>;

export function stripWorkload(
  kind: WorkloadKind,
  { metadata, spec = {}, status = {} }: RawWorkload,
): Workload {
  const wanted = kind === 'DaemonSet' ? (status.desiredNumberScheduled ?? 0) : (spec.replicas ?? 1);
  const owner = workloadId(kind, metadata.name);
  const { generation } = metadata;
  const keepsPods = readKeepsPods(kind, spec, status);
  const controller = controllerUid(metadata.ownerReferences);
  return {
    namespace: metadata.namespace ?? '',
    owner,
    uid: metadata.uid,
    ...readCreation(metadata),
    ...(controller !== undefined && { controller }),
    ...(ownsPodsDirectly(owner) && generation !== undefined && { generation }),
    wanted,
    ...strategyLimits(kind, spec, wanted),
    firstOrdinal: spec.ordinals?.start ?? 0,
    ...readPodCreation(kind, spec, status),
    ...(keepsPods !== null && { keepsPods }),
    minReadyMs: (spec.minReadySeconds ?? 0) * 1000,
    ...readOurAnnotations(metadata),
    ...readPodTemplate(kind, spec.template),
    ...(kind === 'DaemonSet' &&
      spec.selector && { matchLabels: boundLabels(spec.selector.matchLabels) }),
    // Of several values of `ownPace`, the last one counts.
    ...(!hasKnownStrategy(kind, spec) && { ownPace: 'UnknownStrategy' }),
    ...readPace(metadata, spec),
    ...readControllerState(metadata, status),
    ...readArgoFields(owner, spec, status),
  };
}

function readOurAnnotations({ annotations }: Metadata): Partial<Workload> {
  const onStable = annotations?.[ON_STABLE_ANNOTATION];
  return {
    ...(annotations?.[RUN_TWICE_ANNOTATION] === 'true' && { canRunTwice: true }),
    ...(onStable && { restartsOnStable: cut(onStable, MAX_NAME_LENGTH) }),
  };
}

/**
 * How a StatefulSet creates pods. The API server defaults `rollingUpdate` only if `type` is absent.
 */
function readPodCreation(kind: WorkloadKind, spec: Spec, status: Status): Partial<Workload> {
  if (kind !== 'StatefulSet') return {};
  const { currentRevision } = status;
  const { type, rollingUpdate } = spec.updateStrategy ?? {};
  const hasOnlyType = type === 'RollingUpdate' && rollingUpdate === undefined;
  return {
    isOrdered: spec.podManagementPolicy !== 'Parallel',
    ...(hasOnlyType && currentRevision !== undefined && { currentRevision }),
  };
}

function readPodTemplate(kind: WorkloadKind, template?: PodTemplate): Partial<Workload> {
  const podSpec = template?.spec ?? {};
  const hasSidecar = podSpec.initContainers?.some(
    (it) => it.name === SIDECAR_CONTAINER && isSidecarContainer(it),
  );
  const localData = findLocalData(template);
  return {
    ...(hasWritableClaim(podSpec) && { hasWritableClaim: true }),
    ...(localData !== null && { localData }),
    ...(kind === 'DaemonSet' && { nodes: nodeSelectors(podSpec) }),
    ...(hasSidecar && { hasSidecar }),
  };
}

/** The strategies whose controllers we can hold. A hold could stop any other one for good. */
const KNOWN_STRATEGIES: Readonly<Record<WorkloadKind, readonly string[]>> = {
  Deployment: ['RollingUpdate', 'Recreate'],
  StatefulSet: ['RollingUpdate', 'OnDelete'],
  DaemonSet: ['RollingUpdate', 'OnDelete'],
  Rollout: [],
};

function hasKnownStrategy(kind: WorkloadKind, spec: Spec): boolean {
  const { type } = readStrategy(kind, spec);
  return !type || KNOWN_STRATEGIES[kind].includes(type);
}

function readStrategy(kind: WorkloadKind, { strategy, updateStrategy }: Spec): RawStrategy {
  return (kind === 'Deployment' ? strategy : updateStrategy) ?? {};
}

/** The fields that say who decides when the workload's pods are replaced. */
function readPace(metadata: Metadata, spec: Spec): Partial<Workload> {
  const isOnDelete = spec.updateStrategy?.type === 'OnDelete';
  const isRecreate = spec.strategy?.type === 'Recreate';
  const deadlineSeconds = spec.progressDeadlineSeconds;
  const { maxSurge = 0, maxUnavailable } = spec.updateStrategy?.rollingUpdate ?? {};
  const needsAllPods = Number.parseFloat(String(maxUnavailable)) === 0;
  const surgesOnNodes = !isOnDelete && Number.parseFloat(String(maxSurge)) > 0;
  return {
    ...(isOnDelete && { isOnDelete }),
    ...(surgesOnNodes && { surgesOnNodes }),
    ...(needsAllPods && { needsAllPods }),
    ...(deadlineSeconds !== undefined && { deadlineSeconds }),
    ...(spec.paused === true && { isPaused: true }),
    ...(isRecreate && { ownPace: 'Recreate', digest: digestTemplate(spec.template) }),
    ...(isDrivenByOtherTool(metadata) && { ownPace: 'Driven' }),
  };
}

function isDrivenByOtherTool({ ownerReferences, annotations }: Metadata): boolean {
  const isFlagger = ownerReferences?.some(({ apiVersion }) =>
    apiVersion?.startsWith('flagger.app/'),
  );
  const isKruise = Object.keys(annotations ?? {}).some((key) =>
    key.includes('rollouts.kruise.io/'),
  );
  return isFlagger || isKruise;
}

/** Whether the workload's controller is stuck, or is behind the spec. */
function readControllerState(
  metadata: Metadata,
  status: Status,
): Pick<Workload, 'stuck' | 'stuckSince' | 'isChanging' | 'misscheduled'> {
  const misscheduled = status.numberMisscheduled ?? 0;
  const failure = findTrueCondition('ReplicaFailure', status.conditions);
  // Argo Rollouts writes the number as a string.
  const isChanging = Number(status.observedGeneration ?? 0) < (metadata.generation ?? 0);
  return {
    ...(failure === undefined
      ? { stuck: null }
      : stuckFor(failure.message, failure.lastTransitionTime)),
    ...(isChanging && { isChanging }),
    ...(misscheduled > 0 && { misscheduled }),
  };
}

const MAX_REPEATED_LENGTH = 65_536;

function nodeSelectors({
  nodeSelector: matchLabels,
  affinity,
}: Partial<PodSpec>): readonly NodeSelector[] {
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  // The API server has checked the operators, which the model types as any string.
  const terms = (required?.nodeSelectorTerms ?? [{}]) as readonly NodeSelector[];
  // Each term repeats the labels. Without the terms more nodes match, so no pod seems misplaced.
  const repeatedLength = terms.length * JSON.stringify(matchLabels ?? {}).length;
  if (repeatedLength > MAX_REPEATED_LENGTH) return [{ matchLabels: boundLabels(matchLabels) }];
  return terms.map(({ matchExpressions, matchFields }) => ({
    matchLabels,
    matchExpressions,
    ...(matchFields && { matchFields }),
  }));
}

/**
 * This prefix is cut from a message. The pod's name is of no use, because the pod was never
 * created.
 */
const FORBIDDEN_PREFIX = /^.*?pods "[^"]*" is forbidden: /;

/** Why and since when a workload cannot create pods, from a condition or a FailedCreate Event. */
export function stuckFor(
  message: string | undefined,
  since: string | undefined,
): Pick<Workload, 'stuck' | 'stuckSince'> {
  return {
    stuck: cut((message ?? '').replace(FORBIDDEN_PREFIX, ''), MAX_MESSAGE_LENGTH),
    stuckSince: Date.parse(since ?? '') || 0,
  };
}

/**
 * What the workload's own strategy allows while it replaces pods, with the defaults and the
 * rounding of Kubernetes.
 */
function strategyLimits(
  kind: WorkloadKind,
  spec: Spec,
  wanted: number,
): Pick<Workload, 'surge' | 'unavailable'> {
  const { rollingUpdate = {}, type } = readStrategy(kind, spec);
  const { maxSurge, maxUnavailable } = rollingUpdate;
  switch (kind) {
    case 'Deployment': {
      if (type === 'Recreate') return { surge: 0, unavailable: wanted };
      const surge = resolvePercent(maxSurge ?? '25%', wanted, Math.ceil);
      const unavailable = resolvePercent(maxUnavailable ?? '25%', wanted, Math.floor);
      return surge === 0 ? withoutSurge(unavailable) : { surge, unavailable };
    }
    case 'StatefulSet':
      return withoutSurge(resolvePercent(maxUnavailable ?? 1, wanted, Math.floor));
    // Pods are evicted, as in Argo's own restart. A detached pod would drop out of its Service.
    case 'Rollout':
      return withoutSurge(resolvePercent(readMaxUnavailable(spec.strategy), wanted, Math.floor));
    // The operator cannot make a DaemonSet create a second pod on a node, so `maxSurge` is ignored.
    case 'DaemonSet':
      return withoutSurge(resolvePercent(maxUnavailable ?? 1, wanted, Math.ceil));
  }
}

/** Without a surge, at least one pod must be allowed to be unavailable. */
function withoutSurge(unavailable: number): Pick<Workload, 'surge' | 'unavailable'> {
  return { surge: 0, unavailable: Math.max(1, unavailable) };
}

/** A StatefulSet no longer wants the pod's ordinal, which is 2 for `web-2`. */
export function isScaledAway(podName: string, firstOrdinal: number, wanted: number): boolean {
  const index = Number(podName.slice(podName.lastIndexOf('-') + 1)) - firstOrdinal;
  return index < 0 || index >= wanted;
}

function resolvePercent(
  value: IntOrPercent,
  total: number,
  round: (count: number) => number,
): number {
  return typeof value === 'number' ? value : round((Number.parseFloat(value) * total) / 100) || 0;
}

/** Null where the controller replaces pods of older templates by itself. */
function readKeepsPods(kind: WorkloadKind, spec: Spec, status: Status): KeepsPods | null {
  const { type, rollingUpdate } = spec.updateStrategy ?? {};
  const isOnDelete = type === 'OnDelete';
  const canHavePartition = kind === 'StatefulSet' && !isOnDelete;
  const partition = canHavePartition ? (rollingUpdate?.partition ?? 0) : 0;
  const keepsOldPods = isOnDelete || partition !== 0;
  if (kind === 'Deployment' || !keepsOldPods) return null;
  return {
    updateRevision: status.updateRevision ?? null,
    currentRevision: status.currentRevision ?? null,
    partition: partition === 0 ? 0 : (spec.ordinals?.start ?? 0) + partition,
  };
}
