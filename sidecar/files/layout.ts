/**
 * Computes where the files of a revision belong in the pod's volumes, by the kubelet's rules. It
 * does no I/O. A source is a ConfigMap or a Secret, such as `configmaps/web`.
 */

import type { FilledVolume } from '../../lib/inject/filled-volumes.ts';
import type { FileEntry, Handle, SourcePath } from '../../lib/protocol/protocol.ts';

/** A volume of the app that the sidecar fills. Its folder is `/fleet/volumes/<name>`. */
export type Volume = Omit<FilledVolume, 'sources'> & { readonly sources: readonly VolumeSource[] };

/** A source of a volume, and the keys of it that the volume shows. */
export type VolumeSource = {
  readonly source: SourcePath;
  readonly optional: boolean;
  /** Null: each file keeps its own mode. */
  readonly mode: number | null;
  /** Null: the volume shows every key under its own name. */
  readonly items: readonly Item[] | null;
};

export type Item = { readonly key: string; readonly path: string; readonly mode: number | null };

/**
 * The location of a file in a volume. `path` is relative to the volume, such as
 * `sites/default.conf`.
 */
export type FileLocation = {
  readonly volume: string;
  readonly path: string;
  readonly mode: number;
  readonly file: FileEntry;
};

/** A file's name in messages and in the ledger, such as `configmaps/web/app.conf`. */
export function nameOf({ source, key }: Pick<FileEntry, 'source' | 'key'>): string {
  return `${source}/${key}`;
}

/**
 * Whether the user added the sidecar to the pod's manifest by hand. Then each volume is named after
 * its only source, such as `configmaps/web`. If the webhook injected the sidecar, the volumes have
 * their names from the pod's spec, which cannot contain a slash.
 */
export function isByHand({ name }: Volume): boolean {
  return name.includes('/');
}

/**
 * Lists all locations of these files. If two sources of a volume have the same path, the later one
 * wins, as with the kubelet.
 */
export function locateFiles(
  volumes: readonly Volume[],
  files: readonly FileEntry[],
): FileLocation[] {
  const bySource = Map.groupBy(files, ({ source }) => source);
  return volumes.flatMap(({ name, sources }) => {
    const locations = sources.flatMap((it) => locateSourceFiles(it, bySource.get(it.source) ?? []));
    const lastByPath = new Map(locations.map((it) => [it.path, { volume: name, ...it }]));
    return [...lastByPath.values()];
  });
}

function locateSourceFiles(
  { mode, items }: VolumeSource,
  files: readonly FileEntry[],
): Omit<FileLocation, 'volume'>[] {
  if (items === null)
    return files.map((file) => ({ path: file.key, mode: mode ?? file.mode, file }));
  const byKey = new Map(files.map((file) => [file.key, file]));
  return items.flatMap((item) => {
    const file = byKey.get(item.key);
    return file === undefined
      ? []
      : [{ path: item.path, mode: item.mode ?? mode ?? file.mode, file }];
  });
}

/**
 * Returns the first segment of each path, such as `sites` for `sites/default.conf`. A volume's
 * folder has a symlink for each of these names.
 */
export function topLevelNames(paths: readonly string[]): Set<string> {
  return new Set(paths.map((path) => path.split('/', 1)[0] ?? path));
}

/** Lists the folders on these paths, parents first: `a`, `a/b`. */
export function parentFolders(locations: readonly FileLocation[]): string[] {
  const folders = locations.flatMap(({ path }) => {
    const names = path.split('/').slice(0, -1);
    return names.map((_, i) => names.slice(0, i + 1).join('/'));
  });
  return [...new Set(folders)];
}

/** A pod cannot start while a required source is missing. */
export function isRequired(volumes: readonly Volume[], source: SourcePath): boolean {
  return volumes.some(({ sources }) =>
    sources.some((volumeSource) => volumeSource.source === source && !volumeSource.optional),
  );
}

/** Uses the kubelet's words: `configmap "web" not found`. */
export function describeMissingSource(source: SourcePath): string {
  return `${describeSource(source)} not found`;
}

/**
 * Uses the kubelet's words, with the object's name:
 * `configmap "web" references non-existent config key: a.conf`.
 */
function describeMissingKey(source: SourcePath, key: string): string {
  return `${describeSource(source)} references non-existent ${source.startsWith('secrets/') ? 'secret' : 'config'} key: ${key}`;
}

