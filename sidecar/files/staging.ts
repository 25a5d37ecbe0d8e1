/**
 * Staging prepares the files of a new revision on the disk, before the app can see them. A later
 * swap makes them visible. `stage` reuses the files that the pod has, and `receive` writes the
 * others while their bytes arrive in pieces.
 */

import { createHash, type Hash } from 'node:crypto';
import fs from 'node:fs';
import type { FileEntry } from '../../lib/protocol/protocol.ts';
import type { DiskRevision } from '../state/journal.ts';
import {
  createFile,
  digestOf,
  eachPiece,
  type Folder,
  finishFile,
  inParentFolder,
  inSubfolder,
  isCode,
  linkTarget,
  nullIfFails,
  pathIn,
  remove,
  removeAll,
  withVolumeErrors,
  writePiece,
  writeWhole,
} from './folder.ts';
import {
  type FileLocation,
  findMismatch,
  isByHand,
  nameOf,
  parentFolders,
  type RevisionFiles,
  type Volume,
} from './layout.ts';
import {
  atLocation,
  DATA,
  type Folders,
  getVolume,
  inRevisionFolder,
  locateRevision,
  type OpenVolume,
} from './volume-folders.ts';

type WantedRevision = Omit<DiskRevision, 'folders'> & RevisionFiles;

/** This file contains the revision's name, for apps that report which revision they run. */
export const REVISION_FILE = '..revision';

/**
 * Creates a timestamped folder in each volume, and fills it with the files that `storedRevisions`
 * already have. The result's `missingFiles` has the files that must be fetched from the operator.
 * On an error it removes the folders, and throws.
 */
export function stage(
  folders: Folders,
  wanted: WantedRevision,
  storedRevisions: readonly DiskRevision[],
  now: Date,
) {
  const volumes = [...folders.values()].filter((volume) => isAffected(volume, wanted));
  const mismatch = findMismatch([...folders.values()], volumes, wanted);
  if (mismatch !== null) throw new Error(mismatch);
  const { content, revision, files } = wanted;
  const createdFolders: { volume: string; name: string }[] = [];
  const onDisk: DiskRevision = { content, revision, files, folders: createdFolders };
  try {
    for (const volume of volumes)
      createdFolders.push({ volume: volume.name, name: makeFolder(volume, now) });
    for (const volume of volumes) prepareFolder(folders, onDisk, volume);
    const missingFiles = reuseFiles(folders, onDisk, storedRevisions);
    if (missingFiles.length === 0) syncFolders(folders, onDisk);
    return { onDisk, missingFiles };
  } catch (error) {
    discard(folders, onDisk);
    throw error;
  }
}

/**
 * Whether the new revision gets a folder in this volume. A volume keeps its old files if the policy
 * no longer has any of its sources. An injected volume that has no files yet is included anyway, so
 * that `findMismatch` reports the missing source.
 */
function isAffected(volume: OpenVolume, { sources }: RevisionFiles): boolean {
  if (volume.sources.some(({ source }) => sources.includes(source))) return true;
  return !isByHand(volume) && linkTarget(volume.app, DATA) === null;
}

/** Creates a folder such as `..2026_11_24_22_48_33.x7Kq2a`, and returns its name. */
function makeFolder(folder: Volume & Folder, now: Date): string {
  const timestamp = now.toISOString().slice(0, 19).replace(/[-T:]/g, '_');
  return withVolumeErrors(folder.name, () =>
    fs.mkdtempSync(pathIn(folder, `..${timestamp}.`)),
  ).slice(pathIn(folder, '').length);
}

/** Creates the subfolders and the revision file. */
function prepareFolder(folders: Folders, onDisk: DiskRevision, volume: Volume & Folder): void {
  const { revision } = onDisk;
  // The setgid bit passes the pod's fsGroup on to all files, as in a volume of the kubelet.
  const mode = 0o755 | (fs.fstatSync(volume.fd).mode & 0o2000);
  inRevisionFolder(folders, onDisk, volume.name, (inner) => {
    fs.fchmodSync(inner.fd, mode);
    if (revision !== null)
      writeWhole(inner, REVISION_FILE, 0o644, (write) => write(Buffer.from(revision)));
    for (const path of parentFolders(locateRevision(folders, onDisk, volume.name))) {
      inParentFolder(inner, path, (parent, name) => {
        fs.mkdirSync(pathIn(parent, name), 0o700);
        inSubfolder(parent, name, (subfolder) => fs.fchmodSync(subfolder.fd, mode));
      });
    }
  });
}

/** Syncs the folders, so that their entries survive a power loss. */
function syncFolders(folders: Folders, onDisk: DiskRevision): void {
  for (const { volume } of onDisk.folders) {
    inRevisionFolder(folders, onDisk, volume, (inner) => {
      for (const path of parentFolders(locateRevision(folders, onDisk, volume)))
        inParentFolder(inner, path, (parent, name) =>
          inSubfolder(parent, name, ({ fd }) => fs.fsyncSync(fd)),
        );
      fs.fsyncSync(inner.fd);
    });
    withVolumeErrors(volume, () => fs.fsyncSync(getVolume(folders, volume).fd));
  }
}

/** Removes the staged folders. */
export function discard(folders: Folders, onDisk: DiskRevision): void {
  // The folder may be gone, or another container may have put something into it. `collectGarbage`
  // tries again later.
  for (const { volume, name } of onDisk.folders)
    nullIfFails(() => removeAll(getVolume(folders, volume), name));
}

/** A file that is on the disk. */
type StoredFile = { readonly onDisk: DiskRevision; readonly location: FileLocation };

/**
 * Fills each location from equal files that are already on the disk. Returns the files that must be
 * fetched, each one once.
 */
