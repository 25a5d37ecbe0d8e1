import { hash } from 'node:crypto';
import { filesIn } from './operator-frames.ts';
import type { Journal } from '../state/journal.ts';
import type { Assign, FileEntry } from '../../lib/protocol/protocol.ts';

/** Gives assignments their files, where a frame had no room for them. */
export type FileLists = {
  /** With its files, where they are known here. Null: their list is wanted, and will come by `take`. */
  readonly complete: (assign: Assign) => Assign | null;
  readonly isWaiting: () => boolean;
  /** The next piece of the list. Null until it is whole; throws where it is not the one that was announced. */
  readonly take: (piece: Uint8Array) => Assign | null;
  /** The link was lost: the operator states the assignment again. */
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

/** Of the content that is in place, was there before, or is on its way. */
function knownFiles({ good, previous, try: t }: Journal, content: string): readonly FileEntry[] | null {
  return [good, previous, t?.assign].find((it) => it?.content === content)?.files ?? null;
}
