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

type Open = { readonly file: FileEntry; readonly location: FileLocation; readonly fd: number; readonly hash: Hash; rest: number };

/** Writes incoming bytes to the disk in the order of `lacking`, and checks their digests. A file with several locations is copied to each. */
export function receive(folders: Folders, placed: Placed, lacking: readonly FileEntry[]): Receiver {
  const waiting = [...lacking];
  const locations = Map.groupBy(locatePlaced(folders, placed), ({ file }) => nameOf(file));
  let open: Open | null = null;
  const close = () => {
    if (open !== null) fs.closeSync(open.fd);
    open = null;
  };
  const next = (): Open => {
    const file = waiting.shift();
    if (file === undefined) throw new Error('more bytes came than were asked for');
    const location = locations.get(nameOf(file))?.[0];
    if (location === undefined) throw new Error(`${nameOf(file)} is shown by no volume of this pod`);
    const fd = atLocation(folders, placed, location, createFile);
    return { file, location, fd, hash: createHash('sha256'), rest: file.bytes };
  };
  const copy = ({ file, location }: Open): void => {
    for (const to of locations.get(nameOf(file)) ?? []) {
      if (to !== location && !reuseFile(folders, { placed, location }, { placed, location: to }))
        throw new Error(`${nameOf(file)} was changed on the disk while it was copied to ${to.volume}`);
    }
  };
  const write = (piece: Uint8Array): boolean => {
    if (piece.length === 0) return false;
    open ??= next();
    const now = open;
    inVolume(now.location.volume, () => add(now, piece));
    if (now.rest > 0) return false;
    close();
    copy(now);
    if (waiting.length > 0) return false;
    syncFolders(folders, placed);
    return true;
  };
  const writeShared = (piece: Uint8Array): boolean => {
    let isWhole = false;
    for (let at = 0; at < piece.length; ) {
      const to = at + (open?.rest ?? waiting[0]?.bytes ?? piece.length);
      isWhole = write(piece.subarray(at, to));
      at = to;
    }
    return isWhole;
  };
  return { write, writeShared, close };
}

function add(open: Open, piece: Uint8Array): void {
  const { file, location, fd, hash } = open;
  open.rest -= piece.length;
  if (open.rest < 0) throw new Error(`${nameOf(file)} came with more than its ${file.bytes} bytes`);
  hash.update(piece);
  writePiece(fd, piece);
  if (open.rest > 0) return;
  if (hash.digest('hex') !== file.sha256) throw new Error(`${nameOf(file)} came with other bytes than were announced`);
  finishFile(fd, location.mode);
}

function nameOf({ source, key }: FileEntry): string {
  return `${source}/${key}`;
}
