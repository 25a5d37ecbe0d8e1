/**
 * Does the I/O that the sidecar's state machine asks for: writes files, reloads the app, and sends
 * acks to the operator. Each piece of work has a ticket number. Its result goes back to the state
 * machine with that number.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Ack,
  type Assign,
  type FileEntry,
  inOrder,
  type PodCommand,
  type Reloading,
  type Want,
} from '../../lib/protocol/protocol.ts';
import { errorSummary, seconds, summaryLine } from '../../lib/text/one-line.ts';
import { nullIfFails } from '../files/folder.ts';
import { nameOf } from '../files/layout.ts';
import { discard, type Receiver, receive, stage } from '../files/staging.ts';
import { areInPlace } from '../files/swap.ts';
import {
  collectGarbage,
  deleteReplacedFiles,
  type Folders,
  findDamage,
  listSources,
} from '../files/volume-folders.ts';
import { createLoginChecker } from '../handles/check-logins.ts';
import { checkPort } from '../handles/check-port.ts';
import { checkFiles, prepareCheck } from '../handles/exec/check-files.ts';
import { runnerFor } from '../handles/index.ts';
import type { HandleContext, PodContext } from '../handles/kind.ts';
import { createQuote } from '../log/json-log.ts';
import type { ReadWatcher } from '../reads/read-watcher.ts';
import type { DiskRevision, StagedTry } from '../state/journal.ts';
import { type Effect, failed, type Work, type WorkResult } from '../state/work.ts';
import { createRequestWaiter } from './open-request.ts';
import { type VerifyWork, verifyReload } from './verify-reload.ts';

/** Old files are deleted after this delay, so that a reader that is just opening one can finish. */
const DELETE_DELAY_MS = 50;
/** A transfer fails if no bytes arrive for this long. */
const SILENCE_MS = 30_000;
/** The app gets at least this long to reload after a slow check. */
const MIN_RELOAD_MS = 1000;

type EffectDependencies = {
  readonly folders: Folders;
  readonly context: PodContext;
  readonly reads: ReadWatcher;
  /** Returns false if the stream is not connected. The next hello then reports the state. */
  readonly send: (frame: Want | Ack | Reloading) => boolean;
  readonly ended: (ticket: number, result: WorkResult) => void;
};

type HandleWork = StagedTry & {
  readonly timeoutMs: number;
  readonly isRollback?: boolean;
  readonly since?: number;
};

type FireWork = Extract<Work, { kind: 'fire' }>;
type ReceiveWork = Extract<Work, { kind: 'receive' }>;

type Enclosed = NonNullable<Assign['enclosed']>;

/**
 * Runs the effects of the state machine. An error of a file or of the app becomes a failed result,
 * and is never thrown.
 */
