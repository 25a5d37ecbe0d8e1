/**
 * A swap makes a staged revision (`DiskRevision`) visible to the app. It copies the revision into
 * the folder that the app mounts, and then renames symlinks, which is atomic. A volume contains:
 * - `..<timestamp>/`: one folder for each stored revision. The app does not see these.
 * - `files/`: the folder that the app mounts, with a copy of the current revision and the symlinks.
 * - `alone/`: the files that the app mounts individually by subPath.
 */

import fs from 'node:fs';
import type { DiskRevision } from '../state/journal.ts';
import {
  digestOf,
  eachName,
  eachPiece,
  type Folder,
  inParentFolder,
  inSubfolder,
  isFolder,
  linkTarget,
  makeFolders,
  nullIfCode,
  nullIfFails,
  open,
  pathIn,
  remove,
  removeAll,
  withVolumeErrors,
  writePiece,
  writeWhole,
} from './folder.ts';
import { type FileLocation, topLevelNames, type Volume } from './layout.ts';
import { REVISION_FILE } from './staging.ts';
import {
  asAppSees,
  atLocation,
  DATA,
  DATA_TMP,
  type Folders,
  findDamage,
  getVolume,
  locateRevision,
  type OpenVolume,
} from './volume-folders.ts';

/** A symlink that is created as `temporary`, and then renamed to `name`. */
type Link = {
  readonly folder: Volume & Folder;
  readonly temporary: string;
  readonly name: string;
  readonly target: string;
};

/**
 * Points every volume at these files, one volume after the other. The links of removed keys are
 * deleted. The layout is the kubelet's: `..data` → the timestamped folder, and `key` →
 * `..data/key`. A volume that already shows these files is not touched, because an app that watches
 * it would reload twice.
 * `beforeShown` runs when the sidecar has read the app's files for the last time.
 */
export function swap(folders: Folders, onDisk: DiskRevision, beforeShown?: () => void): void {
  const appFolders = asAppSees(folders);
  const volumes = onDisk.folders.map((each) => ({
    timestamped: each.name,
    root: getVolume(folders, each.volume),
    folder: getVolume(appFolders, each.volume),
    linkNames: namesToLink(folders, onDisk, each.volume),
    isShown: isShown(appFolders, onDisk, each),
  }));
  const outdated = volumes.filter(({ isShown }) => !isShown);
  // First the links are planned: `..data` of each volume, and one link for each key.
  const dataLinks = volumes
    .filter(({ folder, timestamped }) => linkTarget(folder, DATA) !== timestamped)
    .map(({ folder, timestamped }) => ({
      folder,
      temporary: DATA_TMP,
      name: DATA,
      target: timestamped,
    }));
  // The keys come last, so that no key points at a missing file.
  const newKeyLinks = volumes.flatMap(({ folder, linkNames }) =>
    withVolumeErrors(folder.name, () => keyLinks(folder, linkNames)),
  );
  const links = [...dataLinks, ...newKeyLinks];
  // Everything that can fail on a full disk happens before the first rename.
  for (const { root, timestamped } of outdated)
    withVolumeErrors(root.name, () => copyForApp(root, timestamped));
  createLinks(links);
  for (const { root, timestamped } of outdated)
    withVolumeErrors(root.name, () => moveCopyToApp(root, timestamped));
  const outdatedSubPaths = findOutdatedSubPaths(folders, onDisk);
  beforeShown?.();
  for (const { folder, temporary, name } of links)
    withVolumeErrors(folder.name, () =>
      fs.renameSync(pathIn(folder, temporary), pathIn(folder, name)),
    );
  for (const { folder, linkNames } of volumes)
    withVolumeErrors(folder.name, () => removeStaleLinks(folder, linkNames));
  writeSubPathFiles(folders, onDisk, outdatedSubPaths);
}

