import type { Folders } from '../files/volume-folders.ts';
import { createReadWatcher, type ReadWatcher } from '../reads/read-watcher.ts';

/** The watcher of a pod whose app has not started. It only swaps, and writes no ledger. */
export function anIdleWatcher(folders: Folders = new Map()): ReadWatcher {
  return createReadWatcher({ folders, state: '', now: () => 0, onChange: () => {} });
}
