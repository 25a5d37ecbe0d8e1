/**
 * Reads once from the server of an ExternalConfig. A failure of the server is returned as
 * `Refused`, with a reason for the status.
 */

import { isUtf8 } from 'node:buffer';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { keysOf, loginKeys } from '../../crds/access.ts';
import { readKeys, readSecretFor, refuseOrigin } from '../../lib/access/secret-keys.ts';
import { type Locate, restrictAsk, ServiceDown } from '../../lib/http/egress.ts';
import {
  failureOf,
  type HttpAnswer,
  type HttpClient,
  type HttpRequest,
  TOO_SLOW,
  type Unanswered,
} from '../../lib/http/http-client.ts';
import { type ClientCertificate, readClientCertificate } from '../../lib/http/login.ts';
import type { TokenCache } from '../../lib/http/oauth2.ts';
import { readLogin } from '../../lib/http/read-login.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createLimiter, type Reservation } from '../../lib/limits/limiters.ts';
import { checkCa } from '../../lib/pki/tenant-pem.ts';
import { Problem } from '../../lib/text/problem.ts';
import {
  type FollowUp,
  type HttpProtocol,
  originOf,
  type ReadResult,
  type Refused,
  refused,
  type Server,
  type ServerAccess,
  type SocketProtocol,
  TooManyValues,
} from '../presets/preset.ts';
import type { AssumeRole } from './aws-roles.ts';
import { withConnection } from './connection.ts';

export type ReadDependencies = {
  readonly kube: Pick<Kube, 'get'>;
  readonly ask: HttpClient;
  readonly locate: Locate;
  readonly assumeRole: AssumeRole;
  readonly tokens?: TokenCache;
  /** Reserves memory for an answer of this many bytes. Returns false if the budget is used up. */
  readonly fits?: Reservation['fits'];
};

/**
 * The bytes of all answers that are in memory at once. Without a limit, 2 MiB for each of a
 * thousand ExternalConfigs would crash the program.
 */
const BYTES_IN_MEMORY = { perNamespace: 8 << 20, total: 32 << 20 };
/** The first bytes of each answer do not count. Most answers are smaller than this. */
const UNCOUNTED_BYTES = 64 * 1024;
export const OVER_BUDGET = 'too many reads are in progress';

/**
 * Returns a function that reserves memory for one poll or one listener. The reservation counts
 * bytes.
 */
export function createMemoryBudget(): (namespace: string) => Reservation {
  const limiter = createLimiter(BYTES_IN_MEMORY);
  return (namespace) => {
    const { fits, release } = limiter.reserve(namespace);
    return { fits: (bytes) => fits(Math.max(0, bytes - UNCOUNTED_BYTES)), release };
  };
}

const TIMEOUT_MS = 10_000;
/** Larger than a ConfigMap, because Consul encodes values in Base64, which adds a third. */
const MAX_ANSWER_BYTES = 2 * 1024 * 1024;

/** The server answered "not modified" to a request that was not conditional. */
export const UNEXPECTED_NOT_MODIFIED = refused(
  'Unreadable',
  'the server answered that nothing has changed, but the request was not conditional',
);

/**
 * Finds a server's address and credentials. It uses only the Secrets and ServiceAccounts of this
 * namespace.
 */
export async function resolveServer(
  server: ServerAccess,
  namespace: string,
  dependencies: Omit<ReadDependencies, 'ask'>,
) {
  const url = new URL(server.address);
  const credentials = await readCredentials(server, originOf(url), namespace, dependencies.kube);
  if ('reason' in credentials) return credentials;
  const located = await dependencies.locate(url, namespace);
  if (located instanceof Problem)
    return refused(
      located instanceof ServiceDown ? 'Unreachable' : 'AddressRefused',
      located.message,
    );
  const login =
    server.role === undefined
      ? credentials.login
      : await dependencies.assumeRole(server.role, originOf(url), namespace);
  return 'reason' in login ? login : { url, credentials: { ...credentials, login }, located };
}

/**
 * Reads from a server once. `since` marks the last content, such as an ETag. Null asks for the
 * whole content.
 */
export async function readServer(
  server: Server,
  since: string | null,
  namespace: string,
  dependencies: ReadDependencies,
  signal: AbortSignal,
): Promise<ReadResult> {
  const resolved = await resolveServer(server, namespace, dependencies);
  if ('reason' in resolved) return resolved;
  const read = { ...dependencies, ...resolved, since, namespace, signal };
  return 'talk' in server ? await readOverSocket(server, read) : await readOverHttp(server, read);
}

