import { Agent, type Dispatcher } from 'undici';
import type { Credential, Credentials, Tls } from './credentials.ts';
import type { Readable } from 'node:stream';
import { KubeError, outageOf, refusalOf, type Status } from './errors.ts';
import { createWeighing } from './json-weight.ts';

export type Sent = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** With its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** A watch keeps its connection to itself; a call shares a few. */
  readonly over: 'call' | 'watch';
  readonly signal: AbortSignal;
};

/** Requests to one API server over few connections that stay open, with credentials that are read anew. */
export type Transport = {
  readonly send: (sent: Sent) => Promise<Dispatcher.ResponseData>;
  /** Calls under way end, watches are cut. */
  readonly close: () => Promise<void>;
};

/** As client-go does: a token that was renewed is noticed within a minute. */
const REREAD_MS = 60_000;
const CONNECTIONS = 8;
/** For the TLS handshake, and for the first byte of a watch. */
const TIMEOUT_MS = 10_000;

export function createTransport(credentials: Credentials, userAgent: string): Transport {
  let session: Session | null = null;
  let renewing: Promise<Session> | null = null;
  let closed = false;

  const current = async (): Promise<Session> => {
    if (closed) throw new Error('the connection to the API server is closed');
    if (session && performance.now() - session.readAt < REREAD_MS) return session;
    renewing ??= renew(session, credentials)
      .then((next) => (session = next))
      .finally(() => (renewing = null));
    return renewing;
  };

  return {
    send: async ({ method, path, headers, body, over, signal }) => {
      const used = await current();
      const agent = over === 'watch' ? used.watches : used.calls;
      const response = await agent.request({
        origin: credentials.server.origin,
        path: `${credentials.server.pathname.replace(/\/$/, '')}${path}`,
        method,
        headers: { ...used.credential.headers, ...headers, 'user-agent': userAgent },
        body: body ?? null,
        signal,
      });
      if (response.statusCode === 401 && session === used) session = { ...used, readAt: Number.NEGATIVE_INFINITY };
      return response;
    },
    close: async () => {
      if (closed) return;
      closed = true;
      await renewing?.catch(() => {});
      if (session) await Promise.all([session.calls.close(), session.watches.destroy()]);
    },
  };
}

type Session = { readonly credential: Credential; readonly readAt: number; readonly calls: Agent; readonly watches: Agent };

/** New connections only where the certificates changed; a new token rides on the old ones. */
async function renew(last: Session | null, credentials: Credentials): Promise<Session> {
  const readAt = performance.now();
  const credential = await credentials.read();
  if (last && sameTls(last.credential.tls, credential.tls)) return { ...last, credential, readAt };
  // Requests under way end on the old ones, watches at their own end.
  if (last) void Promise.all([last.calls.close(), last.watches.close()]).catch(() => {});
  // HTTP/1.1: a stalled connection then stalls one watch, not all.
  const connect = { ...credential.tls, allowH2: false, timeout: TIMEOUT_MS, keepAlive: true, keepAliveInitialDelay: 30_000 };
  return {
    credential,
    readAt,
    calls: new Agent({ connect, allowH2: false, connections: CONNECTIONS, keepAliveTimeout: 30_000 }),
    watches: new Agent({ connect, allowH2: false, headersTimeout: TIMEOUT_MS, bodyTimeout: 0, keepAliveTimeout: 5_000 }),
  };
}

function sameTls(a: Tls, b: Tls): boolean {
  const text = (tls: Tls) =>
    JSON.stringify([tls.ca, tls.cert, tls.key].map(String).concat(String(tls.servername), String(tls.rejectUnauthorized)));
  return text(a) === text(b);
}

export type CallOptions = {
  readonly query?: Query | undefined;
  /** PartialObjectMetadata in place of whole objects: get, list and watch. */
  readonly metadataOnly?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** In bytes, by `weighJson`. A heavier answer is not parsed: KubeError 'TooHeavy'. */
  readonly maxWeight?: number | undefined;
};

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** CallOptions with the default deadline in place. */
type Bounded = CallOptions & { readonly timeoutMs: number };

