/**
 * Reloads an ML model server. A file of the revision names the model's version.
 * `precheck` loads and tests that version, and `fire` sends the clients to it. `keep` runs every
 * few seconds between reloads. The steps are: download, load, warm up, compare, swap and unload.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { SERVER_NAMES } from '../../../crds/access.ts';
import { parseJson } from '../../../lib/text/json.ts';
import { errorSummary, seconds } from '../../../lib/text/one-line.ts';
import { nullIfFails } from '../../files/folder.ts';
import { failed } from '../../state/work.ts';
import { checkPort } from '../check-port.ts';
import {
  boolean,
  type Fields,
  integer,
  list,
  object,
  oneOf,
  PLAIN_HTTP,
  path,
  string,
} from '../frame-fields.ts';
import { callGrpc } from '../grpc.ts';
import { type HandleContext, handleRunner, readKeyText } from '../kind.ts';
import { askApp } from '../loopback.ts';
import { readContainerMemory } from '../processes.ts';
import { deleteUnusedModels, fetchModel, readFetch } from './fetch.ts';
import { findDifference } from './find-difference.ts';
import { idOf, type Model, parseModel } from './pointer.ts';
import { SERVERS } from './servers/index.ts';
import {
  type Call,
  type Connection,
  type HttpStep,
  type HttpSteps,
  isServing,
  type ModelStep,
  type Send,
  STEP_NAMES,
  stepsToLoad,
  stepsToSwap,
  stepsToUnload,
} from './servers/server.ts';

export const model = handleRunner({
  sendsKey: () => true,
  read: readModelHandle,
  name: () => 'the swap of its model',
  findFault: ({ port }, _containerId, { proc }) => checkPort(port, proc),
  /**
   * The new version is tested before any file changes. So clients do not notice a version that is
   * refused here.
   */
  precheck: async (handle, _containerId, context) => {
    try {
      await loadAndTest(handle, context);
      return { kind: 'seen', before: null };
    } catch (error) {
      return failed(errorSummary(error), { absent: error instanceof ServerAbsent });
    }
  },
  fire: async (handle, _before, context) => {
    try {
      const run = createRun(handle, context);
      await runSteps(run, stepsToSwap(run.id, await readServerState(run)));
      return { kind: 'fired', at: context.wallClock(), proved: true };
    } catch (error) {
      return failed(errorSummary(error), { appReached: true });
    }
  },
  /**
   * Loads the version again if the server has restarted. Otherwise it unloads the old versions,
   * once `drainMs` has passed.
   */
  keep: async (handle, sinceMs, context) => {
    const run = createRun(handle, context);
    const state = await readServerState(run);
    if (!isServing(run.id, state)) {
      await loadAndTest(handle, context);
      await runSteps(run, stepsToSwap(run.id, state));
      return `serves ${run.id}`;
    }
    const unloadSteps = sinceMs < handle.drainMs ? [] : stepsToUnload(run.id, state);
    if (unloadSteps.length === 0) return null;
    await runSteps(run, unloadSteps);
    if (handle.fetch !== null) deleteUnusedFiles(run);
    return `unloaded ${unloadSteps.map(({ id }) => id).join(', ')}`;
  },
});

/**
 * Unloading a failed version has its own timeout, because the load may have used all the time.
 * It must be shorter than the operator's extra wait after `timeout`, or the refusal would arrive
 * too late.
 */
const UNLOAD_TIMEOUT_MS = 1_000;

/** If the new version fails and other versions were loaded, it is unloaded again. */
async function loadAndTest(handle: ModelHandle, context: HandleContext): Promise<void> {
  const run = createRun(handle, context);
  const before = await readServerState(run);
  try {
    await runSteps(run, stepsToLoad(run.model, before, handle));
  } catch (error) {
    const others = before.loaded.filter((id) => id !== run.id);
    if (others.length === 0 || context.signal.aborted) throw error;
    // If this unload fails, `keep` unloads the version later.
    if (!before.loaded.includes(run.id)) {
      const cleanup = createRun(handle, { ...context, timeoutMs: UNLOAD_TIMEOUT_MS });
      await runSteps(cleanup, [{ do: 'unload', id: run.id }]).catch(() => {});
    }
    // The server's error comes last, because a long message is cut at its end.
    const state = handle.unloadFirst ? 'is loaded again' : 'is still serving';
    throw new Error(`${others.join(', ')} ${state}: ${errorSummary(error)}`, { cause: error });
  }
}

