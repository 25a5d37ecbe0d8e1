/**
 * Accepts the connections of sidecars: TLS, the HTTP request, authentication, and the upgrade to a
 * WebSocket.
 */

import { constants } from 'node:crypto';
import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { createServer } from 'node:tls';
import { type WebSocket, WebSocketServer } from 'ws';
import { LISTENER_LIMITS, type Limits } from '../../lib/http/connection-queue.ts';
import { createListener } from '../../lib/http/listener.ts';
import { type RequestHead, readHead, sendAnswer } from '../../lib/http/request-head.ts';
import { createBucket, createBuckets } from '../../lib/limits/limiters.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { GROUPS, LINK_PATH, SUBPROTOCOL } from '../../lib/protocol/protocol.ts';
import { type Authenticate, linkAddress } from './authenticate.ts';
import { type Counters, REFUSALS, type Refusal } from './counters.ts';
import { MAX_FRAME_BYTES } from './sidecar-frames.ts';
import type { LinkPod } from './token-review.ts';

export type AcceptOptions = {
  /** Default: all addresses. */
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
  /**
   * The reason to refuse a pod that has a valid token and connects from that IP address, or null to
   * accept it.
   */
  readonly findRefusal: (pod: LinkPod, from: string) => Refusal | null;
  readonly onStream: (stream: WebSocket, pod: LinkPod, from: string) => void;
};

const SHORT_BACKLOG =
  "this node's kernel refuses SO_REUSEPORT. If thousands of sidecars dial at once, some may pass an edit on without waves. With that many sidecars, run the operator on another node";

/**
 * Listens for sidecars over TLS, and upgrades authenticated requests to WebSockets. Every other
 * request gets an HTTP error.
 */
export async function accept(options: AcceptOptions) {
  const { counters } = options;
  const logRefusal = createRefusalLog(options.log, options.clock);
  const tls = {
    minVersion: 'TLSv1.2',
    ecdhCurve: options.groups ?? GROUPS,
    // Sidecars never resume a session, so encrypting tickets for them is wasted work.
    secureOptions: constants.SSL_OP_NO_TICKET,
  } as const;
  const server = createServer({ ...tls, ...options.serving }, (socket) =>
    readHead(socket, (head) => {
      // Headers that are too long count as a token that is too long.
      if (typeof head === 'string')
        return refuse(socket, head === 'too large' ? 'no_token' : 'bad_request');
      // `authenticate` rejects if the API server does not answer the TokenReview. The sidecar gets
      // 503, and connects again.
      upgrade(head, socket).catch(() => refuse(socket, 'review_failed'));
    }),
  );
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  const webSocketServer = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MAX_FRAME_BYTES,
    maxFragments: 64,
    handleProtocols: () => SUBPROTOCOL,
  });

  const refuse = (socket: Socket, reason: Refusal, pod?: LinkPod) => {
    counters.refused(reason);
    logRefusal(reason, ipOf(socket), pod);
    sendAnswer(socket, {
      status: REFUSALS[reason].status,
      reason,
      body: `${REFUSALS[reason].says}\n`,
    });
  };

  const upgrade = async (request: RequestHead, socket: Socket) => {
    const from = ipOf(socket);
    const linkRequest = parseLinkRequest(request);
    if (linkRequest === null) return refuse(socket, 'bad_request');
    const { container } = linkRequest;
    if (!options.isLeading()) return refuse(socket, 'not_leader');
    const verdict = await options.authenticate(request.headers.authorization);
    if (verdict.kind === 'refused') return refuse(socket, verdict.reason, verdict.pod);
    // A pod can have several sidecars. Then the container's name is added to the uid, to tell them
    // apart.
    const pod =
      container === null
        ? verdict.pod
        : { ...verdict.pod, uid: linkAddress(verdict.pod.uid, container) };
    const refusal = options.findRefusal(pod, from);
    if (refusal !== null) return refuse(socket, refusal, pod);
    // A sidecar sends nothing before our answer, so the bytes so far are only its request.
    socket.read();
    webSocketServer.handleUpgrade(
      Object.assign(new IncomingMessage(socket), request),
      socket,
      Buffer.alloc(0),
      (stream) => {
        listener.completeHandshake(socket);
        options.onStream(stream, pod, from);
        socket.resume();
      },
    );
  };

  const listener = await createListener({
    port: options.port,
    host: options.host,
    limits: options.limits ?? LISTENER_LIMITS,
    clock: options.clock,
    // A sidecar may have given up while it waited. Half open, its connection would keep a
    // handshake's slot, and the queue would never drain.
    enter: (socket) => server.emit('connection', Object.assign(socket, { allowHalfOpen: false })),
    expectsCrowd: true,
    onBusy: () => counters.refused('busy'),
  });
  if (listener.lacksSockets)
    options.log.warn({ port: listener.port, message: SHORT_BACKLOG }, 'port not shared');
  return {
    port: listener.port,
    /** Uses another certificate for new connections. Streams stay open. */
    serve: (serving: Serving) => server.setSecureContext({ ...tls, ...serving }),
    /** Stops listening, and cuts unfinished handshakes. Streams stay open. */
    shut: listener.shut,
    /** Stops listening, and cuts all connections. */
    close: listener.close,
  };
}

/** Null if the request is not for the link. `container` is null if the path names none. */
function parseLinkRequest({ method, url, headers }: RequestHead) {
  const offeredProtocols = (headers['sec-websocket-protocol'] ?? '')
    .split(',')
    .map((name) => name.trim());
  const isUpgrade = method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket';
  if (!isUpgrade || !offeredProtocols.includes(SUBPROTOCOL) || !url.startsWith(LINK_PATH))
    return null;
  const rest = url.slice(LINK_PATH.length);
  if (rest === '') return { container: null };
  const container = /^\/([-a-z0-9]{1,63})$/.exec(rest)?.[1];
  return container === undefined ? null : { container };
}

/**
 * The client's IP address. A server that listens on all addresses sees IPv4 addresses with an IPv6
 * prefix.
 */
function ipOf({ remoteAddress = '' }: Socket): string {
  return remoteAddress.replace(/^::ffff:/, '');
}

/**
 * Logs a refused connection. `pod` is given only if its token is valid: the claims of a bad token
 * are not logged.
 */
type LogRefusal = (reason: Refusal, from: string, pod?: LinkPod) => void;

/**
 * Each address is logged once a minute for each reason, and the total is limited too. So an
 * attacker cannot fill the log.
 */
const LOG_RATE_PER_ADDRESS = { perSecond: 1 / 60, burst: 1 };
const LOG_RATE_TOTAL = { perSecond: 5, burst: 50 };

export function createRefusalLog(log: Pick<Log, 'warn'>, clock: Pick<Clock, 'now'>): LogRefusal {
  const mayLogAddress = createBuckets(LOG_RATE_PER_ADDRESS, clock);
  const mayLogAny = createBucket(LOG_RATE_TOTAL, clock);
  return (reason, from, pod) => {
    // A 503 is normal: the sidecar tries again soon.
    if (REFUSALS[reason].status === 503 || !mayLogAddress(`${reason} ${from}`) || !mayLogAny())
      return;
    const podFields = pod && { namespace: pod.namespace, pod: pod.name };
    log.warn({ ...podFields, from, reason, message: REFUSALS[reason].says }, 'stream refused');
  };
}
