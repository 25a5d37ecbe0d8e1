/** Builds the sidecar's container, and the volumes that the sidecar needs for itself. */

import { VOLUMES_VARIABLE, type FilledVolume, type FoundSidecar } from './filled-volumes.ts';
import {
  allContainers,
  type Container,
  type PodManifest,
  type Resources,
  type User,
  type Mount,
  type Volume,
  type Projection,
  type ShownKeys,
} from '../kube/pod-spec.ts';
import { SIDECAR_CONTAINER, shortHash } from '../kube/pod-marks.ts';
import type { Bounds, ContainerBounds } from '../kube/namespace-limits.ts';
import type { Source } from '../../crds/source.ts';
import { MAX_REVISION_BYTES, type MountedKey } from '../protocol/protocol.ts';
import { FEW_FILES, pathOfSource } from '../sources/content.ts';
import type { SourcePath } from '../../crds/access.ts';
import { signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';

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
  exec: {
    command: ['/usr/bin/node', '--disable-sigusr1', '--jitless', '/app/sidecar.cjs', 'startup'],
  },
  periodSeconds: 1,
  timeoutSeconds: 15,
  failureThreshold: 86_400,
};

/** The sidecar for a pod in which the policy has none. */
export function sidecarFor(input: InjectionInput, filled: readonly FilledVolume[], user: User) {
  const { container: name, pod, options } = input;
  return {
    name,
    image: options.image,
    restartPolicy: 'Always',
    env: [
      { name: 'FLEETRELOAD_OPERATOR', value: options.operator },
      { name: 'FLEETRELOAD_HEALTH_PORT', value: 'none' },
      { name: VOLUMES_VARIABLE, value: filledVariable(filled) },
      // The operator knows several sidecars of one pod by this name.
      ...(name === SIDECAR_CONTAINER ? [] : [{ name: 'FLEETRELOAD_CONTAINER', value: name }]),
    ],
    // Without files to start on, the sidecar waits: a restart would not help.
    startupProbe: STARTUP_PROBE,
    resources: resourcesFor(pod, filled, input.files, input.bounds),
    securityContext: {
      ...user,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      // As root, the sidecar needs the capability KILL to signal the app.
      capabilities: {
        drop: ['ALL'],
        ...(signalTarget(input.handle) !== null && user.runAsUser === 0 && { add: ['KILL'] }),
      },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: [...filled.map(fileMount), ...ownMounts(input)],
  };
}

/** Lets a sidecar that is there fill more volumes. All its other fields stay as they are. */
export function withMoreVolumes(
  { sidecar, filled }: Extract<FoundSidecar, { kind: 'injected' }>,
  all: readonly FilledVolume[],
): Container {
  if (filledVariable(all) === filledVariable(filled)) return sidecar;
  return {
    ...sidecar,
    env: sidecar.env?.map((each) =>
      each.name === VOLUMES_VARIABLE ? { ...each, value: filledVariable(all) } : each,
    ),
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

/** The requests in a pod that is not Guaranteed. */
const CPU_REQUEST_MILLICORES = 5;
const MEMORY_REQUEST_MIB = 24;

/** CPU in thousandths, memory in MiB. `limit`: null where the container has none. */
type RequestAndLimit = { readonly request: number; readonly limit: number | null };

/**
 * The sidecar's requests and limits. A pod of the class Guaranteed stays in it. The sidecar has a CPU limit where all other containers have one, since a quota
 * may demand it. `bounds`: what the namespace's LimitRanges demand of a container.
 */
export function resourcesFor(
  pod: PodManifest,
  filled: readonly FilledVolume[],
  files: number,
  bounds: ContainerBounds,
): Resources {
  // The pod has resources as a whole. The requests of its containers have to fit into these.
  if (pod.spec.resources !== undefined) return {};
  const memoryLimitMib = PROGRAM_MIB + volumeSizeMib(files) * maxCopiesOfSource(filled);
  const isGuaranteedPod = isGuaranteed(pod);
  const cpu = withinBounds(
    {
      request: isGuaranteedPod ? CPU_LIMIT_MILLICORES : CPU_REQUEST_MILLICORES,
      limit: isGuaranteedPod || hasCpuLimits(pod) ? CPU_LIMIT_MILLICORES : null,
    },
    bounds.cpu,
    CPU_LIMIT_MILLICORES,
  );
  const memory = withinBounds(
    { request: isGuaranteedPod ? memoryLimitMib : MEMORY_REQUEST_MIB, limit: memoryLimitMib },
    bounds.memory,
    memoryLimitMib,
  );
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
  const requiresLimit = max < Infinity || ratio < Infinity;
  const wanted = limit ?? (requiresLimit ? defaultLimit : null);
  if (wanted === null) return { request: Math.max(request, min), limit: null };
  const highest = Math.min(max, Math.max(min, wanted));
  return {
    request: Math.min(highest, Math.max(request, min, Math.ceil(highest / ratio))),
    limit: highest,
  };
}

/** Returns the most volumes that show one source. Each volume has its own copy, which counts as the sidecar's memory. */
function maxCopiesOfSource(filled: readonly FilledVolume[]): number {
  const shown = filled.flatMap(({ sources }) => sources);
  const bySource = Map.groupBy(shown, ({ source }) => source);
  return bySource.values().reduce((max, { length }) => Math.max(max, length), 0);
}

function hasCpuLimits(pod: PodManifest): boolean {
  return allContainers(pod).every(({ resources }) => resources?.limits?.cpu !== undefined);
}

/** Without a request, the limit is the request. */
function isGuaranteed(pod: PodManifest): boolean {
  return allContainers(pod).every(({ resources: { requests = {}, limits = {} } = {} }) =>
    (['cpu', 'memory'] as const).every(
      (what) => limits[what] !== undefined && (requests[what] ?? limits[what]) === limits[what],
    ),
  );
}

/** Replaces a volume's ConfigMap or Secret by memory, which the sidecar fills. The kubelet keeps a Secret's files in memory, too. */
export function inMemory({ name }: Volume, files: number): Volume {
  return { name, emptyDir: { medium: 'Memory', sizeLimit: `${volumeSizeMib(files)}Mi` } };
}

/** A pod, and the settings of the sidecar that it gets for one policy. */
export type InjectionInput = {
  readonly pod: PodManifest;
  readonly options: InjectOptions;
  readonly handle: ReloadPolicySpec['handle'];
  /** The name of the sidecar's container. */
  readonly container: string;
  /** The container that already has this name, if there is one. */
  readonly found: FoundSidecar;
  readonly sources: readonly Source[];
  /** How many files the largest revision in use has, as far as it is known. */
  readonly files: number;
  /** What the namespace's LimitRanges demand of a container, as the policy's status says it. */
  readonly bounds: ContainerBounds;
  /** The object that the pod starts on in place of the source. */
  readonly startsOn: (source: Source) => string;
  /** Keys of logins and certificates with which the sidecar asks the app. */
  readonly logins: readonly MountedKey[];
  /** A volume of the app that the sidecar writes models to; null where there is none. */
  readonly writes: string | null;
};

/** The volumes that the pod gets for the sidecar itself, each with the sidecar's mount. */
export function ownVolumes({
  container,
  sources,
  files,
  startsOn,
  logins,
}: InjectionInput): readonly OwnVolume[] {
  const bootstrap = sources.map((source) => {
    const volume = bootstrapVolume(
      bootstrapVolumeName(source, sources, container),
      source,
      startsOn(source),
    );
    return readOnlyAt(`/fleet/bootstrap/${pathOfSource(source)}`, volume);
  });
  // This volume has the sidecar's journal: its state across restarts. That has digests of Secrets, so it must not be on a disk.
  const state = {
    name: ownVolumeName(container, 'state'),
    emptyDir: { medium: 'Memory', sizeLimit: `${journalSizeMib(files)}Mi` },
  };
  return [
    ...bootstrap,
    { volume: state, mount: { name: state.name, mountPath: '/fleet/state' } },
    // All sidecars of a pod share the volumes of the token and the CA.
    readOnlyAt('/fleet/token', {
      name: 'fleet-token',
      projected: { sources: [{ serviceAccountToken: OPERATOR_TOKEN }] },
    }),
    readOnlyAt('/fleet/ca', {
      name: 'fleet-ca',
      configMap: { name: 'fleetreload-ca', optional: true },
    }),
    ...(logins.length === 0
      ? []
      : [readOnlyAt('/fleet/logins', loginVolume(ownVolumeName(container, 'logins'), logins))]),
  ];
}

type OwnVolume = { readonly volume: Volume; readonly mount: Mount };

function readOnlyAt(mountPath: string, volume: Volume): OwnVolume {
  return { volume, mount: { name: volume.name, mountPath, readOnly: true } };
}

function ownMounts(input: InjectionInput): readonly Mount[] {
  const { pod, writes } = input;
  return [
    ...ownVolumes(input).map(({ mount }) => mount),
    ...(writes === null ? [] : [{ name: writes, mountPath: '/fleet/models' }]),
    // The API server would mount a token for its API at this path, which the sidecar does not need. Our mount prevents that.
    ...(pod.spec.automountServiceAccountToken === false
      ? []
      : [{ name: 'fleet-token', mountPath: API_TOKEN_PATH, readOnly: true }]),
  ];
}

function fileMount({ name }: FilledVolume): Mount {
  return { name, mountPath: `${VOLUMES_FOLDER}${name}` };
}

/** The sidecar's folder with a mount for each volume that it fills. In a sidecar that was written by hand, there is one for each source. */
export const VOLUMES_FOLDER = '/fleet/volumes/';

const OPERATOR_TOKEN = { audience: 'fleetreload.dev', expirationSeconds: 3600, path: 'token' };

/** A volume with the needed keys only. It is optional: a missing login refuses a reload, but must not keep a pod from its start. */
function loginVolume(name: string, keys: readonly MountedKey[]): Volume {
  const sources = keys.map(({ source, key }) =>
    projectionOf(source, { optional: true, items: [{ key, path: `${source}/${key}` }] }),
  );
  return { name, projected: { sources } };
}

/** The part of a projected volume that shows these keys of a source. */
export function projectionOf(source: SourcePath, keys: ShownKeys): Projection {
  const [kind, name = ''] = source.split('/');
  return kind === 'secrets' ? { secret: { name, ...keys } } : { configMap: { name, ...keys } };
}

const API_TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';

/** A volume with the last stable revision, on which a pod starts when the operator does not answer. Before the first stable revision it is empty. */
export function bootstrapVolume(name: string, source: Source, stable: string): Volume {
  return source.kind === 'Secret'
    ? { name, secret: { secretName: stable, optional: true } }
    : { name, configMap: { name: stable, optional: true } };
}

/** A volume's name, such as `fleet-state`. It has a digest where the pod has several sidecars. */
function ownVolumeName(container: string, use: 'state' | 'logins'): string {
  return container === SIDECAR_CONTAINER
    ? `fleet-${use}`
    : `fleet-${shortHash(container, 8)}-${use}`;
}

/** A volume's name, such as `web-config-stable`. It has a digest where that is not a valid name, or where two sources or sidecars would have the same. */
function bootstrapVolumeName(
  source: Source,
  sources: readonly Source[],
  container: string,
): string {
  const plain = `${source.name}-stable`;
  const isOnlySidecar = container === SIDECAR_CONTAINER;
  const isNameAmbiguous = sources.some(
    ({ kind, name }) => name === source.name && kind !== source.kind,
  );
  const isValidName = plain.length <= 63 && !plain.includes('.');
  if (isOnlySidecar && isValidName && !isNameAmbiguous) return plain;
  const digest = shortHash(
    isOnlySidecar ? pathOfSource(source) : `${container}/${pathOfSource(source)}`,
    8,
  );
  return `${source.name.replaceAll('.', '-').slice(0, 40)}-${digest}-stable`;
}

/** A filled volume has up to five revisions: the present one, the last one, the next one, and two that the app sees. */
const REVISIONS_PER_VOLUME = 5;
/** The size of one more revision is added, because files take whole pages. */
const BASE_SIZE_MIB = ((REVISIONS_PER_VOLUME + 1) * MAX_REVISION_BYTES) / 2 ** 20;
const PAGE_BYTES = 4096;

/** Returns the size of a filled volume. `files` is the file count of the largest revision in use. Each file takes at least a page. */
function volumeSizeMib(files: number): number {
  return BASE_SIZE_MIB + extraMib(files, REVISIONS_PER_VOLUME * PAGE_BYTES);
}

/** The MiB of the sidecar's own volume. It has the journal, and the next journal while that is written. Each names the files of three revisions. */
function journalSizeMib(files: number): number {
  return 8 + extraMib(files, 2 * 3 * LONGEST_ENTRY_BYTES);
}

/** The longest entry of a file in the journal. */
const LONGEST_ENTRY_BYTES = 700;

/** Up to FEW_FILES files fit into the base size, and need no extra room. */
function extraMib(files: number, bytesPerFile: number): number {
  return files > FEW_FILES ? Math.ceil((files * bytesPerFile) / 2 ** 20) : 0;
}
