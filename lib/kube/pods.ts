/** Reduces a Pod of the API server to the fields that the operator needs. Times are in ms since 1970. */

import { cut } from '../text/cut.ts';
import {
  boundLabels,
  boundReferences,
  boundVariables,
  controllerIn,
  controllerUid,
  DETACHED_PREFIX,
  isSidecar,
  LEFT_OUT_ANNOTATION,
  MAX_CONTAINERS,
  MAX_NAME_LENGTH,
  MAX_REASON_LENGTH,
  MAX_SIDECARS,
  SAFE_TO_EVICT,
  SIDECAR_CONTAINER,
  SLOT_ANNOTATION,
  TEMPLATE_HASH,
  UNPINNABLE_ANNOTATION,
  REFUSED_ANNOTATION,
} from './pod-marks.ts';
import {
  isLiveVolume,
  optionalIn,
  type PodSpec,
  readOnceIn,
  referencesIn,
  requiredItemsIn,
  variablesIn,
} from './pod-spec.ts';
import {
  byName,
  type Container,
  containerOf,
  startsOf,
  type Trouble,
  troubleOf,
  type PodStatus,
  allStatuses,
  findBoot,
} from './containers.ts';

import { ownsPodsDirectly, type WorkloadId, workloadId } from './workload-id.ts';
import { findTrueCondition, type KubeObject, type Metadata } from './client.ts';

/** What the operator keeps of a pod: usually about half a kilobyte. pod-marks.ts has the limits. */
export type Pod = {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly phase: 'Pending' | 'Running' | 'ended';
  readonly terminating: boolean;
  /** When the grace period of a deleted pod ends. Absent if the pod is not being deleted. */
  readonly graceEndsAt?: number;
  /** The pod's creationTimestamp. */
  readonly bornAt: number;
  /** Since when the kubelet reports the pod as not Ready. Null while it is Ready. */
  readonly unreadySince: number | null;
  /** The name of the node that it is bound to. */
  readonly node: string | null;
  readonly ip: string | null;
  /** The Deployment, StatefulSet or DaemonSet of the pod. Null for any other pod. */
  readonly owner: WorkloadId | null;
  /** The hash of the owner's pod template that the pod was created from. */
  readonly templateHash: string | null;
  /** The controller of a pod without such an owner. Absent where the pod has an owner, or no controller at all. */
  readonly controller?: Controller;
  /** The uid of its ReplicaSet, or of whatever else controls it directly. */
  readonly controllerUid?: string;
  /** The pod has the container `fleet-reload`, which is the sidecar's name if only one policy reloads the pod. */
  readonly managed: boolean;
  /** The names of the sidecars, if several policies reload the pod. */
  readonly sidecars?: readonly string[];
  /** The app's containers; not the init containers, of which our sidecar is one. */
  readonly containers: readonly Container[];
  /** The user's init container for which a Pending pod is waiting. */
  readonly initializing?: Container;
  /** The user's own native sidecars, which a handle may name. Absent where there are none. */
  readonly nativeSidecars?: readonly Container[];
  /** The ConfigMaps and Secrets that it refers to: `ConfigMap/web`. Absent where there are none. */
  readonly refersTo?: readonly string[];
  /** The part of `refersTo` that the pod reads only as it starts. */
  readonly startsOn?: readonly string[];
  /** The part of `refersTo` that is optional. */
  readonly optional?: readonly string[];
  /** The keys that a pod with a sidecar takes variables from, such as `ConfigMap/web/LEVEL`. */
  readonly variables?: readonly string[];
  /** The keys that the volumes of a pinned pod need, in the same form. Absent once a container has started. */
  readonly awaitedKeys?: readonly string[];
  /** Set if the webhook pinned the pod to immutable copies of its config. The slot is the leader's permission for that. */
  readonly slot?: string;
  /** While its workload has this generation, the workload's controller may not delete it. */
  readonly refusedGeneration?: number;
  /** Why the webhook could not pin its config. */
  readonly unpinnable?: string;
  /** Why the webhook gave the pod no sidecar: a line `<policy>: <message>` for each policy. */
  readonly leftOut?: string;
  /** The kubelet ended the pod because it exceeded its own limits for storage. */
  readonly isEvicted?: true;
  /** Since when its node does not answer. The pod may be dead, or only out of reach. */
  readonly lostAt?: number;
  /** The last `lostAt` that we saw. It stays when the node is back. */
  readonly wasLostAt?: number;
  /** The pod runs to completion, as a Job's pod does. */
  readonly isJob?: true;
  /** Its sidecar follows the live sources while it has no connection. */
  readonly hasLiveVolumes?: true;
  /** The pod was detached from its ReplicaSet, so that its successor starts while it still serves. */
  readonly isDetached?: true;
  /** The pod is detached and has no controller: its ReplicaSet has let go, and its Deployment does not own it yet. */
  readonly isOrphan?: true;
  /** The pod had the annotation SAFE_TO_EVICT when we first saw it. So its user set that, and we leave it alone. */
  readonly hadSafeToEvict?: true;

  /** Since when it is Ready; absent while it is not. */
  readonly readySince?: number;
  /** When it was Ready for the first time, as far as we saw. Absent where it never was. */
  readonly firstReadyAt?: number;
  /** When its first container started, an init container or one of the app's. */
  readonly begunAt?: number;
  /** How long its startup probes let an app take to start. Absent where it has none. */
  readonly startupMs?: number;
  /** Why it does not run. */
  readonly trouble?: Trouble;
  /** By container: the user that is set only in the image, such as `101:101`. It needs Kubernetes 1.33 and containerd 2.0, or newer. */
  readonly users?: Readonly<Record<string, string>>;
};

