/**
 * Reads from a pod's spec and annotations which config it uses, and what our webhook did with it.
 */

import { FIELD_MANAGER, type Metadata } from '../kube/client.ts';
import { cut } from '../text/cut.ts';
import { listKeysRead } from './keys-read.ts';
import { findAddedContainers, findConfigReader, listAddedSources } from './pod-additions.ts';
import {
  boundReferences,
  boundVariables,
  isCommandMount,
  isSidecar,
  isSidecarContainer,
  LEFT_OUT_ANNOTATION,
  LIVE_SECRET_ANNOTATION,
  MAX_COMMANDS,
  MAX_CONTAINERS,
  MAX_NAME_LENGTH,
  MAX_REASON_LENGTH,
  MAX_SIDECARS,
  REFUSED_ANNOTATION,
  SAFE_TO_EVICT,
  SLOT_ANNOTATION,
  UNPINNABLE_ANNOTATION,
  VOLUMES_FOLDER,
} from './pod-marks.ts';
import {
  isMetadataTooLarge,
  outlineSpec,
  POD_TOO_LARGE_MESSAGE,
  TOO_LARGE_MESSAGE,
} from './pod-size.ts';
import {
  isClusterConfig,
  isLiveVolume,
  optionalIn,
  type PodSpec,
  readOnceIn,
  referencesIn,
  variablesIn,
} from './pod-spec.ts';

export type PodConfig = FromAnnotations & {
  /** The ConfigMaps and Secrets that it refers to: `ConfigMap/web`. Absent where there are none. */
  readonly refersTo?: readonly string[];
  /** The part of `refersTo` that the pod reads only as it starts. */
  readonly startsOn?: readonly string[];
  /** The part of `refersTo` that is optional. */
  readonly optional?: readonly string[];
  /** The part of `refersTo` that other webhooks have added. */
  readonly addedSources?: readonly string[];
  /** The containers that other webhooks have added, and that read none of the app's config. */
  readonly addedContainers?: readonly string[];
  /** The keys that a pod with a sidecar takes variables from, such as `ConfigMap/web/LEVEL`. */
  readonly variables?: readonly string[];
  /** Absent if the pod reads every key of its sources: see {@link listKeysRead}. */
  readonly keysRead?: readonly string[];
  /** Which of several containers reads the files of our sidecar. */
  readonly configReader?: string;
  /**
   * The running containers that mount the files of each sidecar, by the sidecar's name. Absent if
   * that is the pod's only container.
   */
  readonly fileReaders?: Readonly<Record<string, readonly string[]>>;
  /** The digests of the commands that the pod's sidecars can ask for: see `digestCommand`. */
  readonly commands?: readonly string[];
  /** The size of the volumes that each injected sidecar fills, by the name of its container. */
  readonly volumeMib?: Readonly<Record<string, number>>;
  /** The spec exceeds the limit of pod-size.ts. */
  readonly isTooLarge?: true;
  /** The pod runs to completion, as a Job's pod does. */
  readonly isJob?: true;
  /** The sidecar mounts the user's own sources, as a fallback if it cannot reach the operator. */
  readonly hasLiveVolumes?: true;
  /** No container of the app has a readiness probe. */
  readonly isUnprobed?: true;
  /** Somebody else set the annotation SAFE_TO_EVICT, so we leave it alone. */
  readonly hasUsersSafeToEvict?: true;
};

type FromAnnotations = {
  /**
   * Set if the webhook pinned the pod to immutable copies of its config. The slot is the leader's
   * permission for that.
   */
  readonly slot?: string;
  /** The pod got a live Secret in place of a revoked value. */
  readonly hasLiveSecret?: true;
  /** The pod got a live Secret, because no leader answered or a source was missing. */
  readonly hasUnpinnedSecret?: true;
  /**
   * The generation of the pod's StatefulSet or DaemonSet whose template was refused. While the
   * workload has this generation, its controller may not delete the pod.
   */
  readonly refusedGeneration?: number;
  /** Why the webhook could not pin its config. */
  readonly unpinnable?: string;
  /** Why the webhook gave the pod no sidecar: a line `<policy>: <message>` for each policy. */
  readonly leftOut?: string;
};

/**
 * `before` is the cached state of the same pod. A pod's references never change, so they are
 * reused.
 */
