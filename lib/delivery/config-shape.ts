/**
 * Summarizes which programs a workload runs, and how they read each ConfigMap and Secret. From this
 * "shape", choose-deliveries.ts decides how an edit reaches the pods. The operator caches a shape
 * for every workload, so each list and string has a size limit.
 */

import { posix } from 'node:path';
import { SOURCES_MAX } from '../../crds/source.ts';
import { findUnknownField, shownBy } from '../inject/filled-volumes.ts';
import { appsOf } from '../inject/identity.ts';
import type { DeliveryReason } from '../model/delivery.ts';
import { cut } from '../text/cut.ts';
import {
  DELIVERY_ANNOTATION,
  MAX_NAME_LENGTH,
  PROFILE_ANNOTATION,
} from '../workloads/pod-marks.ts';
import { isSpecTooLarge, outlineSpec } from '../workloads/pod-size.ts';
import {
  allContainers,
  type Container,
  configIn,
  isForGvisor,
  isForWindows,
  optionalIn,
  type PodSpec,
  type PodTemplate,
  readOnceIn,
  referencesIn,
  usesNodeDns,
  type Volume,
} from '../workloads/pod-spec.ts';

export type ConfigShape = {
  readonly programs: readonly Program[];
  readonly uses: readonly SourceUse[];
  readonly deliveryAnnotation: string;
  readonly profileAnnotation: string;
  /** Why no sidecar can run in these pods, or null. */
  readonly sidecarObstacle: DeliveryReason | null;
  /** The spec exceeds the limit of pod-size.ts. `uses` then only names the sources. */
  readonly isTooLarge?: true;
};

/** A container that runs as long as its pod. */
export type Program = {
  readonly container: string;
  /** Without registry, path and tag. */
  readonly image: string;
  /** The beginning of its command and arguments, joined by spaces. */
  readonly commandLine: string;
};

export type SourceUse = {
  /** Such as `ConfigMap/web`. */
  readonly source: string;
  readonly isOptional: boolean;
  /** The mounts whose files the kubelet would update. */
  readonly directories: readonly Directory[];
  readonly isVariable: boolean;
  readonly hasSubPath: boolean;
  /** The source is one of several entries in a projected volume. */
  readonly sharesVolume: boolean;
  /** One of its volumes has a field that the sidecar would ignore. */
  readonly hasUnknownField: boolean;
  /** The workload's annotations ask Stakater Reloader for a restart when the source changes. */
  readonly isRestartedByReloader: boolean;
};

type Directory = { readonly container: string; readonly path: string };

type Annotations = Readonly<Record<string, string>>;

const MAX_PROGRAMS = 8;
const MAX_MOUNTS = 64;
const MAX_TEXT = 2_048;
/** No valid name is longer, but the API server does not validate an Argo Rollout's template. */
const MAX_CONTAINER_NAME = 63;

export const EMPTY_SHAPE: ConfigShape = {
  programs: [],
  uses: [],
  deliveryAnnotation: '',
  profileAnnotation: '',
  sidecarObstacle: null,
};

const UNKNOWN_USE: Omit<SourceUse, 'source'> = {
  isOptional: false,
  directories: [],
  isVariable: false,
  hasSubPath: false,
  sharesVolume: false,
  hasUnknownField: false,
  isRestartedByReloader: false,
};

export function readConfigShape(
  template: PodTemplate | undefined,
  workloadAnnotations: Annotations = {},
): ConfigShape {
  const spec: PodSpec = { containers: [], ...template?.spec };
  if (isSpecTooLarge(spec)) return readLargeShape(spec);
  const annotations = { ...template?.metadata?.annotations, ...workloadAnnotations };
  const apps = appsOf({ spec }).slice(0, MAX_PROGRAMS);
  return {
    programs: apps.map(readProgram),
    uses: readUses(spec, apps, annotations),
    deliveryAnnotation: cut(annotations[DELIVERY_ANNOTATION] ?? '', MAX_TEXT),
    profileAnnotation: cut(annotations[PROFILE_ANNOTATION] ?? '', MAX_NAME_LENGTH),
    sidecarObstacle: findSidecarObstacle(spec),
  };
}

function readLargeShape(spec: PodSpec): ConfigShape {
  return {
    ...EMPTY_SHAPE,
    isTooLarge: true,
    programs: appsOf({ spec: outlineSpec(spec) })
      .slice(0, MAX_PROGRAMS)
      .map(readProgram),
    uses: listSources(spec).map((source) => ({ ...UNKNOWN_USE, source })),
  };
}

