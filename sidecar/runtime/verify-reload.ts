/**
 * Runs the step `verify` with what is known about the app's reads. An app that polls its files once
 * a minute reloads only then. So its timeout begins when it reads them.
 */

import type { FileEntry, Reloading } from '../../lib/protocol/protocol.ts';
import { nullIfFails } from '../files/folder.ts';
import { nameOf } from '../files/layout.ts';
import { runnerFor } from '../handles/index.ts';
import type { HandleContext } from '../handles/kind.ts';
import { verify } from '../handles/verify.ts';
import type { ReadWatcher } from '../reads/read-watcher.ts';
import type { Work, WorkResult } from '../state/work.ts';

export type VerifyWork = Extract<Work, { kind: 'verify' }>;

type Dependencies = {
  readonly reads: Pick<ReadWatcher, 'excuse' | 'loadTimeLeftMs'>;
  readonly send: (frame: Reloading) => unknown;
  readonly check?: typeof verify;
};

/** The watcher notices a read up to half a second late, which is worth no further round. */
const MIN_ROUND_MS = 1_000;

export async function verifyReload(
  work: VerifyWork,
  context: HandleContext,
  { reads, send, check = verify }: Dependencies,
): Promise<WorkResult> {
  const { handle, content, revision, attempt, timeoutMs, openRequestMs = 0 } = work.assign;
  // The way back after a refusal has only a moment.
  const mayWait = runnerFor(handle).reloadsOnSwap === true && work.onDisk.content === content;
  const startedAt = context.now() - work.usedMs;
  let result = await check(work, context);
  while (mayWait && isMerelyLate(result) && !context.signal.aborted) {
    const usedMs = context.now() - startedAt;
    const roundMs = Math.min(reads.loadTimeLeftMs(timeoutMs), timeoutMs, openRequestMs - usedMs);
    if (roundMs < MIN_ROUND_MS) break;
    // The operator would give up after `handle.timeout`.
    send({ type: 'reloading', content, revision, attempt });
    result = await check({ ...work, timeoutMs: roundMs, usedMs }, context);
  }

  const equals = handle.verify?.kind === 'http' ? handle.verify.equals : null;
  if (result.kind !== 'proved' || equals === null) return result;
  reads.excuse(equals === 'Revision' ? 'all' : [nameOf(equals)]);
  const isSameAsBefore = equals !== 'Revision' && hasSameValue(work, equals, context);
  return isSameAsBefore ? { ...result, isSameAsBefore } : result;
}

/** An app that has ignored the edit answers with a value that the edit has not changed. */
function hasSameValue(
  { previous, onDisk }: VerifyWork,
  { source, key }: Pick<FileEntry, 'source' | 'key'>,
  { read }: HandleContext,
): boolean {
  // The old files may lack the key.
  const before = previous && nullIfFails(() => read(previous, source, key).trim());
  return typeof before === 'string' && before === read(onDisk, source, key).trim();
}

function isMerelyLate(result: WorkResult): boolean {
  return result.kind === 'failed' && !result.absent && result.login === undefined;
}
