/**
 * Reads, checks and deletes revisions that are on the disk. Such a revision (`Placed`) has a timestamped folder in each volume.
 * The symlink `..data` points at the folder that the app sees. A swap moves that symlink.
 */

import { readBytes, digestOf, eachName, type Folder, isCode, linkTarget, removeAll, sizeOf } from './folder.ts';
import { asAppSees, atLocation, DATA, DATA_TMP, type Folders, isTimestamped, locatePlaced } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { SourcePath } from '../../lib/protocol/protocol.ts';
import type { FileLocation } from './layout.ts';

/** True if any volume has a `..data` symlink. */
export function hasFiles(folders: Folders): boolean {
  return [...asAppSees(folders).values()].some((folder) => linkTarget(folder, DATA) !== null);
}

/** Removes the timestamped folders that are neither in `keep` nor in use, and the leftovers of an interrupted swap. */
export function collectGarbage(folders: Folders, keep: readonly Placed[]): void {
  for (const [volume, folder] of folders) {
    const kept = keep.flatMap((placed) => placed.folders).filter((each) => each.volume === volume);
    const namesInUse = new Set([...kept.map(({ name }) => name), linkTarget(folder.app, DATA)]);
    removeMatching(folder, (name) => isTemporaryLink(name) || (isTimestamped(name) && !namesInUse.has(name)));
    removeMatching(folder.app, isTemporaryLink);
  }
}

/** Deletes the files that the app saw before the last swap. This sends the event to apps that watch a single file. */
export function deleteOld(folders: Folders): void {
  for (const folder of folders.values()) {
    const currentFolder = linkTarget(folder.app, DATA);
    if (currentFolder !== null) removeMatching(folder.app, (name) => isTimestamped(name) && name !== currentFolder);
  }
}

/** An interrupted swap leaves symlinks with these temporary names. */
function isTemporaryLink(name: string): boolean {
  return name === DATA_TMP || /^\.\.key\d+_tmp$/.test(name);
}

function removeMatching(folder: Folder, isGarbage: (name: string) => boolean): void {
  eachName(folder, (name) => {
    try {
      if (isGarbage(name)) removeAll(folder, name);
    } catch {
      // Another container may have put something there. It only uses space.
    }
  });
}

export function readText(folders: Folders, placed: Placed, source: SourcePath, key: string): string {
  const location = locatePlaced(folders, placed).find(({ file }) => file.source === source && file.key === key);
  if (location === undefined) throw new Error(`${source}/${key} is shown by no volume of this pod`);
  return atLocation(folders, placed, location, readBytes).toString('utf8');
}

/** Describes the first file of a revision that is missing or changed on the disk. Returns null if all are intact. */
export function findDamage(folders: Folders, placed: Placed): string | null {
  const missingVolume = placed.folders.find(({ volume }) => !folders.has(volume));
  if (missingVolume !== undefined) return `volume ${JSON.stringify(missingVolume.volume)} is not in this pod any more`;
  for (const location of locatePlaced(folders, placed)) {
    const damage = damageAt(folders, placed, location);
    if (damage !== null) return `volume ${JSON.stringify(location.volume)}: ${JSON.stringify(location.path)} ${damage}`;
  }
  return null;
}

function damageAt(folders: Folders, placed: Placed, location: FileLocation): string | null {
  const { bytes, sha256 } = location.file;
  try {
    const size = atLocation(folders, placed, location, sizeOf);
    if (size !== bytes) return `has ${size} bytes, and had ${bytes}`;
    return atLocation(folders, placed, location, digestOf) === sha256 ? null : 'has other bytes than it had';
  } catch (error) {
    if (isCode(error, 'ENOENT')) return 'is missing';
    if (isCode(error, 'ELOOP') || isCode(error, 'ENOTDIR')) return 'is a symlink now, or below one';
    return `cannot be read: ${error instanceof Error ? error.message : String(error)}`;
  }
}