function listSources(spec: PodSpec): readonly string[] {
  return configIn(spec)
    .filter(({ length }) => length <= MAX_NAME_LENGTH)
    .slice(0, SOURCES_MAX);
}

function readProgram({ name, image = '', command = [], args = [] }: Container): Program {
  const [withTag = ''] = cut(image, MAX_TEXT).split('@');
  const [imageName = ''] = posix.basename(withTag).split(':');
  return {
    container: cut(name, MAX_CONTAINER_NAME),
    image: imageName,
    commandLine: cut([...command, ...args].join(' '), MAX_TEXT),
  };
}

/** Whether a projected volume shows a ConfigMap or Secret beside anything else. */
function hasSeveralParts(volume: Volume): boolean {
  return shownBy(volume).length > 0 && (volume.projected?.sources?.length ?? 0) > 1;
}

function readUses(
  spec: PodSpec,
  apps: readonly Container[],
  annotations: Annotations,
): readonly SourceUse[] {
  const { volumes = [] } = spec;
  const containers = allContainers({ spec });
  const optional = new Set(optionalIn(spec));
  const inVariables = new Set(referencesIn({ containers }));
  const withoutVariables = containers.map(({ name, volumeMounts }) => ({ name, volumeMounts }));
  const withSubPath = new Set(readOnceIn({ volumes, containers: withoutVariables }));
  const mixedVolumes = volumes.filter(hasSeveralParts);
  const inMixedVolumes = new Set(referencesIn({ volumes: mixedVolumes }));
  const unknownVolumes = volumes.filter((volume) => findUnknownField(volume) !== undefined);
  const inUnknownVolumes = new Set(referencesIn({ volumes: unknownVolumes }));
  const directories = listDirectories(volumes, apps);
  const isRestartedByReloader = readReloaderAnnotations(annotations);

  return listSources(spec).map((source) => ({
    source,
    isOptional: optional.has(source),
    directories: directories
      .filter(({ shows }) => shows.includes(source))
      .map((it) => it.directory),
    isVariable: inVariables.has(source),
    hasSubPath: withSubPath.has(source),
    sharesVolume: inMixedVolumes.has(source),
    hasUnknownField: inUnknownVolumes.has(source),
    isRestartedByReloader: isRestartedByReloader(source),
  }));
}

function listDirectories(volumes: readonly Volume[], apps: readonly Container[]) {
  const sourcesByVolume = new Map(volumes.map((it) => [it.name, referencesIn({ volumes: [it] })]));
  const directories = apps.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts
      .filter(({ subPath, subPathExpr }) => !subPath && !subPathExpr)
      .map(({ name, mountPath }) => ({
        shows: sourcesByVolume.get(name) ?? [],
        directory: {
          container: cut(container, MAX_CONTAINER_NAME),
          path: cut(mountPath, MAX_NAME_LENGTH),
        },
      })),
  );
  return directories.filter(({ shows }) => shows.length > 0).slice(0, MAX_MOUNTS);
}

/**
 * Reads Stakater Reloader's `auto`, and its lists of names. Regular expressions are not matched.
 */
function readReloaderAnnotations(annotations: Annotations): (source: string) => boolean {
  const read = (prefix: string, key: string) =>
    cut(annotations[`${prefix}reloader.stakater.com/${key}`] ?? '', MAX_TEXT);
  const namesIn = (prefix: string) =>
    read(prefix, 'reload')
      .split(',')
      .map((name) => name.trim());

  return (source) => {
    const [kind, name = ''] = source.toLowerCase().split('/');
    if (read('', 'auto') === 'false') return false;
    if (namesIn(`${kind}.`).includes(name)) return true;
    const isAuto = read('', 'auto') === 'true' || read(`${kind}.`, 'auto') === 'true';
    return isAuto && !namesIn(`${kind}s.exclude.`).includes(name);
  };
}

function findSidecarObstacle(spec: PodSpec): DeliveryReason | null {
  if (isForWindows(spec)) return 'SidecarWindows';
  if (isForGvisor(spec)) return 'SidecarGvisor';
  if (spec.hostPID) return 'SidecarHostPid';
  return usesNodeDns(spec) ? 'SidecarDns' : null;
}
