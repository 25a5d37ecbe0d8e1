/**
 * Reports reads of files, also through another container's read-only mount. Node's `fs.watch` has
 * no event for a read, so this file calls the C library through koffi.
 */

import fs from 'node:fs';
import { createRequire } from 'node:module';
import { nullIfCode, nullIfFails } from '../files/folder.ts';

export type Inotify = {
  /**
   * Watches the file for one read, so that a busy app causes no more events than a quiet one.
   * Returns the watch's ID, or the error. `isOpenARead` also catches an app that maps the file.
   */
  watch(path: string, isOpenARead: boolean): number | 'Missing' | 'Failed';
  /** The IDs of the watches whose files were read since the last call, and maybe {@link LOST}. */
  drain(): readonly number[];
  close(): void;
};

/** Linux reports this ID if its queue was full, and it has dropped events. */
export const LOST = -1;

const IN_ACCESS = 0x1;
const IN_OPEN = 0x20;
const IN_Q_OVERFLOW = 0x4000;
const IN_DONT_FOLLOW = 0x2000000;
const IN_ONESHOT = 0x80000000;
const ENOENT = 2;
/** An event of a watched file has no name: only an ID, a mask and two more numbers. */
const EVENT_BYTES = 16;

/** koffi's binary for an architecture of Node, such as `x64`. The image has only this file. */
export function findKoffi(arch: string): { readonly name: string; readonly file: string } {
  return { name: `@koromix/koffi-linux-${arch}`, file: `linux_${arch}/koffi.node` };
}

/** Returns null if koffi or inotify is missing, or if the user has used up its instances. */
export function openInotify(): Inotify | null {
  const libc = nullIfFails(loadLibc);
  const fd = libc?.init(fs.constants.O_NONBLOCK) ?? -1;
  if (libc === null || fd < 0) return null;
  const events = Buffer.alloc(256 * EVENT_BYTES);
  const readEvents = () => nullIfCode(['EAGAIN'], () => fs.readSync(fd, events)) ?? 0;
  return {
    watch(path, isOpenARead) {
      const mask = IN_ACCESS + (isOpenARead ? IN_OPEN : 0) + IN_DONT_FOLLOW + IN_ONESHOT;
      const id = libc.addWatch(fd, path, mask);
      if (id >= 0) return id;
      return libc.errno() === ENOENT ? 'Missing' : 'Failed';
    },
    drain() {
      const ids: number[] = [];
      for (let length = readEvents(); length > 0; length = readEvents())
        for (let at = 0; at < length; at += EVENT_BYTES + events.readUInt32LE(at + 12))
          if (events.readUInt32LE(at + 4) & (IN_ACCESS | IN_OPEN | IN_Q_OVERFLOW))
            ids.push(events.readInt32LE(at));
      return ids;
    },
    close: () => fs.closeSync(fd),
  };
}

type Libc = {
  readonly init: (flags: number) => number;
  readonly addWatch: (fd: number, path: string, mask: number) => number;
  readonly errno: () => number;
};

type Koffi = {
  load(library: string): { func(declaration: string): (...args: (number | string)[]) => number };
  errno(): number;
};

/** koffi never frees a function that it has declared. */
let loaded: Libc | undefined;

/** The package `koffi` only finds this binary. It has an install script, and takes 0.7 MB. */
function loadLibc(): Libc {
  if (loaded !== undefined) return loaded;
  const { name, file } = findKoffi(process.arch);
  const koffi = createRequire(import.meta.url)(`${name}/${file}`) as Koffi;
  const libc = koffi.load('libc.so.6');
  loaded = {
    init: libc.func('int inotify_init1(int)'),
    addWatch: libc.func('int inotify_add_watch(int, const char *, uint32_t)'),
    errno: () => koffi.errno(),
  };
  return loaded;
}
