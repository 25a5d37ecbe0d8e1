/**
 * Reads sources that the kubelet mounts into the sidecar: their stable copies, or the live sources.
 * The files of `configmaps/web` are in the folder of that name below a root.
 */

import fs from 'node:fs';
import path from 'node:path';
import {
  contentOf,
  digestSource,
  type FileEntry,
  type SourcePath,
} from '../../lib/protocol/protocol.ts';
import type { DiskRevision } from '../state/journal.ts';
import { digestOf, eachPiece, nullIfFails, openFolder, sizeOf } from './folder.ts';
import { findKeyError } from './layout.ts';
import { listMountedSources } from './read-volumes.ts';
import { discard, receive, stage } from './staging.ts';
import { swap } from './swap.ts';
import { type Folders, listSources } from './volume-folders.ts';

/** One version of a source, in the folder `at`. */
export type Mount = {
  readonly source: SourcePath;
  readonly at: string;
  readonly files: readonly FileEntry[];
};

/** By source: the `digestSource` of its files. */
export type Digests = ReadonlyMap<SourcePath, string>;

/** Null if the source has no files. The mount is optional, so a missing source looks the same. */
export function readMount(root: string, source: SourcePath): Mount | null {
  const at = findVersion(root, source);
  const keys = fs.existsSync(at) ? fs.readdirSync(at).filter((it) => !findKeyError(it)) : [];
  if (keys.length === 0) return null;
  using folder = openFolder(at);
  const files = keys.map((key) => ({
    source,
    key,
    sha256: digestOf(folder, key),
    bytes: sizeOf(folder, key),
    mode: 0o644,
  }));
  return { source, at, files };
}

/** The kubelet points the link `..data` at a new folder for each update. */
function findVersion(root: string, source: SourcePath): string {
  const data = path.join(root, source, '..data');
  return fs.existsSync(data) ? fs.realpathSync(data) : path.join(root, source);
}

/** Returns a function that digests the sources below `root`. It reads each version once. */
export function createDigestReader(root: string): () => Digests {
  const lastRead = new Map<SourcePath, { readonly at: string; readonly digest: string }>();
  const read = (source: SourcePath): string | null => {
    const last = lastRead.get(source);
    if (last?.at === findVersion(root, source)) return last.digest;
    const mount = readMount(root, source);
    if (mount === null) return null;
    const digest = digestSource(mount.files);
    lastRead.set(source, { at: mount.at, digest });
    return digest;
  };
  return () =>
    new Map(
      listMountedSources(root).flatMap((source) => {
        // The kubelet may delete a version while it is read. The next call finds the new one.
        const digest = nullIfFails(() => read(source));
        return digest === null ? [] : [[source, digest]];
      }),
    );
}

/** Puts the files of `mounts` in place. Each other source keeps the files that it has in `base`. */
export function swapToMounts(
  folders: Folders,
  sources: readonly SourcePath[],
  mounts: readonly Mount[],
  base: DiskRevision | null,
  now: Date,
  show: (onDisk: DiskRevision) => void = (onDisk) => swap(folders, onDisk),
): DiskRevision {
  using openFolders = new DisposableStack();
  const folderOf = new Map(mounts.map((it) => [it.source, openFolders.use(openFolder(it.at))]));
  const kept = base?.files.filter(({ source }) => !folderOf.has(source)) ?? [];
  const files = [...kept, ...mounts.flatMap((mount) => mount.files)];
  const wanted = { content: contentOf(files), revision: null, files, sources };
  const { onDisk, missingFiles } = stage(folders, wanted, base === null ? [] : [base], now);
  using receiver = receive(folders, onDisk, missingFiles);
  try {
    for (const { source, key } of missingFiles) {
      const folder = folderOf.get(source);
      if (folder === undefined) throw new Error(`${source}/${key} was changed on the disk`);
      eachPiece(folder, key, (piece) => void receiver.write(piece));
    }
    show(onDisk);
    return onDisk;
  } catch (error) {
    discard(folders, onDisk);
    throw error;
  }
}

/**
 * Puts edits of the live sources below `root` in place. Returns null if the app has these files
 * already. Throws if the kubelet has delivered other content meanwhile.
 */
export function copyEdits(
  folders: Folders,
  root: string,
  edits: Digests,
  inPlace: DiskRevision,
  now: Date,
  show?: (onDisk: DiskRevision) => void,
): DiskRevision | null {
  const mounts = [...edits].flatMap(([source, digest]) => {
    if (digestSource(inPlace.files.filter((it) => it.source === source)) === digest) return [];
    const mount = readMount(root, source);
    if (mount === null || digestSource(mount.files) !== digest)
      throw new Error(`${source} has changed again`);
    return [mount];
  });
  if (mounts.length === 0) return null;
  return swapToMounts(folders, listSources(folders), mounts, inPlace, now, show);
}
