/**
 * Writes the files of a new revision into its folders (`placed`), while their bytes arrive in pieces.
 * The app cannot see these folders yet.
 */

import { createHash, type Hash } from 'node:crypto';
import fs from 'node:fs';
import { createFile, finishFile, writePiece } from './folder.ts';
import { atLocation, type Folders, locatePlaced } from './volume-folders.ts';
import { inVolume } from './disk-errors.ts';
import type { Placed } from '../state/journal.ts';
import type { FileLocation } from './layout.ts';
import type { FileEntry } from '../../lib/protocol/protocol.ts';
import { syncFolders, reuseFile } from './staging.ts';

export type Receiver = {
  /** Writes the next bytes of one file. Returns true once all files are complete, checked and synced. Throws on wrong bytes. */
  write(piece: Uint8Array): boolean;
  /** Like `write`, but a piece may contain bytes of several files. */
  writeShared(piece: Uint8Array): boolean;
  close(): void;
};

/** The file that is being written. `rest` is the number of bytes that are still to come. */
type OpenFile = { readonly file: FileEntry; readonly location: FileLocation; readonly fd: number; readonly hash: Hash; rest: number };

/**
 * Writes incoming bytes to the disk in the order of `missingFiles`, and checks their digests.
 * A file with several locations is copied to each.
 */
export function receive(folders: Folders, placed: Placed, missingFiles: readonly FileEntry[]): Receiver {
  const remainingFiles = [...missingFiles];
  const locations = Map.groupBy(locatePlaced(folders, placed), ({ file }) => nameOf(file));
  let openFile: OpenFile | null = null;
  const close = () => {
    if (openFile !== null) fs.closeSync(openFile.fd);
    openFile = null;
  };
  const openNextFile = (): OpenFile => {
    const file = remainingFiles.shift();
    if (file === undefined) throw new Error('more bytes came than were asked for');
    const location = locations.get(nameOf(file))?.[0];
    if (location === undefined) throw new Error(`${nameOf(file)} is shown by no volume of this pod`);
    const fd = atLocation(folders, placed, location, createFile);
    return { file, location, fd, hash: createHash('sha256'), rest: file.bytes };
  };
  const copyToOtherLocations = ({ file, location }: OpenFile): void => {
    for (const to of locations.get(nameOf(file)) ?? []) {
      if (to !== location && !reuseFile(folders, { placed, location }, { placed, location: to }))
        throw new Error(`${nameOf(file)} was changed on the disk while it was copied to ${to.volume}`);
    }
  };
  const write = (piece: Uint8Array): boolean => {
    if (piece.length === 0) return false;
    openFile ??= openNextFile();
    const current = openFile;
    inVolume(current.location.volume, () => appendPiece(current, piece));
    if (current.rest > 0) return false;
    close();
    copyToOtherLocations(current);
    if (remainingFiles.length > 0) return false;
    syncFolders(folders, placed);
    return true;
  };
  const writeShared = (piece: Uint8Array): boolean => {
    let isComplete = false;
    for (let at = 0; at < piece.length; ) {
      const to = at + (openFile?.rest ?? remainingFiles[0]?.bytes ?? piece.length);
      isComplete = write(piece.subarray(at, to));
      at = to;
    }
    return isComplete;
  };
  return { write, writeShared, close };
}

function appendPiece(openFile: OpenFile, piece: Uint8Array): void {
  const { file, location, fd, hash } = openFile;
  openFile.rest -= piece.length;
  if (openFile.rest < 0) throw new Error(`${nameOf(file)} came with more than its ${file.bytes} bytes`);
  hash.update(piece);
  writePiece(fd, piece);
  if (openFile.rest > 0) return;
  if (hash.digest('hex') !== file.sha256) throw new Error(`${nameOf(file)} came with other bytes than were announced`);
  finishFile(fd, location.mode);
}

function nameOf({ source, key }: FileEntry): string {
  return `${source}/${key}`;
}
