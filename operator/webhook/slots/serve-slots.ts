/**
 * The leader's HTTPS port for the admission webhook. ask-slot.ts describes the questions.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:tls';
import type { Limits } from '../../../lib/http/connection-queue.ts';
import { isSameSecret } from '../../../lib/http/endpoints.ts';
import { createListener } from '../../../lib/http/listener.ts';
import { type HttpReply, readHead, sendAnswer } from '../../../lib/http/request-head.ts';
import {
  createBuckets,
  createExpiring,
  createLimiter,
  readAtMost,
} from '../../../lib/limits/limiters.ts';
import type { Serving } from '../../../lib/pki/certificates.ts';
import type { Clock } from '../../../lib/process/process.ts';
import { parseJson } from '../../../lib/text/json.ts';
import {
  DEFER_PATH,
  DeferQuestion,
  FAILING_PATH,
  FENCE_PATH,
  FenceQuestion,
  FREE_EDIT,
  SLOT_PATH,
  SlotQuestion,
  UNDECIDED_STATUSES,
} from './ask-slot.ts';
import type { Slots } from './slots.ts';

type SlotPortOptions = {
  /** Port 0 picks a free port. */
  readonly port: number;
  readonly serving: Serving;
  /** The webhook's bearer token. Requests without it get 401. */
  readonly token: string;
  /** Null while another replica leads. */
  readonly slots: () => Slots | null;
  /** The namespace of the policy with that uid. */
  readonly namespaceOf: (policyUid: string) => string | undefined;
  /** How much longer the pods of a workload may wait for its policy. */
  readonly deferMs: (namespace: string, workload: string) => number;
  readonly clock: Clock;
  /** The time for a handshake, and for receiving a request. Node measures it without `clock`. */
  readonly timeoutMs?: number;
};

/** These limits apply to a connection until it has shown the webhook's token. */
const LIMITS: Limits = {
  perSecond: 100,
  burst: 200,
  maxHandshakes: 128,
  maxHandshakesPerAddress: 64,
  maxWaiting: 512,
  maxWaitingPerAddress: 128,
  timeoutMs: 2_000,
  slowAfterMs: 500,
};
/**
 * The rate of questions for each namespace. A controller creates about 20 pods a second, so only a
 * flood reaches this limit.
 */
const QUESTION_RATE = { perSecond: 200, burst: 2_000 };
/**
 * The most questions of one namespace that may wait for a reconcile. Each one blocks one of the
 * webhook's 64 connections.
 */
const MAX_WAITING = { perNamespace: 32, total: Infinity };
/** The namespace of a policy is cached, because a lookup searches all policies. */
const NAMESPACE_CACHE = { max: 10_000, ttlMs: 60_000 };
/** The largest valid question has 18 KB. */
const MAX_BYTES = 32 * 1024;
const TIMEOUTS = {
  connectionsCheckingInterval: 1_000,
  keepAliveTimeout: 60_000,
};

const THROTTLED: HttpReply = { status: 429, body: 'too many requests from this namespace' };
const PATHS = [SLOT_PATH, FENCE_PATH, DEFER_PATH, FAILING_PATH];

/** Serves the leader's side of the PATHS. Only the webhook may call them. */
export async function serveSlots(options: SlotPortOptions) {
  const { port, serving, token, clock, timeoutMs = LIMITS.timeoutMs } = options;
  const answer = createAnswerer(options);
  const tls = { minVersion: 'TLSv1.2', handshakeTimeout: timeoutMs } as const;
  const timeouts = { ...TIMEOUTS, headersTimeout: timeoutMs, requestTimeout: timeoutMs };
  const server = createServer(timeouts, (request, response) => {
    answer(request).then(
      (reply) => respond(response, reply),
      // The client closed the connection in the middle of the body.
      () => response.destroy(),
    );
  });
  const tlsServer = createTlsServer({ ...tls, ...serving }, (socket) =>
    readHead(socket, (head) => {
      if (
        typeof head === 'string' ||
        !isSameSecret(head.headers.authorization ?? '', `Bearer ${token}`)
      )
        return sendAnswer(socket, { status: 401, body: 'the token is not that of the webhook' });
      // The first question may wait for a reconcile, and so outlast the time for a handshake.
      listener.completeHandshake(socket);
      // The connection is the webhook's, so the HTTP server gets it with all its requests.
      server.emit('connection', socket);
      socket.resume();
    }),
  );
  tlsServer.on('tlsClientError', (_error, socket) => socket.destroy());
  // The server does not listen itself, and only this event starts its timers.
  server.emit('listening');
  const listener = await createListener({
    port,
    limits: { ...LIMITS, timeoutMs },
    clock,
    enter: (socket) => tlsServer.emit('connection', socket),
  });
  return {
    port: listener.port,
    /** Uses another certificate for new connections. */
    serve: (next: Serving): void => tlsServer.setSecureContext({ ...tls, ...next }),
    close: async (): Promise<void> => {
      server.close();
      await listener.close();
    },
  };
}

