/**
 * Injection replaces each volume of a policy's ConfigMaps and Secrets (its sources) by an emptyDir,
 * which the sidecar fills with files. This file describes these filled volumes to the sidecar, and
 * adapts the app's mounts of them.
 */

import { posix } from 'node:path';
import type { Source } from '../../crds/source.ts';
import type { SourcePath } from '../protocol/protocol.ts';
import { findSource, pathOfSource } from '../sources/content.ts';
import { findAddedContainers } from '../workloads/pod-additions.ts';
import { isSidecarContainer } from '../workloads/pod-marks.ts';
import {
  allContainers,
  type Container,
  type Item,
  isLiveVolume,
  listMountedVolumes,
  listMounts,
  type Mount,
  type PodManifest,
  type Projection,
  type ShownKeys,
  type Volume,
} from '../workloads/pod-spec.ts';

/** The sidecar's environment variable with the volumes that it fills, as JSON. */
export const VOLUMES_VARIABLE = 'FLEETRELOAD_VOLUMES';

/** Linux starts no program with a variable of 128 KiB or more, its name included. */
export const MAX_VARIABLE_KIB = 127;

/** The names that `ownVolumeName` gives the volume with a sidecar's logins and certificates. */
const LOGIN_VOLUME = /^fleet-([0-9a-f]{8}-)?logins$/;

/** Kubernetes' default for a volume's `defaultMode`. */
const DEFAULT_MODE = 0o644;
const OWNER_READ = 0o400;
const GROUP_READ = 0o040;
const OWNER_BITS = 0o700;
const WORLD_BITS = 0o007;

/** A volume of the app that the sidecar fills. */
export type FilledVolume = {
  readonly name: string;
  /**
   * A projected volume may contain several sources. A later source's file replaces an earlier one's
   * of the same path.
   */
  readonly sources: readonly FilledSource[];
  /** Folders that the sidecar makes, since the pod mounts something there. */
  readonly mountPoints?: readonly string[];
  /** Paths that a container mounts by subPath: their files are written in place. */
  readonly alone?: readonly string[];
};

type FilledSource = {
  readonly source: SourcePath;
  /** The pod may start without the source, and without any of its items. */
  readonly optional: boolean;
  readonly mode: number;
  readonly items?: readonly Item[];
};

/** A ConfigMap or Secret that a volume contains, with the keys that it contains. */
type Shown = ShownKeys & Pick<Source, 'kind' | 'name'>;

/** The ConfigMaps and Secrets that a volume contains, in order. */
export function shownBy(volume: Volume): readonly Shown[] {
  const { configMap, secret, projected } = volume;
  // Skip the sidecar's own volumes. The webhook may see a pod again after the injection, and must
  // not mistake them for the app's.
  if (isLiveVolume(volume) || LOGIN_VOLUME.test(volume.name)) return [];
  if (configMap) return [{ ...configMap, kind: 'ConfigMap', name: configMap.name ?? '' }];
  if (secret) return [{ ...secret, kind: 'Secret', name: secret.secretName ?? '' }];
  return (projected?.sources ?? []).flatMap((it) => shownByProjection(it) ?? []);
}

/** Null for a part of a projected volume that is no ConfigMap or Secret, such as a token. */
export function shownByProjection({ configMap, secret }: Projection): Shown | null {
  if (configMap) return { ...configMap, kind: 'ConfigMap', name: configMap.name ?? '' };
  return secret ? { ...secret, kind: 'Secret', name: secret.name ?? '' } : null;
}

export function showsAnySource(volume: Volume, sources: readonly Source[]): boolean {
  return shownBy(volume).some((shown) => findSource(sources, shown));
}

/**
 * The fields of a volume's source, and of its items, that the sidecar applies as the kubelet does.
 */
const SOURCE_FIELDS = ['name', 'secretName', 'sources', 'items', 'optional', 'defaultMode'];
const ITEM_FIELDS = ['key', 'path', 'mode'];

