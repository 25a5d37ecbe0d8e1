/**
 * Reduces workloads and their pod templates to the fields that the operator keeps in its cache.
 * - `stripWorkload` reduces a Deployment, StatefulSet or DaemonSet.
 * - `stripTemplate` reduces a ReplicaSet or ControllerRevision, and digests its pod spec.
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
import type { ApiFields, ApiJson } from './api-types.ts';
import type { Bound, Owner, Template as PlannedTemplate } from '../model/situation.ts';
import { withoutHash } from '../../crds/source.ts';
import { cut } from '../text/cut.ts';
import {
  boundLabels,
  controllerIn,
  controllerUid,
  SIDECAR_CONTAINER,
  TEMPLATE_HASH,
  shortHash,
  RUN_TWICE_ANNOTATION,
} from './pod-marks.ts';
import { placesIn, type Referring, hasWritableClaim, type Container } from './pod-spec.ts';
import type { Selector } from './selector.ts';
import { BOUND_LABEL, parseBound, SET_ANNOTATIONS } from './replica-sets.ts';
import { type KubeObject, findTrueCondition, type Metadata, type Labels } from './client.ts';
import { ownsPodsDirectly, type WorkloadId, workloadId } from './workload-id.ts';

/** What the operator keeps of a Deployment, StatefulSet or DaemonSet. */
export type Workload = Pick<
  Owner,
  'wanted' | 'surge' | 'unavailable' | 'firstOrdinal' | 'stuck' | 'canRunTwice'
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
  /** Set if the controller leaves pods of older templates running (`OnDelete`, `partition`). It says which template a new pod gets. */
  readonly keepsPods?: KeepsPods;
  /** Its update strategy is `OnDelete`: a person decides when a pod restarts. */
  readonly isOnDelete?: true;
  readonly hasWritableClaim?: true;
  /** Of a DaemonSet: its pods belong on a node whose labels match one of these. */
  readonly nodes?: readonly Selector[];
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
  /** The workload cannot go in waves: its strategy is Recreate, or Flagger or Kruise drives it. */
  readonly ownPace?: 'Recreate' | 'Driven';
  /** With Recreate: the `digest` of the template that it wants. */
  readonly digest?: string;
  /** Somebody wrote the sidecar into its template, by hand or by `kubectl reload inject`. */
  readonly hasSidecar?: true;
};

export const WORKLOADS = [
  { kind: 'Deployment', plural: 'deployments' },
  { kind: 'StatefulSet', plural: 'statefulsets' },
  { kind: 'DaemonSet', plural: 'daemonsets' },
] as const;

type WorkloadKind = (typeof WORKLOADS)[number]['kind'];

/** Which template a new pod gets, in a workload that leaves pods of older templates running. */
export type KeepsPods = {
  /** The newest template. Null if the workload's status does not name it. */
  readonly updateRevision: string | null;
  readonly currentRevision: string | null;
  /** Pods with an ordinal below this get `currentRevision`. */
  readonly partition: number;
};

const MAX_MESSAGE_LENGTH = 120;

type IntOrPercent = number | string;

export type RawWorkload = KubeObject & {
  readonly spec?: WorkloadSpec;
  readonly status?: WorkloadStatus;
};

type WorkloadSpec = ApiFields<
  V1DeploymentSpec,
  'replicas' | 'progressDeadlineSeconds' | 'paused' | 'minReadySeconds'
> &
  ApiFields<V1StatefulSetSpec, 'ordinals'> & {
    readonly selector?: Selector;
    readonly strategy?: RawStrategy;
    readonly updateStrategy?: RawStrategy;
    readonly template?: PodTemplate;
  };

type WorkloadStatus = ApiJson<V1DeploymentStatus> &
  ApiFields<V1StatefulSetStatus, 'currentRevision' | 'updateRevision'> &
  ApiFields<
    V1DaemonSetStatus,
    'updatedNumberScheduled' | 'numberAvailable' | 'desiredNumberScheduled' | 'numberMisscheduled'
  >;

type RawStrategy = ApiJson<V1DeploymentStrategy & V1StatefulSetUpdateStrategy>;

export function stripWorkload(
  kind: WorkloadKind,
  { metadata, spec, status }: RawWorkload,
): Workload {
  const wanted =
    kind === 'DaemonSet' ? (status?.desiredNumberScheduled ?? 0) : (spec?.replicas ?? 1);
  const keepsPods = readKeepsPods(kind, spec, status);
  const controller = controllerUid(metadata.ownerReferences);
  return {
    namespace: metadata.namespace ?? '',
    owner: workloadId(kind, metadata.name),
    uid: metadata.uid,
    ...readCreation(metadata),
    ...(controller !== undefined && { controller }),
    ...readGeneration(kind, metadata),
    wanted,
    ...strategyLimits(kind, spec, wanted),
    firstOrdinal: spec?.ordinals?.start ?? 0,
    ...(keepsPods !== null && { keepsPods }),
    minReadyMs: (spec?.minReadySeconds ?? 0) * 1000,
    ...(metadata.annotations?.[RUN_TWICE_ANNOTATION] === 'true' && { canRunTwice: true }),
    ...readPodTemplate(kind, spec?.template),
    ...(kind === 'DaemonSet' &&
      spec?.selector && { matchLabels: boundLabels(spec.selector.matchLabels) }),
    ...readPace(metadata, spec),
    ...readControllerState(metadata, status),
  };
}

