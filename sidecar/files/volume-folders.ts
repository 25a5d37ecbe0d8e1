/**
 * Opens the volumes that the sidecar fills, and finds files in them.
 * A revision on the disk (`Placed`) has a timestamped folder in each volume.
 */

import fs from 'node:fs';
import path from 'node:path';
import { inVolume } from './disk-errors.ts';
import { alongPath, type Folder, isCode, openBelow, openFolder, pathIn, within } from './folder.ts';
import type { Placed } from '../state/journal.ts';
import { type FileLocation, locateFiles, type Volume } from './layout.ts';
import { errorSummary } from '../../lib/text/one-line.ts';

/** The folders of this pod's volumes, by the volume's name. */
export type Folders = ReadonlyMap<string, OpenVolume>;

/** A volume. Its `fd` is the root folder, where the sidecar keeps the revisions. */
export type OpenVolume = Volume &
  Folder & {
    /** The folder that the app mounts. */
    readonly app: Folder;
  };

/** The app mounts this subfolder by subPath. The root of a tmpfs is sticky, so only a symlink's owner could follow it there. */
const APP_FOLDER = 'files';

/** The symlink to the current timestamped folder. */
export const DATA = '..data';
export const DATA_TMP = '..data_tmp';

/** Such as `..2026_11_24_22_48_33.x7Kq2a`, as the kubelet names the folders of its revisions. */
export function isTimestamped(name: string): boolean {
  return /^\.\.\d{4}(_\d\d){5}\./.test(name);
}

/** Opens the folder of each volume, at `volumes/NAME` below `root`. The folders stay open. */
export function createFolders(root: string, volumes: readonly Volume[]): Folders {
  return new Map(volumes.map((volume) => [volume.name, { ...volume, ...openVolume(volume.name, root) }]));
}

function openVolume(name: string, root: string): Folder & { readonly app: Folder } {
  const mountPath = path.join(root, 'volumes', name);
  try {
    const folder = openFolder(mountPath);
    return { ...folder, app: inVolume(name, () => appFolder(folder)) };
  } catch (error) {
    if (isCode(error, 'ENOENT'))
      throw new Error(`volume ${name} is not mounted in the sidecar: it belongs at ${mountPath}`, { cause: error });
    throw error;
  }
}

/** The folder must exist before the app's container starts. Otherwise the kubelet creates it, with root as its owner. */
function appFolder(volume: Folder): Folder {
  fs.mkdirSync(pathIn(volume, APP_FOLDER), { recursive: true });
  const app = openBelow(volume, APP_FOLDER);
  const { uid, mode } = fs.fstatSync(app.fd);
  if (uid === process.getuid?.()) fs.fchmodSync(app.fd, 0o755 | (mode & 0o2000));
  return app;
}

/** Returns the same volumes, with `fd` set to the folder that the app mounts. */
export function asAppSees(folders: Folders): Folders {
  return new Map([...folders].map(([name, folder]) => [name, { ...folder, fd: folder.app.fd }]));
}

export function getVolume(folders: Folders, volume: string): OpenVolume {
  const folder = folders.get(volume);
  if (folder === undefined) throw new Error(`${volume} has no folder in this pod`);
  return folder;
}

/** Lists the locations of a revision's files, in all its volumes or in one. */
export function locatePlaced(folders: Folders, placed: Placed, volume?: string): FileLocation[] {
  const names = new Set(volume === undefined ? placed.folders.map((each) => each.volume) : [volume]);
  return locateFiles(
    [...folders.values()].filter(({ name }) => names.has(name)),
    placed.files,
  );
}

/** Runs `work` in the revision's timestamped folder in this volume. */
export function inFolder<T>(folders: Folders, placed: Placed, volume: string, work: (inner: Folder) => T): T {
  const name = placed.folders.find((each) => each.volume === volume)?.name;
  if (name === undefined) throw new Error(`${volume} has no folder for ${placed.revision ?? 'these files'}`);
  return inVolume(volume, () => within(getVolume(folders, volume), name, work));
}

/** Runs `work` with the parent folder and the name of a file. */
export function atLocation<T>(
  folders: Folders,
  placed: Placed,
  { volume, path: to }: FileLocation,
  work: (inner: Folder, name: string) => T,
): T {
  return inFolder(folders, placed, volume, (inner) => alongPath(inner, to, work));
}

/**
 * Creates the folders where the pod mounts other volumes. The container runtime cannot create them, because the app's mount is read-only.
 * A failure only calls `warn`. The container that needs the folder then reports its own error.
 */
export function makeMountPoints(folders: Folders, warn: (because: string) => void): void {
  for (const folder of asAppSees(folders).values()) {
    for (const path of folder.mountPoints ?? []) {
      try {
        inVolume(folder.name, () => makeFolders(folder, path));
      } catch (error) {
        warn(`nothing can be mounted at ${JSON.stringify(path)}: ${errorSummary(error)}`);
      }
    }
  }
}

function makeFolders(folder: Folder, path: string): void {
  const names = path.split('/');
  for (const i of names.keys()) alongPath(folder, names.slice(0, i + 1).join('/'), makeFolder);
}

function makeFolder(inner: Folder, name: string): void {
  try {
    fs.mkdirSync(pathIn(inner, name), 0o755);
  } catch (error) {
    if (!isCode(error, 'EEXIST')) throw error;
  }
}
