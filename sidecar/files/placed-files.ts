import { bytesOf } from './file-bytes.ts';
import { eachName, type Folder, linkTarget, removeAll } from './folder.ts';
import { asSeen, atPlace, DATA, type Folders, isTimestamped, placesIn } from './volume-folders.ts';
import type { Placed } from '../state/journal.ts';
import type { SourcePath } from '../../lib/protocol/protocol.ts';
import { isHalfDone } from './swap.ts';

/** Does any volume show files, whoever put them there? */
export function hasFiles(folders: Folders): boolean {
  return [...asSeen(folders).values()].some((folder) => linkTarget(folder, DATA) !== null);
}

/** Removes timestamped folders of ours that are neither kept nor in place, and what a swap that was cut off left. */
export function collect(folders: Folders, keep: readonly Placed[]): void {
  for (const [volume, folder] of folders) {
    const kept = keep.flatMap((placed) => placed.folders).filter((each) => each.volume === volume);
    const names = new Set([...kept.map(({ name }) => name), linkTarget(folder.app, DATA)]);
    clear(folder, (name) => isHalfDone(name) || (isTimestamped(name) && !names.has(name)));
    clear(folder.app, isHalfDone);
  }
}

/** What the app saw before the last swap: now those hear of it who watch a file itself. */
export function deleteOld(folders: Folders): void {
  for (const folder of folders.values()) {
    const shown = linkTarget(folder.app, DATA);
    if (shown !== null) clear(folder.app, (name) => isTimestamped(name) && name !== shown);
  }
}

function clear(folder: Folder, isOver: (name: string) => boolean): void {
  eachName(folder, (name) => {
    try {
      if (isOver(name)) removeAll(folder, name);
    } catch {
      // Somebody else put something there. It costs space, and harms nobody.
    }
  });
}

export function readText(folders: Folders, placed: Placed, source: SourcePath, key: string): string {
  const place = placesIn(folders, placed).find(({ file }) => file.source === source && file.key === key);
  if (place === undefined) throw new Error(`${source}/${key} is shown by no volume of this pod`);
  return atPlace(folders, placed, place, bytesOf).toString('utf8');
}
