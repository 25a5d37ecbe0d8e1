/**
 * Asks the shell loop in the app's container to run a command: see lib/protocol/command-loop.ts.
 * The app can write all files that this code opens. So it follows no symlink, never blocks, and
 * reads a bounded number of bytes.
 */

import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  LOOP_FOLDER,
  MAX_OUTPUT_BYTES,
  REQUEST_PIPE,
  type Verb,
} from '../../../lib/protocol/command-loop.ts';
import {
  type Folder,
  isCode,
  nullIfFails,
  open,
  openFolder,
  openSubfolder,
  pathIn,
  readStart,
} from '../../files/folder.ts';

const { O_NOFOLLOW, O_NONBLOCK, O_WRONLY } = fs.constants;

const FIRST_PAUSE_MS = 5;
const MAX_PAUSE_MS = 50;
const MAX_ANSWER_BYTES = 64;

type Request = {
  readonly verb: Verb;
  /** A time of the monotonic clock. The answer to a later request of the same verb counts, too. */
  readonly id: number;
  /** The loop ends the command after this time. */
  readonly limitMs: number;
  /** How long to wait for the answer. The command goes on afterwards. */
  readonly waitMs: number;
};

export type LoopContext = {
  /** The folder where the shared volume is mounted. */
  readonly commands: string;
  readonly now: () => number;
  readonly signal?: AbortSignal;
};

export type LoopAnswer =
  | { readonly kind: 'exited'; readonly code: number; readonly output: string }
  | { readonly kind: 'late' }
  /** No loop took the request. */
  | { readonly kind: 'absent' }
  /** The loop took the request, and then its container ended. */
  | { readonly kind: 'lost' }
  | { readonly kind: 'unanswered' };

export async function askLoop(request: Request, context: LoopContext): Promise<LoopAnswer> {
  const { verb, id, limitMs, waitMs } = request;
  using folder = nullIfFails(() => {
    using volume = openFolder(context.commands);
    return openSubfolder(volume, LOOP_FOLDER);
  });
  const line = `${verb} ${id} ${Math.ceil(limitMs / 1000)}\n`;
  if (folder === null || !writeToLoop(folder, line)) return { kind: 'absent' };

  const deadline = context.now() + waitMs;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 1.5, MAX_PAUSE_MS)) {
    await sleep(pause);
    // The loop may answer and end between these two calls, so their order matters.
    const isAlive = writeToLoop(folder, '');
    const answer = readAnswer(folder, request);
    if (answer !== null) return answer;
    if (!isAlive) return { kind: 'lost' };
    if (context.now() >= deadline || context.signal?.aborted) return { kind: 'unanswered' };
  }
}

/** Returns false unless a process has the pipe open for reading. */
function writeToLoop(folder: Folder, line: string): boolean {
  try {
    using pipe = open(pathIn(folder, REQUEST_PIPE), O_WRONLY | O_NONBLOCK | O_NOFOLLOW);
    if (!fs.fstatSync(pipe.fd).isFIFO()) return false;
    if (line !== '') fs.writeSync(pipe.fd, line);
    return true;
  } catch (error) {
    // A full pipe has a reader. The request is dropped, and stays unanswered.
    return isCode(error, 'EAGAIN');
  }
}

function readAnswer(folder: Folder, { verb, id }: Request): LoopAnswer | null {
  const read = (name: string, max: number) => nullIfFails(() => readStart(folder, name, max)) ?? '';
  const [, answerId, result] =
    /^(\d+) (\d{1,3}|late|lost)\n$/.exec(read(verb, MAX_ANSWER_BYTES)) ?? [];
  if (result === undefined || Number(answerId) < id) return null;
  if (result === 'lost' || result === 'late') return { kind: result };
  return { kind: 'exited', code: Number(result), output: read(`${verb}.out`, MAX_OUTPUT_BYTES) };
}
