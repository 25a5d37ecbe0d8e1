/** The sidecar's HTTP client for the app in the same pod. */

import http from 'node:http';
import https from 'node:https';
import { tlsFor } from '../../lib/http/auth-headers.ts';
import { checkAnswer, type JudgeOptions, matchExpression } from '../../lib/http/expect.ts';
import type { PreparedLogin } from '../../lib/http/login.ts';
import type { Access } from '../../lib/protocol/protocol.ts';
import { errorSummary, seconds, summaryLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import type { Quote } from '../../lib/text/quote.ts';
import { isCode } from '../files/folder.ts';
import { type Failure, failed, failedLogin } from '../state/work.ts';
import { PLAIN_HTTP } from './frame-fields.ts';
import type { HandleContext } from './kind.ts';
import { readMountedKeys, readMountedLogin } from './mounted-login.ts';

/** A larger answer counts as a failure. */
const MAX_BODY_BYTES = 64 * 1024;

export type AppRequest = {
  readonly port: number;
  readonly path: string;
  readonly method: string;
  readonly headers: readonly { readonly name: string; readonly value: string }[];
  readonly body?: string | undefined;
  readonly access?: Access | undefined;
};
/** What a request needs from the pod. */
export type AppRequestContext = Pick<
  HandleContext,
  'quote' | 'logins' | 'tokens' | 'timeoutMs' | 'signal'
>;
export type AppAnswer =
  /** `asked` describes the request, such as `GET 127.0.0.1:8080/version`. */
  | {
      readonly kind: 'answer';
      readonly asked: string;
      readonly body: Buffer;
      readonly encoding: string | undefined;
    }
  /** `late`: the request timed out. */
  | (Failure & { readonly late?: boolean });

/**
 * Sends an HTTP request to the app on the pod's loopback. It uses no proxy, follows no redirect,
 * and opens a new connection. An unexpected answer is returned as a failure. The message includes
 * the app's text only if `quote` allows it.
 */
export async function askApp(request: AppRequest, context: AppRequestContext): Promise<AppAnswer> {
  const { access = PLAIN_HTTP } = request;
  const connectOptions = await readConnectOptions(access, context);
  if (connectOptions instanceof Problem)
    return failedLogin(
      'unavailable',
      `${describeRequest('127.0.0.1', request)} was not sent: ${connectOptions.message}`,
    );
  const startedAt = performance.now();
  const answer = await sendRequest('127.0.0.1', request, connectOptions, context);
  if (answer.kind === 'answer' || answer.absent !== true) return answer;
  // `absent` means that the connection was refused, so it is safe to send the request again. The
  // app may be listening only on IPv6.
  const timeoutMs = context.timeoutMs - (performance.now() - startedAt);
  const overIpv6 = await sendRequest('::1', request, connectOptions, { ...context, timeoutMs });
  return overIpv6.kind === 'failed' && !overIpv6.appReached ? answer : overIpv6;
}

/**
 * An app may repeat the login in its answer. So the answers to a request with a login are never
 * quoted.
 */
export function quotingFor({ auth }: Access = PLAIN_HTTP, quote: Quote): Quote {
  return auth === null ? quote : () => null;
}

/** The TLS options (null for HTTP), and the login. */
type ConnectOptions = {
  readonly tls: https.RequestOptions | null;
  readonly login: PreparedLogin;
};

/** Returns a Problem if the login or the CA certificate is missing. */
async function readConnectOptions(
  { scheme, ca, auth }: Access,
  context: AppRequestContext,
): Promise<ConnectOptions | Problem> {
  const certificates = ca === null ? null : readMountedKeys(context.logins, [ca]);
  if (certificates instanceof Problem) return certificates;
  const login = await readMountedLogin(auth, context);
  if (login instanceof Problem) return login;
  return {
    tls: scheme === 'HTTP' ? null : { ...tlsFor(certificates?.values[0]), ...login.tls },
    login,
  };
}

/** Such as `GET 127.0.0.1:8080/version`. */
function describeRequest(host: string, { port, path, method }: AppRequest): string {
  return `${method} ${hostAndPort(host, port)}${summaryLine(path, 80)}`;
}

function hostAndPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Sends the request to one address. A failure has `appReached` if the connection was established,
 * because the app may then have acted on the request.
 */
function sendRequest(
  host: string,
  request: AppRequest,
  { tls, login }: ConnectOptions,
  context: AppRequestContext,
): Promise<AppAnswer> {
  const { timeoutMs, signal, quote } = context;
  const { port, path, method, body = '', access = PLAIN_HTTP } = request;
  const description = describeRequest(host, request);
  const headers = listHeaders(host, request, login);
  const options = { host, port, path, method, agent: false, headers };
  return new Promise((resolve) => {
    const fail = (what: string, flags: { appReached: boolean; absent?: boolean }) =>
      end(failed(`${description} ${what}`, flags));
    const failAfterConnect = (what: string) => fail(what, { appReached: true });
    const reject = (what: string) => end(failedLogin('rejected', `${description} ${what}`));
    let connected = false;
    const onTimeout = () => {
      const what = connected ? 'did not answer' : 'could not connect';
      end({
        ...failed(`${description} ${what} within ${seconds(timeoutMs)}`, { appReached: connected }),
        late: true,
      });
    };
    const deadline = setTimeout(onTimeout, Math.max(0, timeoutMs));
    const abort = () => fail('was left', { appReached: connected });
    const end = (answer: AppAnswer) => {
      clearTimeout(deadline);
      signal.removeEventListener('abort', abort);
      clientRequest?.destroy();
      resolve(answer);
    };
    let clientRequest: http.ClientRequest | undefined;
    // The step may have been abandoned while it waited for a token.
    if (signal.aborted) return abort();
    try {
      clientRequest = tls === null ? http.request(options) : https.request({ ...options, ...tls });
    } catch (error) {
      return fail(`cannot be asked: ${errorSummary(error)}`, { appReached: false });
    }
    signal.addEventListener('abort', abort);
    // The app reads nothing of the request before the TLS handshake ends.
    clientRequest.on('socket', (socket) =>
      socket.on(tls === null ? 'connect' : 'secureConnect', () => (connected = true)),
    );
    clientRequest.on('error', (error) => {
      const rejection = login.noteRejection(error);
      if (rejection !== null) return reject(rejection);
      if (connected) return failAfterConnect(explainResponseError(error));
      fail(`could not connect: ${explainConnectError(error)}`, {
        appReached: false,
        absent: isCode(error, 'ECONNREFUSED'),
      });
    });
    clientRequest.on('upgrade', (_, socket) => {
      socket.destroy();
      failAfterConnect('answered 101: that is another protocol');
    });
    clientRequest.on('response', (response) => {
      const onBody = (received: Buffer) =>
        void judgeResponse(response, received, { description, access, login, quote }).then(end);
      readBody(response, onBody, failAfterConnect);
    });
    clientRequest.end(body);
  });
}

/** Node adds no headers of its own if the headers are given as a list. */
function listHeaders(host: string, request: AppRequest, login: PreparedLogin): string[] {
  const { port, method, headers, body = '' } = request;
  const hasOwnHost = headers.some(({ name }) => name.toLowerCase() === 'host');
  return [
    ...headers.flatMap((each) => [each.name, each.value]),
    ...(login.headers.authorization ? ['Authorization', login.headers.authorization] : []),
    ...(hasOwnHost ? [] : ['Host', hostAndPort(host, port)]),
    'Connection',
    'close',
    ...(method === 'GET' ? [] : ['Content-Length', String(Buffer.byteLength(body))]),
  ];
}

function readBody(
  response: http.IncomingMessage,
  onBody: (body: Buffer) => void,
  onFailure: (message: string) => void,
): void {
  const pieces: Buffer[] = [];
  let bytes = 0;
  response.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes > MAX_BODY_BYTES)
      return onFailure(
        `answered ${response.statusCode} with more than ${MAX_BODY_BYTES / 1024} KiB`,
      );
    pieces.push(piece);
  });
  response.on('error', (error) => onFailure(explainResponseError(error)));
  response.on('end', () => onBody(Buffer.concat(pieces)));
}