function reuseFiles(
  folders: Folders,
  onDisk: DiskRevision,
  storedRevisions: readonly DiskRevision[],
): FileEntry[] {
  const storedByDigest = Map.groupBy(
    storedRevisions.flatMap((from) =>
      locateRevision(folders, from).map((location) => ({ onDisk: from, location })),
    ),
    ({ location }) => location.file.sha256,
  );
  const locations = Map.groupBy(locateRevision(folders, onDisk), ({ file }) => file);
  return [...locations].flatMap(([file, fileLocations]) => {
    if (file.bytes === 0) {
      for (const location of fileLocations)
        atLocation(folders, onDisk, location, (parent, name) =>
          writeWhole(parent, name, location.mode, () => undefined),
        );
      return [];
    }
    const equalFiles = storedByDigest.get(file.sha256) ?? [];
    const reuseAt = (location: FileLocation) =>
      equalFiles
        .toSorted(
          (a, b) =>
            Number(isLinkable(b.location, location)) - Number(isLinkable(a.location, location)),
        )
        .some((stored) => reuseFile(folders, stored, { onDisk, location }));
    if (fileLocations.every(reuseAt)) return [];
    // A fetched file is written to all its locations, so none may exist yet.
    for (const location of fileLocations) atLocation(folders, onDisk, location, remove);
    return [file];
  });
}

/**
 * Hard-links a file, or copies it if the volume or the mode differs. Returns false if the stored
 * file is damaged.
 */
function reuseFile(folders: Folders, from: StoredFile, to: StoredFile): boolean {
  try {
    atLocation(folders, from.onDisk, from.location, (inner, stored) =>
      atLocation(folders, to.onDisk, to.location, (parent, name) => {
        if (isLinkable(from.location, to.location))
          fs.linkSync(pathIn(inner, stored), pathIn(parent, name));
        else writeWhole(parent, name, to.location.mode, (write) => eachPiece(inner, stored, write));
      }),
    );
    if (atLocation(folders, to.onDisk, to.location, digestOf) === to.location.file.sha256)
      return true;
  } catch (error) {
    // These errors would occur for any other file, too. Other errors mean that the stored file
    // cannot be used.
    if (isCode(error, 'ENOSPC', 'EDQUOT', 'EROFS', 'EIO')) throw error;
  }
  atLocation(folders, to.onDisk, to.location, remove);
  return false;
}

/**
 * Hard links must be on one file system, and they share their mode. A link is preferred to a copy.
 */
function isLinkable(from: FileLocation, to: FileLocation): boolean {
  return from.volume === to.volume && from.mode === to.mode;
}

export type Receiver = ReturnType<typeof receive>;

/** The file that is being written. `rest` is the number of bytes that are still to come. */
type OpenFile = {
  readonly file: FileEntry;
  readonly location: FileLocation;
  readonly fd: number;
  readonly hash: Hash;
  rest: number;
};

/**
 * Writes incoming bytes to the disk in the order of `missingFiles`, and checks their digests.
 * A file with several locations is copied to each.
 */
export function receive(
  folders: Folders,
  onDisk: DiskRevision,
  missingFiles: readonly FileEntry[],
) {
  const remainingFiles = [...missingFiles];
  const locations = Map.groupBy(locateRevision(folders, onDisk), ({ file }) => nameOf(file));
  let openFile: OpenFile | null = null;
  const close = () => {
    if (openFile !== null) fs.closeSync(openFile.fd);
    openFile = null;
  };
  const openNextFile = (): OpenFile => {
    const file = remainingFiles.shift();
    if (file === undefined) throw new Error('received more bytes than were requested');
    const location = locations.get(nameOf(file))?.[0];
    if (location === undefined) throw new Error(`${nameOf(file)} is not in any volume of this pod`);
    const { fd } = atLocation(folders, onDisk, location, createFile);
    return { file, location, fd, hash: createHash('sha256'), rest: file.bytes };
  };
  const copyToOtherLocations = ({ file, location }: OpenFile): void => {
    for (const to of locations.get(nameOf(file)) ?? []) {
      if (to !== location && !reuseFile(folders, { onDisk, location }, { onDisk, location: to }))
        throw new Error(
          `${nameOf(file)} was changed on the disk while it was copied to ${to.volume}`,
        );
    }
  };
  /**
   * Writes the next bytes of one file. Returns true once all files are complete, checked and
   * synced. Throws on wrong bytes.
   */
  const write = (piece: Uint8Array): boolean => {
    if (piece.length === 0) return false;
    openFile ??= openNextFile();
    const current = openFile;
    withVolumeErrors(current.location.volume, () => appendPiece(current, piece));
    if (current.rest > 0) return false;
    close();
    copyToOtherLocations(current);
    if (remainingFiles.length > 0) return false;
    syncFolders(folders, onDisk);
    return true;
  };
  /** Like `write`, but a piece may contain bytes of several files. */
  const writeShared = (piece: Uint8Array): boolean => {
    let isComplete = false;
    for (let at = 0; at < piece.length; ) {
      const to = at + (openFile?.rest ?? remainingFiles[0]?.bytes ?? piece.length);
      isComplete = write(piece.subarray(at, to));
      at = to;
    }
    return isComplete;
  };
  return { write, writeShared, close, [Symbol.dispose]: close };
}

function appendPiece(openFile: OpenFile, piece: Uint8Array): void {
  const { file, location, fd, hash } = openFile;
  openFile.rest -= piece.length;
  if (openFile.rest < 0)
    throw new Error(`${nameOf(file)} came with more than its ${file.bytes} bytes`);
  hash.update(piece);
  writePiece(fd, piece);
  if (openFile.rest > 0) return;
  if (hash.digest('hex') !== file.sha256)
    throw new Error(`${nameOf(file)} does not match its announced digest`);
  finishFile(fd, location.mode);
}