function readPodTemplate(
  kind: WorkloadKind,
  template: PodTemplate | undefined,
): Pick<Workload, 'hasWritableClaim' | 'nodes' | 'hasSidecar'> {
  const podSpec = template?.spec ?? {};
  const hasSidecar = podSpec.initContainers?.some(({ name }) => name === SIDECAR_CONTAINER);
  return {
    ...(hasWritableClaim(podSpec) && { hasWritableClaim: true }),
    ...(kind === 'DaemonSet' && { nodes: nodeSelectors(podSpec as Placement) }),
    ...(hasSidecar && { hasSidecar }),
  };
}

/** The fields that say who decides when the workload's pods are replaced. */
function readPace(
  metadata: RawWorkload['metadata'],
  spec: RawWorkload['spec'],
): Pick<Workload, 'isOnDelete' | 'deadlineSeconds' | 'isPaused' | 'ownPace' | 'digest'> {
  const { ownerReferences, annotations } = metadata;
  const isDrivenByFlagger = ownerReferences?.some(({ apiVersion }) =>
    apiVersion?.startsWith('flagger.app/'),
  );
  const isDrivenByKruise = Object.keys(annotations ?? {}).some((key) =>
    key.includes('rollouts.kruise.io/'),
  );
  const isDriven = isDrivenByFlagger || isDrivenByKruise;
  return {
    ...(spec?.updateStrategy?.type === 'OnDelete' && { isOnDelete: true }),
    ...(spec?.progressDeadlineSeconds !== undefined && {
      deadlineSeconds: spec.progressDeadlineSeconds,
    }),
    ...(spec?.paused === true && { isPaused: true }),
    ...(spec?.strategy?.type === 'Recreate' && {
      ownPace: 'Recreate',
      digest: digestTemplate(spec.template),
    }),
    ...(isDriven && { ownPace: 'Driven' }),
  };
}

/** Whether the workload's controller is stuck, or is behind the spec. */
function readControllerState(
  metadata: RawWorkload['metadata'],
  status: RawWorkload['status'],
): Pick<Workload, 'stuck' | 'stuckSince' | 'isChanging' | 'misscheduled'> {
  const misscheduled = status?.numberMisscheduled ?? 0;
  const failure = findTrueCondition('ReplicaFailure', status?.conditions);
  const isChanging = (status?.observedGeneration ?? 0) < (metadata.generation ?? 0);
  return {
    ...(failure === undefined
      ? { stuck: null }
      : stuckFor(failure.message, failure.lastTransitionTime)),
    ...(isChanging && { isChanging }),
    ...(misscheduled > 0 && { misscheduled }),
  };
}

type Placement = {
  readonly nodeSelector?: Labels;
  readonly affinity?: {
    readonly nodeAffinity?: {
      readonly requiredDuringSchedulingIgnoredDuringExecution?: {
        readonly nodeSelectorTerms: readonly Selector[];
      };
    };
  };
};

function nodeSelectors({
  nodeSelector: matchLabels,
  affinity,
}: Placement = {}): readonly Selector[] {
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
    ?.nodeSelectorTerms ?? [{}];
  return terms.map(({ matchExpressions }) => ({ matchLabels, matchExpressions }));
}

/** This prefix is cut from a message. The pod's name is of no use, because the pod was never created. */
const FORBIDDEN_PREFIX = /^.*?pods "[^"]*" is forbidden: /;

export function stuckFor(
  message: string | undefined,
  since: string | undefined,
): Pick<Workload, 'stuck' | 'stuckSince'> {
  return {
    stuck: cut((message ?? '').replace(FORBIDDEN_PREFIX, ''), MAX_MESSAGE_LENGTH),
    stuckSince: Date.parse(since ?? '') || 0,
  };
}