/** As a pod refers to it: `{ apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'web' }`. */
export type Controller = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
};

export type RawPod = KubeObject & {
  readonly spec?: Partial<PodSpec>;
  readonly status?: PodStatus;
};

/** Returns the part of a pod that the operator caches. `before` is the cached state of the same pod. */
export function stripPod({ metadata, spec, status }: RawPod, before?: Pod): Pod {
  const known = byName(before?.containers);
  const sidecars = sidecarsIn(spec);
  const controller = controllerUid(metadata.ownerReferences);

  const pod: Pod = {
    uid: metadata.uid,
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    labels: boundLabels(metadata.labels),
    phase: phaseOf(status),
    terminating: metadata.deletionTimestamp !== undefined,
    ...(metadata.deletionTimestamp !== undefined && {
      graceEndsAt: Date.parse(metadata.deletionTimestamp),
    }),
    bornAt: Date.parse(metadata.creationTimestamp ?? '') || 0,
    unreadySince: unreadySince(status),
    node: spec?.nodeName ?? null,
    ip: status?.podIP ?? null,
    ...ownerOf(metadata),
    ...(controller !== undefined && { controllerUid: controller }),
    ...sidecars,
    containers: (status?.containerStatuses ?? [])
      .filter(({ name }) => !isSidecar(name))
      .slice(0, MAX_CONTAINERS)
      .map((container) => containerOf(container, known)),
    ...findInitializing(status, before?.initializing),
    ...nativeSidecarsOf(spec, status, before?.nativeSidecars),
    ...configOf(metadata, spec, sidecars.managed || sidecars.sidecars !== undefined, before),
    ...healthOf(status, before),
    ...(hasExceededStorage(status) && { isEvicted: true }),
    ...usersIn(spec, status),
    ...recallLoss(before),
  };
  return isMarkedLost(status) ? asLost(pod, pod.unreadySince) : withAwaitedKeys(pod, spec);
}

function withAwaitedKeys(pod: Pod, spec: Partial<PodSpec> = {}): Pod {
  if (pod.slot === undefined || pod.begunAt !== undefined) return pod;
  const awaitedKeys = boundReferences(requiredItemsIn(spec));
  return awaitedKeys.length === 0 ? pod : { ...pod, awaitedKeys };
}

