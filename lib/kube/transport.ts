/**
 * The HTTP connections to the API server, and the credentials for them. client.ts builds the typed
 * calls on top.
 */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import { homedir } from 'node:os';
import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { Agent, type Dispatcher, ProxyAgent } from 'undici';
import { readAtMost, sizeOfJson } from '../limits/limiters.ts';
import { parseJson } from '../text/json.ts';
import { type ApiStatus, KubeError, outageOf, refusalOf, unanswered } from './errors.ts';

type RawRequest = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** The path with its query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** The connection pool to use. Each watch has its own connection, and calls share a few. */
  readonly over: 'call' | 'watch';
  readonly signal: AbortSignal;
};

/** Sends requests over a pool of keep-alive connections, and rereads the credentials regularly. */
export type Transport = ReturnType<typeof createTransport>;

/** As client-go does: a token that was renewed is noticed within a minute. */
const REREAD_CREDENTIALS_MS = 60_000;
const CONNECTIONS = 8;
/** The timeout for the TLS handshake, and for the headers of a watch. */
const TIMEOUT_MS = 10_000;

export function createTransport(credentials: Credentials, userAgent: string) {
  let session: Session | null = null;
  let renewing: Promise<Session> | null = null;
  let closed = false;

  const currentSession = async (): Promise<Session> => {
    if (closed) throw new Error('the connection to the API server is closed');
    if (session && performance.now() - session.readAt < REREAD_CREDENTIALS_MS) return session;
    renewing ??= renew(session, credentials)
      .then((next) => (session = next))
      .finally(() => (renewing = null));
    return renewing;
  };

  return {
    send: async (request: RawRequest): Promise<Dispatcher.ResponseData> => {
      const { method, path, headers, body, over, signal } = request;
      const usedSession = await currentSession();
      const agent = over === 'watch' ? usedSession.watches : usedSession.calls;
      const response = await agent.request({
        origin: credentials.server.origin,
        path: `${credentials.server.pathname.replace(/\/$/, '')}${path}`,
        method,
        headers: { ...usedSession.credential.headers, ...headers, 'user-agent': userAgent },
        body: body ?? null,
        // A pool behind a SOCKS proxy ignores its own timeouts, so each request has them.
        ...(over === 'watch' && { headersTimeout: TIMEOUT_MS, bodyTimeout: 0 }),
        signal,
      });
      // The token may have been rotated, so the next request reads the credentials again.
      if (response.statusCode === 401 && session === usedSession)
        session = { ...usedSession, readAt: Number.NEGATIVE_INFINITY };
      return response;
    },
    /** Waits for running calls, and cuts the watches. */
    close: async (): Promise<void> => {
      if (closed) return;
      closed = true;
      await renewing?.catch(() => {});
      if (session) await Promise.all([session.calls.close(), session.watches.destroy()]);
    },
  };
}

/** The credential as it was last read, and the connection pools that use its certificates. */
type Session = {
  readonly credential: Credential;
  readonly readAt: number;
  readonly calls: Dispatcher;
  readonly watches: Dispatcher;
};

/**
 * Reads the credentials again. New certificates need new connections. A new token uses the old
 * ones.
 */
async function renew(last: Session | null, credentials: Credentials): Promise<Session> {
  const readAt = performance.now();
  const credential = await credentials.read();
  const hasSameTls = last !== null && isDeepStrictEqual(last.credential.tls, credential.tls);
  if (hasSameTls) return { ...last, credential, readAt };
  // Running requests and watches finish on the old connections.
  if (last) void Promise.all([last.calls.close(), last.watches.close()]).catch(() => {});
  // HTTP/1.1: a stalled connection then stalls one watch, not all.
  const connect = {
    ...credential.tls,
    allowH2: false,
    timeout: TIMEOUT_MS,
    keepAlive: true,
    keepAliveInitialDelay: 30_000,
  };
  const { proxyUrl } = credentials;
  const createPool = (options: Agent.Options) =>
    proxyUrl
      ? new ProxyAgent({ ...options, uri: proxyUrl, requestTls: connect })
      : new Agent({ ...options, connect });
  return {
    credential,
    readAt,
    calls: createPool({ allowH2: false, connections: CONNECTIONS, keepAliveTimeout: 30_000 }),
    watches: createPool({ allowH2: false, keepAliveTimeout: 5_000 }),
  };
}

