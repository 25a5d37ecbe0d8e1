/** Builds the sidecar's container: its environment, startup probe, resources and securityContext. */

import { FILLED, type FilledVolume } from './filled-volumes.ts';
import { fileMount, type SidecarConfig, ownMounts, volumeSizeMib } from './own-volumes.ts';
import { allContainers, type Container, type PodManifest, type Resources, type User } from './pod-spec.ts';
import { SIDECAR_CONTAINER } from '../kube/pod-marks.ts';
import type { Bounds, ContainerBounds } from '../kube/namespace-limits.ts';

export type InjectOptions = {
  /** The sidecar's image. */
  readonly image: string;
  /** HOST:PORT of the operator's stream Service. */
  readonly operator: string;
};

/**
 * The command waits up to 10 s until the app may start, and prints what it waits for.
 * An HTTP probe would need a port. That port would be open to other pods, and may be taken on the host's network.
 */
const STARTUP_PROBE = {
  exec: { command: ['/usr/bin/node', '--disable-sigusr1', '--jitless', '/app/sidecar.cjs', 'startup'] },
  periodSeconds: 1,
  timeoutSeconds: 15,
  failureThreshold: 86_400,
};

export type SidecarInput = {
  readonly own: SidecarConfig;
  readonly pod: PodManifest;
  readonly filled: readonly FilledVolume[];
  readonly user: User;
  /** The handle signals the app. As root, the sidecar needs the capability KILL for that. */
  readonly signals: boolean;
  readonly options: InjectOptions;
};

/** The sidecar for a pod in which the policy has none. */
export function sidecarFor({ own, pod, filled, user, signals, options }: SidecarInput) {
  const { container: name } = own;
  return {
    name,
    image: options.image,
    restartPolicy: 'Always',
    env: [
      { name: 'FLEETRELOAD_OPERATOR', value: options.operator },
      { name: 'FLEETRELOAD_HEALTH_PORT', value: 'none' },
      { name: FILLED, value: filledVariable(filled) },
      // The operator knows several sidecars of one pod by this name.
      ...(name === SIDECAR_CONTAINER ? [] : [{ name: 'FLEETRELOAD_CONTAINER', value: name }]),
    ],
    // Without files to start on, the sidecar waits: a restart would not help.
    startupProbe: STARTUP_PROBE,
    resources: resourcesFor(pod, filled, own.files, own.bounds),
    securityContext: {
      ...user,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], ...(signals && user.runAsUser === 0 && { add: ['KILL'] }) },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: ownMounts(pod, filled, own),
  };
}

type Injected = { readonly sidecar: Container; readonly filled: readonly FilledVolume[] };

/** Lets a sidecar that is there fill more volumes. All its other fields stay as they are. */
export function withMoreVolumes({ sidecar, filled }: Injected, all: readonly FilledVolume[]): Container {
  if (filledVariable(all) === filledVariable(filled)) return sidecar;
  return {
    ...sidecar,
    env: sidecar.env?.map((each) => (each.name === FILLED ? { ...each, value: filledVariable(all) } : each)),
    volumeMounts: [...(sidecar.volumeMounts ?? []), ...all.slice(filled.length).map(fileMount)],
  };
}

/** The volumes as the sidecar's variable has them. `$` is escaped, since the kubelet replaces $(NAME). */
export function filledVariable(filled: readonly FilledVolume[]): string {
  return JSON.stringify(filled).replaceAll('$', '\\u0024');
}

/** The memory of the sidecar's program, and of its own volume. */
const PROGRAM_MIB = 80;

/** The CPU limit, in millicores. The sidecar needs far less. */
const CPU_LIMIT_MILLICORES = 200;

/** CPU in thousandths, memory in MiB. `limit`: null where the container has none. */
type RequestAndLimit = { readonly request: number; readonly limit: number | null };

/**
 * The sidecar's requests and limits. A pod of the class Guaranteed stays in it. The sidecar has a CPU limit where all other containers have one, since a quota
 * may demand it. `bounds`: what the namespace's LimitRanges demand of a container.
 */
export function resourcesFor(pod: PodManifest, filled: readonly FilledVolume[], files: number, bounds: ContainerBounds): Resources {
  // The pod has resources as a whole. The requests of its containers have to fit into these.
  if (pod.spec.resources !== undefined) return {};
  const memoryLimitMib = PROGRAM_MIB + volumeSizeMib(files) * maxCopiesOfSource(filled);
  const isGuaranteedPod = isGuaranteed(pod);
  const cpu = withinBounds(
    { request: isGuaranteedPod ? CPU_LIMIT_MILLICORES : 5, limit: isGuaranteedPod || hasCpuLimits(pod) ? CPU_LIMIT_MILLICORES : null },
    bounds.cpu,
    CPU_LIMIT_MILLICORES,
  );
  const memory = withinBounds({ request: isGuaranteedPod ? memoryLimitMib : 24, limit: memoryLimitMib }, bounds.memory, memoryLimitMib);
  return {
    requests: { cpu: `${cpu.request}m`, memory: `${memory.request}Mi` },
    limits: { memory: `${memory.limit}Mi`, ...(cpu.limit !== null && { cpu: `${cpu.limit}m` }) },
  };
}

/** Fits a request and a limit into a LimitRange. If that has a maximum or a ratio, a container without a limit gets `defaultLimit`. */
function withinBounds(
  { request, limit }: RequestAndLimit,
  { min = 0, max = Infinity, ratio = Infinity }: Bounds = {},
  defaultLimit: number,
): RequestAndLimit {
  const wanted = limit ?? (max < Infinity || ratio < Infinity ? defaultLimit : null);
  if (wanted === null) return { request: Math.max(request, min), limit: null };
  const highest = Math.min(max, Math.max(min, wanted));
  return { request: Math.min(highest, Math.max(request, min, Math.ceil(highest / ratio))), limit: highest };
}

/** Returns the most volumes that show one source. Each volume has its own copy, which counts as the sidecar's memory. */
function maxCopiesOfSource(filled: readonly FilledVolume[]): number {
  const times = new Map<string, number>();
  let max = 0;
  for (const { sources } of filled)
    for (const { source } of sources) {
      const count = (times.get(source) ?? 0) + 1;
      times.set(source, count);
      max = Math.max(max, count);
    }
  return max;
}

function hasCpuLimits(pod: PodManifest): boolean {
  return allContainers(pod).every(({ resources }) => resources?.limits?.cpu !== undefined);
}

/** Without a request, the limit is the request. */
function isGuaranteed(pod: PodManifest): boolean {
  return allContainers(pod).every(({ resources: { requests = {}, limits = {} } = {} }) =>
    (['cpu', 'memory'] as const).every((what) => limits[what] !== undefined && (requests[what] ?? limits[what]) === limits[what]),
  );
}