export function createEffectRunner(dependencies: EffectDependencies) {
  const { folders, context, reads } = dependencies;
  /** The new files, from staging until the swap. */
  let staged: DiskRevision | null = null;
  const transfer = createFileTransfer(dependencies);
  const logins = createLoginChecker();
  const requests = createRequestWaiter(() => context.now(), dependencies.send);
  let abortController = new AbortController();

  const mountedSources = listSources(folders);
  /**
   * `quote` keeps the app's responses out of messages if they could contain a Secret: that is, if
   * the pod's volumes or the assignment have a Secret among their sources.
   */
  const contextFor = (work: HandleWork): HandleContext => {
    const { assign, onDisk, timeoutMs, isRollback = false, since = context.now() } = work;
    const quote = createQuote([...mountedSources, ...assign.sources]);
    return {
      ...context,
      onDisk,
      isRollback,
      since,
      quote,
      timeoutMs,
      signal: abortController.signal,
    };
  };

  /**
   * Returns null if the work waits for files from the operator. The transfer then reports the
   * result.
   */
  const startWork = (ticket: number, work: Work): WorkResult | Promise<WorkResult> | null => {
    switch (work.kind) {
      case 'stage': {
        const now = new Date(context.wallClock());
        const { onDisk, missingFiles } = stage(folders, work.assign, work.reuse, now);
        staged = onDisk;
        return { kind: 'staged', onDisk, missingFiles };
      }
      case 'receive':
        if (staged === null) return failed('nothing is staged');
        return transfer.start(ticket, work, staged);
      case 'precheck':
        return precheck(work.assign, logins, contextFor(work));
      case 'swap': {
        // A try's own files were checked when they were staged. Older ones are checked again.
        const damage = work.checked ? null : findDamage(folders, work.to);
        if (damage !== null)
          return failed(summaryLine(`its files were changed on the disk: ${damage}`, 400));
        reads.swap(work.to);
        staged = null;
        return sleep(DELETE_DELAY_MS).then(() => {
          deleteReplacedFiles(folders);
          return { kind: 'swapped' } as const;
        });
      }
      case 'fire':
        return fire(work, requests, reads, contextFor(work));
      case 'verify':
        return verifyFiles(work);
    }
  };

  const verifyFiles = async (work: VerifyWork): Promise<WorkResult> => {
    const handleContext = contextFor(work);
    if (work.resumed && !(await reads.during('ignored', () => areInPlace(folders, work.onDisk))))
      return failed('its files are not in place');
    const result = await verifyReload(work, handleContext, dependencies);
    return logins.afterVerify(work.assign, result);
  };

  const runAndReport = async (ticket: number, work: Work): Promise<void> => {
    let result: WorkResult | null;
    try {
      result = await startWork(ticket, work);
    } catch (error) {
      result = failed(describeFileError(error), {
        appReached: work.kind === 'fire' || work.kind === 'verify',
      });
    }
    if (result !== null) dependencies.ended(ticket, result);
  };

  return {
    run(effect: Effect): void {
      switch (effect.do) {
        case 'work':
          return void runAndReport(effect.ticket, effect.work);
        case 'abandon':
          abortController.abort();
          abortController = new AbortController();
          transfer.abandon();
          if (staged !== null) discard(folders, staged);
          staged = null;
          return;
        case 'hurry':
          return requests.hurry();
        case 'ack':
          return void dependencies.send(effect.ack);
        case 'collect':
          // Leftover folders only use space, and the cleanup runs again after the next try.
          return void nullIfFails(() => collectGarbage(folders, effect.keep));
      }
    },
    enclose: transfer.enclose,
    take: transfer.take,
  };
}

type Transfer = {
  readonly receiver: Receiver;
  /** One binary frame may have bytes of several files. */
  readonly isShared: boolean;
  readonly ticket: number;
  readonly silence: NodeJS.Timeout;
};

/** Gets the missing files of a staged revision, from the assignment or from the operator. */
function createFileTransfer(dependencies: EffectDependencies) {
  const { folders } = dependencies;
  /** Small files come inside the assignment, and need no transfer. */
  let enclosed: Enclosed = {};
  let receiving: Transfer | undefined;

  const writeEnclosedFiles = (
    onDisk: DiskRevision,
    missingFiles: readonly FileEntry[],
  ): WorkResult => {
    using receiver = receive(folders, onDisk, missingFiles);
    const files = enclosed;
    enclosed = {};
    let isComplete = false;
    for (const { sha256 } of missingFiles)
      isComplete = receiver.write(Buffer.from(files[sha256] ?? '', 'base64'));
    return isComplete ? { kind: 'received' } : failed('the files in its assignment are incomplete');
  };
  /** Without a result, the transfer was abandoned. */
  const stopReceiving = (result?: WorkResult): void => {
    if (receiving === undefined) return;
    const { receiver, silence, ticket } = receiving;
    clearTimeout(silence);
    receiver.close();
    receiving = undefined;
    if (result !== undefined) dependencies.ended(ticket, result);
  };

  return {
    /**
     * Returns null if files were requested. `take` or the silence timer then reports the result.
     */
    start(ticket: number, work: ReceiveWork, staged: DiskRevision): WorkResult | null {
      if (work.missingFiles.every(({ sha256 }) => sha256 in enclosed))
        return writeEnclosedFiles(staged, work.missingFiles);
      const receiver = receive(folders, staged, work.missingFiles);
      const silence = setTimeout(
        () => stopReceiving(failed(`its files did not arrive within ${seconds(SILENCE_MS)}`)),
        SILENCE_MS,
      );
      receiving = { receiver, isShared: work.assign.list !== undefined, ticket, silence };
      dependencies.send({
        type: 'want',
        epoch: work.assign.epoch,
        files: filesToRequest(work.assign, work.missingFiles),
      });
      return null;
    },
    abandon: (): void => stopReceiving(),
    /** Stores the files that came inside the newest assignment: base64 by sha256. */
    enclose: (files: Enclosed): void => {
      enclosed = files;
    },
    /** Takes a binary frame from the operator. */
    take: (piece: Uint8Array): void => {
      // The piece belongs to an abandoned assignment.
      if (receiving === undefined) return;
      const { receiver, isShared } = receiving;
      try {
        if (isShared ? receiver.writeShared(piece) : receiver.write(piece))
          return stopReceiving({ kind: 'received' });
        receiving.silence.refresh();
      } catch (error) {
        stopReceiving(failed(describeFileError(error)));
      }
    },
  };
}

