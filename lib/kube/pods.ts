import { cut } from '../text/cut.ts';
import {
  boundLabels,
  boundReferences,
  boundVariables,
  controllerIn,
  isSidecar,
  LEFT_OUT_ANNOTATION,
  LONGEST_NAME,
  LONGEST_REASON,
  MAX_CONTAINERS,
  MAX_SIDECARS,
  SLOT_ANNOTATION,
  DETACHED,
  RENEWED_ANNOTATION,
  SAFE_TO_EVICT,
  SIDECAR_CONTAINER,
  sizeOfText,
  TEMPLATE_HASH,
  UNPINNABLE_ANNOTATION,
  WAVE_GATE,
} from './pod-marks.ts';
import { optionalIn, readOnceIn, type Referring, referencesIn, variablesIn } from './references.ts';
import {
  byName,
  type Container,
  containerOf,
  type ContainerStatus,
  startsOf,
  type Trouble,
  type Troubled,
  troubleOf,
} from './containers.ts';
import type { KubeObject } from './watch-events.ts';

/** What the operator keeps of a pod: usually about half a kilobyte. pod-marks.ts has the limits. */
export type Pod = {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly phase: 'Pending' | 'Running' | 'ended';
  readonly terminating: boolean;
  /** When it was deleted. Absent where it was not. */
  readonly deletedAt?: number;
  readonly bornAt: number;
  /** Since when it is not Ready, by its kubelet; null while it is. */
  readonly unreadySince: number | null;
  /** The name of the node that it is bound to. */
  readonly node: string | null;
  readonly ip: string | null;
  /** `Deployment web`: the controller that replaces it by another one when its template changes; null for others, and for none. */
  readonly owner: string | null;
  /** Which template of its owner it was made from. */
  readonly templateHash: string | null;
  /** The controller of a pod without such an owner. Absent where the pod has an owner, or no controller at all. */
  readonly controller?: Controller;
  /** It has the sidecar of a pod that one policy reloads. */
  readonly managed: boolean;
  /** Where several policies reload it: the containers of their sidecars. Absent where there are none. */
  readonly sidecars?: readonly string[];
  /** The app's containers; not the init containers, of which our sidecar is one. */
  readonly containers: readonly Container[];
  /** The user's own native sidecars, which a handle may name. Absent where there are none. */
  readonly nativeSidecars?: readonly Container[];
  /** The ConfigMaps and Secrets that it refers to: `ConfigMap/web`. Absent where there are none. */
  readonly refersTo?: readonly string[];
  /** Of these, what it reads as it starts and never again. */
  readonly startsOn?: readonly string[];
  /** Of these, those without which it starts, too. */
  readonly optional?: readonly string[];
  /** Of a pod with a sidecar: what it takes variables from, such as `ConfigMap/web/LEVEL`. Absent where there is nothing. */
  readonly variables?: readonly string[];
  /** Its config was pinned as it was made, for that place. */
  readonly slot?: string;
  /** What machines renew, with the digests that it started with, as the webhook wrote them. */
  readonly renewed?: string;
  /** Why the webhook could not pin its config. */
  readonly unpinnable?: string;
  /** Why the webhook gave it no sidecar: a line for each policy, as `web: because`. */
  readonly leftOut?: string;
  /** It runs to its end, as the pods of a Job do. */
  readonly isJob?: true;
  /** Its ReplicaSet was made to let go of it, so that a successor comes while this pod still serves. */
  readonly isDetached?: true;
  /** It is released, and has no controller: its ReplicaSet has let go, and its Deployment does not own it yet. */
  readonly isOrphan?: true;
  /** It waits for the first pod of its release, and no node has it yet. */
  readonly isHeld?: true;
  /** Its maker says whether a cluster autoscaler may evict it. */
  readonly saysEviction?: true;
  /** It has an activeDeadlineSeconds, which can be set once. */
  readonly endsItself?: true;
  /** Since when it is Ready; absent while it is not. */
  readonly readySince?: number;
  /** When it was Ready for the first time, as far as we saw. Absent where it never was. */
  readonly firstReadyAt?: number;
  /** When it was bound to its node. Kept only while traces are on. */
  readonly scheduledAt?: number;
  /** When its first container started, an init container or one of the app's. */
  readonly begunAt?: number;
  /** How long its startup probes let an app take to start. Absent where it has none. */
  readonly startupMs?: number;
  /** Why it does not run. */
  readonly trouble?: Trouble;
  /** By container: the user that only its image says, as the runtime reports it (`101:101`). Kubernetes 1.33 and containerd 2.0 or newer do. */
  readonly users?: Readonly<Record<string, string>>;
};

