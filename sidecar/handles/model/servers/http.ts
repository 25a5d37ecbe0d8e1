import { idOf, isVersionOf, type Model } from '../pointer.ts';
import type { Call, HttpStep, Connection, ModelServer } from './server.ts';

/** A server of one's own: each step is a request that the policy says, with `{{name}}`, `{{version}}` and `{{uri}}` in it. */
export const Http: ModelServer = {
  state: async (model, line) => {
    const versions = [model, ...line.known.filter(({ name }) => name === model.name)];
    const loaded = new Set<string>();
    for (const version of versions) if (!loaded.has(idOf(version)) && (await isReady(version, line))) loaded.add(idOf(version));
    // Which one clients are answered by, nobody can ask.
    return { loaded: [...loaded], ...(line.steps?.swap ? { serving: null, isSwapSilent: true } : { serving: undefined }) };
  },
  load: async (_id, model, line) => {
    await line.send(createCall('load', model, line));
    while (!(await isReady(model, line))) await line.pause();
  },
  swap: async (_id, model, line) => line.send(createCall('swap', model, line)),
  infer: (id, sample, line) => ({ ...createCall('infer', modelIn(id, line), line), body: sample }),
  answer: (body) => body,
  unload: async (id, _model, line) => (line.steps?.unload ? await line.send(createCall('unload', modelIn(id, line), line)) : null),
};

async function isReady(model: Model, line: Connection): Promise<boolean> {
  return (await line.send({ ...createCall('ready', model, line), isQuestion: true })) !== undefined;
}

function modelIn(id: string, { known }: Pick<Connection, 'known'>): Model {
  const found = known.find((model) => idOf(model) === id);
  if (found !== undefined) return found;
  const at = id.lastIndexOf('-');
  const name = id.slice(0, at);
  return { name, version: isVersionOf(name, id) ? id.slice(at + 1) : '', uri: null, files: [], memory: null };
}

function createCall(step: 'ready' | 'load' | 'swap' | 'unload' | 'infer', model: Model, { steps }: Pick<Connection, 'steps'>): Call {
  const template = steps?.[step];
  if (!template) throw new Error(`the policy has no handle.model.steps.${step}`);
  return filled(template, model);
}

/** In a path the values are escaped as one part of it, and in a body as the inside of a JSON text. */
export function filled({ method, path, body }: HttpStep, { name, version, uri }: Model): Call {
  const values: Readonly<Record<string, string>> = { name, version, uri: uri ?? '' };
  const withValues = (template: string, escape: (value: string) => string) =>
    template.replace(/\{\{(name|version|uri)\}\}/g, (_, field: string) => escape(values[field] ?? ''));
  const text = body === null ? undefined : withValues(body, (value) => JSON.stringify(value).slice(1, -1));
  return { method, path: withValues(path, encodeURIComponent), body: text };
}