function findInitializing(
  { phase, initContainerStatuses = [] }: PodStatus = {},
  before?: Container,
): Pick<Pod, 'initializing'> {
  if (phase !== 'Pending') return {};
  const last = initContainerStatuses.findLast(
    (it) => startsOf([it.state, it.lastState]).length > 0,
  );
  if (last === undefined || last.ready || isSidecar(last.name)) return {};
  return { initializing: containerOf(last, byName(before && [before])) };
}

function recallLoss(before?: Pod): Pick<Pod, 'wasLostAt'> {
  const wasLostAt = before?.lostAt ?? before?.wasLostAt;
  return wasLostAt === undefined ? {} : { wasLostAt };
}

/** The node controller takes Ready away without a reason, and leaves the kubelet's last report. */
function isMarkedLost({ conditions = [] }: RawPod['status'] = {}): boolean {
  const ready = conditions.find(({ type }) => type === 'Ready');
  const isUnexplained = ready?.status === 'False' && !ready.reason;
  return isUnexplained && findTrueCondition('ContainersReady', conditions) !== undefined;
}

/** Drops the kubelet's last report of a pod whose node is lost. With null, the pod stays as it is. */
export function asLost(pod: Pod, lostAt: number | null): Pod {
  if (lostAt === null || pod.lostAt !== undefined || pod.phase === 'ended') return pod;
  const { readySince: _, ...unready } = pod;
  return {
    ...unready,
    lostAt,
    unreadySince: pod.unreadySince ?? lostAt,
    containers: pod.containers.map((container) => ({ ...container, ready: false })),
    trouble: { cause: 'outside', message: `its node ${pod.node} does not answer`, words: null },
  };
}

function phaseOf(status: RawPod['status']): Pod['phase'] {
  if (status?.phase === 'Running') return 'Running';
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return hasEnded ? 'ended' : 'Pending';
}

function hasExceededStorage(status: RawPod['status']): boolean {
  // Under pressure on the node, the message begins with "The node".
  return status?.reason === 'Evicted' && /exceed(s|ed) .*limit/.test(status.message ?? '');
}

function sidecarsIn({
  initContainers = [],
  containers = [],
}: Partial<PodSpec> = {}): Pick<Pod, 'managed' | 'sidecars'> {
  const names = [...initContainers, ...containers].flatMap(({ name }) =>
    isSidecar(name) ? name : [],
  );
  const sidecars = names.filter((name) => name !== SIDECAR_CONTAINER);
  return {
    managed: names.length > sidecars.length,
    ...(sidecars.length > 0 && { sidecars: sidecars.slice(0, MAX_SIDECARS) }),
  };
}

/** Most pods set their user in the spec, or run as root. Nothing is cached for those. */
function usersIn(
  spec: RawPod['spec'],
  { containerStatuses = [], initContainerStatuses = [] }: RawPod['status'] = {},
): Pick<Pod, 'users'> {
  if (spec?.securityContext?.runAsUser !== undefined) return {};
  const users = [...containerStatuses, ...initContainerStatuses].flatMap((container) => {
    const { uid = 0, gid = 0 } = container.user?.linux ?? {};
    return uid === 0 || isSidecar(container.name)
      ? []
      : [[container.name, `${uid}:${gid}`] as const];
  });
  return users.length === 0 ? {} : { users: Object.fromEntries(users.slice(0, MAX_CONTAINERS)) };
}

