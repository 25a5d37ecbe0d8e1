import type { IncomingMessage } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { LINK_PATH, SUBPROTOCOL } from '../../lib/protocol/protocol.ts';
import { type Authenticate, linkAddress, type LinkPod } from './authenticate.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { type Counters, type Refusal, REFUSALS } from './counters.ts';
import { createListener, type Limits, LISTENER_LIMITS, stopReadingAfter } from '../../lib/http/listener.ts';
import { MAX_FRAME_BYTES } from './sidecar-frames.ts';
import { createBucket, createBuckets } from '../../lib/limits/limiters.ts';

export type AcceptOptions = {
  readonly host?: string | undefined;
  /** Port 0 picks a free port. */
  readonly port: number;
  readonly serving: Serving;
  /** TLS groups for the key exchange, the preferred one first. Default: `GROUPS`. */
  readonly groups?: string | undefined;
  readonly clock: Clock;
  readonly counters: Counters;
  readonly limits?: Limits | undefined;
  readonly isLeading: () => boolean;
  readonly authenticate: Authenticate;
  readonly log: Pick<Log, 'warn'>;
  /** The reason to refuse a pod that has a valid token and connects from that IP address, or null to accept it. */
  readonly objection: (pod: LinkPod, from: string) => Refusal | null;
  readonly onStream: (stream: WebSocket, pod: LinkPod, from: string) => void;
};

export type Acceptor = {
  readonly port: number;
  /** Uses another certificate for new connections. Streams stay open. */
  readonly serve: (serving: Serving) => void;
  /** Stops listening, and cuts unfinished handshakes. Streams stay open. */
  readonly shut: () => void;
  /** Stops listening, and cuts all connections. */
  readonly close: () => Promise<void>;
};

/** Node prefers X25519MLKEM768. With it, each stream would keep 7 KB more, and a handshake would cost a sixth more (ADR 0023). */
export const GROUPS = 'X25519:P-256';

/** Listens for sidecars over TLS, and upgrades authenticated requests to WebSockets. Every other request gets an HTTP error. */
export async function accept(options: AcceptOptions): Promise<Acceptor> {
  const { counters } = options;
  const logRefusal = createRefusalLog(options.log, options.clock);
  // ALPN is off: Node would keep its nine bytes for each stream, and with them the 64 KiB buffer that contains them.
  const tls = { minVersion: 'TLSv1.2', ecdhCurve: options.groups ?? GROUPS, ALPNProtocols: undefined } as const;
  const https = createHttpsServer({ ...tls, ...options.serving }, (_request, response) => {
    counters.refused('bad_request');
    response.writeHead(REFUSALS.bad_request.status, { connection: 'close' }).end(`${REFUSALS.bad_request.says}\n`);
  });
  stopReadingAfter(https);
  https.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // The connection was reset, or has its answer already.
    if (!socket.writable) return void socket.destroy();
    // Headers that are too long count as a token that is too long.
    const reason = error.code === 'HPE_HEADER_OVERFLOW' ? 'no_token' : 'bad_request';
    counters.refused(reason);
    sendRefusal(socket, reason);
  });
  https.on('tlsClientError', (_error, socket) => socket.destroy());
  const webSocketServer = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MAX_FRAME_BYTES,
    maxFragments: 64,
    handleProtocols: () => SUBPROTOCOL,
  });

  const upgrade = async (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', destroySocket);
    const from = addressOf(request.socket);
    const refuse = (reason: Refusal, pod?: LinkPod) => {
      counters.refused(reason);
      logRefusal(reason, from, pod);
      sendRefusal(socket, reason);
    };
    const container = containerIn(request);
    if (container === undefined) return refuse('bad_request');
    if (!options.isLeading()) return refuse('not_leader');
    const verdict = await options.authenticate(request.headers.authorization);
    if (verdict.kind === 'refused') return refuse(verdict.reason, verdict.pod);
    // A pod can have several sidecars. Then the container's name is added to the uid, to tell them apart.
    const pod = container === null ? verdict.pod : { ...verdict.pod, uid: linkAddress(verdict.pod.uid, container) };
    const refusal = options.objection(pod, from);
    if (refusal !== null) return refuse(refusal, pod);
    webSocketServer.handleUpgrade(request, socket, head, (stream) => {
      listener.entered(request.socket);
      options.onStream(stream, pod, from);
    });
  };
  https.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // `authenticate` rejects if the API server does not answer the TokenReview. The sidecar gets 503, and connects again.
    upgrade(request, socket, head).catch(() => {
      counters.refused('review_failed');
      sendRefusal(socket, 'review_failed');
    });
  });

  const listener = await createListener({
    port: options.port,
    host: options.host,
    limits: options.limits ?? LISTENER_LIMITS,
    clock: options.clock,
    enter: (socket) => https.emit('connection', socket),
    onBusy: () => counters.refused('busy'),
  });
  return {
    port: listener.port,
    serve: (serving) => https.setSecureContext({ ...tls, ...serving }),
    shut: listener.shut,
    close: listener.close,
  };
}

/** The sidecar's container, from the request's path. Null if the path names none. Undefined if the request is not for the link. */
function containerIn({ method, url = '', headers }: IncomingMessage): string | null | undefined {
  const offeredProtocols = (headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim());
  if (method !== 'GET' || !offeredProtocols.includes(SUBPROTOCOL) || !url.startsWith(LINK_PATH)) return undefined;
  const rest = url.slice(LINK_PATH.length);
  return rest === '' ? null : /^\/([-a-z0-9]{1,63})$/.exec(rest)?.[1];
}

/** The client's IP address. A server that listens on all addresses sees IPv4 addresses with an IPv6 prefix. */
function addressOf({ remoteAddress = '' }: { readonly remoteAddress?: string | undefined }): string {
  return remoteAddress.replace(/^::ffff:/, '');
}

/** This is not a closure in `upgrade`, because a closure would keep the request and its token in memory as long as the stream. */
function destroySocket(this: Duplex): void {
  this.destroy();
}

function sendRefusal(socket: Duplex, reason: Refusal): void {
  const { status, says } = REFUSALS[reason];
  const body = `${says}\n`;
  const head = ['connection: close', 'content-type: text/plain', `content-length: ${body.length}`].join('\r\n');
  socket.once('finish', () => socket.destroy());
  socket.end(`HTTP/1.1 ${status} ${reason}\r\n${head}\r\n\r\n${body}`);
}

/** Logs a refused connection. `pod` is given only if its token is valid: the claims of a bad token are not logged. */
export type LogRefusal = (reason: Refusal, from: string, pod?: LinkPod) => void;

/** Each address is logged once a minute for each reason, and the total is limited too. So an attacker cannot fill the log. */
const LOG_RATE_PER_ADDRESS = { perSecond: 1 / 60, burst: 1 };
const LOG_RATE_TOTAL = { perSecond: 5, burst: 50 };

export function createRefusalLog(log: Pick<Log, 'warn'>, clock: Pick<Clock, 'now'>): LogRefusal {
  const mayLogAddress = createBuckets(LOG_RATE_PER_ADDRESS, clock);
  const mayLogAny = createBucket(LOG_RATE_TOTAL, clock);
  return (reason, from, pod) => {
    // A 503 is normal: the sidecar tries again soon.
    if (REFUSALS[reason].status === 503 || !mayLogAddress(`${reason} ${from}`) || !mayLogAny()) return;
    const podFields = pod && { namespace: pod.namespace, pod: pod.name };
    log.warn({ ...podFields, from, reason, message: REFUSALS[reason].says }, 'stream refused');
  };
}
