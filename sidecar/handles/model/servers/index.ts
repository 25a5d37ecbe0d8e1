/**
 * The requests for each kind of ML model server: how to list, load, swap and unload the versions of
 * a model. An `id` names one version on the server, such as `fraud-2`. To swap is to send the
 * clients to that version.
 */

import type { ServerName } from '../../../../crds/access.ts';
import { appendQuote } from '../../../../lib/text/quote.ts';
import type { Fields } from '../../frame-fields.ts';
import { idOf, isVersionOf, type Model } from '../pointer.ts';
import {
  type Call,
  type Connection,
  get,
  type HttpStep,
  type HttpSteps,
  type ModelServer,
  post,
  record,
  records,
  textIn,
} from './server.ts';
import { TensorFlow } from './tensorflow.ts';

/**
 * The repository API of the Open Inference Protocol, V2, as MLServer and Triton have it.
 * KServe's own Python server does not fit, because it cannot list its repository.
 */
const V2: ModelServer = {
  state: async ({ name }, { send }) => {
    const index = await send(post('/v2/repository/index', { ready: true }));
    const ready = records(index).filter(({ state }) => state === 'READY' || state === undefined);
    const ids = ready.map((each) => String(each['name'])).filter((id) => isVersionOf(name, id));
    return { loaded: [...new Set(ids)], serving: null, swap: 'none' };
  },
  load: (id, _model, { send }) => send(post(`/v2/repository/models/${id}/load`, {})),
  infer: (id, sample) => post(`/v2/models/${id}/infer`, sample),
  answer: (body) => record(body)['outputs'],
  unload: (id, _model, { send }) => send(post(`/v2/repository/models/${id}/unload`, {})),
};

/**
 * V2, plus a stable model name for clients. Triton has no aliases, but it has ensembles: models
 * that pass a request on to other models. An ensemble `fraud` with the single step `fraud-2` works
 * as an alias. A load request with a config creates the ensemble, or replaces it without downtime.
 */
const Triton: ModelServer = {
  ...V2,
  state: async (model, connection) => {
    const { name } = model;
    const { loaded } = await V2.state(model, connection);
    const config = record(await connection.send(get(`/v2/models/${name}/config`, [200, 400, 404])));
    const [step] = records(record(config['ensemble_scheduling'])['step']);
    return {
      loaded,
      serving: step === undefined ? null : String(step['model_name']),
      swap: 'alias',
    };
  },
  swap: async (id, { name }, { send }) => {
    const config = record(await send(get(`/v2/models/${id}/config`)));
    const alias = buildEnsemble(id, name, config);
    // With a file in the request, Triton uses only this config, and does not search for a folder of
    // that name.
    const parameters = { config: JSON.stringify(alias), 'file:1/alias': '' };
    return send(post(`/v2/repository/models/${name}/load`, { parameters }));
  },
};

/** Builds the config of an ensemble that forwards each request to the version `id`. */
function buildEnsemble(id: string, name: string, config: Readonly<Record<string, unknown>>) {
  const tensors = (kind: 'input' | 'output') =>
    records(config[kind]).map((each) => ({
      name: String(each['name']),
      data_type: each['data_type'],
      dims: each['dims'],
      // Triton checks a request against the ensemble's inputs first.
      ...(each['optional'] === true && { optional: true }),
    }));
  const [input, output] = [tensors('input'), tensors('output')];
  const identityMap = (each: typeof input) =>
    Object.fromEntries(each.map((tensor) => [tensor.name, tensor.name]));
  const step = {
    model_name: id,
    model_version: -1,
    input_map: identityMap(input),
    output_map: identityMap(output),
  };
  const max_batch_size = config['max_batch_size'] ?? 0;
  return {
    name,
    platform: 'ensemble',
    max_batch_size,
    input,
    output,
    ensemble_scheduling: { step: [step] },
  };
}

/**
 * Adapters of vLLM: the base model stays, and a version is a LoRA adapter that is loaded beside
 * others. Clients name the adapter in each request. Needs `--enable-lora` and
 * `VLLM_ALLOW_RUNTIME_LORA_UPDATING=True`.
 */
