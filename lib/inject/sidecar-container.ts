/** Builds the sidecar's container, and the volumes that the sidecar needs for itself. */

import type { SourcePath } from '../../crds/access.ts';
import { signalTarget } from '../../crds/handles/handle.ts';
import type { Command } from '../../crds/handles/handle-kind.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Source } from '../../crds/source.ts';
import type { MountedKey } from '../protocol/protocol.ts';
import { pathOfSource } from '../sources/content.ts';
import type { ContainerBounds, Resource } from '../workloads/namespace-limits.ts';
import {
  COMMANDS_FOLDER,
  digestCommand,
  SIDECAR_CONTAINER,
  shortHash,
  VOLUMES_FOLDER,
} from '../workloads/pod-marks.ts';
import type {
  Container,
  Mount,
  PodManifest,
  Projection,
  ShownKeys,
  User,
  Volume,
} from '../workloads/pod-spec.ts';
import { chooseConfinement } from './confinement.ts';
import { type FilledVolume, type FoundSidecar, VOLUMES_VARIABLE } from './filled-volumes.ts';
import { journalSizeMib, resourcesFor, volumeSizeMib } from './sidecar-resources.ts';

export type InjectOptions = {
  /** The sidecar's image. */
  readonly image: string;
  /** The names of the Secrets for pulling that image. */
  readonly pullSecrets?: readonly string[];
  /** HOST:PORT of the operator's stream Service. */
  readonly operator: string;
  /** The resources by whose utilisation an autoscaler scales the pod's workload. */
  readonly scaled?: readonly Resource[];
};

/**
 * The command waits up to 10 s until the app may start, and prints what it waits for.
 * An HTTP probe would need a port. That port would be open to other pods, and may be taken on the
 * host's network. A postStart hook is faster, but a restarted kubelet forgets it and starts the
 * app: see decision 0017. The command has no V8 flags. With `--jitless`, Node cannot use the
 * compiled code of its own modules.
 */
const STARTUP_PROBE = {
  exec: {
    command: ['/usr/bin/node', '--disable-sigusr1', '/app/sidecar.cjs', 'startup'],
  },
  periodSeconds: 1,
  timeoutSeconds: 15,
  failureThreshold: 86_400,
};

/**
 * Builds a new sidecar container. `filled` are the app's volumes that it writes config files to.
 */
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
      // The operator uses this name to tell the sidecars of one pod apart.
      ...(name === SIDECAR_CONTAINER ? [] : [{ name: 'FLEETRELOAD_CONTAINER', value: name }]),
    ],
    // The probe allows at least a day: restarting a sidecar that is waiting for files is no help.
    startupProbe: STARTUP_PROBE,
    resources: resourcesFor(pod, filled, input.files, input.bounds, options.scaled),
    securityContext: {
      ...user,
      ...chooseConfinement(input, new Set(filled.map((volume) => volume.name))),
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

/**
 * The pod's own pull Secrets stay first. They include those of its ServiceAccount, which are added
 * before any webhook runs.
 */
export function addPullSecrets({ pod, options: { pullSecrets = [] } }: InjectionInput) {
  const own = pod.spec.imagePullSecrets ?? [];
  const missing = pullSecrets.filter((name) => !own.some((it) => it.name === name));
  if (missing.length === 0) return {};
  return { imagePullSecrets: [...own, ...missing.map((name) => ({ name }))] };
}

/** Adds volumes to an existing sidecar. `all` must begin with the volumes that it already fills. */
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

/** The value of VOLUMES_VARIABLE. `$` is escaped, because the kubelet expands $(NAME). */
export function filledVariable(filled: readonly FilledVolume[]): string {
  return JSON.stringify(filled).replaceAll('$', '\\u0024');
}

/**
 * Replaces a volume's ConfigMap or Secret by memory, which the sidecar fills. The kubelet keeps a
 * Secret's files in memory, too.
 */
export function inMemory({ name }: Volume, files: number): Volume {
  return memoryVolume(name, volumeSizeMib(files));
}

function memoryVolume(name: string, sizeMib: number): Volume {
  return { name, emptyDir: { medium: 'Memory', sizeLimit: `${sizeMib}Mi` } };
}

/** A pod, and the settings of the sidecar that it gets for one policy. */
export type InjectionInput = {
  readonly pod: PodManifest;
  readonly options: InjectOptions;
  readonly handle: ReloadPolicySpec['handle'];
  readonly commands: readonly Command[];
  /** The name of the sidecar's container. */
  readonly container: string;
  /** The container that already has this name, if there is one. */
  readonly found: FoundSidecar;
  readonly sources: readonly Source[];
  /** How many files the largest revision in use has, as far as it is known. */
  readonly files: number;
  /** What the namespace's LimitRanges demand of a container, as the policy's status says it. */
  readonly bounds: ContainerBounds;
  /** Names the copy of a source that provides the first files, such as `web-config-stable`. */
  readonly nameBootstrapCopy: (source: Source) => string;
  /** The keys of the credentials and certificates that the sidecar needs to call the app. */
  readonly logins: readonly MountedKey[];
  /** A volume of the app that the sidecar writes models to; null where there is none. */
  readonly writes: string | null;
};

/** The volumes that the pod gets for the sidecar itself, each with the sidecar's mount. */
export function ownVolumes(input: InjectionInput): readonly OwnVolume[] {
  const { container, sources, files, nameBootstrapCopy, logins, commands } = input;
  const bootstrap = sources.map((source) => {
    const name = bootstrapVolumeName(source, sources, container);
    const volume = bootstrapVolume(name, source, nameBootstrapCopy(source));
    return readOnlyAt(`/fleet/bootstrap/${pathOfSource(source)}`, volume);
  });
  // This volume has the sidecar's journal: its state across restarts. That has digests of Secrets,
  // so it must not be on a disk.
  const state = memoryVolume(ownVolumeName(container, 'state'), journalSizeMib(files));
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
    ...commands.map((command) => commandVolume(container, command)),
  ];
}

