/**
 * The requests for TensorFlow Serving. Its config can be changed only by gRPC. An `id` names one
 * version of a model, such as `fraud-2`.
 */

import { appendQuote } from '../../../../lib/text/quote.ts';
import { field, tag, varint, WIRE_TYPES } from '../../grpc.ts';
import { idOf, type Model } from '../pointer.ts';
import { type Connection, get, type ModelServer, post, record, records, textIn } from './server.ts';

/** Clients use this label: `/v1/models/fraud/labels/stable:predict`. */
const LABEL = 'stable';
const RELOAD_METHOD = '/tensorflow.serving.ModelService/HandleReloadConfigRequest';

/**
 * TensorFlow Serving. It gets its complete config by gRPC: the versions to load, and the label that
 * clients use. The label moves to a version only after that version is available. `uri` is the
 * parent of the versions' folders.
 */
export const TensorFlow: ModelServer = {
  state: async ({ name }, { send }) => {
    const listAvailable = async (path: string) =>
      records(record(await send(get(path, [200, 400, 404])))['model_version_status'])
        .filter(({ state }) => state === 'AVAILABLE')
        .map(({ version }) => idOf({ name, version: textIn(version) }));
    const loaded = await listAvailable(`/v1/models/${name}`);
    const [serving = null] = await listAvailable(`/v1/models/${name}/labels/${LABEL}`);
    return { loaded, serving, swap: 'alias' };
  },
  load: async (id, model, connection) => {
    const { loaded, serving } = await TensorFlow.state(model, connection);
    await reload(model, [...loaded, id], serving, connection);
    for (;;) {
      const path = `/v1/models/${model.name}/versions/${model.version}`;
      const body = await connection.send(get(path, [200, 404]));
      const [versionStatus] = records(record(body)['model_version_status']);
      if (versionStatus?.['state'] === 'AVAILABLE') return;
      const { error_code, error_message } = record(versionStatus?.['status']);
      if (error_code !== undefined && error_code !== 'OK') {
        const message = `TensorFlow Serving says ${textIn(error_code)}`;
        throw new Error(appendQuote(message, textIn(error_message), connection.quote));
      }
      await connection.pause();
    }
  },
  swap: async (id, model, connection) => {
    const { loaded } = await TensorFlow.state(model, connection);
    await reload(model, loaded, id, connection);
  },
  infer: (id, sample) => {
    const dashIndex = id.lastIndexOf('-');
    const [name, version] = [id.slice(0, dashIndex), id.slice(dashIndex + 1)];
    return post(`/v1/models/${name}/versions/${version}:predict`, sample);
  },
  answer: (body) => record(body)['predictions'] ?? record(body)['outputs'],
  unload: async (id, model, connection) => {
    const { loaded, serving } = await TensorFlow.state(model, connection);
    const others = loaded.filter((each) => each !== id);
    await reload(model, others, serving === id ? null : serving, connection);
  },
};

/** Replaces the server's config: it loads exactly `ids`, and points LABEL at `labelled`. */
function reload(
  { name, version, uri }: Model,
  ids: readonly string[],
  labelled: string | null,
  { grpc }: Connection,
): Promise<void> {
  if (uri === null)
    throw new Error('uri is missing: set it to the folder that contains the versions');
  if (!/^\d{1,18}$/.test(version))
    throw new Error('TensorFlow Serving has whole numbers for versions');
  const numberOf = (id: string) => BigInt(id.slice(name.length + 1));
  const config = {
    name,
    uri,
    versions: [...new Set(ids)].map(numberOf),
    labelled: labelled === null ? null : numberOf(labelled),
  };
  return grpc(RELOAD_METHOD, reloadRequest(config));
}

type Config = {
  readonly name: string;
  readonly uri: string;
  readonly versions: readonly bigint[];
  readonly labelled: bigint | null;
};

/** The field numbers in TensorFlow Serving's protocol buffers, by message. */
const FIELDS = {
  request: { config: 1 },
  serverConfig: { modelList: 1 },
  modelList: { config: 1 },
  model: { name: 1, basePath: 2, platform: 4, versionPolicy: 7, versionLabels: 8 },
  versionPolicy: { specific: 102 },
  specific: { versions: 1 },
  mapEntry: { key: 1, value: 2 },
};

/** Encodes a ReloadConfigRequest. */
export function reloadRequest({ name, uri, versions, labelled }: Config): Buffer {
  const specificVersions = field(FIELDS.specific.versions, Buffer.concat(versions.map(varint)));
  const labels = labelled === null ? [] : [field(FIELDS.model.versionLabels, labelEntry(labelled))];
  const model = Buffer.concat([
    field(FIELDS.model.name, name),
    field(FIELDS.model.basePath, uri),
    field(FIELDS.model.platform, 'tensorflow'),
    field(FIELDS.model.versionPolicy, field(FIELDS.versionPolicy.specific, specificVersions)),
    ...labels,
  ]);
  const modelList = field(FIELDS.modelList.config, model);
  const serverConfig = field(FIELDS.serverConfig.modelList, modelList);
  return field(FIELDS.request.config, serverConfig);
}

/** Encodes the map entry that points LABEL at a version. */
function labelEntry(version: bigint): Buffer {
  const { key, value } = FIELDS.mapEntry;
  return Buffer.concat([field(key, LABEL), tag(value, WIRE_TYPES.varint), varint(version)]);
}
