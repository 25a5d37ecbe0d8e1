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

type Waiting = { readonly assign: Assign; readonly list: NonNullable<Assign['list']>; readonly pieces: Uint8Array[]; rest: number };

export function fileLists(journal: () => Journal, want: (assign: Assign) => void): FileLists {
  let waiting: Waiting | null = null;
  return {
    complete: (assign) => {
      const { list } = assign;
      waiting = null;
      if (list === undefined) return assign;
      const files = knownFiles(journal(), assign.content);
      if (files !== null) return { ...assign, files };
      waiting = { assign, list, pieces: [], rest: list.bytes };
      want(assign);
      return null;
    },
    isWaiting: () => waiting !== null,
    take: (piece) => {
      if (waiting === null) return null;
      const { assign, list, pieces } = waiting;
      pieces.push(piece);
      waiting.rest -= piece.length;
      if (waiting.rest > 0) return null;
      waiting = null;
      const bytes = Buffer.concat(pieces);
      if (hash('sha256', bytes) !== list.sha256) throw new Error('the list of files is not the one that was announced');
      return { ...assign, files: filesIn(bytes.toString('utf8'), assign.content) };
    },
    drop: () => {
      waiting = null;
    },
  };
}

/** Searches the current revision, the previous one, and the running try. */
function knownFiles({ good, previous, try: t }: Journal, content: string): readonly FileEntry[] | null {
  return [good, previous, t?.assign].find((it) => it?.content === content)?.files ?? null;
}