export type Asked = { method: Sent['method']; path: string; body?: object | undefined; type?: string; as: string };

/** One request and its whole answer. */
export async function answerOf<T>(transport: Transport, options: Bounded, asked: Asked): Promise<T> {
  const path = withQuery(asked.path, options.query);
  const what = `${asked.method} ${path}`;
  return withDeadline(what, options, async (signal) => {
    const response = await transport.send({
      method: asked.method,
      path,
      headers: { ...acceptOf(asked.as, options), ...(asked.body && { 'content-type': asked.type ?? 'application/json' }) },
      ...(asked.body && { body: JSON.stringify(asked.body) }),
      over: 'call',
      signal,
    });
    const text = await (options.maxWeight === undefined ? response.body.text() : readUpTo(options.maxWeight, response.body, what));
    if (response.statusCode >= 400) throw refusalOf(what, response.statusCode, statusOf(text), headerOf(response.headers['retry-after']));
    return parsed<T>(what, text);
  });
}

async function readUpTo(maxWeight: number, body: AsyncIterable<Buffer>, what: string): Promise<string> {
  const pieces: Buffer[] = [];
  const weigh = createWeighing();
  for await (const piece of body) {
    if (weigh(piece) > maxWeight)
      throw new KubeError(`${what}: the answer needs more than ${maxWeight} bytes of memory`, { status: null, reason: 'TooHeavy' });
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString();
}

/** One watch, from its first header on. */
export async function streamOf(
  transport: Transport,
  path: string,
  options: CallOptions & { readonly signal: AbortSignal },
): Promise<Readable> {
  const full = withQuery(path, { watch: true, ...options.query });
  const what = `WATCH ${full}`;
  try {
    const headers = acceptOf('PartialObjectMetadata', options);
    const response = await transport.send({ method: 'GET', path: full, headers, over: 'watch', signal: options.signal });
    if (response.statusCode < 400) return response.body;
    throw refusalOf(what, response.statusCode, statusOf(await response.body.text()), headerOf(response.headers['retry-after']));
  } catch (error) {
    options.signal.throwIfAborted();
    throw error instanceof KubeError ? error : outageOf(what, error);
  }
}

/** Runs `work` until the caller's signal or the deadline, and turns what the network throws into our error. */
async function withDeadline<T>(what: string, options: Bounded, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { signal, timeoutMs } = options;
  signal?.throwIfAborted();
  const ours = new AbortController();
  // Made when it is late, and not before: an error takes its stack along, and hardly any call is late.
  const late = () => new KubeError(`${what}: no answer within ${timeoutMs} ms`, { status: null, reason: 'Timeout' });
  const timer = setTimeout(() => ours.abort(late()), timeoutMs);
  const onAbort = () => ours.abort(signal?.reason);
  signal?.addEventListener('abort', onAbort, { once: true });
  try {
    return await work(ours.signal);
  } catch (error) {
    ours.signal.throwIfAborted();
    throw error instanceof KubeError ? error : outageOf(what, error);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', onAbort);
  }
}

function withQuery(path: string, query: Query = {}): string {
  const params = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) if (value !== undefined) params.set(key, String(value));
  return params.size === 0 ? path : `${path}?${params.toString()}`;
}

function acceptOf(as: string, { metadataOnly }: CallOptions): { accept: string } {
  return { accept: metadataOnly ? `application/json;as=${as};g=meta.k8s.io;v=v1` : 'application/json' };
}

function statusOf(text: string): Status | null {
  try {
    const status = JSON.parse(text) as Status;
    return status?.kind === 'Status' ? status : null;
  } catch {
    return null;
  }
}

/** What is not JSON is not quoted: it may be a part of a Secret. */
function parsed<T>(what: string, text: string): T {
  try {
    return JSON.parse(text) as T;
  } catch {
    throw new KubeError(`${what}: the answer of ${text.length} characters is no JSON`, { status: null, reason: 'Garbled' });
  }
}

function headerOf(value: string | string[] | undefined): string | null {
  return typeof value === 'string' ? value : (value?.[0] ?? null);
}