/** What the workload's own strategy allows while it replaces pods, with the defaults and the rounding of Kubernetes. */
function strategyLimits(
  kind: WorkloadKind,
  spec: RawWorkload['spec'],
  wanted: number,
): Pick<Workload, 'surge' | 'unavailable'> {
  const { rollingUpdate = {}, type } =
    (kind === 'Deployment' ? spec?.strategy : spec?.updateStrategy) ?? {};
  const { maxSurge, maxUnavailable } = rollingUpdate;
  switch (kind) {
    case 'Deployment': {
      if (type === 'Recreate') return { surge: 0, unavailable: wanted };
      const surge = resolvePercent(maxSurge ?? '25%', wanted, Math.ceil);
      const unavailable = resolvePercent(maxUnavailable ?? '25%', wanted, Math.floor);
      return surge === 0 && unavailable === 0
        ? { surge: 0, unavailable: 1 }
        : { surge, unavailable };
    }
    case 'StatefulSet':
      return { surge: 0, unavailable: 1 };
    // The operator cannot make a DaemonSet create a second pod on a node, so `maxSurge` is ignored.
    case 'DaemonSet':
      return {
        surge: 0,
        unavailable: Math.max(1, resolvePercent(maxUnavailable ?? 1, wanted, Math.ceil)),
      };
  }
}

function resolvePercent(
  value: IntOrPercent,
  total: number,
  round: (count: number) => number,
): number {
  return typeof value === 'number' ? value : round((Number.parseFloat(value) * total) / 100) || 0;
}

/** Null where the controller replaces pods of older templates by itself. */
function readKeepsPods(
  kind: WorkloadKind,
  spec: RawWorkload['spec'],
  status: RawWorkload['status'],
): KeepsPods | null {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  const isOnDelete = type === 'OnDelete';
  const canHavePartition = kind === 'StatefulSet' && !isOnDelete;
  const partition = canHavePartition ? (rollingUpdate?.partition ?? 0) : 0;
  const keepsOldPods = isOnDelete || partition !== 0;
  if (kind === 'Deployment' || !keepsOldPods) return null;
  return {
    updateRevision: status?.updateRevision ?? null,
    currentRevision: status?.currentRevision ?? null,
    partition: partition === 0 ? 0 : (spec?.ordinals?.start ?? 0) + partition,
  };
}

/** What the operator keeps of a ReplicaSet or ControllerRevision: the template that pods are made from. */
export type Template = Pick<
  PlannedTemplate,
  'name' | 'spec' | 'since' | 'isBack' | 'restartedAt' | 'images' | 'inlineConfig' | 'size'
> & {
  readonly namespace: string;
  /** Null if no workload controls it. */
  readonly owner: WorkloadId | null;
  readonly ownerUid?: string;
  /** The uid that its pods name as their controller: a ReplicaSet's own, or else `ownerUid`. */
  readonly podControllerUid?: string;
  readonly createdAt?: number;
  /** The labels of the template's pods. */
  readonly labels: Readonly<Record<string, string>>;
  /** The owner's newest template has the highest number. One that it goes back to gets a new number. */
  readonly number: number;
  /** By ConfigMap or Secret, such as `ConfigMap/web`: the first place in which its pods use it. */
  readonly places?: Readonly<Record<string, string>>;
  /** Of a ReplicaSet: the replicas that its Deployment wanted at the last write of `size`. */
  readonly desired?: number;
  /** Of a ReplicaSet: a digest of its whole pod template. */
  readonly digest?: string;
  /** Of a ReplicaSet: the limit on its size, by which a rollout holds it to the open wave. */
  readonly bound?: Bound;
};

export const TEMPLATES = [
  { kind: 'ReplicaSet', plural: 'replicasets' },
  { kind: 'ControllerRevision', plural: 'controllerrevisions' },
] as const;

export type PodTemplate = { readonly metadata?: Metadata; readonly spec?: Referring };
export type RawTemplate = KubeObject & {
  /** A ReplicaSet has its template here. */
  readonly spec?: { readonly template?: PodTemplate; readonly replicas?: number };
  /** A ControllerRevision has its template here. */
  readonly data?: { readonly spec?: { readonly template?: PodTemplate } };
  readonly revision?: number;
};

/** `before` is the cached result for the same object, whose digests are reused. */
export function stripTemplate(
  { metadata, spec, data, revision }: RawTemplate,
  before?: Template,
  now: () => number = Date.now,
): Template {
  const { annotations = {}, ownerReferences = [] } = metadata;
  const controller = controllerIn(ownerReferences);
  const template = spec?.template ?? data?.spec?.template;
  const number = revision ?? (Number(annotations[SET_ANNOTATIONS.revision]) || 0);
  const bound = parseBound(metadata.labels?.[BOUND_LABEL]);
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    owner: controller === undefined ? null : workloadId(controller.kind, controller.name),
    number,
    ...readUids(metadata, spec !== undefined),
    ...readCreation(metadata),
    ...describePods(template, before),
    ...readHistory(metadata, number, before, now),
    ...(spec !== undefined && {
      size: spec.replicas ?? 1,
      desired: Number(annotations[SET_ANNOTATIONS.desired]) || 0,
      digest: before?.digest ?? digestTemplate(template),
    }),
    ...(bound !== null && { bound }),
  };
}