export type CallOptions = {
  readonly query?: Query | undefined;
  /** PartialObjectMetadata in place of whole objects: get, list and watch. */
  readonly metadataOnly?: boolean | undefined;
  /** The media type of the answer, for a path that refuses `application/json`. */
  readonly accept?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** In bytes, by `sizeOfJson`. A larger answer is not parsed: KubeError 'AnswerTooLarge'. */
  readonly maxSize?: number | undefined;
};

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** `type` is the body's content type. `isList`: the answer is a list of objects. */
type JsonOptions = CallOptions & {
  readonly body?: object | undefined;
  readonly type?: string;
  readonly isList?: boolean;
};

/**
 * Returns the function that sends one request and parses its JSON answer. That function throws
 * KubeError.
 */
export function createCall(transport: Transport, defaultTimeoutMs: number) {
  return async <T>(
    method: RawRequest['method'],
    resourcePath: string,
    options: JsonOptions = {},
  ): Promise<T> => {
    const { body, type = 'application/json', maxSize, timeoutMs = defaultTimeoutMs } = options;
    const path = withQuery(resourcePath, options.query);
    const label = `${method} ${path}`;
    const accept = acceptHeader(options);
    const content = body
      ? { headers: { ...accept, 'content-type': type }, body: JSON.stringify(body) }
      : { headers: accept };
    options.signal?.throwIfAborted();
    const timeoutError = () => unanswered(label, 'Timeout', `no answer within ${timeoutMs} ms`);
    const { signal, end } = createDeadline(timeoutMs, timeoutError, options.signal);
    try {
      const response = await transport.send({ method, path, ...content, over: 'call', signal });
      const text = await (maxSize === undefined
        ? response.body.text()
        : readUpTo(maxSize, response.body, label));
      if (response.statusCode >= 400) throw readRefusal(label, response, text);
      const json = parseJson(text);
      if (json !== undefined) return json as T;
      // The error does not quote the text, which may be a part of a Secret.
      const summary = `the answer of ${text.length} characters is not valid JSON`;
      throw unanswered(label, 'Garbled', summary);
    } catch (error) {
      signal.throwIfAborted();
      throw error instanceof KubeError ? error : outageOf(label, error);
    } finally {
      end();
    }
  };
}

async function readUpTo(
  maxSize: number,
  body: AsyncIterable<Buffer>,
  label: string,
): Promise<string> {
  const json = await readAtMost(body, maxSize);
  if (json !== null && sizeOfJson(json) <= maxSize) return json.toString();
  throw unanswered(label, 'AnswerTooLarge', `the answer is larger than ${maxSize} bytes`);
}

/** Opens a watch, and returns its body when the headers have come. Throws KubeError. */
export async function openWatch(
  transport: Transport,
  resourcePath: string,
  options: CallOptions & { signal: AbortSignal },
): Promise<Readable> {
  const { query, signal } = options;
  const path = withQuery(resourcePath, { watch: true, ...query });
  const label = `WATCH ${path}`;
  try {
    const headers = acceptHeader(options);
    const response = await transport.send({ method: 'GET', path, headers, over: 'watch', signal });
    if (response.statusCode < 400) return response.body;
    throw readRefusal(label, response, await response.body.text());
  } catch (error) {
    signal.throwIfAborted();
    throw error instanceof KubeError ? error : outageOf(label, error);
  }
}

/**
 * Aborts its signal when `outer` aborts, or `ms` after the start or the last `reset`.
 * The error is created only on a timeout, because capturing a stack is costly.
 */
export function createDeadline(ms: number, timeoutError: () => Error, outer?: AbortSignal) {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(timeoutError()), ms);
  const onOuter = () => controller.abort(outer?.reason);
  if (outer?.aborted) onOuter();
  outer?.addEventListener('abort', onOuter, { once: true });
  return {
    signal: controller.signal,
    reset: () => void timer.refresh(),
    end: () => {
      clearTimeout(timer);
      outer?.removeEventListener('abort', onOuter);
    },
  };
}

function withQuery(path: string, query: Query = {}): string {
  const params = new URLSearchParams();
  for (const [key, value] of Object.entries(query))
    if (value !== undefined) params.set(key, String(value));
  return params.size === 0 ? path : `${path}?${params.toString()}`;
}

function acceptHeader({ metadataOnly, isList, accept = 'application/json' }: JsonOptions) {
  const kind = isList ? 'PartialObjectMetadataList' : 'PartialObjectMetadata';
  return { accept: metadataOnly ? `application/json;as=${kind};g=meta.k8s.io;v=v1` : accept };
}

function readRefusal(
  label: string,
  { statusCode, headers }: Dispatcher.ResponseData,
  text: string,
): KubeError {
  const body = parseJson(text) as ApiStatus | null | undefined;
  const [retryAfter] = [headers['retry-after']].flat();
  return refusalOf(label, statusCode, body?.kind === 'Status' ? body : null, retryAfter);
}

