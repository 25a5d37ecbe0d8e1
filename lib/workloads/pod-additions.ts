/**
 * Finds what other webhooks have added to a pod, such as a mesh's proxy. The API server writes
 * `managedFields` before admission, so a container, volume or variable without a manager was added.
 */

import type { Metadata } from '../kube/client.ts';
import { isSidecarContainer, PIN_SUFFIX, VOLUMES_FOLDER } from './pod-marks.ts';
import {
  type Container,
  containersIn,
  isClusterConfig,
  listMounts,
  type Referring,
  referencesIn,
  type Volume,
} from './pod-spec.ts';

type Manifest = { readonly metadata?: Metadata; readonly spec?: Referring | undefined };
type Fields = { readonly [key: string]: Fields | undefined };

/** The keys of `managedFields` that this file reads. */
export const AUTHORSHIP_KEYS =
  /^(fieldsV1|f:(spec|containers|initContainers|volumes|env|envFrom|name)|k:.*)$/;

/**
 * The pod's spec as its creator wrote it, with our sidecars. Without `managedFields`, that is the
 * whole spec.
 */
export function withoutAdditions({ metadata, spec = {} }: Manifest): Referring {
  const { containers = [], initContainers = [], volumes = [] } = spec;
  const written = findCreatorsFields(metadata, containers);
  if (written === undefined) return spec;
  const keepWritten = (all: readonly Container[], list: Fields | undefined) =>
    all.flatMap((it) => (isSidecarContainer(it) ? it : asWritten(it, findItem(list, it))));
  const ofSidecars = listSidecarVolumes(spec, '/fleet/');
  const isOwn = (it: Volume) => ofSidecars.has(it.name) || findItem(written['f:volumes'], it);
  return {
    initContainers: keepWritten(initContainers, written['f:initContainers']),
    containers: keepWritten(containers, written['f:containers']),
    volumes: volumes.filter(isOwn),
  };
}

/** The ConfigMaps and Secrets that only added parts refer to, such as `ConfigMap/istio-ca-crl`. */
export function listAddedSources(pod: Manifest): readonly string[] {
  const own = new Set(referencesIn(withoutAdditions(pod)));
  return referencesIn(pod.spec ?? {}).filter((reference) => !own.has(reference));
}

/**
 * The names of added containers. One that reads the app's config is left out, because an edit can
 * break it.
 */
export function findAddedContainers(pod: Manifest): ReadonlySet<string> {
  const { spec = {} } = pod;
  const own = withoutAdditions(pod);
  if (own === spec) return new Set();
  const ownNames = new Set(containersIn(own).map(({ name }) => name));
  const added = containersIn(spec).filter(({ name }) => !ownNames.has(name));
  if (added.length === 0) return new Set();

  const ownSources = new Set(referencesIn(own));
  const hasConfig = (part: Referring) =>
    referencesIn(part).some(
      (it) => !isClusterConfig(it) && (ownSources.has(it) || PIN_SUFFIX.test(it)),
    );
  const withConfig = new Set([
    ...listSidecarVolumes(spec, VOLUMES_FOLDER),
    ...(spec.volumes ?? []).flatMap((it) => (hasConfig({ volumes: [it] }) ? it.name : [])),
  ]);
  const readsConfig = (it: Container) =>
    mountsAny(it, withConfig) || hasConfig({ containers: [it] });
  return new Set(added.filter((it) => !readsConfig(it)).map(({ name }) => name));
}

/** The first container that mounts the files of our sidecar. Only a pod with several needs it. */
export function findConfigReader(spec: Referring): string | undefined {
  const { containers = [] } = spec;
  if (containers.length < 2) return undefined;
  const volumes = listSidecarVolumes(spec, VOLUMES_FOLDER);
  return containers.find((it) => !isSidecarContainer(it) && mountsAny(it, volumes))?.name;
}

export function mountsAny({ volumeMounts = [] }: Container, volumes: ReadonlySet<string>): boolean {
  return volumeMounts.some(({ name }) => volumes.has(name));
}

/** A later writer, such as `kubectl set image`, never manages a container's name. */
function findCreatorsFields(
  { managedFields = [] }: Metadata = {},
  containers: readonly Container[],
) {
  const keys = new Set(containers.map(keyOfItem));
  const namesContainer = (list: Fields | undefined) =>
    Object.entries(list ?? {}).some(([key, fields]) => keys.has(key) && fields?.['f:name']);
  const creators = managedFields
    .map(({ fieldsV1 }) => (fieldsV1 as Fields | undefined)?.['f:spec'])
    .filter((fields) => namesContainer(fields?.['f:containers']));
  // A server-side apply is the exception. The creator is then unknown.
  return creators.length === 1 ? creators[0] : undefined;
}

function keyOfItem({ name }: { readonly name: string }): string {
  return `k:${JSON.stringify({ name })}`;
}

function findItem(list: Fields | undefined, item: { readonly name: string }): Fields | undefined {
  return list?.[keyOfItem(item)];
}

/** `envFrom` has one manager as a whole, so an entry that was appended counts as written. */
function asWritten(container: Container, fields: Fields | undefined): readonly Container[] {
  if (fields === undefined) return [];
  const env = container.env?.filter((it) => findItem(fields['f:env'], it));
  return [{ ...container, env, envFrom: fields['f:envFrom'] && container.envFrom }];
}

/** Other webhooks mount volumes into our sidecars, too, but not below our folders. */
function listSidecarVolumes(spec: Referring, folder: string): ReadonlySet<string> {
  const mounts = listMounts(containersIn(spec).filter(isSidecarContainer));
  return new Set(mounts.filter((it) => it.mountPath.startsWith(folder)).map(({ name }) => name));
}