/** A field that would be lost if the sidecar filled the volume. A pin keeps all fields. */
export function findUnknownField({ configMap, secret, projected }: Volume): string | undefined {
  const projections = (projected?.sources ?? []).map((it) => it.configMap ?? it.secret);
  const sources = [configMap, secret, ...projections];
  const items = sources.flatMap((it) => it?.items ?? []);
  const findIn = (objects: readonly (object | undefined)[], known: readonly string[]) =>
    objects.flatMap((it) => Object.keys(it ?? {})).find((field) => !known.includes(field));
  return findIn([projected, ...sources], SOURCE_FIELDS) ?? findIn(items, ITEM_FIELDS);
}

/**
 * The volumes that contain sources, which the sidecar is going to fill. `owner`: the user that the
 * sidecar runs as. Files are that user's.
 */
export function filledBy(
  sources: readonly Source[],
  pod: PodManifest,
  owner?: number,
): readonly FilledVolume[] {
  const isOwnerSoleReader = createSoleReaderCheck(pod, owner);
  const fsGroup = pod.spec.securityContext?.fsGroup;
  return (pod.spec.volumes ?? []).flatMap((volume) => {
    const mounted = shownBy(volume).filter((shown) => findSource(sources, shown));
    if (mounted.length === 0) return [];
    const readers = { fsGroup, isOwnerSoleReader: isOwnerSoleReader(volume.name) };
    const { defaultMode } = volume.configMap ?? volume.secret ?? volume.projected ?? {};
    const adjustItem = ({ key, path, mode }: Item): Item => ({
      key,
      path,
      ...(typeof mode === 'number' && { mode: adjustMode(mode, readers) }),
    });
    const describe = (it: Shown) => ({
      source: pathOfSource(it),
      optional: it.optional ?? false,
      mode: adjustMode(defaultMode ?? DEFAULT_MODE, readers),
      ...(it.items?.length ? { items: it.items.map(adjustItem) } : {}),
    });
    return [{ name: volume.name, sources: mounted.map(describe) }];
  });
}

/**
 * Adjusts a file's mode. With an fsGroup, the kubelet makes files readable to owner and group, and
 * so do we. But the kubelet's files belong to root, and ours to the app's user. PostgreSQL, libpq
 * and OpenSSH accept root's key with mode 0640, and their own user's key only with 0600. So a file
 * that is not world-readable loses its group's rights if its owner is the only reader.
 */
function adjustMode(mode: number, { fsGroup, isOwnerSoleReader }: Readers): number {
  const kubeletMode = typeof fsGroup === 'number' ? mode | OWNER_READ | GROUP_READ : mode;
  const isPrivate = isOwnerSoleReader && (kubeletMode & WORLD_BITS) === 0;
  return isPrivate ? (kubeletMode & OWNER_BITS) | OWNER_READ : kubeletMode;
}

type Readers = { readonly fsGroup: number | undefined; readonly isOwnerSoleReader: boolean };

/**
 * Whether all containers that mount a volume run as the owner of its files. It is false for root,
 * whose files keep the kubelet's modes.
 */
function createSoleReaderCheck(
  pod: PodManifest,
  owner: number | undefined,
): (volume: string) => boolean {
  if (owner === undefined || owner === 0) return () => false;
  const users = allContainers(pod).map(
    ({ securityContext }) => securityContext?.runAsUser ?? pod.spec.securityContext?.runAsUser,
  );
  // The search walks all variables, and only matters for a container without a user.
  const added = users.includes(undefined) ? findAddedContainers(pod) : new Set();
  // The sidecar runs as the user of the pod's only container, also where the image alone says which
  // user that is.
  const hasOneContainer =
    allContainers(pod).filter((it) => !isSidecarContainer(it) && !added.has(it.name)).length === 1;
  const otherUsersContainers = allContainers(pod).filter((_, i) =>
    users[i] === undefined ? !hasOneContainer : users[i] !== owner,
  );
  const readByOthers = listMountedVolumes(otherUsersContainers);
  return (volume) => !readByOthers.has(volume);
}

