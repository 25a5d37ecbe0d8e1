/**
 * The webhook's HTTPS server. Any client may reach it, so connections and request bodies are
 * limited.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { WebhookEntry } from '../../lib/access/webhook-entries.ts';
import type { Limits } from '../../lib/http/connection-queue.ts';
import { createListener } from '../../lib/http/listener.ts';
import type { HttpReply } from '../../lib/http/request-head.ts';
import { sizeOfJson } from '../../lib/limits/limiters.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Clock } from '../../lib/process/process.ts';
import { POD_TOO_LARGE_MESSAGE } from '../../lib/workloads/pod-size.ts';
import { buildResponse, type ReviewReply } from './admission-review.ts';
import { shrinkManagedFields } from './managed-fields.ts';

export type ServeOptions = {
  /** Port 0 picks a free port. */
  readonly port: number;
  readonly serving: Serving;
  /**
   * CAs in PEM. The API server must show a client certificate from one of them. With null, the path
   * is enough.
   */
  readonly clientCa: string | null;
  /** The entry of the webhook's configuration that has this secret path. */
  readonly findEntry: (path: string) => WebhookEntry | undefined;
  /** `isHurried`: the review must not wait for a policy or for a reconcile of the leader. */
  readonly answer: (
    body: string,
    isHurried: boolean,
    entry: WebhookEntry,
  ) => Promise<ReviewReply> | ReviewReply;
  /** The reason why reviews cannot be answered yet, or null if they can. */
  readonly unready: () => string | null;
  readonly clock: Clock;
  /** The time for a handshake, and for receiving a request. Node measures it without `clock`. */
  readonly timeoutMs?: number;
};

export type WebhookServer = Awaited<ReturnType<typeof serveWebhook>>;

/**
 * These limits apply to a connection until its first review is answered.
 * An API server that creates hundreds of pods at once opens as many connections, and waits up to
 * 4 s for each answer.
 */
const WEBHOOK_LIMITS: Limits = {
  perSecond: 400,
  burst: 800,
  maxHandshakes: 256,
  maxHandshakesPerAddress: 128,
  maxWaiting: 4096,
  maxWaitingPerAddress: 1024,
  timeoutMs: 5_000,
  slowAfterMs: 500,
};
/**
 * The most keep-alive connections, in all and from one address. An API server keeps 25, and
 * reconnects if we close one.
 */
const MAX_KEPT_ALIVE = { total: 300, perAddress: 100 };
/**
 * The API server keeps an unused connection for 90 s. If we closed it sooner, a review could be
 * lost.
 */
const TIMEOUTS = {
  connectionsCheckingInterval: 1_000,
  keepAliveTimeout: 120_000,
};
/** This long after a pod begins to terminate, no node routes connections to it any more. */
const LINGER_MS = 3_000;

/**
 * Answers the API server. A review that cannot be answered gets an HTTP error, so that the
 * webhook's failurePolicy decides. With `Fail`, no pod gets in without a sidecar while the policies
 * are not read yet.
 */
export async function serveWebhook({
  port,
  serving,
  clientCa,
  findEntry,
  answer,
  unready,
  clock,
  timeoutMs = WEBHOOK_LIMITS.timeoutMs,
}: ServeOptions) {
  const withBody = createBodyReader();
  let isShuttingDown = false;
  const tls = {
    minVersion: 'TLSv1.2' as const,
    handshakeTimeout: timeoutMs,
    ...(clientCa !== null && { ca: clientCa, requestCert: true, rejectUnauthorized: false }),
  };
  const timeouts = { ...TIMEOUTS, headersTimeout: timeoutMs, requestTimeout: timeoutMs };
  const server = createServer({ ...timeouts, ...tls, ...serving }, (request, response) => {
    if (clientCa !== null && !(request.socket as TLSSocket).authorized)
      return void request.socket.destroy();
    const entry = findEntry(request.url?.replace(/\?.*/, '') ?? '');
    respond(request, entry).then(
      (reply) => send(request.socket, entry, response, reply),
      // The body was cut off, or the review failed.
      () => response.destroy(),
    );
  });
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  // The server does not listen itself, and only this event starts its timers.
  server.emit('listening');
  const mayKeepAlive = createKeepAlive();
  const listener = await createListener({
    port,
    limits: { ...WEBHOOK_LIMITS, timeoutMs },
    clock,
    enter: (socket) => server.emit('connection', socket),
  });
  return {
    port: listener.port,
    /** Uses another certificate for new connections. */
    serve: (next: Serving): void => server.setSecureContext({ ...tls, ...next }),
    /**
     * Keeps answering for 3 s, until the Service has stopped routing to this pod. Then it closes
     * the port.
     */
    close: async (): Promise<void> => {
      isShuttingDown = true;
      await new Promise<void>((resolve) => clock.after(LINGER_MS, resolve));
      server.close();
      await listener.close();
    },
  };

  async function respond(
    request: IncomingMessage,
    entry: WebhookEntry | undefined,
  ): Promise<HttpReply> {
    // The body of a stranger's request is never read.
    if (entry === undefined) return { status: 404, body: 'not found\n' };
    if (request.method !== 'POST') return { status: 405, body: 'a review is POSTed\n' };
    const message = unready();
    if (message !== null) return { status: 503, body: message };
    return await withBody(request, async (body) => {
      if (body.kind === 'whole') return await answer(body.text, body.isHurried, entry);
      // `failurePolicy: Ignore` would hide an error from the user.
      if (body.uid !== undefined && entry === 'inject')
        return { status: 200, body: buildResponse({ uid: body.uid }, [], TOO_LARGE_WARNING) };
      // An earlier review has given the warning, or has protected the pod while it was smaller.
      if (body.uid !== undefined && entry === 'reinject')
        return { status: 200, body: buildResponse({ uid: body.uid }, [], null) };
      return { status: body.status, body: body.message };
    });
  }

  /**
   * Sends the answer. The connection is kept for the next review, unless there was an error, we are
   * ending, or too many are kept.
   */
  function send(
    socket: Socket,
    entry: WebhookEntry | undefined,
    response: ServerResponse,
    { status, body }: HttpReply,
  ) {
    // Each probe needs a new connection, because a new firewall rule may let an old one pass.
    const isProbe = entry === 'probe';
    const keepsConnection = status === 200 && !isProbe && !isShuttingDown && mayKeepAlive(socket);
    if (keepsConnection) response.once('finish', () => listener.completeHandshake(socket));
    const close = keepsConnection ? {} : { connection: 'close' };
    response
      .writeHead(status, {
        'content-type': status === 200 ? 'application/json' : 'text/plain',
        ...close,
      })
      .end(body);
  }
}