async function precheck(
  assign: Assign,
  logins: ReturnType<typeof createLoginChecker>,
  context: HandleContext,
) {
  const { handle, containerId, appRuns } = assign;
  // A rollback is always tried. An app that is down needs no login: it starts on the new files.
  const failure =
    appRuns && !context.isRollback ? await logins.beforeReload(assign, context) : null;
  if (context.signal.aborted) return failed('the try was abandoned');
  const result = failure ?? (await runnerFor(handle).precheck(handle, containerId, context));
  if (result.kind === 'failed') return result;
  const check = findCheck(assign, context);
  const checkFailure = check && (await prepareCheck(check, context));
  // The app was found, so it is not down. Its container may have just started, before the loop.
  if (checkFailure?.absent && !runnerFor(handle).reloadsOnSwap)
    return { ...failed(checkFailure.message), obstacle: 'Absent' as const };
  if (checkFailure) return checkFailure;
  if (handle.verify?.kind !== 'http') return result;
  // A closed port does not keep the app from being told, because the new files may open it.
  const isPortClosed = (await checkPort(handle.verify.port, context.proc)) !== null;
  return isPortClosed ? { ...result, wasPortClosed: true as const } : result;
}

/** The check and the reload share one timeout. */
async function fire(
  work: FireWork,
  requests: ReturnType<typeof createRequestWaiter>,
  reads: ReadWatcher,
  context: HandleContext,
): Promise<WorkResult> {
  const { handle } = work.assign;
  const runner = runnerFor(handle);
  const tell = (timeoutMs: number) =>
    requests.wait({ ...work, timeoutMs }, context.signal, (limits) =>
      runner.fire(handle, work.before, { ...context, ...limits }),
    );
  const reload = async (timeoutMs: number) => {
    const result = await (runner.mayReadFiles?.(handle)
      ? reads.during('doubtful', () => tell(timeoutMs))
      : tell(timeoutMs));
    if (result.kind !== 'fired') return result;
    const sent = work.onDisk.files.filter(({ key }) => runner.sendsKey?.(handle, key));
    reads.excuse(sent.map(nameOf));
    reads.noteFired(runner.reloadsOnSwap === true);
    return result;
  };
  const check = findCheck(work.assign, context);
  if (check === undefined) return await reload(work.timeoutMs);
  const endsAt = context.now() + work.timeoutMs;
  // An app that watches its files reads them while the check does.
  const checkReads = runner.reloadsOnSwap ? 'doubtful' : 'ignored';
  const failure = await reads.during(checkReads, () => checkFiles(check, context));
  return failure ?? (await reload(Math.max(MIN_RELOAD_MS, endsAt - context.now())));
}

/** The last good files need no check when a failed try goes back to them. */
function findCheck({ handle, content }: Assign, { onDisk }: HandleContext): PodCommand | undefined {
  return onDisk.content === content ? handle.check : undefined;
}

/**
 * Names the missing files. If the list of files was too long for one frame, it uses their indexes,
 * which are shorter.
 */
function filesToRequest(
  { list, files }: Assign,
  missingFiles: readonly FileEntry[],
): Want['files'] {
  if (list === undefined) return missingFiles.map(({ source, key }) => ({ source, key }));
  const indexes = new Map(inOrder(files).map((file, i) => [file, i]));
  return missingFiles.flatMap((file) => indexes.get(file) ?? []);
}

/**
 * Returns `ENOSPC: no space left on device` without the rest of the message. A path below
 * /proc/self/fd does not help a user.
 */
function describeFileError(error: unknown): string {
  const reason = errorSummary(error);
  return error instanceof Error && 'syscall' in error ? (reason.split(', ')[0] ?? reason) : reason;
}