/** The paths of the copies that the app reads. A file may have several. */
export function listAppPaths(folders: Folders, onDisk: DiskRevision) {
  const timestamped = new Map(onDisk.folders.map(({ volume, name }) => [volume, name]));
  const inAppFolder = locateRevision(folders, onDisk).map(({ volume, path, file }) => ({
    file,
    path: pathIn(getVolume(folders, volume).app, `${timestamped.get(volume)}/${path}`),
    isSubPath: false,
  }));
  const bySubPath = subPathLocations(folders, onDisk).map(({ volume, path, file }) => ({
    file,
    path: pathIn(getVolume(folders, volume), `${SUBPATH_FOLDER}/${path}`),
    isSubPath: true,
  }));
  return [...inAppFolder, ...bySubPath];
}

/** True if every volume shows these files, undamaged. */
export function areInPlace(folders: Folders, onDisk: DiskRevision): boolean {
  const appFolders = asAppSees(folders);
  return (
    onDisk.folders.every((each) => isShown(appFolders, onDisk, each)) &&
    findOutdatedSubPaths(folders, onDisk).length === 0
  );
}

/** Whether the app's `..data` in this volume points at an undamaged copy of the revision. */
function isShown(
  appFolders: Folders,
  onDisk: DiskRevision,
  each: DiskRevision['folders'][number],
): boolean {
  const folder = appFolders.get(each.volume);
  if (folder === undefined) return false;
  const isIntact = () => findDamage(appFolders, { ...onDisk, folders: [each] }) === null;
  return withVolumeErrors(each.volume, () => linkTarget(folder, DATA) === each.name && isIntact());
}

function namesToLink(folders: Folders, onDisk: DiskRevision, volume: string): ReadonlySet<string> {
  const shown = topLevelNames(locateRevision(folders, onDisk, volume).map(({ path }) => path));
  // A mount point hides the file of the same name, as with the kubelet.
  const linkNames = shown.difference(topLevelNames(getVolume(folders, volume).mountPoints ?? []));
  return onDisk.revision === null ? linkNames : linkNames.add(REVISION_FILE);
}

/** Plans the symlinks `key` → `..data/key` that are missing or wrong. */
function keyLinks(folder: Volume & Folder, linkNames: ReadonlySet<string>): Link[] {
  const existingNames = new Set<string>();
  eachName(folder, (name) => existingNames.add(name));
  return [...linkNames]
    .map((name) => ({ folder, name, target: `${DATA}/${name}` }))
    .filter(({ name, target }) => !existingNames.has(name) || linkTarget(folder, name) !== target)
    .map((link, i) => ({ ...link, temporary: `..key${i}_tmp` }));
}

function createLinks(links: readonly Link[]): void {
  try {
    for (const link of links) withVolumeErrors(link.folder.name, () => createLink(link));
  } catch (error) {
    for (const { folder, temporary } of links) nullIfFails(() => remove(folder, temporary));
    throw error;
  }
}

function createLink({ folder, name, temporary, target }: Link): void {
  // A rename cannot replace a folder. A folder named `..something` is removed, because no key has
  // such a name.
  if (isFolder(folder, name)) {
    const message = `a folder that is not the sidecar's is in the place of ${JSON.stringify(name)}: remove it`;
    // Any other folder may hold the app's data.
    if (!name.startsWith('..'))
      throw new Error(`volume ${JSON.stringify(folder.name)}: ${message}`);
    removeAll(folder, name);
  }
  if (fs.lstatSync(pathIn(folder, temporary), { throwIfNoEntry: false }))
    removeAll(folder, temporary);
  fs.symlinkSync(target, pathIn(folder, temporary));
}

function removeStaleLinks(folder: Folder, linkNames: ReadonlySet<string>): void {
  eachName(folder, (name) => {
    if (!linkNames.has(name) && linkTarget(folder, name) === `${DATA}/${name}`)
      remove(folder, name);
  });
  fs.fsyncSync(folder.fd);
}

/*
 * The app's folder holds only one revision. Older revisions are kept outside it, where the app
 * cannot see them. So a program that walks the folder finds each file once. A program that watches
 * a file gets a delete event, as with the kubelet.
 */

const COPY_SUFFIX = '_copy';

/**
 * Copies the files, and makes no hard links: a watcher gets no delete event for a file that still
 * has another link.
 */
