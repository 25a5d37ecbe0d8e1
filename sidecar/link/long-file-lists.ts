/**
 * An assignment tells the sidecar which files to run. If their list is too long for one frame, the assignment has only the size and the
 * digest of the list. The sidecar then requests the list, and the operator sends it in binary frames.
 */

import { hash } from 'node:crypto';
import type { Assign, FileEntry } from '../../lib/protocol/protocol.ts';
import type { Journal } from '../state/journal.ts';
import { filesIn } from './operator-frames.ts';

/** Completes assignments whose list of files is too long for one frame. */
export type FileLists = {
  /** Returns the assignment with its files if they are known. Otherwise it requests the list, and returns null. */
  readonly complete: (assign: Assign) => Assign | null;
  readonly isWaiting: () => boolean;
  /** Adds a piece of the list. Returns null until the list is complete. Throws if its digest is wrong. */
  readonly take: (piece: Uint8Array) => Assign | null;
  /** Forgets a partial list after the link was lost. The operator sends the assignment again. */
  readonly drop: () => void;
};

type PendingList = { readonly assign: Assign; readonly list: NonNullable<Assign['list']>; readonly pieces: Uint8Array[]; rest: number };

export function fileLists(journal: () => Journal, requestList: (assign: Assign) => void): FileLists {
  let pending: PendingList | null = null;
  return {
    complete: (assign) => {
      const { list } = assign;
      pending = null;
      if (list === undefined) return assign;
      const files = knownFiles(journal(), assign.content);
      if (files !== null) return { ...assign, files };
      pending = { assign, list, pieces: [], rest: list.bytes };
      requestList(assign);
      return null;
    },
    isWaiting: () => pending !== null,
    take: (piece) => {
      if (pending === null) return null;
      const { assign, list, pieces } = pending;
      pieces.push(piece);
      pending.rest -= piece.length;
      if (pending.rest > 0) return null;
      pending = null;
      const bytes = Buffer.concat(pieces);
      if (hash('sha256', bytes) !== list.sha256) throw new Error('the list of files is not the one that was announced');
      return { ...assign, files: filesIn(bytes.toString('utf8'), assign.content) };
    },
    drop: () => {
      pending = null;
    },
  };
}

/** Finds the files with the digest `content`: in the current revision, the previous one, or the assignment that is being applied. */
function knownFiles({ good: lastGood, previous, try: currentTry }: Journal, content: string): readonly FileEntry[] | null {
  return [lastGood, previous, currentTry?.assign].find((revision) => revision?.content === content)?.files ?? null;
}
