/**
 * Reduces a Pod of the API server to the fields that the operator needs. Times are in ms since
 * 1970.
 */

import { findTrueCondition, type KubeObject, type Labels } from '../kube/client.ts';
import {
  allStatuses,
  byName,
  type Container,
  containerOf,
  findBoot,
  type PodStatus,
  startsOf,
  type Trouble,
  troubleOf,
} from './containers.ts';
import { type PodConfig, readLargePodConfig, readPodConfig } from './pod-config.ts';
import {
  boundLabels,
  boundReferences,
  controllerUid,
  isSidecarContainer,
  MAX_CONTAINERS,
  MAX_SIDECARS,
  SIDECAR_CONTAINER,
} from './pod-marks.ts';
import { ownerOf, type PodOwner } from './pod-owner.ts';
import { type PodProbes, readPodProbes } from './pod-probes.ts';
import { isSpecTooLarge, outlineSpec } from './pod-size.ts';
import { containersIn, hasOutsideSecret, type PodSpec, requiredItemsIn } from './pod-spec.ts';
import { type Resizable, readResizes } from './resizes.ts';
import { readSidecarShare, type SidecarShare } from './sidecar-share.ts';

/** What the operator keeps of a pod: usually about half a kilobyte. pod-marks.ts has the limits. */
export type Pod = PodOwner & PodConfig & PodProbes & PodState;

type PodState = {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Labels;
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
  /** The uid of its ReplicaSet, or of whatever else controls it directly. */
  readonly controllerUid?: string;
  /**
   * The pod has the container `fleet-reload`, which is the sidecar's name if only one policy
   * reloads the pod.
   */
  readonly managed: boolean;
  /** The names of the sidecars, if several policies reload the pod. */
  readonly sidecars?: readonly string[];
  readonly sidecarShare?: SidecarShare;
  readonly resizables?: readonly Resizable[];
  /** See {@link hasOutsideSecret}. */
  readonly hasOutsideSecret?: true;
  /** The app's containers; not the init containers, of which our sidecar is one. */
  readonly containers: readonly Container[];
  /** The user's init container for which a Pending pod is waiting. */
  readonly initializing?: Container;
  /**
   * The native sidecars that are not ours, and the regular ones among `addedContainers`. A handle
   * may name them. Absent where there are none.
   */
  readonly nativeSidecars?: readonly Container[];
  /**
   * The keys that the volumes of a pinned pod require, such as `ConfigMap/web/app.conf`. They show
   * whether the pod is stuck because its revision lacks one. Absent once a container has started.
   */
  readonly awaitedKeys?: readonly string[];
  /** The kubelet ended the pod because it exceeded its own limits for storage. */
  readonly isEvicted?: true;
  /** Since when its node does not answer. The pod may be dead, or only out of reach. */
  readonly lostAt?: number;
  /** The last `lostAt` that we saw. It stays when the node is back. */
  readonly wasLostAt?: number;
  /** Present if the pod has readiness gates. `failing` is the first one that is not True. */
  readonly readinessGates?: { readonly failing: string | null };
  /** Since when it is Ready; absent while it is not. */
  readonly readySince?: number;
  /** When it was Ready for the first time, as far as we saw. Absent where it never was. */
  readonly firstReadyAt?: number;
  /** When its first container started, an init container or one of the app's. */
  readonly begunAt?: number;
  /** Why it does not run. */
  readonly trouble?: Trouble;
  /**
   * By container: the user that is set only in the image, such as `101:101`. It needs Kubernetes
   * 1.33 and containerd 2.0, or newer.
   */
  readonly users?: Readonly<Record<string, string>>;
};

export type RawPod = KubeObject & {
  readonly spec?: Partial<PodSpec>;
  readonly status?: PodStatus;
};

/**
 * Returns the part of a pod that the operator caches. `before` is the cached state of the same pod.
 */
