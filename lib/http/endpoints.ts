/** The small HTTP server for /metrics, /healthz and /readyz. */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Clock } from '../process/process.ts';
import { createListener, type Limits } from './listener.ts';
import { readHead, sendAnswer } from './request-head.ts';

/** The response of an endpoint. `type` is its content type. */
export type Endpoint = { readonly status: number; readonly type: string; readonly body: string };
/** By path: the function that answers. `authorization` is the request's header. */
export type Endpoints = Readonly<Record<string, (authorization?: string) => Endpoint | Promise<Endpoint>>>;
export type HttpServer = { readonly port: number; readonly close: () => void };

/** Prometheus times out after 10 s by default. A client that reads more slowly keeps the response in our memory. */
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

/** A probe has few bytes, and the kubelet waits only a few seconds. */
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

/**
 * `/healthz` and `/readyz`, for the kubelet. They have their own port, so that a NetworkPolicy can close it to everybody else.
 * `unready` returns what the replica still waits for, or null.
 */
export function probeEndpoints(unready: () => string | null): Endpoints {
  const toResponse = (message: string | null): Endpoint =>
    message === null ? { status: 200, type: 'text/plain', body: 'ok\n' } : { status: 503, type: 'text/plain', body: `${message}\n` };
  return {
    // Any answer means alive. A restart would fix nothing that the next reconcile does not fix.
    '/healthz': () => toResponse(null),
    // Readiness does not depend on leading: the other replica is ready to take over.
    '/readyz': () => toResponse(unready()),
  };
}

/** `token` is the bearer token that Prometheus must send. Without one, any client can read the names of all policies. */
export function metricsEndpoints(
  { text, contentType }: { readonly text: () => Promise<string>; readonly contentType: string },
  now: () => number,
  token: string | null = null,
): Endpoints {
  const cachedText = limitCpuShare(text, now);
  return {
    '/metrics': async (authorization = '') => {
      if (token !== null && !isSameSecret(authorization, `Bearer ${token}`))
        return { status: 401, type: 'text/plain', body: 'a bearer token is needed\n' };
      return { status: 200, type: contentType, body: await cachedText() };
    },
  };
}

/** Compares digests in constant time, so that the timing reveals nothing about the token. */
function isSameSecret(a: string, b: string): boolean {
  const [one, other] = [a, b].map((text) => createHash('sha256').update(text).digest()) as [Buffer, Buffer];
  return timingSafeEqual(one, other);
}

/** Serves read-only endpoints to any client. Each connection gets one answer, within `limits`. */
export async function serveHttp(port: number, endpoints: Endpoints, limits: Limits, clock: Clock): Promise<HttpServer> {
  const notFound = `there is ${Object.keys(endpoints).join(' and ')}\n`;
  const answer = async (path: string, authorization?: string): Promise<Endpoint> =>
    (Object.hasOwn(endpoints, path) ? await endpoints[path]?.(authorization) : null) ?? { status: 404, type: 'text/plain', body: notFound };
  const enter = (socket: Socket) =>
    readHead(socket, (head) => {
      if (typeof head === 'string') return sendAnswer(socket, { status: 400, body: `the request is ${head}\n` });
      answer(head.url.replace(/\?.*/, ''), head.headers.authorization).then(
        (reply) => sendAnswer(socket, reply),
        (error: unknown) => sendAnswer(socket, { status: 500, body: `${String(error)}\n` }),
      );
    });
  const listener = await createListener({ port, limits, clock, enter });
  return { port: listener.port, close: () => void listener.close() };
}

/** Caches the result for nine times as long as `make` took. So `make` uses at most a tenth of a core, however many clients ask. */
function limitCpuShare(make: () => Promise<string>, now: () => number): () => Promise<string> {
  let cached: Promise<string> | null = null;
  let freshUntil = Infinity;
  return () => {
    if (cached !== null && now() < freshUntil) return cached;
    const startedAt = now();
    freshUntil = Infinity;
    cached = make().finally(() => (freshUntil = now() + 9 * (now() - startedAt)));
    return cached;
  };
}