/**
 * Sends the reply. The connection stays open without a decision too, because questions of other
 * namespaces share it.
 */
function respond(response: ServerResponse, { status, body }: HttpReply): void {
  const keepsConnection = status === 200 || UNDECIDED_STATUSES.includes(status);
  const type = status === 200 ? 'application/json' : 'text/plain';
  response
    .writeHead(status, { 'content-type': type, ...(!keepsConnection && { connection: 'close' }) })
    .end(body);
}

/** The returned function answers one request of the webhook. */
function createAnswerer({ slots, namespaceOf, deferMs, clock }: SlotPortOptions) {
  const mayAsk = createBuckets(QUESTION_RATE, clock);
  const waiting = createLimiter(MAX_WAITING);
  const namespaceByPolicy = createExpiring<string>(NAMESPACE_CACHE.max, clock.now);
  return answer;

  async function answer(request: IncomingMessage): Promise<HttpReply> {
    if (request.method !== 'POST' || !PATHS.includes(request.url ?? ''))
      return { status: 404, body: `there is POST ${PATHS.join(', ')}` };
    const leaderSlots = slots();
    // The webhook connects again, and the Service routes the new connection to the leader.
    if (leaderSlots === null) return { status: 503, body: 'this replica is not the leader' };
    const json = parseJson((await readAtMost(request, MAX_BYTES))?.toString('utf8') ?? '');
    if (request.url === FAILING_PATH)
      return { status: 200, body: JSON.stringify(leaderSlots.listFailing()) };
    if (request.url === DEFER_PATH) return answerDefer(json);
    if (request.url === FENCE_PATH) {
      const question = FenceQuestion.safeParse(json).data;
      if (question === undefined)
        return { status: 400, body: 'the body is not a valid hold question' };
      const { policy, pod } = question;
      return await withinLimits(question, (isHurried) => leaderSlots.keeps(policy, pod, isHurried));
    }
    const question = SlotQuestion.safeParse(json).data;
    if (question === undefined)
      return { status: 400, body: 'the body is not a valid slot question' };
    const { policy, ...slotRequest } = question;
    return await withinLimits(question, async (isHurried) => {
      const isGivenUp = () => request.socket.destroyed;
      const grant = await leaderSlots.take(policy, { ...slotRequest, isHurried, isGivenUp });
      if (!leaderSlots.isUndecided(policy, slotRequest)) return grant;
      return leaderSlots.hasFreeEdit(policy) ? FREE_EDIT : 'undecided';
    });
  }

  function answerDefer(json: unknown): HttpReply {
    const question = DeferQuestion.safeParse(json).data;
    if (question === undefined)
      return { status: 400, body: 'the body is not a valid defer question' };
    const { namespace, workload } = question;
    if (!mayAsk(namespace)) return THROTTLED;
    return { status: 200, body: JSON.stringify(deferMs(namespace, workload)) };
  }

  function findNamespace(policy: string): string {
    const namespace = namespaceOf(policy);
    if (namespace !== undefined)
      namespaceByPolicy.set(policy, namespace, clock.now() + NAMESPACE_CACHE.ttlMs);
    return namespace ?? '';
  }

  /**
   * Answers within the rate limit of the policy's namespace. If too many of its questions wait,
   * `decide` must answer at once.
   */
  async function withinLimits(
    { policy, isHurried = false }: Omit<FenceQuestion, 'pod'>,
    decide: (isHurried: boolean) => Promise<unknown>,
  ): Promise<HttpReply> {
    const namespace = namespaceByPolicy.get(policy) ?? findNamespace(policy);
    if (!mayAsk(namespace)) return THROTTLED;
    const reservation = waiting.reserve(namespace);
    try {
      const decision = await decide(isHurried || !reservation.fits(1));
      if (decision === 'undecided')
        return { status: 409, body: 'the reconciles of this policy are failing' };
      return { status: 200, body: JSON.stringify(decision) };
    } finally {
      reservation.release();
    }
  }
}
