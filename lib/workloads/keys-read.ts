/** Finds which keys of its ConfigMaps and Secrets a pod can read. No other key may restart it. */

import { posix } from 'node:path';
import { fitsAsReferences, isSidecarContainer } from './pod-marks.ts';
import {
  type Container,
  containersIn,
  isClusterConfig,
  type Mount,
  type Referring,
  referencesIn,
  type ShownKeys,
  type Volume,
  variablesIn,
} from './pod-spec.ts';

/** The path of a mount that shows its whole volume. */
const WHOLE = '.';
/** Far more characters than a pod may cache. */
const MAX_LISTED_LENGTH = 65_536;

/**
 * Lists `ConfigMap/NAME/KEY`, or `ConfigMap/NAME/*` for all keys. An object that no container reads
 * has no entry. Undefined means that every key counts: the pod reads them all, or the list would be
 * too long to cache. Our sidecar is no reader, because it only passes files on.
 */
export function listKeysRead(spec: Referring, podName: string): readonly string[] | undefined {
  const containers = containersIn(spec).filter((it) => !isSidecarContainer(it));
  const pathsByVolume = new Map<string, Set<string>>();
  for (const container of containers) {
    const variables = listKnownVariables(container, podName);
    for (const mount of container.volumeMounts ?? []) {
      const paths = pathsByVolume.get(mount.name) ?? new Set<string>();
      pathsByVolume.set(mount.name, paths.add(findMountedPath(mount, variables)));
    }
  }
  const keys = new Set(variablesIn({ containers }));
  // Sources times mounts can be millions of keys, so the listing stops at a limit.
  let length = 0;
  for (const volume of spec.volumes ?? [])
    for (const key of listKeysInVolume(volume, pathsByVolume.get(volume.name))) {
      length += key.length;
      if (length > MAX_LISTED_LENGTH) return undefined;
      keys.add(key);
    }

  const objects = referencesIn(spec).filter((it) => !isClusterConfig(it));
  if (objects.every((object) => keys.has(`${object}/*`))) return undefined;
  const own = [...keys].filter((key) => !isClusterConfig(posix.dirname(key))).toSorted();
  return fitsAsReferences(own) ? own : undefined;
}

/** The variables whose values follow from the pod's manifest. The last one of a name counts. */
function listKnownVariables({ env = [] }: Container, podName: string) {
  return new Map(
    env.map(({ name, value, valueFrom }) => {
      const isPodName = valueFrom?.fieldRef?.fieldPath === 'metadata.name';
      return [name, isPodName ? podName : value];
    }),
  );
}

/** The mount's path within its volume. A path that we cannot work out counts as the whole. */
function findMountedPath(
  { subPath, subPathExpr = '' }: Mount,
  variables: ReadonlyMap<string, string | undefined>,
): string {
  const [, before = '', name = '', after = ''] =
    /^([^$]*)\$\(([^)]*)\)(.*)$/.exec(subPathExpr) ?? [];
  const value = variables.get(name);
  const path = subPath || (value ? `${before}${value}${after}` : subPathExpr);
  // The kubelet's own directories, such as `..data`, have all keys.
  const normalized = normalizePath(path);
  return path.includes('$') || normalized.startsWith('..') ? WHOLE : normalized;
}

function listKeysInVolume(volume: Volume, paths?: ReadonlySet<string>): Iterable<string> {
  if (paths === undefined) return [];
  const listKeys = ({ items = [] }: ShownKeys): readonly string[] => {
    if (items.length > 0)
      return items.filter(({ path }) => isBelowAny(path, paths)).map(({ key }) => key);
    return paths.has(WHOLE) ? ['*'] : [...paths];
  };
  const parts = [volume, ...(volume.projected?.sources ?? [])];
  return parts.values().flatMap(({ configMap, secret }) => {
    if (configMap) return listKeys(configMap).map((key) => `ConfigMap/${configMap.name}/${key}`);
    if (!secret) return [];
    // A volume and a projection call the Secret's name differently.
    const { name, secretName }: Partial<Record<'name' | 'secretName', string | undefined>> = secret;
    return listKeys(secret).map((key) => `Secret/${secretName ?? name}/${key}`);
  });
}

/** `conf.d/a.conf` is below `conf.d/a.conf`, `conf.d` and `.`. */
function isBelowAny(file: string, paths: ReadonlySet<string>): boolean {
  if (paths.has(WHOLE)) return true;
  let path = '';
  for (const segment of normalizePath(file).split('/')) {
    path = path === '' ? segment : `${path}/${segment}`;
    if (paths.has(path)) return true;
  }
  return false;
}

function normalizePath(path: string): string {
  return posix.normalize(`./${path}/`).slice(0, -1);
}