/** Whether a new pod already has a container with the sidecar's name, and where it came from. */
export type FoundSidecar =
  | { readonly kind: 'nothing' }
  /** We injected it before. `filled`: the volumes that it fills. */
  | {
      readonly kind: 'injected';
      readonly sidecar: Container;
      readonly filled: readonly FilledVolume[];
    }
  /** Somebody wrote our sidecar into the manifest: we change nothing of it. */
  | { readonly kind: 'byHand' }
  /** Another container has that name. */
  | { readonly kind: 'foreign' };

export function findSidecar(pod: PodManifest, container: string): FoundSidecar {
  const sidecar = allContainers(pod).find(({ name }) => name === container);
  if (!sidecar) return { kind: 'nothing' };
  const text = sidecar.env?.find(({ name }) => name === VOLUMES_VARIABLE)?.value;
  if (text === undefined) {
    const mountsOurState = sidecar.volumeMounts?.some(
      ({ mountPath }) => mountPath === '/fleet/state',
    );
    return { kind: mountsOurState ? 'byHand' : 'foreign' };
  }
  const filled = filledVolumesIn(text);
  return filled !== null && pod.spec.initContainers?.includes(sidecar) && canFill(sidecar, filled)
    ? { kind: 'injected', sidecar, filled }
    : { kind: 'foreign' };
}

/**
 * The pod's author may have written the variable. Our sidecar mounts each volume that it lists, and
 * lists none twice.
 */
function canFill(sidecar: Container, filled: readonly FilledVolume[]): boolean {
  const unlisted = new Set(sidecar.volumeMounts?.map(({ name }) => name));
  return isSidecarContainer(sidecar) && filled.every(({ name }) => unlisted.delete(name));
}

/** The volumes in a sidecar's variable; null where the text is no such list. */
export function filledVolumesIn(text: string): readonly FilledVolume[] | null {
  // We never write a longer text. The size limit of an admission review does not cover JSON inside
  // a string.
  if (text.length > MAX_VARIABLE_KIB * 1024) return null;
  try {
    // A malformed entry makes `isFilledVolume` throw, too.
    const filled: unknown = JSON.parse(text);
    return Array.isArray(filled) && filled.every(isFilledVolume) ? filled : null;
  } catch {
    return null;
  }
}

function isFilledVolume({ name, sources }: Readonly<Record<string, unknown>>): boolean {
  return typeof name === 'string' && Array.isArray(sources) && sources.every(hasPaths);
}

function hasPaths({ items = [] }: { readonly items?: unknown }): boolean {
  return Array.isArray(items) && items.every(({ path }) => typeof path === 'string');
}

/**
 * A filled volume has two folders, which the app mounts by subPath. `files` serves a mount of the
 * whole volume. `alone/<path>` serves a mount of a single path, whose files are written in place.
 */
const ALL_FILES_SUB_PATH = 'files';
const SINGLE_PATH_PREFIX = 'alone/';

/**
 * Returns the app's own subPath of a mount, or null if it mounts all files.
 * `hasSidecarLayout`: a sidecar fills the volume already, so the subPath begins with one of our two
 * folders.
 */
export function singlePathOf({ subPath }: Mount, hasSidecarLayout: boolean): string | null {
  if (!subPath || (hasSidecarLayout && subPath === ALL_FILES_SUB_PATH)) return null;
  return posix.normalize(
    hasSidecarLayout && subPath.startsWith(SINGLE_PATH_PREFIX)
      ? subPath.slice(SINGLE_PATH_PREFIX.length)
      : subPath,
  );
}

/** Names of the volumes that the sidecar fills already. */
export function alreadyFilled(found: FoundSidecar): ReadonlySet<string> {
  return new Set(found.kind === 'injected' ? found.filled.map(({ name }) => name) : []);
}

/**
 * All volumes that the sidecar fills after the injection, with their mount points and the paths
 * that containers mount by subPath.
 */
