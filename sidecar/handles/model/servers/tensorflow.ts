/**
 * The requests for TensorFlow Serving. Its config can be changed only by gRPC, so this file has a
 * minimal gRPC client. An `id` names one version of a model, such as `fraud-2`.
 */

import { once } from 'node:events';
import { errorSummary, seconds } from '../../../../lib/text/one-line.ts';
import { appendQuote, type Quote } from '../../../../lib/text/quote.ts';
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
const WIRE_TYPES = { varint: 0n, lengthDelimited: 2n };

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

function tag(number: number, wireType: bigint): Buffer {
  return varint((BigInt(number) << 3n) | wireType);
}

/** Encodes a length-delimited field: a string, bytes, or a nested message. */
function field(number: number, value: string | Buffer): Buffer {
  const bytes = Buffer.from(value as string);
  return Buffer.concat([
    tag(number, WIRE_TYPES.lengthDelimited),
    varint(BigInt(bytes.length)),
    bytes,
  ]);
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>= 7n) {
    const isLast = rest < 128n;
    bytes.push(Number(rest & 127n) | (isLast ? 0 : 128));
    if (isLast) return Buffer.from(bytes);
  }
}

/**
 * Makes a unary gRPC call to the pod's loopback. It ignores the response body, and throws unless
 * the status is OK. HTTP/2 needs much memory, so it is loaded on first use.
 */
export async function callGrpc(
  port: number,
  path: string,
  message: Buffer,
  timeoutMs: number,
  { signal, quote }: { readonly signal: AbortSignal; readonly quote: Quote },
): Promise<void> {
  const http2 = await import('node:http2');
  const failure = (what: string) =>
    new Error(`${path.slice(path.lastIndexOf('/') + 1)} at port ${port} ${what}`);
  const abortedOrTimedOut = AbortSignal.any([
    signal,
    AbortSignal.timeout(Math.max(1, Math.floor(timeoutMs))),
  ]);
  let isConnected = false;
  const session = http2.connect(`http://127.0.0.1:${port}`, () => (isConnected = true));
  const call = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  // `once` below reports the call's first error. These listeners keep the session's copy of that
  // error, and any later ones, from crashing the process.
  for (const emitter of [session, call]) emitter.on('error', () => {});
  const headers: Record<string, unknown> = {};
  for (const event of ['response', 'trailers'])
    call.on(event, (more: object) => Object.assign(headers, more));
  // A gRPC message starts with one byte for "compressed", and four for its length.
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  try {
    await once(call.resume().end(Buffer.concat([prefix, message])), 'end', {
      signal: abortedOrTimedOut,
    });
  } catch (error) {
    if (abortedOrTimedOut.aborted)
      throw failure(signal.aborted ? 'was left' : `did not answer within ${seconds(timeoutMs)}`);
    throw failure(
      isConnected
        ? `broke off: ${errorSummary(error)}`
        : `could not be called: ${errorSummary(record(error)['cause'] ?? error)}`,
    );
  } finally {
    session.destroy();
  }
  const { 'grpc-status': status, 'grpc-message': text } = headers;
  if (status !== '0')
    throw failure(appendQuote(`answered status ${String(status)}`, textIn(text), quote));
}
