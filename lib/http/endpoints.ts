import { createHash, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock } from '../process/process.ts';
import { createListener, type Limits, stopReadingAfter } from './listener.ts';

export type Endpoint = { readonly status: number; readonly type: string; readonly body: string };
/** `authorization`: the header of the request. */
export type Endpoints = Readonly<Record<string, (authorization?: string) => Endpoint | Promise<Endpoint>>>;
export type Http = { readonly port: number; readonly close: () => void };

/** Prometheus reads for 10 s at most, unless it is told otherwise. Who takes a page and does not read it holds it in our memory. */
export const METRICS_LIMITS: Limits = {
  perSecond: 50,
  burst: 100,
  atOnce: 32,
  atOnceFromOne: 8,
  waiting: 512,
  waitingFromOne: 32,
  withinMs: 10_000,
  unhurriedMs: 1_000,
};

/** The kubelet asks for some bytes, and waits a few seconds. */
export const PROBE_LIMITS: Limits = {
  perSecond: 500,
  burst: 1000,
  atOnce: 64,
  atOnceFromOne: 16,
  waiting: 1024,
  waitingFromOne: 64,
  withinMs: 1_000,
  unhurriedMs: 100,
};

/** `/healthz` and `/readyz`, for the kubelet alone: a NetworkPolicy that does not name their port keeps everybody else out. */
export function probeEndpoints(unready: () => string | null): Endpoints {
  const verdict = (message: string | null): Endpoint =>
    message === null ? { status: 200, type: 'text/plain', body: 'ok\n' } : { status: 503, type: 'text/plain', body: `${message}\n` };
  return {
    // That it answers is the answer: to start a replica again cures nothing that the next pass would not.
    '/healthz': () => verdict(null),
    // Null, or what it still waits for. Does not depend on leading: the other replica is ready to take over.
    '/readyz': () => verdict(unready()),
  };
}

/** `token`: what Prometheus has to send as its bearer token. Without one, whoever reaches the port may read the names of all policies. */
export function metricsEndpoints(
  { text, contentType }: { readonly text: () => Promise<string>; readonly contentType: string },
  now: () => number,
  token: string | null = null,
): Endpoints {
  const frugal = atMostATenth(text, now);
  return {
    '/metrics': async (authorization = '') => {
      if (token !== null && !isSame(authorization, `Bearer ${token}`))
        return { status: 401, type: 'text/plain', body: 'a bearer token is needed\n' };
      return { status: 200, type: contentType, body: await frugal() };
    },
  };
}

/** By digests, so that the time it takes tells nothing of the token. */
function isSame(a: string, b: string): boolean {
  const [one, other] = [a, b].map((text) => createHash('sha256').update(text).digest()) as [Buffer, Buffer];
  return timingSafeEqual(one, other);
}

/** Whoever reaches the port may ask, and hold none of it for long. Nothing of it can change anything. Each connection has one answer. */
export async function serveHttp(port: number, endpoints: Endpoints, limits: Limits, clock: Clock): Promise<Http> {
  const says = `there is ${Object.keys(endpoints).join(' and ')}\n`;
  const answer = async (path: string, authorization?: string): Promise<Endpoint> =>
    (await endpoints[path]?.(authorization)) ?? { status: 404, type: 'text/plain', body: says };
  const server = createServer((request, response) => {
    answer((request.url ?? '').replace(/\?.*/, ''), request.headers.authorization).then(
      ({ status, type, body }) => response.writeHead(status, { 'content-type': type, connection: 'close' }).end(body),
      (error: unknown) => response.writeHead(500, { connection: 'close' }).end(`${String(error)}\n`),
    );
  });
  stopReadingAfter(server);
  const enter = (socket: Socket) => {
    server.emit('connection', socket);
    socket.resume();
  };
  const listener = await createListener({ port, limits, clock, enter });
  return { port: listener.port, close: () => void listener.close() };
}

/** The same again, for nine times as long as it took: so it costs a tenth of a core at most, however many ask. */
function atMostATenth(make: () => Promise<string>, now: () => number): () => Promise<string> {
  let made: Promise<string> | null = null;
  let freshUntil = Infinity;
  return () => {
    if (made !== null && now() < freshUntil) return made;
    const since = now();
    freshUntil = Infinity;
    made = make().finally(() => (freshUntil = now() + 9 * (now() - since)));
    return made;
  };
}