export function readPodConfig(
  metadata: Metadata,
  spec: Partial<PodSpec>,
  hasSidecar: boolean,
  before?: PodConfig,
): PodConfig {
  const { refersTo, startsOn, optional, variables } = readReferences(spec, hasSidecar, before);
  const { addedSources = [], addedContainers = [] } =
    before ?? readAdditions(metadata, spec, refersTo);
  const configReader = hasSidecar ? (before?.configReader ?? findConfigReader(spec)) : undefined;
  return {
    ...readKeys(metadata, spec, before),
    ...readCommands(spec),
    ...(hasSidecar && readVolumeSizes(spec)),
    ...(hasSidecar && readFileReaders(spec)),
    ...(configReader !== undefined && { configReader }),
    ...withoutEmptyAdditions(addedSources, addedContainers),
    ...(refersTo.length > 0 && { refersTo }),
    ...(startsOn.length > 0 && { startsOn }),
    ...(optional.length > 0 && { optional }),
    ...(variables.length > 0 && { variables }),
    ...readMarks(metadata, hasSidecar),
    ...(hasUsersSafeToEvict(metadata) && { hasUsersSafeToEvict: true }),
    ...(lacksReadinessProbe(spec, addedContainers) && { isUnprobed: true }),
    ...(isJob(spec) && { isJob: true }),
    ...(spec.volumes?.some(isLiveVolume) && { hasLiveVolumes: true }),
  };
}

/** The webhook cannot mark a pod whose review is too large, so its reason is added here. */
function readMarks(metadata: Metadata, hasSidecar: boolean): ReturnType<typeof readAnnotations> {
  const marks = readAnnotations(metadata);
  if (marks.slot !== undefined || hasSidecar || !isMetadataTooLarge(metadata)) return marks;
  return { ...marks, unpinnable: POD_TOO_LARGE_MESSAGE, leftOut: POD_TOO_LARGE_MESSAGE };
}

/**
 * Like `readPodConfig`, for a spec that is too large. Its references are read once in the pod's
 * life: they say which copies must stay, and whether the pod's output may quote a Secret.
 */
export function readLargePodConfig(
  metadata: Metadata,
  spec: Partial<PodSpec>,
  hasSidecar: boolean,
  before?: PodConfig,
): PodConfig {
  const references = before ?? readReferences(spec, hasSidecar);
  const config = readPodConfig(metadata, outlineSpec(spec), hasSidecar, references);
  const isUnprotected = config.slot === undefined && !hasSidecar;
  return {
    ...config,
    isTooLarge: true,
    ...(isUnprotected && { unpinnable: TOO_LARGE_MESSAGE, leftOut: TOO_LARGE_MESSAGE }),
  };
}

function readReferences(spec: Partial<PodSpec>, hasSidecar: boolean, before?: PodConfig) {
  const refersTo = before?.refersTo ?? boundReferences(referencesIn(spec));
  return {
    refersTo,
    startsOn: before?.startsOn ?? intersect(refersTo, readOnceIn(spec)),
    optional: before?.optional ?? intersect(refersTo, optionalIn(spec)),
    variables: before?.variables ?? (hasSidecar ? boundVariables(variablesIn(spec)) : []),
  };
}

function readKeys({ name = '' }: Metadata, spec: Partial<PodSpec>, before?: PodConfig) {
  const keysRead = before ? before.keysRead : listKeysRead(spec, name);
  return keysRead && { keysRead };
}

function withoutEmptyAdditions(
  addedSources: readonly string[],
  addedContainers: readonly string[],
) {
  return {
    ...(addedSources.length > 0 && { addedSources }),
    ...(addedContainers.length > 0 && { addedContainers }),
  };
}

function readCommands({ initContainers = [] }: Partial<PodSpec>): Pick<PodConfig, 'commands'> {
  const commands = initContainers
    .flatMap(({ volumeMounts = [] }) => volumeMounts.filter(isCommandMount))
    .slice(0, MAX_COMMANDS)
    .map(({ name }) => name.slice(-8));
  return commands.length === 0 ? {} : { commands };
}

/** A sidecar that was written by hand has its volumes in other folders, and sizes them itself. */
function readVolumeSizes({
  initContainers = [],
  volumes = [],
}: Partial<PodSpec>): Pick<PodConfig, 'volumeMib'> {
  const sizeLimits = new Map(volumes.map(({ name, emptyDir }) => [name, emptyDir?.sizeLimit]));
  const sidecars = initContainers.filter(({ name }) => isSidecar(name)).slice(0, MAX_SIDECARS);
  const sizes = sidecars.flatMap(({ name, volumeMounts = [] }) => {
    const filled = volumeMounts.find((it) => it.mountPath === `${VOLUMES_FOLDER}${it.name}`);
    const [, mib] = /^(\d+)Mi$/.exec(sizeLimits.get(filled?.name ?? '') ?? '') ?? [];
    return mib === undefined ? [] : [[name, Number(mib)] as const];
  });
  return sizes.length === 0 ? {} : { volumeMib: Object.fromEntries(sizes) };
}

