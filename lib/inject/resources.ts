import type { Bounds, ContainerBounds } from '../kube/limit-ranges.ts';
import type { FilledVolume } from './filled-volumes.ts';
import { roomFor } from './own-volumes.ts';
import { allContainers, type Pod, type Resources } from './pod-spec.ts';

/** The memory of the sidecar's program, and of its own volume. */
const PROGRAM_MIB = 80;

/** In thousandths. The sidecar's work takes far less CPU than this. */
const CPU = 200;

/** CPU in thousandths, memory in MiB. `limit`: null where the container has none. */
type Asked = { readonly request: number; readonly limit: number | null };

/**
 * The sidecar's requests and limits. A pod of the class Guaranteed stays in it. The sidecar has a CPU limit where all other containers have one, since a quota
 * may demand it. `bounds`: what the namespace's LimitRanges demand of a container.
 */
export function resourcesFor(pod: Pod, filled: readonly FilledVolume[], files: number, bounds: ContainerBounds): Resources {
  // The pod has resources as a whole. The requests of its containers have to fit into these.
  if (pod.spec.resources !== undefined) return {};
  const max = PROGRAM_MIB + roomFor(files) * timesShown(filled);
  const isFixed = isGuaranteed(pod);
  const cpu = withinBounds({ request: isFixed ? CPU : 5, limit: isFixed || hasCpuLimits(pod) ? CPU : null }, bounds.cpu, CPU);
  const memory = withinBounds({ request: isFixed ? max : 24, limit: max }, bounds.memory, max);
  return {
    requests: { cpu: `${cpu.request}m`, memory: `${memory.request}Mi` },
    limits: { memory: `${memory.limit}Mi`, ...(cpu.limit !== null && { cpu: `${cpu.limit}m` }) },
  };
}

/** A maximum and a ratio demand a limit. `usual`: the limit of a sidecar that has none otherwise. */
function withinBounds({ request, limit }: Asked, { min = 0, max = Infinity, ratio = Infinity }: Bounds = {}, usual: number): Asked {
  const wanted = limit ?? (max < Infinity || ratio < Infinity ? usual : null);
  if (wanted === null) return { request: Math.max(request, min), limit: null };
  const highest = Math.min(max, Math.max(min, wanted));
  return { request: Math.min(highest, Math.max(request, min, Math.ceil(highest / ratio))), limit: highest };
}

/** How often the most shown source is shown. Files in memory count as the sidecar's memory, and a source in two volumes is there twice. */
function timesShown(filled: readonly FilledVolume[]): number {
  const times = new Map<string, number>();
  let max = 0;
  for (const { sources } of filled)
    for (const { source } of sources) {
      const now = (times.get(source) ?? 0) + 1;
      times.set(source, now);
      max = Math.max(max, now);
    }
  return max;
}

function hasCpuLimits(pod: Pod): boolean {
  return allContainers(pod).every(({ resources }) => resources?.limits?.cpu !== undefined);
}

/** Without a request, the limit is the request. */
function isGuaranteed(pod: Pod): boolean {
  return allContainers(pod).every(({ resources: { requests = {}, limits = {} } = {} }) =>
    (['cpu', 'memory'] as const).every((what) => limits[what] !== undefined && (requests[what] ?? limits[what]) === limits[what]),
  );
}
