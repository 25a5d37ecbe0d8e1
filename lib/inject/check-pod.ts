/**
 * The webhook sees a pod before the API server validates it. This file checks what pinning and
 * injection assume of a valid pod. Without it, 1,000 volumes of one name would each get the paths
 * of 1,000 mounts.
 *
 * A pod that fails here stays unchanged. So each rule must only hit pods that Kubernetes rejects or
 * cannot start. A later webhook may still add what is missing, such as the volume of a mount.
 */

import { allContainers, listMounts, type PodManifest, type Volume } from '../workloads/pod-spec.ts';

/** The name of a volume or a container is a DNS label. */
const MAX_LABEL_LENGTH = 63;

/** Returns the first fault, or null. It quotes nothing, because the names can have any length. */
export function findPodFault(pod: PodManifest): string | null {
  const { initContainers, containers, volumes = [] } = pod.spec;
  if (![initContainers, containers, volumes].every(isListOfObjects))
    return 'its containers or volumes are not a list of objects';
  const all = allContainers(pod);
  const lists = all.flatMap(({ env, envFrom, volumeMounts }) => [env, envFrom, volumeMounts]);
  if (!lists.every(isListOfObjects) || !volumes.every(hasListsOfObjects))
    return 'its variables, mounts or items are not a list of objects';

  const volumeNames = volumes.map(({ name }) => name);
  const containerNames = all.map(({ name }) => name);
  const mounts = listMounts(all);
  const names = [...volumeNames, ...containerNames, ...mounts.map(({ name }) => name)];
  if (!names.every((it) => typeof it === 'string' && it.length <= MAX_LABEL_LENGTH))
    return `a container, volume or mount has no name of at most ${MAX_LABEL_LENGTH} characters`;
  const paths = mounts.flatMap(({ mountPath, subPath = '' }) => [mountPath, subPath]);
  if (!paths.every((it) => typeof it === 'string')) return 'a mount has no path';

  if (hasRepeats(volumeNames)) return 'two volumes have the same name';
  if (hasRepeats(containerNames)) return 'two containers have the same name';
  if (all.some(({ volumeMounts = [] }) => hasRepeats(volumeMounts.map((it) => it.mountPath))))
    return 'two mounts of a container have the same path';
  return null;
}

function hasListsOfObjects({ configMap, secret, projected }: Volume): boolean {
  // The API server sends null for a projected volume without sources.
  const projections = projected?.sources ?? [];
  if (!isListOfObjects(projections)) return false;
  const sources = [configMap, secret, ...projections.flatMap((it) => [it.configMap, it.secret])];
  return sources.every((it) => isListOfObjects(it?.items));
}

/** An absent list counts as an empty one. */
function isListOfObjects(list: unknown = []): boolean {
  return Array.isArray(list) && list.every((it) => typeof it === 'object' && it !== null);
}

function hasRepeats(texts: readonly string[]): boolean {
  return new Set(texts).size < texts.length;
}