function readFileReaders({
  initContainers = [],
  containers = [],
}: Partial<PodSpec>): Pick<PodConfig, 'fileReaders'> {
  const running = [...initContainers.filter((it) => it.restartPolicy === 'Always'), ...containers];
  const apps = running.filter((it) => !isSidecarContainer(it)).slice(0, MAX_CONTAINERS);
  const sidecars = running.filter(isSidecarContainer).slice(0, MAX_SIDECARS);
  const readers = sidecars.map(({ name, volumeMounts = [] }) => {
    const filled = volumeMounts.filter(({ mountPath }) => mountPath.startsWith(VOLUMES_FOLDER));
    const volumes = new Set(filled.map((it) => it.name));
    const mounting = apps.filter((app) => app.volumeMounts?.some((it) => volumes.has(it.name)));
    return [name, mounting.map((it) => it.name)] as const;
  });
  const isOnlyContainer = apps.length === 1 && readers.every(([, names]) => names.length === 1);
  return isOnlyContainer ? {} : { fileReaders: Object.fromEntries(readers) };
}

function readAdditions(metadata: Metadata, spec: Partial<PodSpec>, refersTo: readonly string[]) {
  const sources = listAddedSources({ metadata, spec }).filter((it) => !isClusterConfig(it));
  return {
    addedSources: intersect(refersTo, sources),
    addedContainers: [...findAddedContainers({ metadata, spec })].slice(0, MAX_SIDECARS),
  };
}

/** The operator also sets this annotation, when it detaches a pod. `managedFields` says who did. */
export function hasUsersSafeToEvict({ annotations, managedFields = [] }: Metadata): boolean {
  if (annotations?.[SAFE_TO_EVICT] === undefined) return false;
  return !managedFields.some(
    ({ manager, fieldsV1 = {} }) =>
      manager === FIELD_MANAGER && JSON.stringify(fieldsV1).includes(`"f:${SAFE_TO_EVICT}"`),
  );
}

function readAnnotations({ annotations = {} }: Metadata): FromAnnotations {
  const slot = annotations[SLOT_ANNOTATION];
  const unpinnable = annotations[UNPINNABLE_ANNOTATION];
  const leftOut = annotations[LEFT_OUT_ANNOTATION];
  const refusedGeneration = Number(annotations[REFUSED_ANNOTATION]);
  // The leader's slots are short, so a long value is forged.
  const isPinned = slot !== undefined && slot.length <= MAX_NAME_LENGTH;
  const isUnpinnable = unpinnable !== undefined && !isPinned;
  return {
    ...(isPinned && { slot }),
    ...(isPinned && annotations[LIVE_SECRET_ANNOTATION] === 'true' && { hasLiveSecret: true }),
    ...(isPinned &&
      annotations[LIVE_SECRET_ANNOTATION] === 'unwatched' && { hasUnpinnedSecret: true }),
    ...(refusedGeneration > 0 && { refusedGeneration }),
    ...(isUnpinnable && { unpinnable: cut(unpinnable, MAX_REASON_LENGTH) }),
    ...(leftOut !== undefined && { leftOut: cut(leftOut, MAX_REASON_LENGTH) }),
  };
}

/**
 * The references that are in both lists. The result reuses the strings of `kept`, to save memory.
 */
function intersect(kept: readonly string[], others: readonly string[]): readonly string[] {
  const wanted = new Set(others);
  return kept.filter((reference) => wanted.has(reference));
}

/**
 * Whether the pod runs to completion, and so needs no reload. Deployments, StatefulSets and
 * DaemonSets create no such pods.
 */
export function isJob(spec: { readonly restartPolicy?: string | undefined } = {}): boolean {
  return spec.restartPolicy === 'Never' || spec.restartPolicy === 'OnFailure';
}

/** The probe of an `added` container, such as a mesh's proxy, says nothing about the app. */
export function lacksReadinessProbe(
  spec: Partial<PodSpec>,
  added: readonly string[] = [],
): boolean {
  const own = (spec.containers ?? []).filter(({ name }) => !added.includes(name));
  return !isJob(spec) && own.length > 0 && own.every(({ readinessProbe }) => !readinessProbe);
}
