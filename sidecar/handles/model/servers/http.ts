import { idOf, isVersionOf, type Model } from '../pointer.ts';
import type { Call, HttpStep, Connection, ModelServer } from './server.ts';

/** A custom server. The policy defines a request for each step, with the placeholders `{{name}}`, `{{version}}` and `{{uri}}`. */
export const Http: ModelServer = {
  state: async (model, connection) => {
    const versions = [model, ...connection.known.filter(({ name }) => name === model.name)];
    const loaded = new Set<string>();
    for (const version of versions) if (!loaded.has(idOf(version)) && (await isReady(version, connection))) loaded.add(idOf(version));
    // There is no request that tells which version is serving.
    return { loaded: [...loaded], ...(connection.steps?.swap ? { serving: null, isSwapSilent: true } : { serving: undefined }) };
  },
  load: async (_id, model, connection) => {
    await connection.send(createCall('load', model, connection));
    while (!(await isReady(model, connection))) await connection.pause();
  },
  swap: async (_id, model, connection) => connection.send(createCall('swap', model, connection)),
  infer: (id, sample, connection) => ({ ...createCall('infer', modelIn(id, connection), connection), body: sample }),
  answer: (body) => body,
  unload: async (id, _model, connection) =>
    connection.steps?.unload ? await connection.send(createCall('unload', modelIn(id, connection), connection)) : null,
};

async function isReady(model: Model, connection: Connection): Promise<boolean> {
  return (await connection.send({ ...createCall('ready', model, connection), isQuestion: true })) !== undefined;
}

/** Finds the model for an id such as `fraud-2`. For an unknown id, it takes the name and the version from the id. */
function modelIn(id: string, { known }: Pick<Connection, 'known'>): Model {
  const found = known.find((model) => idOf(model) === id);
  if (found !== undefined) return found;
  const dashIndex = id.lastIndexOf('-');
  const name = id.slice(0, dashIndex);
  return { name, version: isVersionOf(name, id) ? id.slice(dashIndex + 1) : '', uri: null, files: [], memory: null };
}

function createCall(step: 'ready' | 'load' | 'swap' | 'unload' | 'infer', model: Model, { steps }: Pick<Connection, 'steps'>): Call {
  const template = steps?.[step];
  if (!template) throw new Error(`the policy has no handle.model.steps.${step}`);
  return filled(template, model);
}

/** Fills the placeholders. Values are URL-encoded in the path, and JSON-escaped in the body. */
export function filled({ method, path, body }: HttpStep, { name, version, uri }: Model): Call {
  const values: Readonly<Record<string, string>> = { name, version, uri: uri ?? '' };
  const withValues = (template: string, escape: (value: string) => string) =>
    template.replace(/\{\{(name|version|uri)\}\}/g, (_, field: string) => escape(values[field] ?? ''));
  const text = body === null ? undefined : withValues(body, (value) => JSON.stringify(value).slice(1, -1));
  return { method, path: withValues(path, encodeURIComponent), body: text };
}