/** The output of a command may have Secrets, so it must not be on a disk. */
function commandVolume(container: string, command: Command): OwnVolume {
  const volume = memoryVolume(commandVolumeName(container, command), 1);
  const suffix = command.field === undefined ? '' : `-${digestCommand(command)}`;
  // A pipe can be written in a read-only mount.
  return readOnlyAt(`${COMMANDS_FOLDER}${suffix}`, volume);
}

export function commandVolumeName(container: string, command: Command): string {
  return ownVolumeName(container, `command-${digestCommand(command)}`);
}

type OwnVolume = { readonly volume: Volume; readonly mount: Mount };

export function readOnlyAt(mountPath: string, volume: Volume): OwnVolume {
  return { volume, mount: { name: volume.name, mountPath, readOnly: true } };
}

function ownMounts(input: InjectionInput): readonly Mount[] {
  const { pod, writes } = input;
  return [
    ...ownVolumes(input).map(({ mount }) => mount),
    ...(writes === null ? [] : [{ name: writes, mountPath: '/fleet/models' }]),
    // The API server would mount a token for its API at this path, which the sidecar does not need.
    // Our mount prevents that.
    ...(pod.spec.automountServiceAccountToken === false
      ? []
      : [{ name: 'fleet-token', mountPath: API_TOKEN_PATH, readOnly: true }]),
  ];
}

function fileMount({ name }: FilledVolume): Mount {
  return { name, mountPath: `${VOLUMES_FOLDER}${name}` };
}

const OPERATOR_TOKEN = { audience: 'fleetreload.dev', expirationSeconds: 3600, path: 'token' };

/**
 * Projects only the needed keys. They are optional: a missing credential should fail a reload, but
 * must not keep the pod from starting.
 */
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

/**
 * A volume with the last stable revision, on which a pod starts when the operator does not answer.
 * Before the first stable revision it is empty.
 */
export function bootstrapVolume(name: string, source: Source, stable: string): Volume {
  return source.kind === 'Secret'
    ? { name, secret: { secretName: stable, optional: true } }
    : { name, configMap: { name: stable, optional: true } };
}

/** A volume's name, such as `fleet-state`. It has a digest where the pod has several sidecars. */
function ownVolumeName(container: string, use: string): string {
  return container === SIDECAR_CONTAINER
    ? `fleet-${use}`
    : `fleet-${shortHash(container, 8)}-${use}`;
}

/**
 * A volume's name, such as `web-config-stable`. It has a digest where that is not a valid name, or
 * where two sources or sidecars would have the same.
 */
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
  const path = pathOfSource(source);
  const digest = shortHash(isOnlySidecar ? path : `${container}/${path}`, 8);
  return `${source.name.replaceAll('.', '-').slice(0, 40)}-${digest}-stable`;
}
