/**
 * A fake model server with the V2 repository API. Like Triton, it also accepts a load request with
 * a config, which creates an alias for a version. test/on-cluster/e2e uses real servers.
 */

import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

/**
 * The server's repository, by names such as `fraud-2`. A number is the version's result for every
 * inference. With null, the version fails to load. With `silent`, requests for it hang.
 */
export type Versions = Readonly<Record<string, number | null | 'silent'>>;

/** Starts the server with the versions in `loaded`. It closes when the test ends. */
export async function modelServer(
  t: TestContext,
  versions: Versions,
  loaded: readonly string[] = [],
) {
  const models = new Map<string, { readonly answers: number } | { readonly config: Alias }>();
  const requests: string[] = [];
  let unanswered = 0;
  const load = (name: string, config?: string): object | null => {
    const answers = versions[name];
    if (config !== undefined) models.set(name, { config: JSON.parse(config) });
    else if (typeof answers === 'number') models.set(name, { answers });
    else return null;
    return {};
  };
  /** The inference result of a version or an alias. Null if it is not loaded. */
  const answerOf = (name: string): number | null => {
    const model = models.get(name);
    if (model === undefined) return null;
    return 'answers' in model
      ? model.answers
      : answerOf(model.config.ensemble_scheduling.step[0].model_name);
  };
  /** Returns the body of the response, or null for a 400. */
  const handleRequest = (method: string, path: string, body: Body): object | null => {
    const [, name = '', action = ''] = /([^/]+)\/(load|unload|infer|config)$/.exec(path) ?? [];
    if (method === 'POST' && action !== '') requests.push(`${action} ${name}`);
    switch (action) {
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
          : {
              name,
              max_batch_size: 8,
              input: [INPUT_TENSOR],
              output: [{ ...INPUT_TENSOR, name: 'y' }],
            };
      }
      default:
        return path === '/v2/repository/index'
          ? [...models.keys()].map((each) => ({ name: each, state: 'READY' }))
          : null;
    }
  };
  const server = http.createServer((request, response) => {
    const { method = '', url = '' } = request;
    if (url.split('/').some((name) => versions[name] === 'silent')) {
      unanswered++;
      return;
    }
    const read = method === 'POST' ? (json(request) as Promise<Body>) : Promise.resolve({});
    void read.then((body) => {
      const reply = handleRequest(method, url, body);
      response
        .writeHead(reply === null ? 400 : 200)
        .end(JSON.stringify(reply ?? { error: 'no such model' }));
    });
  });
  for (const name of loaded) load(name);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return {
    port: (server.address() as AddressInfo).port,
    /** The load, unload and infer requests since the last call, such as `load fraud-2`. */
    asked: () => requests.splice(0),
    /** The number of requests for `silent` versions so far. */
    unanswered: () => unanswered,
    answerOf,
    /** Unloads everything, as a restart of the server would. */
    forget: () => models.clear(),
  };
}

type Alias = {
  readonly ensemble_scheduling: { readonly step: readonly [{ readonly model_name: string }] };
};
type Body = { readonly parameters?: { readonly config?: string } };

const INPUT_TENSOR = { name: 'x', data_type: 'TYPE_FP32', dims: [1], format: 'FORMAT_NONE' };