/** As a pod refers to it: `{ apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'web' }`. */
export type Controller = { readonly apiVersion: string; readonly kind: string; readonly name: string };

export type RawPod = KubeObject & {
  readonly metadata: {
    readonly labels?: Readonly<Record<string, string>>;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
    readonly generateName?: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly {
      readonly apiVersion?: string;
      readonly kind: string;
      readonly name: string;
      readonly controller?: boolean;
    }[];
  };
  readonly spec?: Omit<Referring, 'initContainers' | 'containers'> & {
    readonly nodeName?: string;
    readonly restartPolicy?: string;
    readonly activeDeadlineSeconds?: number;
    readonly schedulingGates?: readonly { readonly name: string }[];
    readonly securityContext?: { readonly runAsUser?: number };
    readonly initContainers?: readonly Named[];
    readonly containers?: readonly Named[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string;
    readonly conditions?: readonly (Condition & { readonly lastTransitionTime?: string })[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
};

type Named = NonNullable<Referring['containers']>[number] & {
  readonly name: string;
  readonly restartPolicy?: string;
  readonly startupProbe?: {
    readonly initialDelaySeconds?: number;
    readonly periodSeconds?: number;
    readonly failureThreshold?: number;
    readonly timeoutSeconds?: number;
  };
};
type Condition = NonNullable<Troubled['conditions']>[number];

/** `before` is what was kept of the same pod. */
export function stripPod({ metadata, spec, status }: RawPod, before?: Pod): Pod {
  const known = byName(before?.containers);
  const sidecars = sidecarsIn(spec);
  return {
    uid: metadata.uid,
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    labels: boundLabels(metadata.labels),
    phase: status?.phase === 'Running' ? 'Running' : status?.phase === 'Succeeded' || status?.phase === 'Failed' ? 'ended' : 'Pending',
    terminating: metadata.deletionTimestamp !== undefined,
    ...deletionOf(metadata),
    bornAt: Date.parse(metadata.creationTimestamp ?? '') || 0,
    unreadySince: unreadySince(status),
    node: spec?.nodeName ?? null,
    ip: status?.podIP ?? null,
    ...ownerOf(metadata),
    ...(spec?.schedulingGates?.some(({ name }) => name === WAVE_GATE) && { isHeld: true }),
    ...sidecars,
    containers: (status?.containerStatuses ?? [])
      .filter(({ name }) => !isSidecar(name))
      .slice(0, MAX_CONTAINERS)
      .map((its) => containerOf(its, known)),
    ...nativeSidecarsOf(spec, status, before?.nativeSidecars),
    ...configOf(metadata, spec, sidecars, before),
    ...healthOf(status, before),
    ...usersIn(spec, status),
  };
}

/** Only traces need this time: without them, no pod takes room for it. */
export function withScheduledAt(pod: Pod, { status }: RawPod): Pod {
  const condition = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  const scheduledAt = condition?.status === 'True' ? Date.parse(condition.lastTransitionTime ?? '') : Number.NaN;
  return scheduledAt > 0 ? { ...pod, scheduledAt } : pod;
}

/** The timestamp says when its grace period is over. */
function deletionOf({ deletionTimestamp, deletionGracePeriodSeconds = 0 }: RawPod['metadata']): Pick<Pod, 'deletedAt'> {
  return deletionTimestamp === undefined ? {} : { deletedAt: Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000 };
}

function sidecarsIn({ initContainers = [], containers = [] }: NonNullable<RawPod['spec']> = {}): Pick<Pod, 'managed' | 'sidecars'> {
  const names = [...initContainers, ...containers].flatMap(({ name }) => (isSidecar(name) ? name : []));
  const sidecars = names.filter((name) => name !== SIDECAR_CONTAINER);
  return { managed: names.length > sidecars.length, ...(sidecars.length > 0 && { sidecars: sidecars.slice(0, MAX_SIDECARS) }) };
}

/** Of most pods the spec says it, or that they are root: nothing is kept of these. */
function usersIn(spec: RawPod['spec'], { containerStatuses = [], initContainerStatuses = [] }: RawPod['status'] = {}): Pick<Pod, 'users'> {
  if (spec?.securityContext?.runAsUser !== undefined) return {};
  const users = [...containerStatuses, ...initContainerStatuses].flatMap((its) => {
    const { uid = 0, gid = 0 } = its.user?.linux ?? {};
    return uid === 0 || isSidecar(its.name) ? [] : [[its.name, `${uid}:${gid}`] as const];
  });
  return users.length === 0 ? {} : { users: Object.fromEntries(users.slice(0, MAX_CONTAINERS)) };
}

/** Of the digests of 64 sources, with long names. A longer text is none of ours. */
const RENEWED_MAX = 8_192;

/** What it reads never changes while it lives. */
function configOf(
  { annotations = {} }: RawPod['metadata'],
  spec: RawPod['spec'],
  { managed, sidecars = [] }: Pick<Pod, 'managed' | 'sidecars'>,
  before?: Pod,
): Pick<
  Pod,
  | 'refersTo'
  | 'startsOn'
  | 'optional'
  | 'startupMs'
  | 'variables'
  | 'slot'
  | 'renewed'
  | 'unpinnable'
  | 'leftOut'
  | 'saysEviction'
  | 'isJob'
  | 'endsItself'
> {
  const refersTo = before?.refersTo ?? boundReferences(referencesIn(spec ?? {}));
  const startsOn = before?.startsOn ?? sharedWith(refersTo, readOnceIn(spec ?? {}));
  const optional = before?.optional ?? sharedWith(refersTo, optionalIn(spec ?? {}));
  const startupMs = startupMsIn(spec);
  const variables = before?.variables ?? (managed || sidecars.length > 0 ? boundVariables(variablesIn(spec ?? {})) : []);
  const {
    [SLOT_ANNOTATION]: said,
    [UNPINNABLE_ANNOTATION]: unpinnable,
    [LEFT_OUT_ANNOTATION]: leftOut,
    [RENEWED_ANNOTATION]: renewed,
  } = annotations;
  // The leader gives short ones.
  const slot = said !== undefined && said.length <= LONGEST_NAME ? said : undefined;
  return {
    ...(refersTo.length > 0 && { refersTo }),
    ...(startsOn.length > 0 && { startsOn }),
    ...(optional.length > 0 && { optional }),
    ...(startupMs > 0 && { startupMs }),
    ...(variables.length > 0 && { variables }),
    ...(slot !== undefined && { slot }),
    ...(renewed !== undefined && sizeOfText(renewed) <= RENEWED_MAX && { renewed }),
    ...(unpinnable !== undefined && slot === undefined && { unpinnable: cut(unpinnable, LONGEST_REASON) }),
    ...(leftOut !== undefined && { leftOut: cut(leftOut, LONGEST_REASON) }),
    // Once a pod is released, the annotation may be ours.
    ...((before?.saysEviction ?? (before === undefined && annotations[SAFE_TO_EVICT] !== undefined)) && { saysEviction: true }),
    ...(isJob(spec) && { isJob: true }),
    ...(spec?.activeDeadlineSeconds !== undefined && { endsItself: true }),
  };
}

/** The references that are in both lists. The result reuses the strings of `kept`, to save memory. */
function sharedWith(kept: readonly string[], some: readonly string[]): readonly string[] {
  const wanted = new Set(some);
  return kept.filter((reference) => wanted.has(reference));
}

/** The longest time that a startup probe allows, with the defaults of Kubernetes. Native sidecars start one after another. */
function startupMsIn({ initContainers = [], containers = [] }: NonNullable<RawPod['spec']> = {}): number {
  const allowedMs = (container: Named) => {
    const { startupProbe } = container;
    if (startupProbe === undefined || isSidecar(container.name)) return 0;
    const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3, timeoutSeconds = 1 } = startupProbe;
    return (initialDelaySeconds + periodSeconds * failureThreshold + timeoutSeconds) * 1000;
  };
  return initContainers.reduce((sum, it) => sum + allowedMs(it), 0) + Math.max(0, ...containers.map(allowedMs));
}

/** No reload helps what ends by itself. A Deployment, a StatefulSet or a DaemonSet makes no such pods. */
export function isJob(spec: { readonly restartPolicy?: string | undefined } = {}): boolean {
  return spec.restartPolicy === 'Never' || spec.restartPolicy === 'OnFailure';
}

function healthOf(status: RawPod['status'], before?: Pod): Pick<Pod, 'readySince' | 'firstReadyAt' | 'begunAt' | 'trouble'> {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const readySince = ready?.status === 'True' ? Date.parse(ready.lastTransitionTime ?? '') : Number.NaN;
  const states = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(({ state, lastState }) => [
    state,
    lastState,
  ]);
  const begunAt = before?.begunAt ?? startsOf(states)[0];
  const trouble = readySince > 0 ? null : troubleOf(status ?? {});
  const firstReadyAt = before?.firstReadyAt ?? (readySince > 0 ? readySince : undefined);
  return {
    ...(readySince > 0 && { readySince }),
    ...(firstReadyAt !== undefined && { firstReadyAt }),
    ...(begunAt !== undefined && { begunAt }),
    ...(trouble !== null && { trouble }),
  };
}

function nativeSidecarsOf(spec: RawPod['spec'], status: RawPod['status'], before?: readonly Container[]): Pick<Pod, 'nativeSidecars'> {
  const stay = (spec?.initContainers ?? [])
    .filter(({ name, restartPolicy }) => restartPolicy === 'Always' && !isSidecar(name))
    .slice(0, MAX_SIDECARS);
  if (stay.length === 0) return {};
  const statuses = byName(status?.initContainerStatuses);
  const known = byName(before);
  return { nativeSidecars: stay.map(({ name }) => containerOf(statuses.get(name) ?? { name, ready: false }, known)) };
}

function unreadySince(status: RawPod['status']): number | null {
  const condition = status?.conditions?.find(({ type }) => type === 'Ready');
  return condition?.status === 'False' ? Date.parse(condition.lastTransitionTime ?? '') || null : null;
}

/** `Deployment web`, and by which template it made the pod. */
export function ownerOf({
  labels = {},
  ownerReferences = [],
  generateName = '',
}: RawPod['metadata']): Pick<Pod, 'owner' | 'templateHash' | 'isDetached' | 'isOrphan' | 'controller'> {
  const detached = labels[TEMPLATE_HASH]?.startsWith(DETACHED) ? labels[TEMPLATE_HASH].slice(DETACHED.length) : null;
  const controller = controllerIn(ownerReferences);
  // A detached pod changes its controller. So its generateName tells which Deployment it belongs to.
  if (detached !== null && generateName.endsWith(`-${detached}-`)) {
    const owner = `Deployment ${generateName.slice(0, -detached.length - 2)}`;
    return { owner, templateHash: detached, isDetached: true, ...(controller === undefined && { isOrphan: true }) };
  }
  const { [TEMPLATE_HASH]: ofReplicaSet, 'controller-revision-hash': ofOthers } = labels;
  // A Deployment is known by the name of its ReplicaSet, which ends with the hash: what we may read are pods alone.
  if (controller?.kind === 'ReplicaSet' && ofReplicaSet !== undefined && controller.name.endsWith(`-${ofReplicaSet}`))
    return { owner: `Deployment ${controller.name.slice(0, -ofReplicaSet.length - 1)}`, templateHash: ofReplicaSet };
  if ((controller?.kind === 'StatefulSet' || controller?.kind === 'DaemonSet') && ofOthers !== undefined)
    return { owner: `${controller.kind} ${controller.name}`, templateHash: ofOthers };
  if (controller?.apiVersion === undefined) return { owner: null, templateHash: null };
  const { apiVersion, kind, name } = controller;
  return { owner: null, templateHash: null, controller: { apiVersion, kind, name } };
}
