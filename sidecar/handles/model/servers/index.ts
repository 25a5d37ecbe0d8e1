import { Http } from './http.ts';
import { RayServe } from './ray-serve.ts';
import { TensorFlow } from './tensorflow.ts';
import type { ServerName } from '../../../../crds/access.ts';
import { type ModelServer, records, record } from './server.ts';
import { isVersionOf } from '../pointer.ts';

/** The repository API of the Open Inference Protocol, V2: MLServer, KServe's runtimes, and Triton. */
const V2: ModelServer = {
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
const Triton: ModelServer = {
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

/**
 * Adapters of vLLM: the base model stays, and a version is a LoRA adapter that is loaded beside others. Clients name the adapter in each request.
 * Needs `--enable-lora` and `VLLM_ALLOW_RUNTIME_LORA_UPDATING=True`.
 */
const Vllm: ModelServer = {
  state: async ({ name }, { send }) => {
    const list = record(await send({ method: 'GET', path: '/v1/models' }));
    const ids = records(list['data']).map((each) => String(each['id']));
    return { loaded: ids.filter((id) => isVersionOf(name, id)), serving: undefined };
  },
  load: (id, { uri }, { send }) => {
    if (uri === null) throw new Error('uri is missing, which says where the adapter is');
    return send({ method: 'POST', path: '/v1/load_lora_adapter', body: { lora_name: id, lora_path: uri } });
  },
  infer: (id, sample) => {
    const body = record(JSON.parse(sample));
    return { method: 'POST', path: 'messages' in body ? '/v1/chat/completions' : '/v1/completions', body: { ...body, model: id } };
  },
  answer: (body) => records(record(body)['choices']).map((choice) => choice['text'] ?? record(choice['message'])['content']),
  unload: (id, _model, { send }) => send({ method: 'POST', path: '/v1/unload_lora_adapter', body: { lora_name: id } }),
};

/** The protocols of model servers. A new one needs an entry here, and its name in crds/access.ts. */
export const SERVERS = { Triton, V2, vLLM: Vllm, TensorFlow, RayServe, HTTP: Http } as const satisfies Record<ServerName, unknown>;