const Vllm: ModelServer = {
  state: async ({ name }, { send }) => {
    const list = record(await send(get('/v1/models')));
    const ids = records(list['data']).map((each) => String(each['id']));
    return { loaded: ids.filter((id) => isVersionOf(name, id)), serving: null, swap: 'none' };
  },
  load: (id, { uri }, { send }) => {
    if (uri === null) throw new Error('uri is missing: set it to the location of the adapter');
    return send(post('/v1/load_lora_adapter', { lora_name: id, lora_path: uri }));
  },
  infer: (id, sample) => {
    const body = record(JSON.parse(sample));
    const path = 'messages' in body ? '/v1/chat/completions' : '/v1/completions';
    return post(path, { ...body, model: id });
  },
  answer: (body) =>
    records(record(body)['choices']).map(
      (choice) => choice['text'] ?? record(choice['message'])['content'],
    ),
  unload: (id, _model, { send }) => send(post('/v1/unload_lora_adapter', { lora_name: id })),
};

/**
 * A custom server. The policy defines a request for each step, with the placeholders `{{name}}`,
 * `{{version}}` and `{{uri}}`.
 */
const CustomHttp: ModelServer = {
  state: async (model, connection) => {
    const versions = [model, ...connection.known.filter(({ name }) => name === model.name)];
    const loaded = new Set<string>();
    for (const version of versions)
      if (!loaded.has(idOf(version)) && (await isReady(version, connection)))
        loaded.add(idOf(version));
    const swap = connection.steps?.swap ? 'unreported' : 'none';
    return { loaded: [...loaded], serving: null, swap };
  },
  load: async (_id, model, connection) => {
    await connection.send(createCall('load', model, connection));
    while (!(await isReady(model, connection))) await connection.pause();
  },
  swap: async (_id, model, connection) => connection.send(createCall('swap', model, connection)),
  infer: (id, sample, connection) => ({
    ...createCall('infer', modelIn(id, connection), connection),
    body: sample,
  }),
  answer: (body) => body,
  unload: async (id, _model, connection) =>
    connection.steps?.unload
      ? await connection.send(createCall('unload', modelIn(id, connection), connection))
      : null,
};

async function isReady(model: Model, connection: Connection): Promise<boolean> {
  const question = { ...createCall('ready', model, connection), isQuestion: true } as const;
  return (await connection.send(question)) !== undefined;
}

/**
 * Finds the model for an id such as `fraud-2`. For an unknown id, it takes the name and the version
 * from the id.
 */
function modelIn(id: string, { known }: Pick<Connection, 'known'>): Model {
  const found = known.find((model) => idOf(model) === id);
  if (found !== undefined) return found;
  const dashIndex = id.lastIndexOf('-');
  const name = id.slice(0, dashIndex);
  return {
    name,
    version: isVersionOf(name, id) ? id.slice(dashIndex + 1) : '',
    uri: null,
    files: [],
    memory: null,
  };
}

function createCall(
  step: keyof HttpSteps,
  model: Model,
  { steps }: Pick<Connection, 'steps'>,
): Call {
  const template = steps?.[step];
  if (!template) throw new Error(`the policy has no handle.model.steps.${step}`);
  return fillPlaceholders(template, model);
}

/** Fills the placeholders. Values are URL-encoded in the path, and JSON-escaped in the body. */
export function fillPlaceholders(
  { method, path, body }: HttpStep,
  { name, version, uri }: Model,
): Call {
  const values: Readonly<Record<string, string>> = { name, version, uri: uri ?? '' };
  const withValues = (template: string, escape: (value: string) => string) =>
    template.replace(/\{\{(name|version|uri)\}\}/g, (_, field: string) =>
      escape(values[field] ?? ''),
    );
  const text =
    body === null ? undefined : withValues(body, (value) => JSON.stringify(value).slice(1, -1));
  return { method, path: withValues(path, encodeURIComponent), body: text };
}

const RAY_APPLICATIONS = '/api/serve/applications/';

/**
 * Ray Serve. The deployment with the model's name gets `version` and `uri` in its `user_config`,
 * and its replicas `reconfigure` one after the other. So only one version is loaded at a time. All
 * applications must have been deployed from a config.
 */
