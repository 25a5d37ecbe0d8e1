import fs from 'node:fs';
import { eachPiece, writeWhole } from './file-bytes.ts';
import { eachName, type Folder, pathIn, removeAll, within } from './folder.ts';
import type { Filled } from './volume-folders.ts';

/*
 * The app's folder has one revision and nothing else; what is kept to go back to lies beside it, where the app sees nothing of it. So a program
 * that walks the folder finds each file once, and one that watches a file hears that it was deleted, as with the kubelet.
 */

const COPY = '_copy';

/** A copy, and no links: of a file that has another name left, a watcher does not hear that it was deleted. */
export function copyForApp(volume: Filled, name: string): void {
  const copy = name + COPY;
  removeAll(volume, copy);
  try {
    fs.mkdirSync(pathIn(volume, copy), 0o700);
    within(volume, name, (from) => within(volume, copy, (to) => copyAll(from, to)));
  } catch (error) {
    removeAll(volume, copy);
    throw error;
  }
}

function copyAll(from: Folder, to: Folder): void {
  eachName(from, (name) => {
    const stats = fs.lstatSync(pathIn(from, name));
    if (!stats.isDirectory()) return writeWhole(to, name, stats.mode, (write) => eachPiece(from, name, write));
    fs.mkdirSync(pathIn(to, name), 0o700);
    within(from, name, (inner) => within(to, name, (copy) => copyAll(inner, copy)));
  });
  fs.fchmodSync(to.fd, fs.fstatSync(from.fd).mode & 0o7777);
  fs.fsyncSync(to.fd);
}

/** The copy gets into the app's folder, where nothing points at it yet, unless it takes the place of one that was harmed. */
export function handOver(volume: Filled, name: string): void {
  removeAll(volume.app, name);
  fs.renameSync(pathIn(volume, name + COPY), pathIn(volume.app, name));
}
