import type { IncomingMessage } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { LINK_PATH, SUBPROTOCOL } from '../../lib/protocol/protocol.ts';
import { type Authenticate, linkAddress, type Pod } from './authenticate.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { type Counters, type Refusal, REFUSALS } from './counters.ts';
import { createListener, type Limits, LISTENER_LIMITS, stopReadingAfter } from '../../lib/http/listener.ts';
import { MAX_FRAME_BYTES } from './sidecar-frames.ts';
import { createBucket, createBuckets } from '../../lib/limits/limiters.ts';

export type AcceptOptions = {
  readonly host?: string | undefined;
  /** 0 takes a free one. */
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
  /** Why a pod with a good token gets no stream from that address; null where it gets one. */
  readonly objection: (pod: Pod, from: string) => Refusal | null;
  readonly onStream: (stream: WebSocket, pod: Pod, from: string) => void;
};

export type Acceptor = {
  readonly port: number;
  /** Shows another certificate to those who dial from now on. Streams stay open. */
  readonly serve: (serving: Serving) => void;
  /** Accepts no new stream, and cuts dials under way: another replica leads by now. Streams stay open. */
  readonly shut: () => void;
  /** Shuts, and cuts what is still open. */
  readonly close: () => Promise<void>;
};

/** Not X25519MLKEM768, which node prefers: each stream would keep 7 KB more, and a handshake would cost a sixth more (ADR 0023). */
export const GROUPS = 'X25519:P-256';

/** TLS 1.2 and up; one path, one subprotocol. Everything else gets an HTTP status and no stream. */
export async function accept(options: AcceptOptions): Promise<Acceptor> {
  const { counters } = options;
  const complain = complainer(options.log, options.clock);
  // No ALPN: node keeps its nine bytes with each stream, and with them the 64 KiB buffer that they are a part of.
  const tls = { minVersion: 'TLSv1.2', ecdhCurve: options.groups ?? GROUPS, ALPNProtocols: undefined } as const;
  const https = createHttpsServer({ ...tls, ...options.serving }, (_request, response) => {
    counters.refused('bad_request');
    response.writeHead(REFUSALS.bad_request.status, { connection: 'close' }).end(`${REFUSALS.bad_request.says}\n`);
  });
  stopReadingAfter(https);
  https.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // The connection was reset, or has its answer already.
    if (!socket.writable) return void socket.destroy();
    // A request's head that is too long has a token that is too long.
    const reason = error.code === 'HPE_HEADER_OVERFLOW' ? 'no_token' : 'bad_request';
    counters.refused(reason);
    turnAway(socket, reason);
  });
  https.on('tlsClientError', (_error, socket) => socket.destroy());
  const upgrades = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MAX_FRAME_BYTES,
    maxFragments: 64,
    handleProtocols: () => SUBPROTOCOL,
  });

  const upgrade = async (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', cut);
    const from = addressOf(request.socket);
    const refuse = (reason: Refusal, pod?: Pod) => {
      counters.refused(reason);
      complain(reason, from, pod);
      turnAway(socket, reason);
    };
    const container = containerIn(request);
    if (container === undefined) return refuse('bad_request');
    if (!options.isLeading()) return refuse('not_leader');
    const verdict = await options.authenticate(request.headers.authorization);
    if (verdict.kind === 'refused') return refuse(verdict.reason, verdict.pod);
    const pod = container === null ? verdict.pod : { ...verdict.pod, uid: linkAddress(verdict.pod.uid, container) };
    const objection = options.objection(pod, from);
    if (objection !== null) return refuse(objection, pod);
    upgrades.handleUpgrade(request, socket, head, (stream) => {
      listener.entered(request.socket);
      options.onStream(stream, pod, from);
    });
  };
  https.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    upgrade(request, socket, head).catch(() => {
      counters.refused('review_failed');
      turnAway(socket, 'review_failed');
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

/** The container whose sidecar dials, where the pod has several; null where it has one; undefined where the request is not for us. */
function containerIn({ method, url = '', headers }: IncomingMessage): string | null | undefined {
  const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim());
  if (method !== 'GET' || !offered.includes(SUBPROTOCOL) || !url.startsWith(LINK_PATH)) return undefined;
  const rest = url.slice(LINK_PATH.length);
  return rest === '' ? null : /^\/([-a-z0-9]{1,63})$/.exec(rest)?.[1];
}

/** The address as pods have it: a server that listens on all addresses sees IPv4 addresses as IPv6. */
function addressOf({ remoteAddress = '' }: { readonly remoteAddress?: string | undefined }): string {
  return remoteAddress.replace(/^::ffff:/, '');
}

/** No closure of `upgrade`: that would keep the request and its token in memory for as long as the stream lives. */
function cut(this: Duplex): void {
  this.destroy();
}

function turnAway(socket: Duplex, reason: Refusal): void {
  const { status, says } = REFUSALS[reason];
  const body = `${says}\n`;
  const head = ['connection: close', 'content-type: text/plain', `content-length: ${body.length}`].join('\r\n');
  socket.once('finish', () => socket.destroy());
  socket.end(`HTTP/1.1 ${status} ${reason}\r\n${head}\r\n\r\n${body}`);
}

/** Logs a refused dial. `pod` is named where its token is good. The claims of a bad token are not repeated. */
export type Complain = (reason: Refusal, from: string, pod?: Pod) => void;

/** Each address is logged once a minute for each reason, and all together are limited, so that strangers cannot fill the log. Counters have the rest. */
const EACH = { perSecond: 1 / 60, burst: 1 };
const ALL = { perSecond: 5, burst: 50 };

export function complainer(log: Pick<Log, 'warn'>, clock: Pick<Clock, 'now'>): Complain {
  const each = createBuckets(EACH, clock);
  const all = createBucket(ALL, clock);
  return (reason, from, pod) => {
    // 503 is ordinary: the sidecar dials again, and gets in.
    if (REFUSALS[reason].status === 503 || !each(`${reason} ${from}`) || !all()) return;
    const targetPod = pod && { namespace: pod.namespace, pod: pod.name };
    log.warn({ ...targetPod, from, reason, message: REFUSALS[reason].says }, 'stream refused');
  };
}
