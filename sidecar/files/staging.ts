/** Staging prepares the files of a new revision on the disk, before the app can see them. A later swap makes them visible. */

import fs from 'node:fs';
import { alongPath, digestOf, eachPiece, type Folder, linkTarget, pathIn, remove, removeAll, within, writeWhole } from './folder.ts';
import { inVolume, isDiskFailure } from './disk-errors.ts';
import { parentFolders, isByHand, type FileLocation, findMismatch, type Volume, type RevisionFiles as FilesAndSources } from './layout.ts';
import { atLocation, DATA, type OpenVolume, getVolume, type Folders, inFolder, locatePlaced } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { FileEntry } from '../../lib/protocol/protocol.ts';

export type RevisionFiles = Omit<Placed, 'folders'> & FilesAndSources;
/** `lacking`: the files that must be fetched from the operator. */
export type Staged = { readonly placed: Placed; readonly lacking: readonly FileEntry[] };

/** This file contains the revision's name, for apps that report which revision they run. */
export const REVISION_FILE = '..revision';

/**
 * Creates a timestamped folder in each volume, and fills it with the files that `storedRevisions` already have.
 * The app cannot see these folders yet.
 * On an error it removes the folders, and throws.
 */
export function stage(folders: Folders, wanted: RevisionFiles, storedRevisions: readonly Placed[], now: Date): Staged {
  const volumes = [...folders.values()].filter((volume) => isAffected(volume, wanted));
  const mismatch = findMismatch([...folders.values()], volumes, wanted);
  if (mismatch !== null) throw new Error(mismatch);
  const { content, revision, files } = wanted;
  const createdFolders: { volume: string; name: string }[] = [];
  const placed: Placed = { content, revision, files, folders: createdFolders };
  try {
    for (const volume of volumes) createdFolders.push({ volume: volume.name, name: makeFolder(volume, now) });
    for (const volume of volumes) prepareFolder(folders, placed, volume);
    const lacking = reuseFiles(folders, placed, storedRevisions);
    if (lacking.length === 0) syncFolders(folders, placed);
    return { placed, lacking };
  } catch (error) {
    discard(folders, placed);
    throw error;
  }
}

/** A volume stays unchanged if the policy no longer has its sources. If it never had files, it counts, so that the missing source is reported. */
function isAffected(volume: OpenVolume, { sources }: RevisionFiles): boolean {
  if (volume.sources.some(({ source }) => sources.includes(source))) return true;
  return !isByHand(volume) && linkTarget(volume.app, DATA) === null;
}

function makeFolder(folder: Volume & Folder, now: Date): string {
  const timestamp = now.toISOString().slice(0, 19).replace(/[-T:]/g, '_');
  return inVolume(folder.name, () => fs.mkdtempSync(pathIn(folder, `..${timestamp}.`))).slice(pathIn(folder, '').length);
}

/** Creates the subfolders and the revision file. */
function prepareFolder(folders: Folders, placed: Placed, volume: Volume & Folder): void {
  const { revision } = placed;
  // The setgid bit passes the pod's fsGroup on to all files, as in a volume of the kubelet.
  const mode = 0o755 | (fs.fstatSync(volume.fd).mode & 0o2000);
  inFolder(folders, placed, volume.name, (inner) => {
    fs.fchmodSync(inner.fd, mode);
    if (revision !== null) writeWhole(inner, REVISION_FILE, 0o644, (write) => write(Buffer.from(revision)));
    for (const path of parentFolders(locatePlaced(folders, placed, volume.name))) {
      alongPath(inner, path, (into, name) => {
        fs.mkdirSync(pathIn(into, name), 0o700);
        within(into, name, (subfolder) => fs.fchmodSync(subfolder.fd, mode));
      });
    }
  });
}

/** Syncs the folders, so that their entries survive a power loss. */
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

/** Removes the staged folders. */
export function discard(folders: Folders, placed: Placed): void {
  for (const { volume, name } of placed.folders) {
    try {
      removeAll(getVolume(folders, volume), name);
    } catch {
      // The folder is gone, or another container put something into it. `collectGarbage` tries again later.
    }
  }
}

/** A file that is on the disk. */
export type StoredFile = { readonly placed: Placed; readonly location: FileLocation };

/** Fills each location from equal files that are already on the disk. Returns the files that must be fetched, each one once. */
export function reuseFiles(folders: Folders, placed: Placed, storedRevisions: readonly Placed[]): FileEntry[] {
  const storedByDigest = Map.groupBy(
    storedRevisions.flatMap((from) => locatePlaced(folders, from).map((location) => ({ placed: from, location }))),
    ({ location }) => location.file.sha256,
  );
  const locations = Map.groupBy(locatePlaced(folders, placed), ({ file }) => file);
  return [...locations].flatMap(([file, fileLocations]) => {
    if (file.bytes === 0) {
      for (const location of fileLocations)
        atLocation(folders, placed, location, (into, name) => writeWhole(into, name, location.mode, () => undefined));
      return [];
    }
    const equalFiles = storedByDigest.get(file.sha256) ?? [];
    if (
      fileLocations.every((location) =>
        equalFiles.toSorted(linksFirst(location)).some((stored) => reuseFile(folders, stored, { placed, location })),
      )
    )
      return [];
    // A fetched file is written to all its locations, so none may exist yet.
    for (const location of fileLocations) atLocation(folders, placed, location, remove);
    return [file];
  });
}

/** Hard-links a file, or copies it if the volume or the mode differs. Returns false if the stored file is damaged. */
export function reuseFile(folders: Folders, from: StoredFile, to: StoredFile): boolean {
  try {
    atLocation(folders, from.placed, from.location, (inner, stored) =>
      atLocation(folders, to.placed, to.location, (into, name) => {
        if (isLinkable(from.location, to.location)) fs.linkSync(pathIn(inner, stored), pathIn(into, name));
        else writeWhole(into, name, to.location.mode, (write) => eachPiece(inner, stored, write));
      }),
    );
    if (atLocation(folders, to.placed, to.location, digestOf) === to.location.file.sha256) return true;
  } catch (error) {
    // Any other error means that the stored file cannot be used.
    if (isDiskFailure(error)) throw error;
  }
  atLocation(folders, to.placed, to.location, remove);
  return false;
}

/** Hard links must be on one file system, and they share their mode. */
function isLinkable(from: FileLocation, to: FileLocation): boolean {
  return from.volume === to.volume && from.mode === to.mode;
}

function linksFirst(to: FileLocation): (a: StoredFile, b: StoredFile) => number {
  return (a, b) => Number(isLinkable(b.location, to)) - Number(isLinkable(a.location, to));
}