function describeSource(source: SourcePath): string {
  const [kind, name] = source.split('/');
  return `${kind === 'secrets' ? 'secret' : 'configmap'} "${name}"`;
}

/** A revision's files and sources. `handle` is needed to check its `verify`. */
export type RevisionFiles = {
  readonly files: readonly FileEntry[];
  readonly sources: readonly SourcePath[];
  readonly handle?: Handle;
};

/**
 * Explains why the pod's volumes cannot hold these files, or returns null. `changingVolumes` are
 * the volumes that will change.
 */
export function findMismatch(
  volumes: readonly Volume[],
  changingVolumes: readonly Volume[],
  wanted: RevisionFiles,
): string | null {
  const locations = locateFiles(volumes, wanted.files);
  return (
    findInvalidFile(volumes, wanted) ??
    findMissing(changingVolumes, wanted) ??
    findPathConflict(locations) ??
    findUnmountedVerifyKey(locations, wanted)
  );
}

function findInvalidFile(
  volumes: readonly Volume[],
  { files, sources }: RevisionFiles,
): string | null {
  const seen = new Set<string>();
  for (const { source, key } of files) {
    const keyError = findKeyError(key);
    if (keyError !== null) return `${source}: ${keyError}`;
    if (!sources.includes(source)) return `${source} has files, but is not among the sources`;
    // In a manifest written by hand, a source without a folder is a mistake. An injected pod may
    // leave a source out.
    if (volumes.every(isByHand) && !volumes.some(({ name }) => name === source))
      return `${source} has no folder in this pod: mount a volume at volumes/${source} in the sidecar, and with subPath files in the app`;
    if (seen.has(`${source}/${key}`)) return `${source}: key ${JSON.stringify(key)} appears twice`;
    seen.add(`${source}/${key}`);
  }
  return null;
}

function findMissing(volumes: readonly Volume[], { files, sources }: RevisionFiles): string | null {
  const keys = new Set(files.map(nameOf));
  for (const volume of volumes.filter((each) => !isByHand(each))) {
    const prefix = `volume ${JSON.stringify(volume.name)}:`;
    for (const { source, items } of volume.sources.filter(({ optional }) => !optional)) {
      if (!sources.includes(source))
        return `${prefix} ${describeMissingSource(source)} among the sources of the policy`;
      const missing = items?.find(({ key }) => !keys.has(`${source}/${key}`));
      if (missing !== undefined) return `${prefix} ${describeMissingKey(source, missing.key)}`;
    }
  }
  return null;
}

/** One path cannot be a file and a folder. */
function findPathConflict(locations: readonly FileLocation[]): string | null {
  const folders = new Set(
    locations.flatMap((location) =>
      parentFolders([location]).map((folder) => `${location.volume}/${folder}`),
    ),
  );
  const conflict = locations.find(({ volume, path }) => folders.has(`${volume}/${path}`));
  return conflict === undefined
    ? null
    : `volume ${JSON.stringify(conflict.volume)}: ${JSON.stringify(conflict.path)} is a file, and a folder of another one`;
}

/**
 * `verify` may expect the app to answer with the value of a key. The app cannot do that if no
 * volume has the key.
 */
function findUnmountedVerifyKey(
  locations: readonly FileLocation[],
  { files, handle }: RevisionFiles,
): string | null {
  const verify = handle?.verify;
  if (verify?.kind !== 'http' || verify.equals === 'Revision' || verify.equals === null)
    return null;
  const { source, key } = verify.equals;
  const isVerifyKey = (file: FileEntry) => file.source === source && file.key === key;
  if (!files.some(isVerifyKey) || locations.some(({ file }) => isVerifyKey(file))) return null;
  return `verify compares with ${source}/${key}, which no volume of this pod shows: name the key in a volume's items`;
}

/** Checks a key by the kubelet's rules for file names. Returns an error message, or null. */
export function findKeyError(key: string): string | null {
  const quoted = JSON.stringify(key.slice(0, 80));
  if (key.length === 0 || key.length > 253) return `key ${quoted} must have 1 to 253 characters`;
  if (!/^[-._a-zA-Z0-9]+$/.test(key))
    return `key ${quoted} must consist of letters, digits, '-', '_' and '.'`;
  if (key === '.' || key.startsWith('..'))
    return `key ${quoted} must not be '.' or begin with '..'`;
  return null;
}
