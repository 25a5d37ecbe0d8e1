import fs from 'node:fs';
import { alongPath, digestOf, eachPiece, type Folder, isCode, pathIn, writePiece, writeWhole } from './folder.ts';
import { inVolume } from './disk-errors.ts';
import { atLocation, type Folders, getVolume, locatePlaced } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { FileLocation } from './layout.ts';

/*
 * A subPath mount holds the file's inode, so the container does not see a rename. These files therefore have their own folder, and are
 * overwritten in place.
 * A reader may see a partial file during the write. The write happens just before the reload.
 */

/** The folder for these files. It is in the volume, beside the app's folder. */
const SUBPATH_FOLDER = 'alone';

/** Writes the files that differ. The file of a removed key stays, because it cannot be unmounted from a running container. */
export function writeSubPathFiles(folders: Folders, placed: Placed): void {
  for (const location of subPathLocations(folders, placed)) {
    const volume = getVolume(folders, location.volume);
    inVolume(location.volume, () =>
      withParentFolders(volume, `${SUBPATH_FOLDER}/${location.path}`, (into, name) => {
        if (digestAt(into, name) === location.file.sha256) return;
        atLocation(folders, placed, location, (from, storedName) =>
          writeInPlace(into, name, location.mode, (write) => eachPiece(from, storedName, write)),
        );
      }),
    );
  }
}

export function areSubPathFilesCurrent(folders: Folders, placed: Placed): boolean {
  return subPathLocations(folders, placed).every(({ volume, path, file }) => {
    try {
      return alongPath(getVolume(folders, volume), `${SUBPATH_FOLDER}/${path}`, digestAt) === file.sha256;
    } catch {
      // A file that cannot be read must be written again.
      return false;
    }
  });
}

function subPathLocations(folders: Folders, placed: Placed): FileLocation[] {
  const isIn = (path: string, mounted: string) => path === mounted || path.startsWith(`${mounted}/`);
  return locatePlaced(folders, placed).filter(({ volume, path }) => folders.get(volume)?.alone?.some((mounted) => isIn(path, mounted)));
}

function withParentFolders<T>(folder: Folder, path: string, work: (into: Folder, name: string) => T): T {
  const names = path.split('/');
  for (let i = 1; i < names.length; i++)
    alongPath(folder, names.slice(0, i).join('/'), (into, name) => {
      try {
        fs.mkdirSync(pathIn(into, name), 0o755);
      } catch (error) {
        if (!isCode(error, 'EEXIST')) throw error;
      }
    });
  return alongPath(folder, path, work);
}

function digestAt(folder: Folder, name: string): string | null {
  try {
    return digestOf(folder, name);
  } catch (error) {
    if (isCode(error, 'ENOENT')) return null;
    throw error;
  }
}

/** Truncates only after the write. A program that maps the file gets SIGBUS if it reads beyond the end. */
function writeInPlace(folder: Folder, name: string, mode: number, fill: (write: (piece: Uint8Array) => void) => void): void {
  // The sidecar must be able to write the file again.
  const writable = mode | 0o200;
  let fd: number;
  try {
    fd = fs.openSync(pathIn(folder, name), fs.constants.O_WRONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK);
  } catch (error) {
    if (isCode(error, 'ENOENT')) return writeWhole(folder, name, writable, fill);
    throw error;
  }
  try {
    let bytes = 0;
    fill((piece) => {
      writePiece(fd, piece);
      bytes += piece.length;
    });
    fs.ftruncateSync(fd, bytes);
    fs.fchmodSync(fd, writable);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}
