import { isVersionOf } from '../pointer.ts';
import { record, records, type ModelServer } from './server.ts';

/**
 * Adapters of vLLM: the base model stays, and a version is a LoRA adapter that is loaded beside others. Clients name the adapter in each request.
 * Needs `--enable-lora` and `VLLM_ALLOW_RUNTIME_LORA_UPDATING=True`.
 */
export const Vllm: ModelServer = {
  state: async ({ name }, { send }) => {
    const list = record(await send({ method: 'GET', path: '/v1/models' }));
    return {
      loaded: records(list['data'])
        .map((each) => String(each['id']))
        .filter((id) => isVersionOf(name, id)),
      serving: undefined,
    };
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
