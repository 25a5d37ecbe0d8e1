import { setTimeout as sleep } from 'node:timers/promises';
import { collectGarbage, findDamage, deleteOld } from '../files/placed-files.ts';
import type { Folders } from '../files/volume-folders.ts';
import { kindOf, type HandleContext } from '../handles/index.ts';
import { verify } from '../handles/verify.ts';
import type { Placed } from '../state/journal.ts';
import { type Ack, type Assign, type FileEntry, inOrder, type AttemptStep, type StepsMs, type Want } from '../../lib/protocol/protocol.ts';
import { quoting } from '../log/json-log.ts';
import { receive, type Receiver } from '../files/receive.ts';
import { summaryLine, errorSummary, seconds } from '../../lib/text/one-line.ts';
import { discard, stage } from '../files/staging.ts';
import { areInPlace, swap } from '../files/swap.ts';
import type { Effect, WorkResult, Work } from '../state/work.ts';
import { isSameTry } from '../decide/tries.ts';

/** Old files are deleted after this delay, so that a reader that is just opening one can finish. */
const LAST_READ_MS = 50;
/** A transfer fails if no bytes arrive for this long. */
const SILENCE_MS = 30_000;

export type EffectDependencies = {
  readonly folders: Folders;
  readonly context: Omit<HandleContext, 'quote' | 'placed' | 'isBack'>;
  /** Returns false if the stream is not connected. The next hello then reports the state. */
  readonly send: (frame: Want | Ack) => boolean;
  readonly ended: (ticket: number, result: WorkResult) => void;
};

type ContextInput = { readonly assign: Assign; readonly placed: Placed; readonly isBack?: boolean };
type Enclosed = NonNullable<Assign['enclosed']>;

export type Effects = {
  run(effect: Effect): void;
  /** Stores the files that came inside the newest assignment: base64 by sha256. */
  enclose(files: Enclosed): void;
  /** Takes a binary frame from the operator. */
  take(piece: Uint8Array): void;
};

/** Runs the effects of the state machine. An error of a file or of the app becomes a failed result, and is never thrown. */
export function effects(edge: EffectDependencies): Effects {
  const { folders, context } = edge;
  let staged: Placed | null = null;
  let enclosed: Enclosed = {};
  let receiving: { readonly receiver: Receiver; readonly isShared: boolean; readonly ticket: number; silence: NodeJS.Timeout } | null =
    null;
  let aborter = new AbortController();

  const shown = [...folders.values()].flatMap(({ sources }) => sources.map(({ source }) => source));
  /** `quote` considers the sources of the volumes and of the assignment, because the app may know both. */
  const contextFor = ({ assign, placed, isBack = false }: ContextInput): HandleContext => ({
    ...context,
    placed,
    isBack,
    quote: quoting([...shown, ...assign.sources]),
  });
  const unpack = (placed: Placed, lacking: readonly FileEntry[]): WorkResult => {
    const receiver = receive(folders, placed, lacking);
    try {
      let isWhole = false;
      for (const { sha256 } of lacking) isWhole = receiver.write(Buffer.from(enclosed[sha256] ?? '', 'base64'));
      return isWhole ? { kind: 'received' } : failed('the files in its assignment are not whole');
    } finally {
      enclosed = {};
      receiver.close();
    }
  };
  const silence = (ticket: number) =>
    setTimeout(() => stopReceiving(ticket, failed(`its files did not come within ${seconds(SILENCE_MS)}`)), SILENCE_MS);
  const stopReceiving = (ticket: number | null, result: WorkResult | null): void => {
    if (receiving === null) return;
    clearTimeout(receiving.silence);
    receiving.receiver.close();
    receiving = null;
    if (ticket !== null && result !== null) edge.ended(ticket, result);
  };

  const work = (ticket: number, each: Work): WorkResult | Promise<WorkResult> | null => {
    switch (each.kind) {
      case 'stage': {
        const { placed, lacking } = stage(folders, each.assign, each.reuse, new Date(context.wallClock()));
        staged = placed;
        return { kind: 'staged', placed, lacking };
      }
      case 'receive': {
        if (staged === null) return failed('nothing is staged');
        if (each.lacking.every(({ sha256 }) => sha256 in enclosed)) return unpack(staged, each.lacking);
        receiving = {
          receiver: receive(folders, staged, each.lacking),
          isShared: each.assign.list !== undefined,
          ticket,
          silence: silence(ticket),
        };
        edge.send({ type: 'want', epoch: each.assign.epoch, files: wanted(each.assign, each.lacking) });
        return null;
      }
      case 'precheck':
        return kindOf(each.assign.handle).precheck(
          each.assign.handle,
          each.assign.containerId,
          contextFor(each),
          each.timeoutMs,
          aborter.signal,
        );
      case 'swap': {
        const damage = each.checked ? null : findDamage(folders, each.to);
        if (damage !== null) return failed(`its files were changed on the disk: ${damage}`);
        swap(folders, each.to);
        staged = null;
        return sleep(LAST_READ_MS).then(() => {
          deleteOld(folders);
          return { kind: 'swapped' } as const;
        });
      }
      case 'fire':
        return kindOf(each.assign.handle).fire(each.assign.handle, each.before, each.timeoutMs, aborter.signal, contextFor(each));
      case 'verify':
        if (each.resumed && !areInPlace(folders, each.placed)) return failed('its files are not in place');
        return verify(each, contextFor(each), aborter.signal);
    }
  };

  const begin = async (ticket: number, each: Work): Promise<void> => {
    let result: WorkResult | null;
    try {
      result = await work(ticket, each);
    } catch (error) {
      result = failed(fileReason(error), each.kind === 'fire' || each.kind === 'verify');
    }
    if (result !== null) edge.ended(ticket, result);
  };

  return {
    run(effect) {
      switch (effect.do) {
        case 'work':
          return void begin(effect.ticket, effect.work);
        case 'abandon':
          aborter.abort();
          aborter = new AbortController();
          stopReceiving(null, null);
          if (staged !== null) discard(folders, staged);
          staged = null;
          return;
        case 'ack':
          return void edge.send(effect.ack);
        case 'collect':
          return tidy(folders, effect.keep);
      }
    },
    enclose(files) {
      enclosed = files;
    },
    take(piece) {
      // The piece belongs to an abandoned assignment.
      if (receiving === null) return;
      const { receiver, isShared, ticket } = receiving;
      try {
        if (isShared ? receiver.writeShared(piece) : receiver.write(piece)) return stopReceiving(ticket, { kind: 'received' });
        clearTimeout(receiving.silence);
        receiving.silence = silence(ticket);
      } catch (error) {
        stopReceiving(ticket, failed(fileReason(error)));
      }
    },
  };
}