/**
 * Returns a function that says whether a connection may stay open, and counts it until it closes.
 */
function createKeepAlive(): (socket: Socket) => boolean {
  const keptAlive = new Map<Socket, string>();
  return (socket) => {
    if (keptAlive.has(socket)) return true;
    const from = socket.remoteAddress ?? '';
    const fromSameAddress = [...keptAlive.values()].filter((other) => other === from).length;
    if (keptAlive.size >= MAX_KEPT_ALIVE.total || fromSameAddress >= MAX_KEPT_ALIVE.perAddress)
      return false;
    keptAlive.set(socket, from);
    socket.once('close', () => keptAlive.delete(socket));
    return true;
  };
}

export type Body =
  | { readonly kind: 'whole'; readonly text: string; readonly isHurried: boolean }
  | Refusal;

/** `uid` is that of a review that is too large. */
type Refusal = {
  readonly kind: 'refused';
  readonly status: 413 | 503;
  readonly message: string;
  readonly uid?: string | undefined;
};

const TOO_LARGE_WARNING = `fleet-reload: this pod is not protected, and reads its config directly: ${POD_TOO_LARGE_MESSAGE}`;

/** The API server writes the request's uid before the object. */
function findUid(chunks: readonly Buffer[]): string | undefined {
  const head = Buffer.concat(chunks, 256).toString();
  return /"request":\{"uid":"([\w-]{1,128})"/.exec(head)?.[1];
}

/**
 * The limit for one body, in bytes by `sizeOfJson`. A pod reaches that with about 5,000 variables
 * from ConfigMaps.
 */
const MAX_BODY_BYTES = 4 << 20;
/**
 * The limit for all bodies in memory. A tenant can cause many reviews, and a body stays while its
 * answer waits for the leader.
 */
const MAX_TOTAL_BYTES = 16 << 20;

/** A body in memory. `isRead`: its upload is complete. */
type BufferedBody = { readonly isRead: boolean; readonly size: number };

/**
 * Reads request bodies, and counts each against a memory budget until it is answered.
 * Over the budget, the oldest unfinished upload is cut off. That may be the new request, which then
 * gets 503. Over half of the budget, reviews get `isHurried`, and are answered without waiting.
 * Otherwise four large reviews that wait could keep all others out.
 */
export function createBodyReader(maxBodyBytes = MAX_BODY_BYTES, maxTotalBytes = MAX_TOTAL_BYTES) {
  /** The oldest request comes first. */
  const bodies = new Map<IncomingMessage, BufferedBody>();
  const totalBytes = () => [...bodies.values()].reduce((sum, { size }) => sum + size, 0);

  return async <T>(request: IncomingMessage, answer: (body: Body) => Promise<T>): Promise<T> => {
    bodies.set(request, { isRead: false, size: 0 });
    try {
      return await answer(await read(request));
    } finally {
      bodies.delete(request);
    }
  };

  async function read(request: IncomingMessage): Promise<Body> {
    const chunks: Buffer[] = [];
    let size = 0;
    let tooLarge: Refusal | null = null;
    for await (const chunk of request as AsyncIterable<Buffer>) {
      // The API server reads our warning only after it has sent the whole body, so the rest is read
      // and dropped. The request's timeout limits how long that takes.
      if (tooLarge !== null) continue;
      chunks.push(chunk);
      size += chunk.length;
      const refusal = admit(request, size, chunks);
      if (refusal === null) continue;
      if (refusal.uid === undefined) return refusal;
      tooLarge = refusal;
      chunks.length = 0;
      bodies.delete(request);
    }
    if (tooLarge !== null) return tooLarge;
    const json = shrinkManagedFields(Buffer.concat(chunks));
    size = sizeOfJson(json);
    const refusal = admit(request, size, chunks);
    if (refusal !== null) return refusal;
    bodies.set(request, { isRead: true, size });
    return {
      kind: 'whole',
      text: json.toString('utf8'),
      isHurried: totalBytes() > maxTotalBytes / 2,
    };
  }

  /** Counts the request's body with that size. Returns the refusal if there is no memory for it. */
  function admit(
    request: IncomingMessage,
    size: number,
    chunks: readonly Buffer[],
  ): Refusal | null {
    if (size > maxBodyBytes)
      return {
        kind: 'refused',
        status: 413,
        message: `a review may take at most ${maxBodyBytes} bytes of memory`,
        uid: findUid(chunks),
      };
    bodies.set(request, { isRead: false, size });
    // An API server sends a body within a few ms, so the slowest upload is dropped first.
    while (totalBytes() > maxTotalBytes) {
      const [slowest] = [...bodies].find(([, { isRead }]) => !isRead) ?? [request];
      bodies.delete(slowest);
      if (slowest === request)
        return { kind: 'refused', status: 503, message: 'too many reviews at once' };
      slowest.destroy();
    }
    return null;
  }
}
