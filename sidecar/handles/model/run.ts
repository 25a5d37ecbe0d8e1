/** Runs the steps of a model reload (download, load, warm up, compare, swap, unload) against the ML model server in this pod. */

import { setTimeout as sleep } from 'node:timers/promises';
import { errorSummary, seconds } from '../../../lib/text/one-line.ts';
import { type HandleContext, readKeyText } from '../kind.ts';
import { askApp } from '../loopback.ts';
import { type FetchSpec, fetchModel, deleteUnusedModels } from './fetch.ts';
import { idOf, type Model, parseModel } from './pointer.ts';
import { SERVERS } from './servers/index.ts';
import type { Call, HttpSteps, Connection, Send, ServerState, ModelStep } from './servers/server.ts';
import type { ServerName } from '../../../crds/access.ts';
import { parseJson, isObject } from '../../../lib/text/json.ts';
import { nullIfFails } from '../../files/folder.ts';
import { PLAIN_HTTP } from '../frame-fields.ts';
import { callGrpc } from './servers/tensorflow.ts';
import { readContainerMemory } from '../processes.ts';

/** `handle.model`, as it arrives in a frame. */
export type ModelHandle = {
  readonly server: ServerName;
  readonly port: number;
  /** The key of the source that has `model.json`. */
  readonly key: string;
  readonly samples: readonly string[];
  /** Null: answers to samples are not compared. */
  readonly tolerance: number | null;
  readonly drainMs: number;
  readonly unloadFirst: boolean;
  readonly grpcPort: number;
  /** Null: the server already has the files. */
  readonly fetch: FetchSpec | null;
  /** The requests for a server of the kind `HTTP`. */
  readonly steps: HttpSteps | null;
};

/** The error of a failed step. */
export class StepError extends Error {
  /** True if the server's port is closed. */
  readonly absent: boolean;
  constructor(because: string, absent = false) {
    super(because);
    this.absent = absent;
  }
}

/** The pause between two polls of a server that is loading. */
const PAUSE_MS = 200;

/** Runs steps on a model server, for the version that the pod's files name. */
export type Run = {
  readonly id: string;
  readonly hasFiles: boolean;
  readonly state: () => Promise<ServerState>;
  readonly runSteps: (steps: readonly ModelStep[]) => Promise<void>;
  /** Deletes the downloaded files of versions that the pod no longer uses. */
  readonly deleteUnusedFiles: () => void;
};

