import { boolean, type Fields, integer, list, object, oneOf, path, string } from '../frame-fields.ts';
import { errorSummary } from '../../../lib/text/one-line.ts';
import { PLAIN, readAccess } from '../access.ts';
import { handleRunner, type Context } from '../kind.ts';
import type { Fetching } from './fetch.ts';
import { Failed, runOf, type Told } from './run.ts';
import { SERVER_NAMES } from '../../../crds/handles/enums.ts';
import { type HttpStep, type HttpSteps, STEP_NAMES } from './servers/server.ts';
import { serves, stepsToProve, stepsToSwap, stepsToTidy } from './steps.ts';

export const model = handleRunner({
  read: (told): Told => ({
    server: oneOf(told['server'], 'server', SERVER_NAMES),
    port: integer(told['port'], 'port', 1, 65535),
    grpcPort: integer(told['grpcPort'] ?? 8500, 'grpcPort', 1, 65535),
    fetch: told['fetch'] == null ? null : readFetch(object(told['fetch'], 'fetch')),
    steps: told['steps'] == null ? null : readSteps(object(told['steps'], 'steps')),
    key: string(told['key'], 'key', 253),
    samples: list(told['samples'], 'samples', 64).map((sample) => string(sample, 'sample', 65536)),
    tolerance: typeof told['tolerance'] === 'number' ? told['tolerance'] : null,
    drainMs: integer(told['drainMs'], 'drainMs', 0, 86_400_000),
    unloadFirst: boolean(told['unloadFirst'], 'unloadFirst'),
  }),
  name: () => 'the swap of its model',
  /** The new version is proved before any file is touched: what is refused here changed nothing for clients. */
  look: async (handle, _containerId, context, timeoutMs, signal) => {
    try {
      await prove(handle, timeoutMs, signal, context);
      return { kind: 'seen', before: null };
    } catch (error) {
      return {
        kind: 'failed',
        because: errorSummary(error),
        told: false,
        ...(error instanceof Failed && error.absent && { absent: true }),
      };
    }
  },
  fire: async (handle, _before, timeoutMs, signal, context) => {
    try {
      const run = runOf(handle, timeoutMs, signal, context);
      await run.take(stepsToSwap(run.id, await run.state()));
      return { kind: 'fired', at: context.wallClock(), proved: true };
    } catch (error) {
      return { kind: 'failed', because: errorSummary(error), told: true };
    }
  },
  /** A server that starts has no model yet, and one that swapped has two. */
  keep: async (handle, sinceMs, context, signal) => {
    const run = runOf(handle, KEEP_MS, signal, context);
    const state = await run.state();
    if (!serves(run.id, state)) {
      await prove(handle, KEEP_MS, signal, context);
      await run.take(stepsToSwap(run.id, state));
      return `serves ${run.id}`;
    }
    const others = sinceMs < handle.drainMs ? [] : stepsToTidy(run.id, state);
    await run.take(others);
    if (others.length > 0 && handle.fetch !== null) run.forget();
    return others.length === 0 ? null : `unloaded ${others.map(({ id }) => id).join(', ')}`;
  },
});

/** As long as the longest `timeout` of a policy. */
const KEEP_MS = 600_000;

/**
 * What failed goes again: it has time of its own for that, since it may have failed for being late. Less than the operator waits beyond `timeout`, or the
 * reason would come too late.
 */
const UNLOAD_MS = 1_000;

async function prove(handle: Told, timeoutMs: number, signal: AbortSignal, context: Context): Promise<void> {
  const run = runOf(handle, timeoutMs, signal, context);
  const before = await run.state();
  try {
    await run.take(stepsToProve(run.id, before, { unloadFirst: handle.unloadFirst, hasFiles: run.hasFiles }));
  } catch (error) {
    const others = before.loaded.filter((id) => id !== run.id);
    if (others.length === 0 || signal.aborted) throw error;
    // What stays is unloaded later, by `keep`.
    if (!before.loaded.includes(run.id))
      await runOf(handle, UNLOAD_MS, signal, context)
        .take([{ do: 'unload', id: run.id }])
        .catch(() => {});
    // First, since a server's own words may be long, and are cut.
    throw new Failed(`${others.join(', ')} ${handle.unloadFirst ? 'is loaded again' : 'serves on'}: ${errorSummary(error)}`);
  }
}

function readSteps(told: Fields): HttpSteps {
  const readStep = (name: string): HttpStep | null => {
    if (told[name] == null) return null;
    const step = object(told[name], name);
    const method = oneOf(step['method'], 'method', ['GET', 'POST', 'PUT', 'DELETE']);
    return { method, path: path(step['path']), body: step['body'] == null ? null : string(step['body'], 'body', 65_536) };
  };
  return Object.fromEntries(STEP_NAMES.map((name) => [name, readStep(name)])) as HttpSteps;
}

function readFetch(told: Fields): Fetching {
  const access = { scheme: 'HTTPS', ca: told['ca'], auth: told['auth'], expect: PLAIN.expect };
  const { ca = null, auth = null } = readAccess({ access }).access ?? {};
  return {
    volume: string(told['volume'], 'volume', 63),
    hosts: list(told['hosts'], 'hosts', 64).map((host) => string(host, 'host', 253)),
    most: integer(told['most'], 'most', 1, Number.MAX_SAFE_INTEGER),
    ca,
    auth,
    bucket: told['bucket'] == null ? null : readBucket(object(told['bucket'], 'bucket')),
  };
}

function readBucket({ region, secret }: Fields): Fetching['bucket'] {
  return { region: string(region, 'region', 64), secret: string(secret, 'secret', 253) };
}