type SentRequest = {
  readonly description: string;
  readonly access: Access;
  readonly login: PreparedLogin;
  readonly quote: Quote;
};

/** Compares a complete response with the policy's `expect`. */
async function judgeResponse(
  { statusCode = 0, headers }: http.IncomingMessage,
  body: Buffer,
  { description, access, login, quote }: SentRequest,
): Promise<AppAnswer> {
  const judgeOptions: JudgeOptions = {
    quote: quotingFor(access, quote),
    // RE2 needs much memory, so it is loaded only if the policy has a regular expression.
    match: async (value) =>
      matchExpression((await import('re2js')).RE2JS.compile(access.expect.matches ?? ''), value),
  };
  const fail = (what: string) => failed(`${description} ${what}`, { appReached: true });
  const answered = { status: statusCode, body: body.toString('utf8') };
  try {
    const mismatch = await checkAnswer(answered, access.expect, judgeOptions);
    if (mismatch === null)
      return { kind: 'answer', asked: description, body, encoding: headers['content-encoding'] };
    const rejection = login.noteRejection(answered);
    if (rejection === null) return fail(mismatch);
    return failedLogin('rejected', `${description} ${rejection}`);
  } catch (error) {
    return fail(`returned a response that cannot be evaluated: ${errorSummary(error)}`);
  }
}

/** A TLS error usually comes from a mistake in the policy, so the message names the field. */
function explainConnectError(error: Error): string {
  if (isCode(error, 'EPROTO')) return 'the port does not use TLS, see scheme';
  const isCertificate =
    'code' in error &&
    /^(UNABLE_TO_|SELF_SIGNED|DEPTH_ZERO|CERT_|ERR_TLS|INVALID_CA)/.test(String(error.code));
  return isCertificate
    ? `ca did not sign the certificate (${errorSummary(error)})`
    : errorSummary(error);
}

/** Errors of Node's HTTP parser (`HPE_…`) mean that the port speaks TLS or another protocol. */
function explainResponseError(error: Error): string {
  const isParsing = 'code' in error && String(error.code).startsWith('HPE_');
  return isParsing
    ? `did not answer with HTTP: ${errorSummary(error)}`
    : `broke off: ${errorSummary(error)}`;
}