/** Returns the fields that come from a pod's spec and annotations. References never change, so they are taken from `before` if possible. */
function configOf(
  { annotations = {} }: Metadata,
  spec: Partial<PodSpec> = {},
  hasSidecar: boolean,
  before?: Pod,
): Partial<Pod> {
  const refersTo = before?.refersTo ?? boundReferences(referencesIn(spec));
  const startsOn = before?.startsOn ?? intersect(refersTo, readOnceIn(spec));
  const optional = before?.optional ?? intersect(refersTo, optionalIn(spec));
  const startupMs = startupMsIn(spec);
  const variables = before?.variables ?? (hasSidecar ? boundVariables(variablesIn(spec)) : []);
  return {
    ...(refersTo.length > 0 && { refersTo }),
    ...(startsOn.length > 0 && { startsOn }),
    ...(optional.length > 0 && { optional }),
    ...(startupMs > 0 && { startupMs }),
    ...(variables.length > 0 && { variables }),
    ...readAnnotations(annotations, before),
    ...(isJob(spec) && { isJob: true }),
    ...(hasLiveVolumes(spec) && { hasLiveVolumes: true }),
  };
}

function readAnnotations(
  annotations: NonNullable<Metadata['annotations']>,
  before?: Pod,
): Partial<Pod> {
  const { [SLOT_ANNOTATION]: slotText } = annotations;
  const { [UNPINNABLE_ANNOTATION]: unpinnable, [LEFT_OUT_ANNOTATION]: leftOut } = annotations;
  // The leader's slots are short, so a long value is forged.
  const slot = slotText !== undefined && slotText.length <= MAX_NAME_LENGTH ? slotText : undefined;
  // Only the first state counts: the operator sets this annotation itself when it detaches a pod.
  const hadSafeToEvict =
    before === undefined ? annotations[SAFE_TO_EVICT] !== undefined : before.hadSafeToEvict;
  const refusedGeneration = Number(annotations[REFUSED_ANNOTATION]);
  return {
    ...(slot !== undefined && { slot }),
    ...(refusedGeneration > 0 && { refusedGeneration }),
    ...(unpinnable !== undefined &&
      slot === undefined && { unpinnable: cut(unpinnable, MAX_REASON_LENGTH) }),
    ...(leftOut !== undefined && { leftOut: cut(leftOut, MAX_REASON_LENGTH) }),
    ...(hadSafeToEvict && { hadSafeToEvict }),
  };
}

/** The references that are in both lists. The result reuses the strings of `kept`, to save memory. */
function intersect(kept: readonly string[], others: readonly string[]): readonly string[] {
  const wanted = new Set(others);
  return kept.filter((reference) => wanted.has(reference));
}

/** The longest time that a startup probe allows, with the defaults of Kubernetes. Native sidecars start one after another. */
function startupMsIn({ initContainers = [], containers = [] }: Partial<PodSpec> = {}): number {
  const allowedMs = (container: PodSpec['containers'][number]) => {
    const { startupProbe } = container;
    if (startupProbe === undefined || isSidecar(container.name)) return 0;
    const {
      initialDelaySeconds = 0,
      periodSeconds = 10,
      failureThreshold = 3,
      timeoutSeconds = 1,
    } = startupProbe;
    return (initialDelaySeconds + periodSeconds * failureThreshold + timeoutSeconds) * 1000;
  };
  return (
    initContainers.reduce((sum, it) => sum + allowedMs(it), 0) +
    Math.max(0, ...containers.map(allowedMs))
  );
}

/** Whether the pod runs to completion, and so needs no reload. Deployments, StatefulSets and DaemonSets create no such pods. */
export function isJob(spec: { readonly restartPolicy?: string | undefined } = {}): boolean {
  return spec.restartPolicy === 'Never' || spec.restartPolicy === 'OnFailure';
}