/** Everything that one read of a resolved server needs. */
type Read = ReadDependencies &
  Exclude<Awaited<ReturnType<typeof resolveServer>>, Refused> & {
    readonly since: string | null;
    readonly namespace: string;
    readonly signal: AbortSignal;
  };

/** Reads from a server that has its own protocol, as ZooKeeper does. */
async function readOverSocket(server: SocketProtocol, read: Read): Promise<ReadResult> {
  const { url, credentials, located, since, fits, signal } = read;
  const withinMs = TIMEOUT_MS + (since === null ? 0 : server.waitMs);
  const converse = (socket: Socket, abortedOrTimedOut: AbortSignal) => {
    socket.on('data', () => {
      const isOverBudget = fits?.(socket.bytesRead) === false;
      if (isOverBudget) socket.destroy(new Error(OVER_BUDGET));
    });
    return server.talk(socket, since, credentials.login, abortedOrTimedOut);
  };
  try {
    return await withConnection(located, credentials.tls, withinMs, signal, converse);
  } catch (error) {
    signal.throwIfAborted();
    return refuseUnanswered(failureOf(error), url);
  }
}

async function readOverHttp(server: ServerAccess & HttpProtocol, read: Read): Promise<ReadResult> {
  const { url, credentials, since, namespace, kube, ask, locate, tokens } = read;
  const askServer = restrictAsk(ask, locate, namespace);
  const login = await readLogin(server.auth, originOf(url), { kube, namespace, askServer, tokens });
  if (login instanceof Problem) return refused('LoginMissing', login.message);
  let step: ReadResult | FollowUp = {
    kind: 'follow-up',
    request: await server.request(since, credentials.login),
    read: (answer) => server.read(answer, since),
  };
  while (step.kind === 'follow-up') step = await sendRequest(step, login, read);
  return step;
}

async function sendRequest(
  step: FollowUp,
  login: Exclude<Awaited<ReturnType<typeof readLogin>>, Problem>,
  { url, credentials, located, signal, ask, fits }: Read,
): Promise<ReadResult | FollowUp> {
  const { path, method, headers, body, waitMs = 0, isEnough, accepts = [] } = step.request;
  const { servername, ...destination } = located;
  let responseHeaders: IncomingHttpHeaders = {};
  let isText = true;
  const request: HttpRequest = {
    ...destination,
    path: `${url.pathname.replace(/\/+$/, '')}${path}`,
    method: method ?? (body === undefined ? 'GET' : 'POST'),
    headers: { 'accept-encoding': 'identity', ...headers, ...login.headers, ...located.headers },
    ...(body !== undefined && { body }),
    tls: { ...credentials.tls, ...login.tls, ...(servername !== '' && { servername }) },
    timeoutMs: TIMEOUT_MS + waitMs,
    maxBytes: MAX_ANSWER_BYTES,
    onHeaders: (received) => (responseHeaders = keepFirstValues(received)),
    onBody: (bytes) => (isText = isUtf8(bytes)),
    ...(isEnough !== undefined && { isEnough }),
    ...(fits !== undefined && { fits }),
  };
  const answer = await ask(request, signal);
  const isAccepted = answer.kind === 'answer' && accepts.includes(answer.status);
  const refusal = isAccepted
    ? null
    : refuseLogin(refuseAnswer(answer, url, responseHeaders), login.noteRejection(answer), url);
  if (refusal !== null) return refusal;
  // 304 is valid only as the answer to a conditional request.
  if (answer.kind !== 'answer' || answer.status === 304)
    return 'if-none-match' in headers ? { kind: 'same' } : UNEXPECTED_NOT_MODIFIED;
  if (!isText)
    return refused(
      'Unreadable',
      `${url.host} returned a body that is not UTF-8 text, or is compressed`,
    );
  try {
    return step.read({ headers: responseHeaders, body: answer.body });
  } catch (error) {
    if (error instanceof TooManyValues) return refused('TooLarge', `${url.host} ${error.message}`);
    throw error;
  }
}

/** A server may send a header twice. */
function keepFirstValues(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value[0] : value]),
  );
}

type Credentials = { readonly login: readonly string[]; readonly tls: HttpRequest['tls'] };

/**
 * Reads the client certificate, the login and the CA. A Secret is used only if its annotation
 * allows this `origin`.
 */