export function stripPod(
  { metadata, spec: wholeSpec = {}, status: reported = {} }: RawPod,
  before?: Pod,
): Pod {
  const isTooLarge = isSpecTooLarge(wholeSpec);
  const spec = isTooLarge ? outlineSpec(wholeSpec) : wholeSpec;
  const { status, ...resizes } = readResizes(spec, reported, before);
  const sidecars = listSidecars(spec);
  const hasSidecar = sidecars.size > 0;
  const controller = controllerUid(metadata.ownerReferences);
  const config = isTooLarge
    ? readLargePodConfig(metadata, wholeSpec, hasSidecar, before)
    : readPodConfig(metadata, spec, hasSidecar, before);
  const { addedContainers: added = [] } = config;
  const sidecarShare = readSidecarShare(spec);
  const { deletionTimestamp } = metadata;
  const terminating = deletionTimestamp !== undefined;

  const pod: Pod = {
    uid: metadata.uid,
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    labels: boundLabels(metadata.labels),
    phase: phaseOf(status),
    terminating,
    ...(terminating && { graceEndsAt: Date.parse(deletionTimestamp) }),
    bornAt: Date.parse(metadata.creationTimestamp ?? '') || 0,
    unreadySince: findUnreadySince(status),
    node: spec.nodeName ?? null,
    ip: status.podIP ?? null,
    ...ownerOf(metadata),
    ...(controller !== undefined && { controllerUid: controller }),
    ...describeSidecars(sidecars),
    ...(sidecarShare && { sidecarShare }),
    ...resizes,
    ...(hasOutsideSecret({ metadata, spec: wholeSpec }) && { hasOutsideSecret: true }),
    containers: readAppContainers(status, new Set([...sidecars, ...added]), before?.containers),
    ...findInitializing(status, sidecars, before?.initializing),
    ...nativeSidecarsOf(spec, status, added, before?.nativeSidecars),
    ...config,
    ...readPodProbes(spec, hasSidecar, added),
    ...readHealth(spec, status, added, before),
    ...readReadinessGates(spec, status),
    ...(hasExceededStorage(status) && { isEvicted: true }),
    ...usersIn(spec, sidecars, status),
    ...keepLastLostAt(before),
  };
  return isMarkedLost(status) ? asLost(pod, pod.unreadySince) : withAwaitedKeys(pod, spec);
}

/**
 * The pod has been Ready for `minReadySeconds`. As in Kubernetes, 0 compares no clocks: the clock
 * of the pod's node may be ahead of ours.
 */
export function isAvailable({ readySince }: Pod, minReadyMs: number, now: number): boolean {
  return readySince !== undefined && (minReadyMs === 0 || readySince + minReadyMs <= now);
}

/** The names of the containers that a handle may name. Empty until the kubelet has reported. */
export function listAppNames({ containers, nativeSidecars = [] }: Pod): readonly string[] {
  return [...containers, ...nativeSidecars].map(({ name }) => name);
}

function readAppContainers(
  status: PodStatus,
  others: ReadonlySet<string>,
  before?: readonly Container[],
): readonly Container[] {
  const known = byName(before);
  return (status.containerStatuses ?? [])
    .filter(({ name }) => !others.has(name))
    .slice(0, MAX_CONTAINERS)
    .map((container) => containerOf(container, known));
}

function withAwaitedKeys(pod: Pod, spec: Partial<PodSpec>): Pod {
  const isPinned = pod.slot !== undefined;
  const hasStarted = pod.begunAt !== undefined;
  if (!isPinned || hasStarted) return pod;
  const awaitedKeys = boundReferences(requiredItemsIn(spec));
  return awaitedKeys.length === 0 ? pod : { ...pod, awaitedKeys };
}

function findInitializing(
  { phase, initContainerStatuses = [] }: PodStatus,
  sidecars: ReadonlySet<string>,
  before?: Container,
): Pick<Pod, 'initializing'> {
  if (phase !== 'Pending') return {};
  const lastStarted = initContainerStatuses.findLast(
    (it) => startsOf([it.state, it.lastState]).length > 0,
  );
  if (lastStarted === undefined || lastStarted.ready || sidecars.has(lastStarted.name)) return {};
  return { initializing: containerOf(lastStarted, byName(before && [before])) };
}

function keepLastLostAt(before?: Pod): Pick<Pod, 'wasLostAt'> {
  const wasLostAt = before?.lostAt ?? before?.wasLostAt;
  return wasLostAt === undefined ? {} : { wasLostAt };
}

/**
 * Whether the pod's node has stopped responding. The node controller then sets Ready to False
 * without a reason, and leaves the kubelet's ContainersReady at True.
 */
function isMarkedLost(status: PodStatus): boolean {
  const ready = findReadyCondition(status);
  const isUnexplained = ready?.status === 'False' && !ready.reason;
  return isUnexplained && findTrueCondition('ContainersReady', status.conditions) !== undefined;
}

/**
 * Marks a pod as unready because its node has not responded since `lostAt`, whatever the kubelet
 * last reported. If `lostAt` is null, the pod is returned unchanged.
 */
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

function phaseOf(status: PodStatus): Pod['phase'] {
  if (status.phase === 'Running') return 'Running';
  const hasEnded = status.phase === 'Succeeded' || status.phase === 'Failed';
  return hasEnded ? 'ended' : 'Pending';
}

function hasExceededStorage(status: PodStatus): boolean {
  // Only the message distinguishes this from a node-pressure eviction ("The node was low on …").
  return status.reason === 'Evicted' && /exceed(s|ed) .*limit/.test(status.message ?? '');
}