type ModelHandle = ReturnType<typeof readModelHandle>;

/**
 * Parses `handle.model` of a frame. An optional field may be missing or null: `== null` covers
 * both.
 */
function readModelHandle(fields: Fields) {
  return {
    server: oneOf(fields['server'], 'server', SERVER_NAMES),
    port: integer(fields['port'], 'port', 1, 65535),
    grpcPort: integer(fields['grpcPort'] ?? 8500, 'grpcPort', 1, 65535),
    /** Null: the server already has the files. */
    fetch: fields['fetch'] == null ? null : readFetch(object(fields['fetch'], 'fetch')),
    /** The requests for a server of the kind `HTTP`. */
    steps: fields['steps'] == null ? null : readSteps(object(fields['steps'], 'steps')),
    /** The key of the source that has `model.json`. */
    key: string(fields['key'], 'key', 253),
    samples: list(fields['samples'], 'samples', 64).map((sample) =>
      string(sample, 'sample', 65536),
    ),
    /** Null: answers to samples are not compared. */
    tolerance: typeof fields['tolerance'] === 'number' ? fields['tolerance'] : null,
    /** How long old versions stay loaded after the swap. */
    drainMs: integer(fields['drainMs'], 'drainMs', 0, 86_400_000),
    /** Unloads old versions before loading the new one. For servers without memory for both. */
    unloadFirst: boolean(fields['unloadFirst'], 'unloadFirst'),
  };
}

function readSteps(fields: Fields): HttpSteps {
  const readStep = (name: string): HttpStep | null => {
    if (fields[name] == null) return null;
    const step = object(fields[name], name);
    const method = oneOf(step['method'], 'method', ['GET', 'POST', 'PUT', 'DELETE']);
    return {
      method,
      path: path(step['path']),
      body: step['body'] == null ? null : string(step['body'], 'body', 65_536),
    };
  };
  return Object.fromEntries(STEP_NAMES.map((name) => [name, readStep(name)])) as HttpSteps;
}

/** The server's port is closed. */
class ServerAbsent extends Error {}

/** The pause between two polls of a server that is loading. */
const PAUSE_MS = 200;

/** The state that the steps of one operation share. All their requests have one deadline. */
type Run = ReturnType<typeof createRun>;

function createRun(handle: ModelHandle, context: HandleContext) {
  const model = readModel(handle.key, context);
  const deadline = context.now() + context.timeoutMs;
  return {
    handle,
    context,
    server: SERVERS[handle.server],
    /** The version that the pod's files name. */
    model,
    id: idOf(model),
    /** On the clock `context.now`. */
    deadline,
    connection: createConnection(handle, context, deadline),
    /** The size of the downloaded files. Null until the step `fetch` has run. */
    fetchedBytes: null as number | null,
  };
}

/** Throws if the run was cancelled or has timed out. */
function throwIfStopped({ signal, now, timeoutMs }: HandleContext, deadline: number): void {
  if (signal.aborted) throw new Error('cancelled: the operator sent another assignment');
  if (now() >= deadline) throw new Error(`it was not done within ${seconds(timeoutMs)}`);
}

function createConnection(
  handle: ModelHandle,
  context: HandleContext,
  deadline: number,
): Connection {
  const remainingMs = () => deadline - context.now();
  const send: Send = async (call) => {
    throwIfStopped(context, deadline);
    const answer = await askApp(toRequest(call, handle.port), {
      ...context,
      timeoutMs: remainingMs(),
    });
    // A success without JSON returns null. `undefined` is reserved for the "no" to a yes-or-no
    // request (`isQuestion`), such as a 503 from a readiness endpoint.
    if (answer.kind === 'answer') return parseJson(answer.body.toString('utf8')) ?? null;
    const answeredNo = call.isQuestion && answer.appReached && !answer.late;
    if (answeredNo) return undefined;
    throw answer.absent ? new ServerAbsent(answer.message) : new Error(answer.message);
  };
  return {
    send,
    grpc: async (path, message) => {
      await callGrpc(handle.grpcPort, path, message, remainingMs(), context);
    },
    quote: context.quote,
    pause: async () => {
      await sleep(PAUSE_MS);
      throwIfStopped(context, deadline);
    },
    known: readKnownModels(handle.key, context),
    steps: handle.steps,
  };
}

