/** Calculates the sidecar's CPU and memory, and the sizes of its in-memory volumes. */

import { MAX_REVISION_BYTES } from '../protocol/protocol.ts';
import { FEW_FILES } from '../sources/content.ts';
import type { Bounds, ContainerBounds, Resource } from '../workloads/namespace-limits.ts';
import { allContainers, type PodManifest, type Resources } from '../workloads/pod-spec.ts';
import { isGuaranteed, measureShare, USUAL_REQUESTS } from '../workloads/sidecar-share.ts';
import type { FilledVolume } from './filled-volumes.ts';

/** The memory of the sidecar's program, and of its own volume. */
const PROGRAM_MIB = 80;

/** With revisions of the largest size, the sidecar and its startup probe reach 50 MiB. */
export const LEAST_MEMORY_MIB = 56;

export function lacksMemory({ memory }: ContainerBounds): boolean {
  return (memory?.max ?? Infinity) < LEAST_MEMORY_MIB;
}

/** The CPU limit, in millicores. The sidecar needs far less. */
const CPU_LIMIT_MILLICORES = 200;

/**
 * The memory request under an autoscaler on memory. It is about what the sidecar uses: less would
 * make the pod look busier than its app is.
 */
const USED_MEMORY_MIB = 16;

/** CPU in thousandths, memory in MiB. `limit`: null where the container has none. */
type RequestAndLimit = { readonly request: number; readonly limit: number | null };

/**
 * The sidecar's requests and limits, fitted into `bounds`, which come from the namespace's
 * LimitRanges. A Guaranteed pod keeps its QoS class, unless that would mislead an autoscaler on one
 * of the `scaled` resources. If all other containers have a CPU limit, the sidecar gets one too,
 * because a quota may require it. No limit is lowered for an autoscaler: the app waits for the
 * sidecar's start.
 */
export function resourcesFor(
  pod: PodManifest,
  filled: readonly FilledVolume[],
  files: number,
  bounds: ContainerBounds,
  scaled: readonly Resource[] = [],
): Resources {
  // With pod-level resources, an extra request could exceed the pod's total, so none is set.
  const { requests, limits } = pod.spec.resources ?? {};
  if (Object.keys({ ...requests, ...limits }).length > 0) return {};
  const memoryLimitMib = PROGRAM_MIB + volumeSizeMib(files) * maxCopiesOfSource(filled);
  const cpuLimit = hasCpuLimits(pod) ? CPU_LIMIT_MILLICORES : null;
  const fit = (cpu: number, memory: number) => ({
    cpu: withinBounds({ request: cpu, limit: cpuLimit }, bounds.cpu, CPU_LIMIT_MILLICORES),
    memory: withinBounds({ request: memory, limit: memoryLimitMib }, bounds.memory, memoryLimitMib),
  });
  const small = fit(
    scaled.includes('cpu') ? findCpuLeft(pod) : USUAL_REQUESTS.cpu,
    scaled.includes('memory') ? USED_MEMORY_MIB : USUAL_REQUESTS.memory,
  );
  const full = fit(CPU_LIMIT_MILLICORES, memoryLimitMib);
  const misleadsAutoscaler = scaled.some((what) => {
    const { added, allowed } = measureShare(pod.spec, what);
    return full[what].request > Math.max(allowed - added, small[what].request);
  });
  const staysGuaranteed = allContainers(pod).every(isGuaranteed) && !misleadsAutoscaler;
  const { cpu, memory } = staysGuaranteed ? full : small;
  return {
    requests: { cpu: `${cpu.request}m`, memory: `${memory.request}Mi` },
    limits: { memory: `${memory.limit}Mi`, ...(cpu.limit !== null && { cpu: `${cpu.limit}m` }) },
  };
}

/**
 * Fits a request and a limit into a LimitRange. If that has a maximum or a ratio, a container
 * without a limit gets `defaultLimit`.
 */
