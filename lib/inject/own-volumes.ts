/** The volumes and mounts that the sidecar needs for itself, and the sizes of the in-memory volumes. */

import { createHash } from 'node:crypto';
import type { Source } from '../../crds/source.ts';
import { MAX_REVISION_BYTES, type MountedKey } from '../protocol/protocol.ts';
import type { ContainerBounds } from '../kube/namespace-limits.ts';
import { SIDECAR_CONTAINER } from '../kube/pod-marks.ts';
import type { FilledVolume } from './filled-volumes.ts';
import { FEW_FILES, pathOfSource } from '../sources/content.ts';
import type { Mount, PodManifest, Volume } from './pod-spec.ts';

/** Replaces a volume's ConfigMap or Secret by memory, which the sidecar fills. The kubelet keeps a Secret's files in memory, too. */
export function inMemory({ name }: Volume, files: number): Volume {
  return { name, emptyDir: { medium: 'Memory', sizeLimit: `${volumeSizeMib(files)}Mi` } };
}

/** The object that the pod starts on in place of the source. */
export type StartsOn = (source: Source) => string;

/** The settings that differ between the sidecars of one pod. */
export type SidecarConfig = {
  /** The container's name. */
  readonly container: string;
  readonly sources: readonly Source[];
  /** How many files the largest revision in use has, as far as it is known. */
  readonly files: number;
  /** What the namespace's LimitRanges demand of a container, as the policy's status says it. */
  readonly bounds: ContainerBounds;
  readonly startsOn: StartsOn;
  /** Keys of logins and certificates with which the sidecar asks the app. */
  readonly logins: readonly MountedKey[];
  /** A volume of the app that the sidecar writes models to; null where there is none. */
  readonly writes: string | null;
};

/** The volumes that the pod gets for the sidecar itself. */
export function ownVolumes({ container, sources, files, startsOn, logins }: SidecarConfig): readonly Volume[] {
  return [
    ...sources.map((source) => bootstrapVolume(bootstrapVolumeName(source, sources, container), source, startsOn(source))),
    // This volume has the sidecar's journal: its state across restarts. That has digests of Secrets, so it must not be on a disk.
    { name: ownVolumeName(container, 'state'), emptyDir: { medium: 'Memory', sizeLimit: `${journalSizeMib(files)}Mi` } },
    ...SHARED_VOLUMES,
    ...(logins.length === 0 ? [] : [loginVolume(ownVolumeName(container, 'logins'), logins)]),
  ];
}

export function ownMounts(
  { spec }: PodManifest,
  filled: readonly FilledVolume[],
  { container, sources, logins, writes }: SidecarConfig,
): readonly Mount[] {
  return [
    ...filled.map(fileMount),
    ...sources.map((source) => ({
      name: bootstrapVolumeName(source, sources, container),
      mountPath: `/fleet/bootstrap/${pathOfSource(source)}`,
      readOnly: true,
    })),
    { name: ownVolumeName(container, 'state'), mountPath: '/fleet/state' },
    ...SHARED_MOUNTS,
    ...(logins.length === 0 ? [] : [{ name: ownVolumeName(container, 'logins'), mountPath: '/fleet/logins', readOnly: true }]),
    ...(writes === null ? [] : [{ name: writes, mountPath: '/fleet/models' }]),
    // The API server would mount a token for its API at this path, which the sidecar does not need. Our mount prevents that.
    ...(spec.automountServiceAccountToken === false ? [] : [{ name: 'fleet-token', mountPath: API_TOKEN_PATH, readOnly: true }]),
  ];
}

export function fileMount({ name }: FilledVolume): Mount {
  return { name, mountPath: `${VOLUMES}${name}` };
}

/** The sidecar's folder with a mount for each volume that it fills. In a sidecar that was written by hand, there is one for each source. */
export const VOLUMES = '/fleet/volumes/';