function listSidecars(spec: Partial<PodSpec>): ReadonlySet<string> {
  const sidecars = containersIn(spec).filter(isSidecarContainer);
  return new Set(sidecars.map(({ name }) => name));
}

function describeSidecars(names: ReadonlySet<string>): Pick<Pod, 'managed' | 'sidecars'> {
  const sidecars = [...names].filter((name) => name !== SIDECAR_CONTAINER);
  return {
    managed: names.has(SIDECAR_CONTAINER),
    ...(sidecars.length > 0 && { sidecars: sidecars.slice(0, MAX_SIDECARS) }),
  };
}

/** Most pods set their user in the spec, or run as root. Nothing is cached for those. */
function usersIn(
  spec: Partial<PodSpec>,
  sidecars: ReadonlySet<string>,
  { containerStatuses = [], initContainerStatuses = [] }: PodStatus,
): Pick<Pod, 'users'> {
  if (spec.securityContext?.runAsUser !== undefined) return {};
  const users = [...containerStatuses, ...initContainerStatuses].flatMap((container) => {
    const { uid = 0, gid = 0 } = container.user?.linux ?? {};
    return uid === 0 || sidecars.has(container.name)
      ? []
      : [[container.name, `${uid}:${gid}`] as const];
  });
  return users.length === 0 ? {} : { users: Object.fromEntries(users.slice(0, MAX_CONTAINERS)) };
}

function readHealth(
  spec: Partial<PodSpec>,
  status: PodStatus,
  added: readonly string[],
  before?: Pod,
): Pick<Pod, 'readySince' | 'firstReadyAt' | 'begunAt' | 'trouble'> {
  const readySince = findReadySince(status);
  const isReady = readySince !== undefined;
  const endsWithLog = containersIn(spec).some(
    ({ terminationMessagePolicy }) => terminationMessagePolicy === 'FallbackToLogsOnError',
  );
  const trouble = isReady ? null : troubleOf(status, endsWithLog, added, listSidecars(spec));

  // After a reboot or a resize, a pod starts like a new one. Earlier times no longer count.
  const statuses = allStatuses(status);
  const nodeBootedAt = findBoot(statuses);
  const isCacheCurrent = (before?.begunAt ?? 0) >= nodeBootedAt;
  const cached = isCacheCurrent ? before : undefined;
  const states = statuses.flatMap(({ state, lastState }) => [state, lastState]);
  const begunAt = cached?.begunAt ?? startsOf(states).find((at) => at >= nodeBootedAt);
  const firstReadyAt = cached?.firstReadyAt ?? readySince;
  return {
    ...(isReady && { readySince }),
    ...(firstReadyAt !== undefined && { firstReadyAt }),
    ...(begunAt !== undefined && { begunAt }),
    ...(trouble !== null && { trouble }),
  };
}

function readReadinessGates(
  { readinessGates = [] }: Partial<PodSpec>,
  { conditions = [] }: PodStatus,
): Pick<Pod, 'readinessGates'> {
  if (readinessGates.length === 0) return {};
  const passing = new Set(conditions.filter((it) => it.status === 'True').map((it) => it.type));
  const failing = readinessGates.find(({ conditionType }) => !passing.has(conditionType));
  return { readinessGates: { failing: failing?.conditionType ?? null } };
}

function findReadySince(status: PodStatus): number | undefined {
  const ready = findReadyCondition(status);
  if (ready?.status !== 'True') return undefined;
  const since = Date.parse(ready.lastTransitionTime ?? '');
  return since > 0 ? since : undefined;
}

function findUnreadySince(status: PodStatus): number | null {
  const ready = findReadyCondition(status);
  if (ready?.status !== 'False') return null;
  return Date.parse(ready.lastTransitionTime ?? '') || null;
}

function findReadyCondition(status: PodStatus) {
  return status.conditions?.find(({ type }) => type === 'Ready');
}

function nativeSidecarsOf(
  spec: Partial<PodSpec>,
  status: PodStatus,
  added: readonly string[],
  before?: readonly Container[],
): Pick<Pod, 'nativeSidecars'> {
  const nativeSidecars = (spec.initContainers ?? [])
    .filter((it) => it.restartPolicy === 'Always' && !isSidecarContainer(it))
    .concat(spec.containers?.filter(({ name }) => added.includes(name)) ?? [])
    .slice(0, MAX_SIDECARS);
  if (nativeSidecars.length === 0) return {};
  const statuses = byName(added.length > 0 ? allStatuses(status) : status.initContainerStatuses);
  const known = byName(before);
  const readContainer = (name: string) => containerOf(statuses.get(name) ?? { name }, known);
  return { nativeSidecars: nativeSidecars.map(({ name }) => readContainer(name)) };
}
