import { isVersionOf } from '../pointer.ts';
import { record, records, type ModelServer } from './server.ts';

/** The repository API of the Open Inference Protocol, V2: MLServer, KServe's runtimes, and Triton. */
export const V2: ModelServer = {
  state: async ({ name }, { send }) => {
    const index = await send({ method: 'POST', path: '/v2/repository/index', body: { ready: true } });
    const ready = records(index).filter(({ state }) => state === 'READY' || state === undefined);
    const ids = ready.map((each) => String(each['name'])).filter((id) => isVersionOf(name, id));
    return { loaded: [...new Set(ids)], serving: undefined };
  },
  load: (id, _model, { send }) => send({ method: 'POST', path: `/v2/repository/models/${id}/load`, body: {} }),
  infer: (id, sample) => ({ method: 'POST', path: `/v2/models/${id}/infer`, body: sample }),
  answer: (body) => record(body)['outputs'],
  unload: (id, _model, { send }) => send({ method: 'POST', path: `/v2/repository/models/${id}/unload`, body: {} }),
};

/**
 * V2, and names that stay the same for clients. Triton has no aliases, but an ensemble of one step is one: it is made by a load call that brings its config, and
 * another such call replaces it while requests go on.
 */
export const Triton: ModelServer = {
  ...V2,
  state: async (model, line) => {
    const { name } = model;
    const { loaded } = await V2.state(model, line);
    const config = record(await line.send({ method: 'GET', path: `/v2/models/${name}/config`, status: [200, 400, 404] }));
    const [step] = records(record(config['ensemble_scheduling'])['step']);
    return { loaded, serving: step === undefined ? null : String(step['model_name']) };
  },
  swap: async (id, { name }, { send }) => {
    const config = record(await send({ method: 'GET', path: `/v2/models/${id}/config` }));
    const alias = aliasOf(id, name, config);
    // A file makes Triton take the config alone, and look for no folder of that name.
    const parameters = { config: JSON.stringify(alias), 'file:1/alias': '' };
    return send({ method: 'POST', path: `/v2/repository/models/${name}/load`, body: { parameters } });
  },
};

/** The config of an ensemble that hands each request to that version, and its answer back. */
export function aliasOf(id: string, name: string, config: Readonly<Record<string, unknown>>) {
  const tensors = (kind: 'input' | 'output') =>
    records(config[kind]).map((each) => ({ name: String(each['name']), data_type: each['data_type'], dims: each['dims'] }));
  const [input, output] = [tensors('input'), tensors('output')];
  const same = (each: typeof input) => Object.fromEntries(each.map((tensor) => [tensor.name, tensor.name]));
  const step = { model_name: id, model_version: -1, input_map: same(input), output_map: same(output) };
  return {
    name,
    platform: 'ensemble',
    max_batch_size: config['max_batch_size'] ?? 0,
    input,
    output,
    ensemble_scheduling: { step: [step] },
  };
}
