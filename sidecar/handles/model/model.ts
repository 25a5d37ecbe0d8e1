/**
 * Reloads an ML model server. A file of the revision names the model's version.
 * `precheck` loads and tests that version, and `fire` sends the clients to it. `keep` runs every few seconds between reloads.
 */

import { boolean, type Fields, integer, list, object, oneOf, path, string, readKeyReference, readAuth } from '../frame-fields.ts';
import { errorSummary } from '../../../lib/text/one-line.ts';
import { handleRunner, type HandleContext } from '../kind.ts';
import type { FetchSpec } from './fetch.ts';
import { StepError, createRun, type ModelHandle } from './run.ts';
import { type HttpStep, type HttpSteps, STEP_NAMES, isServing, stepsToLoad, stepsToSwap, stepsToUnload } from './servers/server.ts';
import { SERVER_NAMES } from '../../../crds/access.ts';
import { failed } from '../../state/work.ts';

export const model = handleRunner({
  read: (fields): ModelHandle => ({
    server: oneOf(fields['server'], 'server', SERVER_NAMES),
    port: integer(fields['port'], 'port', 1, 65535),
    grpcPort: integer(fields['grpcPort'] ?? 8500, 'grpcPort', 1, 65535),
    fetch: fields['fetch'] == null ? null : readFetch(object(fields['fetch'], 'fetch')),
    steps: fields['steps'] == null ? null : readSteps(object(fields['steps'], 'steps')),
    key: string(fields['key'], 'key', 253),
    samples: list(fields['samples'], 'samples', 64).map((sample) => string(sample, 'sample', 65536)),
    tolerance: typeof fields['tolerance'] === 'number' ? fields['tolerance'] : null,
    drainMs: integer(fields['drainMs'], 'drainMs', 0, 86_400_000),
    unloadFirst: boolean(fields['unloadFirst'], 'unloadFirst'),
  }),
  name: () => 'the swap of its model',
  /** The new version is tested before any file changes. So clients do not notice a version that is refused here. */
  precheck: async (handle, _containerId, context, timeoutMs, signal) => {
    try {
      await loadAndTest(handle, timeoutMs, signal, context);
      return { kind: 'seen', before: null };
    } catch (error) {
      return failed(errorSummary(error), false, error instanceof StepError && error.absent);
    }
  },
  fire: async (handle, _before, timeoutMs, signal, context) => {
    try {
      const run = createRun(handle, timeoutMs, signal, context);
      await run.runSteps(stepsToSwap(run.id, await run.state()));
      return { kind: 'fired', at: context.wallClock(), proved: true };
    } catch (error) {
      return failed(errorSummary(error), true);
    }
  },
  /** Loads the version again if the server has restarted. Otherwise it unloads the old versions, once `drainMs` has passed. */
  keep: async (handle, sinceMs, context, signal) => {
    const run = createRun(handle, KEEP_TIMEOUT_MS, signal, context);
    const state = await run.state();
    if (!isServing(run.id, state)) {
      await loadAndTest(handle, KEEP_TIMEOUT_MS, signal, context);
      await run.runSteps(stepsToSwap(run.id, state));
      return `serves ${run.id}`;
    }
    const unloadSteps = sinceMs < handle.drainMs ? [] : stepsToUnload(run.id, state);
    await run.runSteps(unloadSteps);
    if (unloadSteps.length > 0 && handle.fetch !== null) run.deleteUnusedFiles();
    return unloadSteps.length === 0 ? null : `unloaded ${unloadSteps.map(({ id }) => id).join(', ')}`;
  },
});

/** This equals the longest `timeout` that a policy may have. */
const KEEP_TIMEOUT_MS = 600_000;

/**
 * Unloading a failed version has its own timeout, because the load may have used all the time.
 * It must be shorter than the operator's extra wait after `timeout`, or the refusal would arrive too late.
 */
const UNLOAD_TIMEOUT_MS = 1_000;

/** If the new version fails and other versions were loaded, it is unloaded again. */
async function loadAndTest(handle: ModelHandle, timeoutMs: number, signal: AbortSignal, context: HandleContext): Promise<void> {
  const run = createRun(handle, timeoutMs, signal, context);
  const before = await run.state();
  try {
    await run.runSteps(stepsToLoad(run.id, before, { unloadFirst: handle.unloadFirst, hasFiles: run.hasFiles }));
  } catch (error) {
    const others = before.loaded.filter((id) => id !== run.id);
    if (others.length === 0 || signal.aborted) throw error;
    // If this unload fails, `keep` unloads the version later.
    if (!before.loaded.includes(run.id))
      await createRun(handle, UNLOAD_TIMEOUT_MS, signal, context)
        .runSteps([{ do: 'unload', id: run.id }])
        .catch(() => {});
    // The server's error comes last, because a long message is cut at its end.
    throw new StepError(`${others.join(', ')} ${handle.unloadFirst ? 'is loaded again' : 'serves on'}: ${errorSummary(error)}`);
  }
}

function readSteps(fields: Fields): HttpSteps {
  const readStep = (name: string): HttpStep | null => {
    if (fields[name] == null) return null;
    const step = object(fields[name], name);
    const method = oneOf(step['method'], 'method', ['GET', 'POST', 'PUT', 'DELETE']);
    return { method, path: path(step['path']), body: step['body'] == null ? null : string(step['body'], 'body', 65_536) };
  };
  return Object.fromEntries(STEP_NAMES.map((name) => [name, readStep(name)])) as HttpSteps;
}

function readFetch(fields: Fields): FetchSpec {
  return {
    volume: string(fields['volume'], 'volume', 63),
    hosts: list(fields['hosts'], 'hosts', 64).map((host) => string(host, 'host', 253)),
    most: integer(fields['most'], 'most', 1, Number.MAX_SAFE_INTEGER),
    ca: readKeyReference(fields['ca'], 'ca'),
    auth: readAuth(fields['auth']),
    bucket: fields['bucket'] == null ? null : readBucket(object(fields['bucket'], 'bucket')),
  };
}

function readBucket({ region, secret }: Fields): FetchSpec['bucket'] {
  return { region: string(region, 'region', 64), secret: string(secret, 'secret', 253) };
}