const RayServe: ModelServer = {
  state: async (model, connection) => {
    const { version, isHealthy } = await fetchDeployment(model, connection);
    const serving =
      version === undefined ? null : idOf({ name: model.name, version: textIn(version) });
    return {
      loaded: serving === null ? [] : [serving],
      serving,
      swap: 'replace',
      isUnconfirmed: !isHealthy,
    };
  },
  // `swap` also loads the new version and drops the old one, so `load` and `unload` do nothing.
  load: async () => {},
  swap: async (id, model, connection) => {
    const { details } = await fetchDeployment(model, connection);
    await connection.send({
      method: 'PUT',
      path: RAY_APPLICATIONS,
      body: withVersion(details, model, connection.known),
    });
    for (;;) {
      const { application, deployment, version, isHealthy } = await fetchDeployment(
        model,
        connection,
      );
      // Right after the PUT, the deployment still has the status of the version before.
      const current = application['status'] === 'DEPLOYING' ? [] : [application, deployment];
      const failed = current.find(
        ({ status }) => status === 'DEPLOY_FAILED' || status === 'UNHEALTHY',
      );
      if (failed !== undefined) {
        const message = `Ray Serve says ${textIn(failed['status'])} of ${id}`;
        throw new Error(appendQuote(message, textIn(failed['message']), connection.quote));
      }
      if (isHealthy && textIn(version) === model.version) return;
      await connection.pause();
    }
  },
  // `infer` and `answer` are never called, because the CRD does not allow samples for Ray Serve.
  infer: () => get('/'),
  answer: (details) => details,
  unload: async () => {},
};

/**
 * `version` is that in `user_config`: Ray Serve reports the wanted config, even if it has failed.
 * `isHealthy`: all replicas run the wanted config.
 */
async function fetchDeployment({ name }: Model, { send }: Connection) {
  const details = record(await send(get(RAY_APPLICATIONS)));
  for (const application of Object.values(record(details['applications'])).map(record)) {
    const found = record(application['deployments'])[name];
    if (found === undefined) continue;
    const deployment = record(found);
    const { version } = userConfigOf(deployment);
    const isHealthy = application['status'] === 'RUNNING' && deployment['status'] === 'HEALTHY';
    return { details, application, deployment, version, isHealthy };
  }
  throw new Error(`Ray Serve has no deployment ${name}`);
}

/** The `user_config` in effect. It comes from the deployment's code if the config file has none. */
function userConfigOf(deployment: unknown): Fields {
  return record(record(record(deployment)['deployment_config'])['user_config']);
}

/** Builds the complete config, because Ray Serve deletes whatever a PUT leaves out. */
function withVersion(
  details: Fields,
  { name, version, uri }: Model,
  known: readonly Model[],
): Fields {
  const applications = Object.values(record(details['applications'])).map((each) => {
    const application = record(each);
    const config = application['deployed_app_config'];
    if (!config)
      throw new Error(
        `application ${textIn(application['name'])} was not deployed from a config, and would be removed`,
      );
    const running = record(application['deployments'])[name];
    if (running === undefined) return config;
    const deployments = records(record(config)['deployments']);
    const others = deployments.filter((deployment) => deployment['name'] !== name);
    const modelDeployment = deployments.find((deployment) => deployment['name'] === name) ?? {};
    const before = record(modelDeployment['user_config'] ?? userConfigOf(running));
    // A uri from the user's own config stays. That of another version would load the wrong files.
    const ownUri = known.some((other) => other.uri === before['uri']) ? undefined : before['uri'];
    const user_config = { ...before, version, uri: uri ?? ownUri };
    return {
      ...record(config),
      deployments: [...others, { ...modelDeployment, name, user_config }],
    };
  });
  // JSON leaves out the options that are undefined.
  const { proxy_location, http_options, grpc_options, target_capacity } = details;
  return { proxy_location, http_options, grpc_options, target_capacity, applications };
}

/**
 * The protocols of model servers. A new one needs an entry here, and its name in crds/access.ts.
 */
export const SERVERS = {
  Triton,
  V2,
  vLLM: Vllm,
  TensorFlow,
  RayServe,
  HTTP: CustomHttp,
} as const satisfies Record<ServerName, unknown>;