function healthOf(
  status: RawPod['status'],
  before?: Pod,
): Pick<Pod, 'readySince' | 'firstReadyAt' | 'begunAt' | 'trouble'> {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const readySince =
    ready?.status === 'True' ? Date.parse(ready.lastTransitionTime ?? '') : Number.NaN;
  const states = allStatuses(status).flatMap(({ state, lastState }) => [state, lastState]);
  // After a reboot of its node, a pod starts like a new one.
  const bootedAt = findBoot(allStatuses(status));
  const known = (before?.begunAt ?? 0) >= bootedAt ? before : undefined;
  const begunAt = known?.begunAt ?? startsOf(states).find((at) => at >= bootedAt);
  const trouble = readySince > 0 ? null : troubleOf(status ?? {});
  const firstReadyAt = known?.firstReadyAt ?? (readySince > 0 ? readySince : undefined);
  return {
    ...(readySince > 0 && { readySince }),
    ...(firstReadyAt !== undefined && { firstReadyAt }),
    ...(begunAt !== undefined && { begunAt }),
    ...(trouble !== null && { trouble }),
  };
}

function nativeSidecarsOf(
  spec: RawPod['spec'],
  status: RawPod['status'],
  before?: readonly Container[],
): Pick<Pod, 'nativeSidecars'> {
  const nativeSidecars = (spec?.initContainers ?? [])
    .filter(({ name, restartPolicy }) => restartPolicy === 'Always' && !isSidecar(name))
    .slice(0, MAX_SIDECARS);
  if (nativeSidecars.length === 0) return {};
  const statuses = byName(status?.initContainerStatuses);
  const known = byName(before);
  return {
    nativeSidecars: nativeSidecars.map(({ name }) =>
      containerOf(statuses.get(name) ?? { name, ready: false }, known),
    ),
  };
}

function unreadySince(status: RawPod['status']): number | null {
  const condition = status?.conditions?.find(({ type }) => type === 'Ready');
  return condition?.status === 'False'
    ? Date.parse(condition.lastTransitionTime ?? '') || null
    : null;
}

/** Returns the pod's workload, and the hash of the template that the pod was created from. */
export function ownerOf(
  metadata: Metadata = {},
): Pick<Pod, 'owner' | 'templateHash' | 'isDetached' | 'isOrphan' | 'controller'> {
  const { labels = {}, ownerReferences = [], generateName = '' } = metadata;
  const detachedHash = labels[TEMPLATE_HASH]?.startsWith(DETACHED_PREFIX)
    ? labels[TEMPLATE_HASH].slice(DETACHED_PREFIX.length)
    : null;
  const controller = controllerIn(ownerReferences);
  // A detached pod changes its controller. So its generateName tells which Deployment it belongs to.
  if (detachedHash !== null && generateName.endsWith(`-${detachedHash}-`)) {
    const owner = workloadId('Deployment', generateName.slice(0, -detachedHash.length - 2));
    return {
      owner,
      templateHash: detachedHash,
      isDetached: true,
      ...(controller === undefined && { isOrphan: true }),
    };
  }
  return ownerByController(controller, labels);
}

function ownerByController(
  controller: ReturnType<typeof controllerIn>,
  labels: Pod['labels'],
): Pick<Pod, 'owner' | 'templateHash' | 'controller'> {
  const { [TEMPLATE_HASH]: replicaSetHash, 'controller-revision-hash': revisionHash } = labels;
  // A ReplicaSet is named `<deployment>-<hash>`, so the pod alone tells its Deployment.
  if (
    controller?.kind === 'ReplicaSet' &&
    replicaSetHash !== undefined &&
    controller.name.endsWith(`-${replicaSetHash}`)
  )
    return {
      owner: workloadId('Deployment', controller.name.slice(0, -replicaSetHash.length - 1)),
      templateHash: replicaSetHash,
    };
  const usesRevisions = controller !== undefined && ownsPodsDirectly(controller);
  if (usesRevisions && revisionHash !== undefined)
    return { owner: workloadId(controller.kind, controller.name), templateHash: revisionHash };
  if (controller?.apiVersion === undefined) return { owner: null, templateHash: null };
  const { apiVersion, kind, name } = controller;
  return { owner: null, templateHash: null, controller: { apiVersion, kind, name } };
}

function hasLiveVolumes({ volumes = [] }: Partial<PodSpec> = {}): boolean {
  return volumes.some(isLiveVolume);
}