function withinBounds(
  { request, limit }: RequestAndLimit,
  { min = 0, max = Infinity, ratio = Infinity }: Bounds = {},
  defaultLimit: number,
): RequestAndLimit {
  const requiresLimit = max < Infinity || ratio < Infinity;
  const wanted = limit ?? (requiresLimit ? defaultLimit : null);
  if (wanted === null) return { request: Math.max(request, min), limit: null };
  const boundedLimit = Math.min(max, Math.max(min, wanted));
  return {
    request: Math.min(boundedLimit, Math.max(request, min, Math.ceil(boundedLimit / ratio))),
    limit: boundedLimit,
  };
}

/**
 * Returns the most volumes that show one source. Each volume has its own copy, which counts as the
 * sidecar's memory.
 */
function maxCopiesOfSource(filled: readonly FilledVolume[]): number {
  const shown = filled.flatMap(({ sources }) => sources);
  const bySource = Map.groupBy(shown, ({ source }) => source);
  return bySource.values().reduce((max, { length }) => Math.max(max, length), 0);
}

function hasCpuLimits(pod: PodManifest): boolean {
  return allContainers(pod).every(({ resources }) => resources?.limits?.cpu !== undefined);
}

/** The sidecars of a pod share one allowance. An autoscaler fails on a request of 0. */
function findCpuLeft({ spec }: PodManifest): number {
  const { added, allowed } = measureShare(spec, 'cpu');
  const left = Math.floor(Math.max(allowed, USUAL_REQUESTS.cpu) - added);
  return Math.max(1, Math.min(USUAL_REQUESTS.cpu, left));
}

/**
 * A filled volume has up to five revisions: the present one, the last one, the next one, and two
 * that the app sees.
 */
const REVISIONS_PER_VOLUME = 5;
/** The size of one more revision is added, because files take whole pages. */
const BASE_SIZE_MIB = ((REVISIONS_PER_VOLUME + 1) * MAX_REVISION_BYTES) / 2 ** 20;
const PAGE_BYTES = 4096;

/**
 * Returns the size of a filled volume. `files` is the file count of the largest revision in use.
 * Each file takes at least a page.
 */
export function volumeSizeMib(files: number): number {
  return BASE_SIZE_MIB + extraMib(files, REVISIONS_PER_VOLUME * PAGE_BYTES);
}

/**
 * The size that a filled volume needs for these files. It is never more than the size that a new
 * pod gets for them. The journal and the memory limit grow with the volume, so they fit, too.
 */
export function neededVolumeMib(files: readonly { readonly bytes: number }[]): number {
  const pages = files.reduce((sum, { bytes }) => sum + (Math.ceil(bytes / PAGE_BYTES) || 1), 0);
  const neededMib = (REVISIONS_PER_VOLUME * pages * PAGE_BYTES) / 2 ** 20;
  return Math.min(neededMib, volumeSizeMib(files.length));
}

/** The size of the volume that holds the journal: the sidecar's state across restarts. */
export function journalSizeMib(files: number): number {
  const bytesPerFile = JOURNAL_COPIES * REVISIONS_PER_JOURNAL * LONGEST_ENTRY_BYTES;
  return JOURNAL_BASE_MIB + extraMib(files, bytesPerFile + LONGEST_READS_BYTES);
}

const JOURNAL_BASE_MIB = 8;
/** The current journal, and the next one while it is being written. */
const JOURNAL_COPIES = 2;
const REVISIONS_PER_JOURNAL = 3;
/** The longest entry of a file in the journal. */
const LONGEST_ENTRY_BYTES = 700;
/** The ledger of the app's reads is in the same volume. It names a file up to four times. */
const LONGEST_READS_BYTES = 2_500;

/** Up to FEW_FILES files fit into the base size, and need no extra room. */
function extraMib(files: number, bytesPerFile: number): number {
  return files > FEW_FILES ? Math.ceil((files * bytesPerFile) / 2 ** 20) : 0;
}