function readUids(
  { uid, ownerReferences }: KubeObject['metadata'],
  isReplicaSet: boolean,
): Pick<Template, 'ownerUid' | 'podControllerUid'> {
  const ownerUid = controllerUid(ownerReferences);
  const podControllerUid = isReplicaSet ? uid : ownerUid;
  return { ...(ownerUid && { ownerUid }), ...(podControllerUid && { podControllerUid }) };
}

function readGeneration(
  kind: WorkloadKind,
  { generation }: Metadata,
): Pick<Workload, 'generation'> {
  return kind === 'Deployment' || generation === undefined ? {} : { generation };
}

function readCreation({ creationTimestamp }: KubeObject['metadata']): Pick<Template, 'createdAt'> {
  return creationTimestamp ? { createdAt: Date.parse(creationTimestamp) } : {};
}

/** What a template says about its pods. A template never changes, so `before` is reused. */
function describePods(
  template: PodTemplate | undefined,
  before: Template | undefined,
): Pick<Template, 'labels' | 'spec' | 'places' | 'restartedAt' | 'images' | 'inlineConfig'> {
  const restartedAt = template?.metadata?.annotations?.['kubectl.kubernetes.io/restartedAt'];
  return {
    labels: before?.labels ?? boundLabels(template?.metadata?.labels),
    spec: before?.spec ?? digestSpec(template?.spec ?? {}),
    ...digestContainers(before, template?.spec),
    places: before?.places ?? placesIn(template?.spec ?? {}),
    ...(restartedAt !== undefined && { restartedAt: cut(restartedAt, 40) }),
  };
}

/** Since when the template has its number, and whether its workload has gone back to it. */
function readHistory(
  metadata: RawTemplate['metadata'],
  number: number,
  before: Template | undefined,
  now: () => number,
): Pick<Template, 'isBack' | 'since'> {
  const isRenumbered = before !== undefined && before.number !== number;
  if (isRenumbered) return { isBack: true, since: now() };
  const hadOtherNumbers = metadata.annotations?.[SET_ANNOTATIONS.history] !== undefined;
  return {
    isBack: hadOtherNumbers || before?.isBack === true,
    since: before?.since ?? (Date.parse(metadata.creationTimestamp ?? '') || 0),
  };
}

/** `web-5d9c7b`: the ReplicaSet or ControllerRevision from which a pod of that owner was made. */
export function templateName(
  { kind, name }: Pick<WorkloadId, 'kind' | 'name'>,
  hash: string,
): string {
  // A StatefulSet labels its pods with the whole name.
  return kind === 'StatefulSet' ? hash : `${name}-${hash}`;
}

/** Like `templateName`, for a pod that is being created. Returns null if no workload creates it. */
export function templateOf({ labels = {}, ownerReferences = [] }: Metadata): string | null {
  const controller = ownerReferences.find((it) => it.controller === true);
  if (controller?.kind === 'ReplicaSet') return controller.name;
  const { 'controller-revision-hash': hash } = labels;
  if (controller === undefined || hash === undefined) return null;
  return ownsPodsDirectly(controller) ? templateName(controller, hash) : null;
}

const DIGEST = /^(sha256:)?([0-9a-f]{32}|[0-9a-f]{40}|[0-9a-f]{64})$/;

/** Digests a pod's spec without the hashes of its config: kustomize's name suffixes, and variables whose value is a digest. */
export function digestSpec(spec: object): string {
  const text = JSON.stringify(spec, (key, value: unknown) => {
    if (typeof value !== 'string') return withSortedKeys(value);
    if (key === 'name' || key === 'secretName') return withoutHash(value);
    return key === 'value' && DIGEST.test(value) ? '' : value;
  });
  return shortHash(text, 16);
}

/** Equal for a Deployment's template and for the ReplicaSet that was made from it, which has one label more. */
function digestTemplate({ metadata, spec }: PodTemplate = {}): string {
  const text = JSON.stringify([
    { ...metadata, labels: { ...metadata?.labels, [TEMPLATE_HASH]: undefined } },
    spec,
  ]);
  return shortHash(text, 16);
}

/** A ControllerRevision has the fields of its workload's template in another order. */
function withSortedKeys(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function digestContainers(
  before: Template | undefined,
  { initContainers = [], containers = [] }: Referring = {},
) {
  const all = [...initContainers, ...containers];
  return {
    images: before?.images ?? digestSpec(all.map(({ image }) => image)),
    inlineConfig: before?.inlineConfig ?? digestSpec(all.map(inlineConfigOf)),
  };
}

/** A variable whose value is a digest only asks for a restart, as Reloader's variables do. */
function inlineConfigOf({ env = [], args = [] }: Container): object {
  return [env.filter(({ value = '' }) => !DIGEST.test(value)), args];
}