export function allFilledBy(
  sources: readonly Source[],
  pod: PodManifest,
  found: FoundSidecar,
  owner?: number,
): readonly FilledVolume[] {
  const filled = alreadyFilled(found);
  const mountsByVolume = Map.groupBy(listMounts(allContainers(pod)), ({ name }) => name);
  const volumes = [
    ...(found.kind === 'injected' ? found.filled : []),
    ...filledBy(sources, pod, owner),
  ];
  return withMountPoints(volumes, pod).map((volume) => {
    const paths = new Set(
      mountsByVolume
        .get(volume.name)
        ?.flatMap((mount) => singlePathOf(mount, filled.has(volume.name)) ?? []),
    );
    return paths.size === 0 ? volume : { ...volume, alone: [...paths].toSorted() };
  });
}

/**
 * Points the container's mounts of `volumes` at the sidecar's folders, and makes them read-only.
 * `filled` names the volumes that an earlier injection has already converted.
 */
export function withReadOnlyMounts(
  container: Container,
  volumes: ReadonlySet<string>,
  filled: ReadonlySet<string>,
): Container {
  const asReadOnly = (mount: Mount): Mount => {
    if (!volumes.has(mount.name)) return mount;
    const singlePath = singlePathOf(mount, filled.has(mount.name));
    const subPath = singlePath === null ? ALL_FILES_SUB_PATH : SINGLE_PATH_PREFIX + singlePath;
    if (mount.readOnly === true && mount.subPath === subPath) return mount;
    return { ...mount, readOnly: true, subPath };
  };
  const volumeMounts = container.volumeMounts?.map(asReadOnly);
  const hasChanged = volumeMounts?.some((mount, i) => mount !== container.volumeMounts?.[i]);
  return hasChanged ? { ...container, volumeMounts } : container;
}

/** Undoes the subPaths of `withReadOnlyMounts` for the volumes in `filled`. */
export function withOriginalMounts(container: Container, filled: ReadonlySet<string>): Container {
  const restore = (mount: Mount): Mount => {
    if (!filled.has(mount.name)) return mount;
    const { subPath: _, ...whole } = mount;
    const subPath = singlePathOf(mount, true);
    return subPath === null ? whole : { ...whole, subPath };
  };
  const volumeMounts = container.volumeMounts?.map(restore);
  return volumeMounts === undefined ? container : { ...container, volumeMounts };
}

/**
 * Adds to each volume the paths where the pod mounts something inside it, such as `tls`:
 * /etc/app/tls is inside a volume at /etc/app. The kubelet cannot make folders in a read-only
 * volume, so the sidecar makes them.
 */
export function withMountPoints(
  volumes: readonly FilledVolume[],
  pod: PodManifest,
): readonly FilledVolume[] {
  const inside = new Map<string, Set<string>>();
  for (const container of allContainers(pod))
    for (const [volume, path] of nestedIn(container))
      inside.set(volume, (inside.get(volume) ?? new Set()).add(path));
  return volumes.map((volume) => {
    const mountPoints = inside.get(volume.name);
    return mountPoints === undefined
      ? volume
      : { ...volume, mountPoints: [...mountPoints].toSorted() };
  });
}

/** Each mount that is inside another one, with the volume of the innermost mount around it. */
function* nestedIn({
  volumeMounts = [],
}: Container): Generator<readonly [volume: string, path: string]> {
  // Sorted paths have a folder before its content: /etc/app/, /etc/app/tls/, /etc/app/tls/keys/,
  // /srv/. So the last of `enclosing` is the innermost mount.
  const mounts = new Map(
    volumeMounts.map(({ name, mountPath }) => [`${posix.resolve('/', mountPath)}/`, name]),
  );
  const enclosing: { readonly path: string; readonly volume: string }[] = [];
  for (const path of [...mounts.keys()].toSorted()) {
    while (enclosing.length > 0 && !path.startsWith(enclosing.at(-1)?.path ?? '')) enclosing.pop();
    const outer = enclosing.at(-1);
    if (outer !== undefined) yield [outer.volume, path.slice(outer.path.length, -1)];
    enclosing.push({ path, volume: mounts.get(path) ?? '' });
  }
}
