import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { eachPiece, type Folder, openFolder } from './folder.ts';
import type { Folders } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import { wrongKey } from './key-rules.ts';
import { isByHand, isRequired, notFound } from './layout.ts';
import { contentOf, type FileEntry, type SourcePath } from '../../lib/protocol/protocol.ts';
import { receive } from './receive.ts';
import { discard, stage } from './staging.ts';
import { swap } from './swap.ts';
import { volumesByHand } from './read-volumes.ts';

/**
 * Puts the files of the bootstrap volume in place. A pod starts with them if the operator does not answer.
 * The kubelet mounts the stable copy of each source (a ConfigMap or Secret) below `root`.
 * Throws in the kubelet's words if a required source is missing.
 */
export function bootstrap(folders: Folders, root: string, now: Date): Placed {
  const volumes = [...folders.values()];
  const sources = listSources(folders, root);
  const mounts = sources.flatMap((source) => findMount(source, root, isRequired(volumes, source)));
  const sourceFolders = new Map(mounts.map(({ source, at: resolvedPath }) => [source, openFolder(resolvedPath)]));
  try {
    const files = mounts.flatMap(({ source, keys }) => keys.map((key) => readEntry(source, folderFor(sourceFolders, source), key)));
    return copyAndSwap(folders, sourceFolders, { content: contentOf(files), revision: null, files, sources }, now);
  } finally {
    for (const { fd } of sourceFolders.values()) fs.closeSync(fd);
  }
}

/** Lists the sources of the volumes. An injected pod adds the policy's sources that no volume shows, because they count for the digest. */
function listSources(folders: Folders, root: string): SourcePath[] {
  const volumes = [...folders.values()];
  const volumeSources = volumes.flatMap(({ sources }) => sources.map(({ source }) => source));
  const mounted = volumes.every(isByHand)
    ? []
    : volumesByHand(root, new Set()).flatMap(({ sources }) => sources.map(({ source }) => source));
  return [...new Set([...volumeSources, ...mounted])];
}

type Mount = { readonly source: SourcePath; readonly at: string; readonly keys: readonly string[] };
type SourceFolders = ReadonlyMap<SourcePath, Folder>;

function findMount(source: SourcePath, root: string, required: boolean): Mount[] {
  const mounted = path.join(root, source);
  const data = path.join(mounted, '..data');
  // The kubelet may swap `..data` during the read, so the symlink is resolved only once.
  const resolvedPath = fs.existsSync(data) ? fs.realpathSync(data) : mounted;
  const keys = fs.existsSync(resolvedPath) ? fs.readdirSync(resolvedPath).filter((key) => wrongKey(key) === null) : [];
  if (keys.length > 0) return [{ source, at: resolvedPath, keys }];
  if (!required) return [];
  throw new Error(`${notFound(source)}: ${mounted} has no files`);
}

function copyAndSwap(
  folders: Folders,
  sourceFolders: SourceFolders,
  wanted: Omit<Placed, 'folders'> & { sources: readonly SourcePath[] },
  now: Date,
): Placed {
  const { placed, lacking } = stage(folders, wanted, [], now);
  const receiver = receive(folders, placed, lacking);
  try {
    for (const { source, key } of lacking) eachPiece(folderFor(sourceFolders, source), key, (piece) => void receiver.write(piece));
    swap(folders, placed);
    return placed;
  } catch (error) {
    discard(folders, placed);
    throw error;
  } finally {
    receiver.close();
  }
}

function folderFor(sourceFolders: SourceFolders, source: SourcePath): Folder {
  const folder = sourceFolders.get(source);
  if (folder === undefined) throw new Error(`${source} is not mounted`);
  return folder;
}

function readEntry(source: SourcePath, folder: Folder, key: string): FileEntry {
  const hash = createHash('sha256');
  let bytes = 0;
  eachPiece(folder, key, (piece) => {
    hash.update(piece);
    bytes += piece.length;
  });
  return { source, key, sha256: hash.digest('hex'), bytes, mode: 0o644 };
}
