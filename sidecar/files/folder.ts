/**
 * File operations that are safe in a volume that other containers can write to. Below an open
 * folder, they follow no symlink.
 */

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { MAX_REVISION_BYTES } from '../../lib/protocol/protocol.ts';

const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = fs.constants;

/**
 * An open folder. Its entries are reached through `/proc/self/fd`.
 * So another container cannot redirect the sidecar by replacing the folder with a symlink.
 */
export type Folder = { readonly fd: number };

/**
 * The maximum number of folders in a path. The sidecar does not delete anything that is nested
 * deeper.
 */
export const MAX_DEPTH = 64;

/** An open file or folder. `using` closes it at the end of its block. */
type Opened = Disposable & { readonly fd: number };

export function open(path: string, flags: number, mode?: number): Opened {
  const fd = fs.openSync(path, flags, mode);
  return { fd, [Symbol.dispose]: () => fs.closeSync(fd) };
}

export function openFolder(path: string): Opened {
  return open(path, O_RDONLY | O_DIRECTORY);
}

export function pathIn(folder: Folder, name: string): string {
  return `/proc/self/fd/${folder.fd}/${name}`;
}

/** Opens a subfolder. Throws if it is a symlink. */
export function openSubfolder(folder: Folder, name: string): Opened {
  return open(pathIn(folder, name), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
}

/** Runs `work` in a subfolder. */
export function inSubfolder<T>(folder: Folder, name: string, work: (inner: Folder) => T): T {
  using inner = openSubfolder(folder, name);
  return work(inner);
}

/**
 * Runs `work` with the parent folder and the last name of `path`. It follows no symlink on the way.
 */
export function inParentFolder<T>(
  folder: Folder,
  path: string,
  work: (inner: Folder, name: string) => T,
): T {
  const slash = path.indexOf('/');
  if (slash < 0) return work(folder, path);
  return inSubfolder(folder, path.slice(0, slash), (inner) =>
    inParentFolder(inner, path.slice(slash + 1), work),
  );
}

/** Reads the names one by one, because the app may have created very many files. */
export function eachName(folder: Folder, visit: (name: string) => void): void {
  using dir = fs.opendirSync(pathIn(folder, '.'));
  for (let entry = dir.readSync(); entry !== null; entry = dir.readSync()) visit(entry.name);
}

/** Returns the target of a symlink, or null if the name is missing or is not a symlink. */
export function linkTarget(folder: Folder, name: string): string | null {
  return nullIfCode(['ENOENT', 'EINVAL'], () => fs.readlinkSync(pathIn(folder, name)));
}

/** A symlink to a folder does not count. */
export function isFolder(folder: Folder, name: string): boolean {
  return fs.lstatSync(pathIn(folder, name), { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Removes a file or a symlink, if it exists. */
export function remove(folder: Folder, name: string): void {
  nullIfCode(['ENOENT'], () => fs.unlinkSync(pathIn(folder, name)));
}

/**
 * Creates each missing folder on the path, such as `a` and `a/b`. The path is given as a list of
 * names.
 */
export function makeFolders(folder: Folder, [name, ...rest]: readonly string[]): void {
  if (name === undefined) return;
  nullIfCode(['EEXIST'], () => fs.mkdirSync(pathIn(folder, name), 0o755));
  if (rest.length > 0) inSubfolder(folder, name, (inner) => makeFolders(inner, rest));
}

/** Removes a file, a symlink, or a folder with all its content. */
export function removeAll(folder: Folder, name: string, depth = 0): void {
  try {
    return remove(folder, name);
  } catch (error) {
    // unlink fails on a folder with EISDIR or EPERM, depending on the file system. An immutable
    // file gives EPERM, too.
    if (!isCode(error, 'EISDIR', 'EPERM') || !isFolder(folder, name)) throw error;
  }
  if (depth > MAX_DEPTH) throw new Error(`${name} is nested deeper than ${MAX_DEPTH} folders`);
  inSubfolder(folder, name, (inner) =>
    eachName(inner, (each) => removeAll(inner, each, depth + 1)),
  );
  fs.rmdirSync(pathIn(folder, name));
}

export function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

/**
 * Returns null if `work` fails with one of these codes, such as ENOENT. Other errors are thrown.
 */
export function nullIfCode<T>(codes: readonly string[], work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    if (isCode(error, ...codes)) return null;
    throw error;
  }
}

/** Returns null if `work` fails for any reason. */
export function nullIfFails<T>(work: () => T): T | null {
  try {
    return work();
  } catch {
    return null;
  }
}

/** Returns '' if the file cannot be read. */
export function readOrEmpty(file: string, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  return nullIfFails(() => fs.readFileSync(file, encoding)) ?? '';
}

/** Creates a file for writing. Only its owner can read it until `finishFile`. */
export function createFile(folder: Folder, name: string): Opened {
  return open(pathIn(folder, name), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
}

export function writePiece(fd: number, piece: Uint8Array): void {
  for (let written = 0; written < piece.length; ) written += fs.writeSync(fd, piece, written);
}

/**
 * Sets the final mode, and syncs the file. The owner can always read it, because the sidecar checks
 * its digest later.
 */
export function finishFile(fd: number, mode: number): void {
  fs.fchmodSync(fd, (mode & 0o777) | 0o400);
  fs.fsyncSync(fd);
}

/** Creates a file with the bytes that `fill` writes. */
export function writeWhole(
  folder: Folder,
  name: string,
  mode: number,
  fill: (write: (piece: Uint8Array) => void) => void,
): void {
  using file = createFile(folder, name);
  fill((piece) => writePiece(file.fd, piece));
  finishFile(file.fd, mode);
}

/**
 * Reads a regular file in pieces. Throws if it is larger than a revision may be: the app may have
 * put an endless file there.
 */
export function eachPiece(folder: Folder, name: string, visit: (piece: Buffer) => void): void {
  withFile(folder, name, (fd, size) => {
    const piece = Buffer.allocUnsafe(Math.min(size + 1, 64 * 1024));
    let bytesLeft = MAX_REVISION_BYTES;
    for (let length = fs.readSync(fd, piece); length > 0; length = fs.readSync(fd, piece)) {
      bytesLeft -= length;
      if (bytesLeft < 0) throw new Error(`${name} is longer than a revision may be`);
      visit(piece.subarray(0, length));
    }
  });
}

/** Returns at most the first `maxBytes` of a regular file, as text. */
export function readStart(folder: Folder, name: string, maxBytes: number): string {
  const bytes = Buffer.allocUnsafe(maxBytes);
  return withFile(folder, name, (fd) => bytes.toString('utf8', 0, fs.readSync(fd, bytes)));
}

export function sizeOf(folder: Folder, name: string): number {
  return withFile(folder, name, (_, size) => size);
}

/**
 * Opens a regular file for reading. Throws for a symlink, and for a FIFO or a device, which could
 * block.
 */
function withFile<T>(folder: Folder, name: string, work: (fd: number, size: number) => T): T {
  using file = open(pathIn(folder, name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  const stats = fs.fstatSync(file.fd);
  if (!stats.isFile()) throw new Error(`${name} is not a plain file`);
  return work(file.fd, stats.size);
}

export function readBytes(folder: Folder, name: string): Buffer {
  const pieces: Buffer[] = [];
  eachPiece(folder, name, (piece) => pieces.push(Buffer.from(piece)));
  return Buffer.concat(pieces);
}

/** Returns the sha256 in hex. */
export function digestOf(folder: Folder, name: string): string {
  const hash = createHash('sha256');
  eachPiece(folder, name, (piece) => hash.update(piece));
  return hash.digest('hex');
}

const CHANGED_BY_OTHER_CONTAINER =
  'something else in the pod changes what the sidecar makes there: let it mount the volume readOnly';

const ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: 'its sizeLimit or its inodes are used up: restart the pod, or make it larger',
  EDQUOT: 'its quota is used up: make room in it, or raise the quota',
  EROFS: 'the sidecar must mount it without readOnly',
  EACCES: "give the pod an fsGroup, or the sidecar the volume's uid",
  EPERM: 'a file or folder in the volume may be immutable: remove that flag with chattr -i',
  ENOENT: CHANGED_BY_OTHER_CONTAINER,
  EEXIST: CHANGED_BY_OTHER_CONTAINER,
  ENOTDIR: CHANGED_BY_OTHER_CONTAINER,
  EISDIR: CHANGED_BY_OTHER_CONTAINER,
  ENOTEMPTY: CHANGED_BY_OTHER_CONTAINER,
  ELOOP: CHANGED_BY_OTHER_CONTAINER,
};

/**
 * Runs `work`, and adds the volume's name and advice to a file system error. It drops the path
 * below /proc/self/fd, which does not help a user.
 */
export function withVolumeErrors<T>(volume: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Error) || !('syscall' in error) || !('code' in error)) throw error;
    const [reason] = error.message.split(', ');
    const advice = ADVICE[String(error.code)];
    const message = `volume ${JSON.stringify(volume)}: ${reason}${advice === undefined ? '' : ` (${advice})`}`;
    throw Object.assign(new Error(message, { cause: error }), { code: error.code });
  }
}