function copyForApp(volume: OpenVolume, name: string): void {
  const copy = name + COPY_SUFFIX;
  removeAll(volume, copy);
  try {
    fs.mkdirSync(pathIn(volume, copy), 0o700);
    inSubfolder(volume, name, (from) => inSubfolder(volume, copy, (to) => copyAll(from, to)));
  } catch (error) {
    removeAll(volume, copy);
    throw error;
  }
}

function copyAll(from: Folder, to: Folder): void {
  eachName(from, (name) => {
    const stats = fs.lstatSync(pathIn(from, name));
    if (!stats.isDirectory())
      return writeWhole(to, name, stats.mode, (write) => eachPiece(from, name, write));
    fs.mkdirSync(pathIn(to, name), 0o700);
    inSubfolder(from, name, (inner) => inSubfolder(to, name, (copy) => copyAll(inner, copy)));
  });
  fs.fchmodSync(to.fd, fs.fstatSync(from.fd).mode & 0o7777);
  fs.fsyncSync(to.fd);
}

/**
 * Moves the copy into the app's folder. No symlink points at it yet, unless it replaces a damaged
 * copy.
 */
function moveCopyToApp(volume: OpenVolume, name: string): void {
  removeAll(volume.app, name);
  fs.renameSync(pathIn(volume, name + COPY_SUFFIX), pathIn(volume.app, name));
}

/*
 * A subPath mount holds the file's inode, so the container does not see a rename. These files
 * therefore have their own folder, and are overwritten in place. A reader may see a partial file
 * during the write, which happens just before the reload.
 */

/** The folder for these files. It is in the volume, beside the app's folder. */
const SUBPATH_FOLDER = 'alone';

/**
 * Writes the files that differ. The file of a removed key stays, because it cannot be unmounted
 * from a running container.
 */
function writeSubPathFiles(
  folders: Folders,
  onDisk: DiskRevision,
  outdated: readonly FileLocation[],
): void {
  for (const location of outdated) {
    const volume = getVolume(folders, location.volume);
    const path = `${SUBPATH_FOLDER}/${location.path}`;
    withVolumeErrors(location.volume, () => {
      makeFolders(volume, path.split('/').slice(0, -1));
      inParentFolder(volume, path, (into, name) => {
        atLocation(folders, onDisk, location, (from, storedName) =>
          writeInPlace(into, name, location.mode, (write) => eachPiece(from, storedName, write)),
        );
      });
    });
  }
}

/** A file that cannot be read is not current, and must be written again. */
function findOutdatedSubPaths(folders: Folders, onDisk: DiskRevision): FileLocation[] {
  return subPathLocations(folders, onDisk).filter(
    ({ volume, path, file }) =>
      nullIfFails(() =>
        inParentFolder(getVolume(folders, volume), `${SUBPATH_FOLDER}/${path}`, digestOf),
      ) !== file.sha256,
  );
}

function subPathLocations(folders: Folders, onDisk: DiskRevision): FileLocation[] {
  const isIn = (path: string, mounted: string) =>
    path === mounted || path.startsWith(`${mounted}/`);
  return locateRevision(folders, onDisk).filter(({ volume, path }) =>
    folders.get(volume)?.alone?.some((mounted) => isIn(path, mounted)),
  );
}

/**
 * Truncates only after the write. A program that maps the file gets SIGBUS if it reads beyond the
 * end.
 */
function writeInPlace(
  folder: Folder,
  name: string,
  mode: number,
  fill: (write: (piece: Uint8Array) => void) => void,
): void {
  // The sidecar must be able to write the file again.
  const writable = mode | 0o200;
  const { O_WRONLY, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
  using file = nullIfCode(['ENOENT'], () =>
    open(pathIn(folder, name), O_WRONLY | O_NOFOLLOW | O_NONBLOCK),
  );
  if (file === null) return writeWhole(folder, name, writable, fill);
  let bytes = 0;
  fill((piece) => {
    writePiece(file.fd, piece);
    bytes += piece.length;
  });
  fs.ftruncateSync(file.fd, bytes);
  fs.fchmodSync(file.fd, writable);
  fs.fsyncSync(file.fd);
}
