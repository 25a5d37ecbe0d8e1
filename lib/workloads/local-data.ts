/** Tells from a pod template whether its pods may keep data that is lost when they are replaced. */

import { isSidecarMount } from './pod-marks.ts';
import { listMounts, type Mount, type PodTemplate, type Volume } from './pod-spec.ts';

export type LocalData = 'NotEvictable' | 'DataInEmptyDir';

/** In order: temporary files, logs, sockets, config, and files that an init container copies. */
const SCRATCH_WORD =
  /^((var)?(tmp|temp|scratch|work|working|home|logs?|run|pids?|sock|sockets?)(dir)?|etc|conf|cfg|configuration|settings|rendered|certs?|tls|ssl|static|plugins?|bin)$|(cache|config)s?$/;
/** These words overrule an earlier scratch word of a path, as in `/home/postgres/pgdata`. */
const DATA_WORD = /^(db|wal|storage|buffers?|queues?|spool|uploads?)$|data$/;
/** A template may be hostile, and no ordinary path is longer. */
const MAX_TEXT = 256;

export function findLocalData({ metadata, spec = {} }: PodTemplate = {}): LocalData | null {
  const annotations = metadata?.annotations ?? {};
  const isKept =
    annotations['cluster-autoscaler.kubernetes.io/safe-to-evict'] === 'false' ||
    (annotations['karpenter.sh/do-not-disrupt'] ?? 'false') !== 'false';
  if (isKept) return 'NotEvictable';

  // An init container's mount proves nothing: it may render config, or change the owner of data.
  const nativeSidecars = (spec.initContainers ?? []).filter((it) => it.restartPolicy === 'Always');
  const mounts = listMounts([...(spec.containers ?? []), ...nativeSidecars]);
  const podDisks = new Set(spec.volumes?.filter(isPodDisk).map(({ name }) => name));
  const mayHaveData = (it: Mount) =>
    podDisks.has(it.name) && !it.readOnly && !isSidecarMount(it) && !isScratch(it);
  return mounts.some(mayHaveData) ? 'DataInEmptyDir' : null;
}

/** The volume is on a disk, and is deleted with its pod. A volume without a type is an emptyDir. */
function isPodDisk({ name: _name, emptyDir, ephemeral: _ephemeral, ...others }: Volume): boolean {
  return !emptyDir?.medium && !Object.values(others).some(Boolean);
}

function isScratch({ name, mountPath, subPath = '' }: Mount): boolean {
  const [ofName = '', ofPath = ''] = [name, `${mountPath}/${subPath}`].map(findLastHint);
  // etcd keeps its volume `etcd-data` in /var/run/etcd.
  if (DATA_WORD.test(ofName)) return /tmp|temp|cache/.test(ofPath);
  return SCRATCH_WORD.test(ofName) || SCRATCH_WORD.test(ofPath);
}

function findLastHint(text: string): string | undefined {
  const words =
    text
      .slice(0, MAX_TEXT)
      .toLowerCase()
      .match(/[a-z]+/g) ?? [];
  return words.findLast((word) => SCRATCH_WORD.test(word) || DATA_WORD.test(word));
}