function readServerState({ server, model, connection }: Run) {
  return server.state(model, connection);
}

/** Runs the steps in order. An error names the step that failed. */
async function runSteps(run: Run, steps: readonly ModelStep[]): Promise<void> {
  for (const step of steps) {
    try {
      await runStep(run, step);
    } catch (error) {
      const message = `${step.do} ${step.id}: ${errorSummary(error)}`;
      throw error instanceof ServerAbsent
        ? new ServerAbsent(message)
        : new Error(message, { cause: error });
    }
  }
}

async function runStep(run: Run, step: ModelStep): Promise<unknown> {
  const { handle, server, model, connection } = run;
  switch (step.do) {
    case 'fetch':
      return fetchFiles(run);
    case 'measure':
      return checkMemory(run);
    case 'load':
      return server.load(step.id, model, connection);
    case 'warm up':
      for (const sample of handle.samples)
        await connection.send(server.infer(step.id, sample, connection));
      return;
    case 'compare':
      return compareAnswers(run, step.id, step.to);
    case 'swap':
      return server.swap?.(step.id, model, connection);
    case 'unload':
      return server.unload(step.id, model, connection);
  }
}

/**
 * Sends the same samples to both versions. A rollback skips the comparison, because that version
 * has served before.
 */
async function compareAnswers(
  { handle, context, server, connection }: Run,
  newId: string,
  servingId: string,
): Promise<void> {
  const { samples, tolerance } = handle;
  if (tolerance === null || context.isRollback) return;
  const ask = async (id: string, sample: string) =>
    server.answer(await connection.send(server.infer(id, sample, connection)));
  for (const [i, sample] of samples.entries()) {
    const oldAnswer = await ask(servingId, sample);
    const newAnswer = await ask(newId, sample);
    const difference = findDifference(oldAnswer, newAnswer, tolerance);
    if (difference !== null)
      throw new Error(
        `sample ${i + 1}: ${context.quote(difference) ?? 'the answers differ'}, which ${servingId} answers`,
      );
  }
}

/**
 * Throws if the new version does not fit into the free memory of the server's container. Skips the
 * check if the container has no limit, or if the size of the version is unknown.
 */
function checkMemory({ handle, context, model, fetchedBytes }: Run): void {
  const neededBytes = model.memory ?? fetchedBytes;
  if (neededBytes === null) return;
  const memory = readContainerMemory(handle.port, context.proc);
  if (memory === null || memory.free >= neededBytes) return;
  const [needs, free, limit] = [neededBytes, memory.free, memory.limit].map(
    (bytes) => `${Math.ceil(bytes / 2 ** 20)} MiB`,
  );
  throw new Error(
    `it takes ${needs}, and of the ${limit} of its container ${free} are free: raise the limit, or set handle.model.unloadFirst`,
  );
}

/** Deletes the downloaded files of versions that the pod no longer uses. */
function deleteUnusedFiles({ context, model, id, connection }: Run): void {
  deleteUnusedModels(model.name, [id, ...connection.known.map(idOf)], context);
}

async function fetchFiles(run: Run): Promise<void> {
  const { handle, context, model, deadline } = run;
  if (handle.fetch === null)
    throw new Error(`${handle.key} has files, and the policy has no handle.model.fetch`);
  deleteUnusedFiles(run);
  const fetchContext = { ...context, throwIfStopped: () => throwIfStopped(context, deadline) };
  run.fetchedBytes = await fetchModel(model, handle.fetch, fetchContext);
}

function readModel(key: string, context: Pick<HandleContext, 'onDisk' | 'read'>): Model {
  return parseModel(readKeyText(key, context, 'handle.model.key'), key);
}

/** Returns the models of the revisions on the disk, newest first. An unreadable file is skipped. */
function readKnownModels(key: string, context: HandleContext): readonly Model[] {
  return [context.onDisk, ...context.known()].flatMap(
    (onDisk) => nullIfFails(() => readModel(key, { onDisk, read: context.read })) ?? [],
  );
}

function toRequest({ method, path, body, status }: Call, port: number) {
  const text = typeof body === 'object' ? JSON.stringify(body) : body;
  const headers = text === undefined ? [] : [{ name: 'Content-Type', value: 'application/json' }];
  return {
    port,
    path,
    method,
    headers,
    body: text,
    access: { ...PLAIN_HTTP, expect: { ...PLAIN_HTTP.expect, status: status ?? null } },
  };
}