async function readCredentials(
  server: ServerAccess,
  origin: string,
  namespace: string,
  kube: Pick<Kube, 'get'>,
): Promise<Credentials | Refused> {
  const noLogin = (message: string) => refused('LoginMissing', message);
  let certificate: ClientCertificate = {};
  if (server.certificate !== undefined) {
    const { name } = server.certificate.secret;
    // The private key only signs the TLS handshake, and is not sent.
    const keys = loginKeys({ type: 'Certificate', secret: name });
    const found = await readKeys(kube, namespace, keys, (it) => refuseOrigin(it, name, origin));
    if (found instanceof Problem) return noLogin(found.message);
    const [cert = '', key = ''] = found.values;
    const pair = readClientCertificate(name, cert, key);
    if (pair instanceof Problem) return noLogin(pair.message);
    certificate = pair;
  }
  const login: string[] = [];
  for (const { secret } of server.login) {
    const read = await readSecretFor(origin, kube, namespace, { secret });
    if (read instanceof Problem) return noLogin(read.message);
    if (!/^[\x20-\x7e]+$/.test(read.value))
      return noLogin(`the key ${secret.key} of Secret ${secret.name} is not a valid login`);
    login.push(read.value);
  }
  const cas = await readKeys(kube, namespace, keysOf({ scheme: 'HTTPS', ca: server.ca }));
  if (cas instanceof Problem) return noLogin(cas.message);
  const [bundle] = cas.values;
  const ca = bundle ? checkCa(bundle) : undefined;
  if (ca instanceof Problem) return noLogin(ca.message);
  return { login, tls: { ...(ca !== undefined && { ca }), ...certificate } };
}

/** A rejected certificate looks like a bad request, or like a broken connection. */
function refuseLogin(refusal: Refused | null, rejection: string | null, { host }: URL) {
  if (rejection === null || refusal?.reason === 'LoginRefused') return refusal;
  return refused('LoginRefused', `${host} ${rejection}`);
}

/** Returns null if the answer has content, or reports no change. */
function refuseAnswer(answer: HttpAnswer, url: URL, headers: IncomingHttpHeaders): Refused | null {
  if (answer.kind !== 'answer') return refuseUnanswered(answer, url);
  const { status } = answer;
  const summary = `${url.host} answered ${status}`;
  if (status === 200 || status === 201 || status === 304) return null;
  const advice =
    describeClockSkew(headers) ?? 'correct the login, or give its user permission to read this';
  if (status === 401 || status === 403) return refused('LoginRefused', `${summary}: ${advice}`);
  if (status === 404) return refused('NotFound', `${summary}: there is nothing at this address`);
  if (status >= 300 && status < 400)
    return refused(
      'Redirected',
      `${summary}: redirects are not followed, so write the new address into spec.from`,
    );
  if (status !== 429 && status < 500) return refused('Unreadable', summary);
  const restMs = retryAfterMs(headers);
  // `isFailing` trips the circuit breaker, which shares this result with other ExternalConfigs. It
  // is not set if there is a Retry-After, because only this ExternalConfig should wait that long.
  return {
    ...refused('Unreachable', summary),
    restMs,
    ...([502, 503, 504].includes(status) && restMs === 0 && { isFailing: true }),
  };
}

/** Signatures and tokens expire within minutes, so a wrong clock looks like a wrong login. */
function describeClockSkew({ date = '' }: IncomingHttpHeaders): string | null {
  const minutes = Math.round(Math.abs(Date.now() - Date.parse(date)) / 60_000);
  return minutes >= 5 ? `its clock and ours are ${minutes} min apart, so correct that first` : null;
}

/** The upper limit for Retry-After. */
const MAX_RETRY_AFTER_MS = 60 * 60_000;

/** Retry-After is a number of seconds, or a date. */
function retryAfterMs({ 'retry-after': after = '' }: IncomingHttpHeaders): number {
  const ms = /^[0-9]+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now();
  return Math.min(Math.max(ms || 0, 0), MAX_RETRY_AFTER_MS);
}

function refuseUnanswered(answer: Unanswered, { host }: URL): Refused {
  switch (answer.kind) {
    case 'no answer':
      return {
        ...refused('Unreachable', `${host} ${answer.message}`),
        ...(SERVER_DOWN_CODES.includes(answer.code ?? '') && { isServerDown: true }),
        ...(answer.code === TOO_SLOW && { isFailing: true }),
      };
    case 'too large':
      return refused('TooLarge', `${host} ${answer.message}`);
    case 'never asked':
      return refused('AddressRefused', `${host} ${answer.message}`);
  }
}

/**
 * These codes mean that the server is down. Other codes, such as TLS errors, may come from the
 * settings of one ExternalConfig.
 */
const SERVER_DOWN_CODES = [
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
  'ENOTFOUND',
  'EAI_AGAIN',
];