function wanted({ list, files }: Assign, lacking: readonly FileEntry[]): Want['files'] {
  if (list === undefined) return lacking.map(({ source, key }) => ({ source, key }));
  const indexes = new Map(inOrder(files).map((file, i) => [file, i]));
  return lacking.flatMap((file) => indexes.get(file) ?? []);
}

/** Errors are ignored: leftover folders only use space. */
function tidy(folders: Folders, keep: readonly Placed[]): void {
  try {
    collectGarbage(folders, keep);
  } catch {
    // The cleanup runs again after the next try.
  }
}

function failed(because: string, appReached = false): WorkResult {
  return { kind: 'failed', because: summaryLine(because, 400), appReached };
}

/** Returns `ENOSPC: no space left on device` without the rest of the message. A path below /proc/self/fd does not help a user. */
function fileReason(error: unknown): string {
  const reason = errorSummary(error);
  return error instanceof Error && 'syscall' in error ? (reason.split(', ')[0] ?? reason) : reason;
}

type Timed = { readonly assign: Assign; readonly step: AttemptStep; readonly since: number; readonly ended: StepsMs };

/**
 * Adds the duration of each step to the ack of a try, for traces. The returned function must get every effect, in order.
 * The times are only in memory, so a try that resumes after a restart has none. `now` is monotonic, in ms.
 */
export function createStopwatch(now: () => number): (effect: Effect) => Effect {
  let timed: Timed | null = null;
  const stepsUntil = (at: number, { step, since, ended }: Timed): StepsMs => ({ ...ended, [step]: Math.round(at - since) });
  const start = (work: Work): Timed | null => {
    const since = now();
    if (work.kind === 'stage') return { assign: work.assign, step: 'assign', since, ended: {} };
    if (timed === null || timed.step === 'back' || timed.step === tracedStep(work)) return timed;
    return { ...timed, step: tracedStep(work), since, ended: stepsUntil(since, timed) };
  };
  return (effect) => {
    if (effect.do === 'work') timed = start(effect.work);
    if (effect.do === 'abandon') timed = null;
    if (effect.do !== 'ack' || timed === null) return effect;
    const { ack } = effect;
    // An ack for a former leader does not end the try.
    if (!isSameTry(timed.assign, ack) || (ack.outcome.kind === 'refused' && ack.outcome.seen !== undefined)) return effect;
    const stepsMs = stepsUntil(now(), timed);
    timed = null;
    return { do: 'ack', ack: { ...ack, stepsMs } };
  };
}

function tracedStep(work: Work): AttemptStep {
  switch (work.kind) {
    case 'stage':
    case 'receive':
    case 'precheck':
      return 'assign';
    case 'swap':
      // Only a swap back to the last good files has `checked: false`.
      return work.checked ? 'swap' : 'back';
    case 'fire':
    case 'verify':
      return work.kind;
  }
}
