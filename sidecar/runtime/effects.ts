/**
 * Does the I/O that the sidecar's state machine asks for: writes files, reloads the app, and sends acks to the operator.
 * Each piece of work has a ticket number. Its result goes back to the state machine with that number.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Folders, collectGarbage, findDamage, deleteOld } from '../files/volume-folders.ts';
import { kindOf } from '../handles/index.ts';
import { verify } from '../handles/verify.ts';
import type { Placed, Staged } from '../state/journal.ts';
import { type Ack, type Assign, type FileEntry, inOrder, type AttemptStep, type StepsMs, type Want } from '../../lib/protocol/protocol.ts';
import { quoting } from '../log/json-log.ts';
import { summaryLine, errorSummary, seconds } from '../../lib/text/one-line.ts';
import { discard, stage, receive, type Receiver } from '../files/staging.ts';
import { areInPlace, swap } from '../files/swap.ts';
import { type Effect, type WorkResult, type Work, failed } from '../state/work.ts';
import { isSameTry } from '../decide/tries.ts';
import type { PodContext, HandleContext } from '../handles/kind.ts';
import { nullIfFails } from '../files/folder.ts';

/** Old files are deleted after this delay, so that a reader that is just opening one can finish. */
const DELETE_DELAY_MS = 50;
/** A transfer fails if no bytes arrive for this long. */
const SILENCE_MS = 30_000;

export type EffectDependencies = {
  readonly folders: Folders;
  readonly context: PodContext;
  /** Returns false if the stream is not connected. The next hello then reports the state. */
  readonly send: (frame: Want | Ack) => boolean;
  readonly ended: (ticket: number, result: WorkResult) => void;
};

type Enclosed = NonNullable<Assign['enclosed']>;

/** Runs the effects of the state machine. An error of a file or of the app becomes a failed result, and is never thrown. */
export function effects(dependencies: EffectDependencies) {
  const { folders, context } = dependencies;
  let staged: Placed | null = null;
  let enclosed: Enclosed = {};
  /** The running transfer. `isShared`: one binary frame may have bytes of several files. */
  let receiving: { readonly receiver: Receiver; readonly isShared: boolean; readonly ticket: number; silence: NodeJS.Timeout } | undefined;
  let abortController = new AbortController();

  const mountedSources = [...folders.values()].flatMap(({ sources }) => sources.map(({ source }) => source));
  /** `quote` considers the sources of the volumes and of the assignment, because the app may know both. */
  const contextFor = ({ assign, placed, isBack = false }: Staged & { readonly isBack?: boolean }): HandleContext => {
    return { ...context, placed, isBack, quote: quoting([...mountedSources, ...assign.sources]) };
  };
  const writeEnclosedFiles = (placed: Placed, lacking: readonly FileEntry[]): WorkResult => {
    const receiver = receive(folders, placed, lacking);
    try {
      let isComplete = false;
      for (const { sha256 } of lacking) isComplete = receiver.write(Buffer.from(enclosed[sha256] ?? '', 'base64'));
      return isComplete ? { kind: 'received' } : failed('the files in its assignment are not whole');
    } finally {
      enclosed = {};
      receiver.close();
    }
  };
  const startSilenceTimer = () =>
    setTimeout(() => stopReceiving(failed(`its files did not come within ${seconds(SILENCE_MS)}`)), SILENCE_MS);
  /** Without a result, the transfer was abandoned. */
  const stopReceiving = (result?: WorkResult): void => {
    if (receiving === undefined) return;
    const { receiver, silence, ticket } = receiving;
    clearTimeout(silence);
    receiver.close();
    receiving = undefined;
    if (result !== undefined) dependencies.ended(ticket, result);
  };

  /** Returns null if the work waits for files from the operator. Then `take` or the silence timer reports the result. */
  const startWork = (ticket: number, task: Work): WorkResult | Promise<WorkResult> | null => {
    switch (task.kind) {
      case 'stage': {
        const { placed, lacking } = stage(folders, task.assign, task.reuse, new Date(context.wallClock()));
        staged = placed;
        return { kind: 'staged', placed, lacking };
      }
      case 'receive': {
        if (staged === null) return failed('nothing is staged');
        if (task.lacking.every(({ sha256 }) => sha256 in enclosed)) return writeEnclosedFiles(staged, task.lacking);
        const receiver = receive(folders, staged, task.lacking);
        receiving = { receiver, isShared: task.assign.list !== undefined, ticket, silence: startSilenceTimer() };
        dependencies.send({ type: 'want', epoch: task.assign.epoch, files: filesToRequest(task.assign, task.lacking) });
        return null;
      }
      case 'precheck': {
        const { handle, containerId } = task.assign;
        return kindOf(handle).precheck(handle, containerId, contextFor(task), task.timeoutMs, abortController.signal);
      }
      case 'swap': {
        const damage = task.checked ? null : findDamage(folders, task.to);
        if (damage !== null) return failed(summaryLine(`its files were changed on the disk: ${damage}`, 400));
        swap(folders, task.to);
        staged = null;
        return sleep(DELETE_DELAY_MS).then(() => {
          deleteOld(folders);
          return { kind: 'swapped' } as const;
        });
      }
      case 'fire':
        return kindOf(task.assign.handle).fire(task.assign.handle, task.before, task.timeoutMs, abortController.signal, contextFor(task));
      case 'verify':
        if (task.resumed && !areInPlace(folders, task.placed)) return failed('its files are not in place');
        return verify(task, contextFor(task), abortController.signal);
    }
  };

  const runAndReport = async (ticket: number, task: Work): Promise<void> => {
    let result: WorkResult | null;
    try {
      result = await startWork(ticket, task);
    } catch (error) {
      result = failed(describeFileError(error), task.kind === 'fire' || task.kind === 'verify');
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
          stopReceiving();
          if (staged !== null) discard(folders, staged);
          staged = null;
          return;
        case 'ack':
          return void dependencies.send(effect.ack);
        case 'collect':
          // Leftover folders only use space, and the cleanup runs again after the next try.
          return void nullIfFails(() => collectGarbage(folders, effect.keep));
      }
    },
    /** Stores the files that came inside the newest assignment: base64 by sha256. */
    enclose(files: Enclosed): void {
      enclosed = files;
    },
    /** Takes a binary frame from the operator. */
    take(piece: Uint8Array): void {
      // The piece belongs to an abandoned assignment.
      if (receiving === undefined) return;
      const { receiver, isShared } = receiving;
      try {
        if (isShared ? receiver.writeShared(piece) : receiver.write(piece)) return stopReceiving({ kind: 'received' });
        clearTimeout(receiving.silence);
        receiving.silence = startSilenceTimer();
      } catch (error) {
        stopReceiving(failed(describeFileError(error)));
      }
    },
  };
}

