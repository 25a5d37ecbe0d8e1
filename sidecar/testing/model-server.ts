import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { json } from 'node:stream/consumers';

/** What a version in the repository answers to a request; null: it does not load. `silent`: what is asked of it has no answer. */
export type Versions = Readonly<Record<string, number | null | 'silent'>>;

/**
 * A stand-in for a server with the documented V2 repository API, and Triton's load call that brings a config. test/on-cluster/e2e has the real ones.
 * `asked`: each request that changes something or infers, such as `load fraud-2`.
 */
export async function modelServer(
  t: TestContext,
  versions: Versions,
  loaded: readonly string[] = [],
) {
  const models = new Map<string, { readonly answers: number } | { readonly config: Alias }>();
  const asked: string[] = [];
  const load = (name: string, config?: string): object | null => {
    const answers = versions[name];
    if (config !== undefined) models.set(name, { config: JSON.parse(config) });
    else if (typeof answers === 'number') models.set(name, { answers });
    else return null;
    return {};
  };
  const answerOf = (name: string): number | null => {
    const model = models.get(name);
    if (model === undefined) return null;
    return 'answers' in model
      ? model.answers
      : answerOf(model.config.ensemble_scheduling.step[0].model_name);
  };
  const answer = (method: string, path: string, body: Body): object | null => {
    const [, name = '', what = ''] = /([^/]+)\/(load|unload|infer|config)$/.exec(path) ?? [];
    if (method === 'POST' && what !== '') asked.push(`${what} ${name}`);
    switch (what) {
      case 'load':
        return load(name, body.parameters?.config);
      case 'unload':
        return models.delete(name) ? {} : null;
      case 'infer': {
        const data = answerOf(name);
        return data === null
          ? null
          : {
              model_name: name,
              outputs: [{ name: 'y', datatype: 'FP32', shape: [1], data: [data] }],
            };
      }
      case 'config': {
        const model = models.get(name);
        if (model === undefined) return null;
        return 'config' in model
          ? model.config
          : { name, max_batch_size: 8, input: [X], output: [{ ...X, name: 'y' }] };
      }
      default:
        return path === '/v2/repository/index'
          ? [...models.keys()].map((each) => ({ name: each, state: 'READY' }))
          : null;
    }
  };
  const server = http.createServer((request, response) => {
    const { method = '', url = '' } = request;
    if (url.split('/').some((name) => versions[name] === 'silent')) return;
    const read = method === 'POST' ? (json(request) as Promise<Body>) : Promise.resolve({});
    void read.then((body) => {
      const said = answer(method, url, body);
      response
        .writeHead(said === null ? 400 : 200)
        .end(JSON.stringify(said ?? { error: 'no such model' }));
    });
  });
  for (const name of loaded) load(name);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return {
    port: (server.address() as AddressInfo).port,
    asked: () => asked.splice(0),
    answerOf,
    /** As after a start. */
    forget: () => models.clear(),
  };
}

type Alias = {
  readonly ensemble_scheduling: { readonly step: readonly [{ readonly model_name: string }] };
};
type Body = { readonly parameters?: { readonly config?: string } };

const X = { name: 'x', data_type: 'TYPE_FP32', dims: [1], format: 'FORMAT_NONE' };