/** All sidecars of a pod share these volumes. */
const SHARED_VOLUMES: readonly Volume[] = [
  {
    name: 'fleet-token',
    projected: { sources: [{ serviceAccountToken: { audience: 'fleetreload.dev', expirationSeconds: 3600, path: 'token' } }] },
  },
  { name: 'fleet-ca', configMap: { name: 'fleetreload-ca', optional: true } },
];

/** A volume with the needed keys only. It is optional: a missing login refuses a reload, but must not keep a pod from its start. */
function loginVolume(name: string, keys: readonly MountedKey[]): Volume {
  const sources = keys.map(({ source, key }) => {
    const [kind, object = ''] = source.split('/');
    const shown = { name: object, optional: true, items: [{ key, path: `${source}/${key}` }] };
    return kind === 'secrets' ? { secret: shown } : { configMap: shown };
  });
  return { name, projected: { sources } };
}

const API_TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';

const SHARED_MOUNTS: readonly Mount[] = [
  { name: 'fleet-token', mountPath: '/fleet/token', readOnly: true },
  { name: 'fleet-ca', mountPath: '/fleet/ca', readOnly: true },
];

/** A volume with the last stable revision, on which a pod starts when the operator does not answer. Before the first stable revision it is empty. */
function bootstrapVolume(name: string, source: Source, stable: string): Volume {
  return source.kind === 'Secret'
    ? { name, secret: { secretName: stable, optional: true } }
    : { name, configMap: { name: stable, optional: true } };
}

/** A volume's name, such as `fleet-state`. It has a digest where the pod has several sidecars. */
function ownVolumeName(container: string, use: 'state' | 'logins'): string {
  return container === SIDECAR_CONTAINER ? `fleet-${use}` : `fleet-${digestOf(container)}-${use}`;
}

/** A volume's name, such as `web-config-stable`. It has a digest where that is no valid name, or where two sources or sidecars would have the same. */
function bootstrapVolumeName(source: Source, sources: readonly Source[], container: string): string {
  const plain = `${source.name}-stable`;
  const isOnlySidecar = container === SIDECAR_CONTAINER;
  const isNameAmbiguous = sources.some(({ kind, name }) => name === source.name && kind !== source.kind);
  if (isOnlySidecar && !isNameAmbiguous && plain.length <= 63 && !plain.includes('.')) return plain;
  const digest = digestOf(isOnlySidecar ? pathOfSource(source) : `${container}/${pathOfSource(source)}`);
  return `${source.name.replaceAll('.', '-').slice(0, 40)}-${digest}-stable`;
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}

/** A filled volume has up to five revisions: the present one, the last one, the next one, and two that the app sees. */
const REVISIONS_PER_VOLUME = 5;
/** The size of one more revision is added, because files take whole pages. */
const BASE_SIZE_MIB = ((REVISIONS_PER_VOLUME + 1) * MAX_REVISION_BYTES) / 2 ** 20;
const PAGE_BYTES = 4096;

/** Returns the size of a filled volume. `files` is the file count of the largest revision in use. Each file takes at least a page. */
export function volumeSizeMib(files: number): number {
  return BASE_SIZE_MIB + mibOf(REVISIONS_PER_VOLUME * countIfMany(files) * PAGE_BYTES);
}

/** The MiB of the sidecar's own volume. It has the journal, and the next journal while that is written. Each names the files of three revisions. */
function journalSizeMib(files: number): number {
  return 8 + mibOf(countIfMany(files) * 2 * 3 * LONGEST_ENTRY_BYTES);
}

/** The longest entry of a file in the journal. */
const LONGEST_ENTRY_BYTES = 700;

/** Up to FEW_FILES files fit into the base size, and need no extra room. */
function countIfMany(files: number): number {
  return files > FEW_FILES ? files : 0;
}

function mibOf(bytes: number): number {
  return Math.ceil(bytes / 2 ** 20);
}