/** Names the missing files. If the list of files was too long for one frame, it uses their indexes, which are shorter. */
function filesToRequest({ list, files }: Assign, lacking: readonly FileEntry[]): Want['files'] {
  if (list === undefined) return lacking.map(({ source, key }) => ({ source, key }));
  const indexes = new Map(inOrder(files).map((file, i) => [file, i]));
  return lacking.flatMap((file) => indexes.get(file) ?? []);
}

/** Returns `ENOSPC: no space left on device` without the rest of the message. A path below /proc/self/fd does not help a user. */
function describeFileError(error: unknown): string {
  const reason = errorSummary(error);
  return error instanceof Error && 'syscall' in error ? (reason.split(', ')[0] ?? reason) : reason;
}

type Timing = { readonly assign: Assign; readonly step: AttemptStep; readonly since: number; readonly ended: StepsMs };

/**
 * Adds the duration of each step to the ack of a try, for traces. The returned function must get every effect, in order.
 * The times are only in memory, so a try that resumes after a restart has none. `now` is monotonic, in ms.
 */
export function createStopwatch(now: () => number): (effect: Effect) => Effect {
  let timing: Timing | null = null;
  const stepsUntil = (at: number, { step, since, ended }: Timing): StepsMs => ({ ...ended, [step]: Math.round(at - since) });
  const start = (work: Work): Timing | null => {
    const since = now();
    if (work.kind === 'stage') return { assign: work.assign, step: 'assign', since, ended: {} };
    if (timing === null || timing.step === 'back' || timing.step === tracedStep(work)) return timing;
    return { ...timing, step: tracedStep(work), since, ended: stepsUntil(since, timing) };
  };
  return (effect) => {
    if (effect.do === 'work') timing = start(effect.work);
    if (effect.do === 'abandon') timing = null;
    if (effect.do !== 'ack' || timing === null) return effect;
    const { ack } = effect;
    // An ack for a former leader does not end the try.
    if (!isSameTry(timing.assign, ack) || (ack.outcome.kind === 'refused' && ack.outcome.seen !== undefined)) return effect;
    const stepsMs = stepsUntil(now(), timing);
    timing = null;
    return { do: 'ack', ack: { ...ack, stepsMs } };
  };
}

function tracedStep(work: Work): AttemptStep {
  // Only a swap back to the last good files has `checked: false`.
  if (work.kind === 'swap') return work.checked ? 'swap' : 'back';
  return work.kind === 'fire' || work.kind === 'verify' ? work.kind : 'assign';
}
