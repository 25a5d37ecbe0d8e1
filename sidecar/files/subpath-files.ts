import fs from 'node:fs';
import { alongPath, digestOf, eachPiece, type Folder, isCode, pathIn, writePiece, writeWhole } from './folder.ts';
import { inVolume } from './disk-errors.ts';
import { atLocation, type Folders, getVolume, locatePlaced } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { FileLocation } from './layout.ts';

/*
 * A container that mounts one path of a volume by subPath holds the file itself, whatever takes its name later. So these files have a folder of their
 * own in the volume, and are written in place. Nobody promises that who reads meanwhile sees a file whole: they are written just before the app is told.
 */

/** In the volume, beside the app's folder. */
const ALONE = 'alone';

/** Writes what differs. A file that is no more stays as it was: it cannot be taken out of a container that runs. */
export function writeSubPathFiles(folders: Folders, placed: Placed): void {
  for (const location of subPathLocations(folders, placed)) {
    const volume = getVolume(folders, location.volume);
    inVolume(location.volume, () =>
      alongNewPath(volume, `${ALONE}/${location.path}`, (into, name) => {
        if (digestAt(into, name) === location.file.sha256) return;
        atLocation(folders, placed, location, (from, kept) =>
          writeInPlace(into, name, location.mode, (write) => eachPiece(from, kept, write)),
        );
      }),
    );
  }
}

export function areSubPathFilesCurrent(folders: Folders, placed: Placed): boolean {
  return subPathLocations(folders, placed).every(({ volume, path, file }) => {
    try {
      return alongPath(getVolume(folders, volume), `${ALONE}/${path}`, digestAt) === file.sha256;
    } catch {
      return false;
    }
  });
}

function subPathLocations(folders: Folders, placed: Placed): FileLocation[] {
  const isIn = (path: string, mounted: string) => path === mounted || path.startsWith(`${mounted}/`);
  return locatePlaced(folders, placed).filter(({ volume, path }) => folders.get(volume)?.alone?.some((mounted) => isIn(path, mounted)));
}

function alongNewPath<T>(folder: Folder, path: string, work: (into: Folder, name: string) => T): T {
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

/** Cut last, and only where it gets shorter: a program that maps the file would be ended by the kernel for reading beyond its end. */
function writeInPlace(folder: Folder, name: string, mode: number, fill: (write: (piece: Uint8Array) => void) => void): void {
  // Its owner may write to it again.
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