/** The API server's address, and our login. */
export type Credentials = {
  readonly server: URL;
  /** The kubeconfig's `proxy-url`. It may contain a password. */
  readonly proxyUrl?: string | undefined;
  /** The pod's own namespace, or that of the kubeconfig's context. */
  readonly namespace: string;
  /**
   * Reads the current token or certificate. The client calls it regularly, because both are
   * rotated.
   */
  readonly read: () => Promise<Credential>;
};

export type Credential = {
  /** `authorization`, or none with a client certificate. */
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: Tls;
};

export type Tls = {
  readonly ca?: string | Buffer;
  /** The client's own certificate, and its key. */
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
};

const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * Uses the first that exists: the given kubeconfig, $KUBECONFIG, the pod's ServiceAccount,
 * ~/.kube/config. Throws if there is none.
 */
export async function findCredentials(
  kubeconfig: string | undefined,
  env: NodeJS.ProcessEnv,
): Promise<Credentials> {
  const named = kubeconfig || env['KUBECONFIG'];
  if (!named && env['KUBERNETES_SERVICE_HOST']) return serviceAccount(env);
  if (!named && !existsSync(`${homedir()}/.kube/config`))
    throw new Error(
      'no API server found: set KUBECONFIG to a kubeconfig file, or run in a pod with a ServiceAccount token',
    );
  return loadKubeconfig(kubeconfig);
}

/** `folder` has the kubelet's files token, ca.crt and namespace. */
export async function serviceAccount(
  env: NodeJS.ProcessEnv,
  folder = SERVICE_ACCOUNT_FOLDER,
): Promise<Credentials> {
  const host = env['KUBERNETES_SERVICE_HOST'] ?? '';
  const port = env['KUBERNETES_SERVICE_PORT'] ?? '443';
  return {
    server: new URL(originAt('https', host, port)),
    namespace: (await readFile(`${folder}/namespace`, 'utf8')).trim(),
    read: async () => {
      const [token, ca] = await Promise.all([
        readFile(`${folder}/token`, 'utf8'),
        readFile(`${folder}/ca.crt`),
      ]);
      return { headers: { authorization: `Bearer ${token.trim()}` }, tls: { ca } };
    },
  };
}

/**
 * Loads a context of a kubeconfig. It may use a token, a client certificate or an exec plugin.
 * Throws if the context is unusable. `file` defaults to $KUBECONFIG or ~/.kube/config, and
 * `context` to the current context.
 */
export async function loadKubeconfig(file?: string, context?: string): Promise<Credentials> {
  const config = await readKubeconfig(file);
  const names = config.getContexts().map(({ name }) => name);
  if (context && !names.includes(context))
    throw new Error(
      `the kubeconfig has no context '${context}': it has ${names.join(', ') || 'none'}`,
    );
  if (context) config.setCurrentContext(context);
  const cluster = config.getCurrentCluster();
  if (!cluster)
    throw new Error(
      `the kubeconfig has no cluster for its current-context '${config.getCurrentContext()}'; set one with: kubectl config use-context`,
    );
  return {
    server: new URL(cluster.server),
    proxyUrl: cluster.proxyUrl,
    namespace: config.getContextObject(config.getCurrentContext())?.namespace ?? 'default',
    read: () => readCredential(config),
  };
}

export async function readKubeconfig(file?: string) {
  // The package is loaded only here. It takes 50 MB, and a pod does not need it.
  const { KubeConfig } = await import('@kubernetes/client-node/dist/config.js');
  const config = new KubeConfig();
  if (file) config.loadFromFile(file);
  else config.loadFromDefault();
  return config;
}

async function readCredential(config: KubeConfig): Promise<Credential> {
  const options: Tls & { headers?: Record<string, string>; auth?: string } = {};
  await config.applyToHTTPSOptions(options as Parameters<KubeConfig['applyToHTTPSOptions']>[0]);
  const { ca, cert, key, servername, rejectUnauthorized, headers, auth } = options;
  return {
    headers: {
      ...(auth && { authorization: `Basic ${Buffer.from(auth).toString('base64')}` }),
      ...headers,
    },
    tls: {
      ...(ca && { ca }),
      ...(cert && { cert }),
      ...(key && { key }),
      ...(servername && { servername }),
      ...(rejectUnauthorized !== undefined && { rejectUnauthorized }),
    },
  };
}

/** `http://10.0.0.7:80`, or `http://[fd00::7]:80`. */
export function originAt(scheme: string, host: string, port: number | string): string {
  return `${scheme}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
