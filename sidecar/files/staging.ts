import fs from 'node:fs';
import { alongPath, digestOf, eachPiece, type Folder, linkTarget, pathIn, remove, removeAll, within, writeWhole } from './folder.ts';
import { inVolume, isDiskFailure } from './disk-errors.ts';
import { parentFolders, isByHand, type FileLocation, findMismatch, type Volume, type RevisionFiles as Fitting } from './layout.ts';
import { atLocation, DATA, type OpenVolume, getVolume, type Folders, inFolder, locatePlaced } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { FileEntry } from '../../lib/protocol/protocol.ts';

export type RevisionFiles = Omit<Placed, 'folders'> & Fitting;
export type Staged = { readonly placed: Placed /** What no folder on the disk has. */; readonly lacking: readonly FileEntry[] };

/** Beside the data, for apps that report which revision they run. */
export const REVISION_FILE = '..revision';

/** Makes timestamped folders that nothing points to yet, with those files that `reuse` has on the disk. What cannot be done throws, and leaves nothing behind. */
export function stage(folders: Folders, wanted: RevisionFiles, reuse: readonly Placed[], now: Date): Staged {
  const volumes = [...folders.values()].filter((volume) => isAffected(volume, wanted));
  const because = findMismatch([...folders.values()], volumes, wanted);
  if (because !== null) throw new Error(because);
  const { content, revision, files } = wanted;
  const made: { volume: string; name: string }[] = [];
  const placed: Placed = { content, revision, files, folders: made };
  try {
    for (const volume of volumes) made.push({ volume: volume.name, name: makeFolder(volume, now) });
    for (const volume of volumes) prepareFolder(folders, placed, volume);
    const lacking = reuseFiles(folders, placed, reuse);
    if (lacking.length === 0) syncFolders(folders, placed);
    return { placed, lacking };
  } catch (error) {
    discard(folders, placed);
    throw error;
  }
}

/** A volume whose sources the policy has no longer stays as it is. One that never had files is not left so in silence. */
function isAffected(volume: OpenVolume, { sources }: RevisionFiles): boolean {
  if (volume.sources.some(({ source }) => sources.includes(source))) return true;
  return !isByHand(volume) && linkTarget(volume.app, DATA) === null;
}

function makeFolder(folder: Volume & Folder, now: Date): string {
  const timestamp = now.toISOString().slice(0, 19).replace(/[-T:]/g, '_');
  return inVolume(folder.name, () => fs.mkdtempSync(pathIn(folder, `..${timestamp}.`))).slice(pathIn(folder, '').length);
}

/** The folders that its files are in, and the revision's name. */
function prepareFolder(folders: Folders, placed: Placed, volume: Volume & Folder): void {
  const { revision } = placed;
  // A pod's fsGroup reaches all below by the setgid bit, as in a volume of the kubelet.
  const mode = 0o755 | (fs.fstatSync(volume.fd).mode & 0o2000);
  inFolder(folders, placed, volume.name, (inner) => {
    fs.fchmodSync(inner.fd, mode);
    if (revision !== null) writeWhole(inner, REVISION_FILE, 0o644, (write) => write(Buffer.from(revision)));
    for (const path of parentFolders(locatePlaced(folders, placed, volume.name))) {
      alongPath(inner, path, (into, name) => {
        fs.mkdirSync(pathIn(into, name), 0o700);
        within(into, name, (made) => fs.fchmodSync(made.fd, mode));
      });
    }
  });
}

/** The folders' entries are on the disk, too. */
export function syncFolders(folders: Folders, placed: Placed): void {
  for (const { volume } of placed.folders) {
    inFolder(folders, placed, volume, (inner) => {
      for (const path of parentFolders(locatePlaced(folders, placed, volume)))
        alongPath(inner, path, (into, name) => within(into, name, ({ fd }) => fs.fsyncSync(fd)));
      fs.fsyncSync(inner.fd);
    });
    inVolume(volume, () => fs.fsyncSync(getVolume(folders, volume).fd));
  }
}

/** Removes what was staged. */
export function discard(folders: Folders, placed: Placed): void {
  for (const { volume, name } of placed.folders) {
    try {
      removeAll(getVolume(folders, volume), name);
    } catch {
      // Gone, or kept by what somebody else put into it: `collect` looks again.
    }
  }
}

/** A file that is on the disk. */
export type StoredFile = { readonly placed: Placed; readonly location: FileLocation };

/** Puts into each place the bytes that are on the disk already. The rest, each file once, must be fetched. */
export function reuseFiles(folders: Folders, placed: Placed, reuse: readonly Placed[]): FileEntry[] {
  const twins = Map.groupBy(
    reuse.flatMap((from) => locatePlaced(folders, from).map((location) => ({ placed: from, location }))),
    ({ location }) => location.file.sha256,
  );
  const locations = Map.groupBy(locatePlaced(folders, placed), ({ file }) => file);
  return [...locations].flatMap(([file, at]) => {
    if (file.bytes === 0) {
      for (const location of at)
        atLocation(folders, placed, location, (into, name) => writeWhole(into, name, location.mode, () => undefined));
      return [];
    }
    const known = twins.get(file.sha256) ?? [];
    if (at.every((location) => known.toSorted(linksFirst(location)).some((twin) => reuseFile(folders, twin, { placed, location }))))
      return [];
    // Whole or not at all: what is fetched comes into every place of it.
    for (const location of at) atLocation(folders, placed, location, remove);
    return [file];
  });
}

/** Links the same bytes, or copies them into another volume or mode. False: they are not these bytes any more. */
export function reuseFile(folders: Folders, from: StoredFile, to: StoredFile): boolean {
  try {
    atLocation(folders, from.placed, from.location, (inner, twin) =>
      atLocation(folders, to.placed, to.location, (into, name) => {
        if (isLinkable(from.location, to.location)) fs.linkSync(pathIn(inner, twin), pathIn(into, name));
        else writeWhole(into, name, to.location.mode, (write) => eachPiece(inner, twin, write));
      }),
    );
    if (atLocation(folders, to.placed, to.location, digestOf) === to.location.file.sha256) return true;
  } catch (error) {
    if (isDiskFailure(error)) throw error;
  }
  atLocation(folders, to.placed, to.location, remove);
  return false;
}

/** One volume is one file system, and a mode belongs to the bytes. */
function isLinkable(from: FileLocation, to: FileLocation): boolean {
  return from.volume === to.volume && from.mode === to.mode;
}

function linksFirst(to: FileLocation): (a: StoredFile, b: StoredFile) => number {
  return (a, b) => Number(isLinkable(b.location, to)) - Number(isLinkable(a.location, to));
}
