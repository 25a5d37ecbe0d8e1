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
 * V2, plus a stable model name for clients. Triton has no aliases, but an ensemble with one step works as an alias.
 * A load request with a config creates the ensemble. A later load request replaces it without downtime.
 */
export const Triton: ModelServer = {
  ...V2,
  state: async (model, connection) => {
    const { name } = model;
    const { loaded } = await V2.state(model, connection);
    const config = record(await connection.send({ method: 'GET', path: `/v2/models/${name}/config`, status: [200, 400, 404] }));
    const [step] = records(record(config['ensemble_scheduling'])['step']);
    return { loaded, serving: step === undefined ? null : String(step['model_name']) };
  },
  swap: async (id, { name }, { send }) => {
    const config = record(await send({ method: 'GET', path: `/v2/models/${id}/config` }));
    const alias = aliasOf(id, name, config);
    // With a file in the request, Triton uses only this config, and does not search for a folder of that name.
    const parameters = { config: JSON.stringify(alias), 'file:1/alias': '' };
    return send({ method: 'POST', path: `/v2/repository/models/${name}/load`, body: { parameters } });
  },
};

/** Builds the config of an ensemble that forwards each request to the version `id`. */
export function aliasOf(id: string, name: string, config: Readonly<Record<string, unknown>>) {
  const tensors = (kind: 'input' | 'output') =>
    records(config[kind]).map((each) => ({ name: String(each['name']), data_type: each['data_type'], dims: each['dims'] }));
  const [input, output] = [tensors('input'), tensors('output')];
  const identityMap = (each: typeof input) => Object.fromEntries(each.map((tensor) => [tensor.name, tensor.name]));
  const step = { model_name: id, model_version: -1, input_map: identityMap(input), output_map: identityMap(output) };
  return {
    name,
    platform: 'ensemble',
    max_batch_size: config['max_batch_size'] ?? 0,
    input,
    output,
    ensemble_scheduling: { step: [step] },
  };
}