/** All requests of one run share `timeoutMs`. */
export function createRun(handle: ModelHandle, timeoutMs: number, signal: AbortSignal, context: HandleContext): Run {
  const server = SERVERS[handle.server];
  const model = readModel(handle.key, context);
  const id = idOf(model);
  const deadline = context.now() + timeoutMs;
  /** The size of the downloaded files, in bytes. */
  let fetchedBytes: number | null = null;
  const throwIfStopped = (): void => {
    if (signal.aborted) throw new StepError('cancelled: the operator sent another assignment');
    if (context.now() >= deadline) throw new StepError(`it was not done within ${seconds(timeoutMs)}`);
  };
  const send: Send = async (call) => {
    throwIfStopped();
    const answer = await askApp(toRequest(call, handle.port), deadline - context.now(), signal, context);
    if (answer.kind === 'answer') return parseJson(answer.body.toString('utf8')) ?? null;
    if (call.isQuestion && answer.appReached && !answer.late) return undefined;
    throw new StepError(answer.because, answer.absent);
  };
  const connection: Connection = {
    send,
    grpc: (path, message) => callGrpc(handle.grpcPort, path, message, deadline - context.now(), signal),
    pause: async () => {
      await sleep(PAUSE_MS);
      throwIfStopped();
    },
    known: readKnownModels(handle.key, context),
    steps: handle.steps,
  };
  const runStep = async (step: ModelStep): Promise<unknown> => {
    switch (step.do) {
      case 'fetch':
        return fetchFiles();
      case 'measure':
        return checkMemory();
      case 'load':
        return server.load(step.id, model, connection);
      case 'warm up':
        for (const sample of handle.samples) await send(server.infer(step.id, sample, connection));
        return;
      case 'compare':
        return compare(step.id, step.to);
      case 'swap':
        return server.swap?.(step.id, model, connection);
      case 'unload':
        return server.unload(step.id, model, connection);
    }
  };
  /** Sends the same samples to both versions. A rollback skips the comparison, because that version has served before. */
  const compare = async (newId: string, servingId: string): Promise<void> => {
    const { samples, tolerance } = handle;
    if (tolerance === null || context.isRollback) return;
    for (const [i, sample] of samples.entries()) {
      const oldAnswer = server.answer(await send(server.infer(servingId, sample, connection)));
      const newAnswer = server.answer(await send(server.infer(newId, sample, connection)));
      const difference = findDifference(oldAnswer, newAnswer, tolerance);
      if (difference !== null)
        throw new StepError(`sample ${i + 1}: ${context.quote(difference) ?? 'the answers differ'}, which ${servingId} answers`);
    }
  };
  /** Skips the check if the container has no limit, or if the size of the version is unknown. */
  const checkMemory = (): void => {
    const neededBytes = model.memory ?? fetchedBytes;
    const memory = neededBytes === null ? null : readContainerMemory(handle.port, context.proc);
    if (neededBytes === null || memory === null || memory.free >= neededBytes) return;
    const [needs, free, limit] = [neededBytes, memory.free, memory.limit].map((bytes) => `${Math.ceil(bytes / 2 ** 20)} MiB`);
    throw new StepError(
      `it takes ${needs}, and of the ${limit} of its container ${free} are free: raise the limit, or set handle.model.unloadFirst`,
    );
  };
  const forget = () => deleteUnusedModels(model.name, [id, ...connection.known.map(idOf)], context);
  const fetchFiles = async (): Promise<void> => {
    if (handle.fetch === null) throw new StepError(`${handle.key} has files, and the policy has no handle.model.fetch`);
    forget();
    fetchedBytes = await fetchModel(model, handle.fetch, { ...context, signal, throwIfStopped });
  };
  return {
    id,
    hasFiles: model.files.length > 0,
    deleteUnusedFiles: forget,
    state: () => server.state(model, connection),
    runSteps: async (steps) => {
      for (const step of steps) {
        try {
          await runStep(step);
        } catch (error) {
          throw new StepError(`${step.do} ${step.id}: ${errorSummary(error)}`, error instanceof StepError && error.absent);
        }
      }
    },
  };
}

function readModel(key: string, context: Pick<HandleContext, 'placed' | 'read'>): Model {
  return parseModel(readKeyText(key, context, 'handle.model.key'), key);
}

/** Returns the models of the revisions on the disk, newest first. An unreadable file is skipped. */
function readKnownModels(key: string, context: HandleContext): readonly Model[] {
  return [context.placed, ...context.known()].flatMap((placed) => nullIfFails(() => readModel(key, { placed, read: context.read })) ?? []);
}

function toRequest({ method, path, body, status }: Call, port: number) {
  const text = typeof body === 'object' ? JSON.stringify(body) : body;
  const headers = text === undefined ? [] : [{ name: 'Content-Type', value: 'application/json' }];
  return { port, path, method, headers, body: text, access: { ...PLAIN_HTTP, expect: { ...PLAIN_HTTP.expect, status: status ?? null } } };
}

/**
 * Describes the first difference, such as `outputs[0].data[3] is 5 in place of 1`, or returns null.
 * Numbers may differ by `tolerance`. All other values must be equal.
 */
export function findDifference(expected: unknown, actual: unknown, tolerance: number, at = 'the answer'): string | null {
  if (typeof expected === 'number' && typeof actual === 'number' && Math.abs(expected - actual) <= tolerance) return null;
  if (isObject(expected) && isObject(actual)) {
    if (Array.isArray(expected) && Array.isArray(actual) && expected.length !== actual.length)
      return `${at} has ${actual.length} values in place of ${expected.length}`;
    for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
      const path = Array.isArray(expected) ? `${at}[${key}]` : `${at}.${key}`;
      const found = findDifference(expected[key], actual[key], tolerance, path);
      if (found !== null) return found;
    }
    return null;
  }
  return Object.is(expected, actual) ? null : `${at} is ${abbreviate(actual)} in place of ${abbreviate(expected)}`;
}

function abbreviate(value: unknown): string {
  return (JSON.stringify(value) ?? 'not there').slice(0, 40);
}
