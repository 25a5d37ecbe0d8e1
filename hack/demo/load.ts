/**
 * A load generator with a steady rate. Each request opens a connection, so a reload that drops
 * connections causes failures. A pod runs the text of this file (see load-pod.ts), so it may import
 * only Node.js's own modules.
 */

import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export type Load = { readonly report: () => Promise<LoadReport> };

/** The totals since the load started. */
export type LoadReport = {
  /** The sender's clock, in ms since 1970. */
  readonly at: number;
  readonly requests: number;
  /** Counts responses other than 200, timeouts, and broken connections. */
  readonly failed: number;
  readonly lastFailure: string | null;
  /** The pods that have answered with each version, such as `v3`. */
  readonly servedBy: Readonly<Record<string, readonly string[]>>;
};

const TIMEOUT_MS = 2000;
/** The load stops after this time, even if the demo hangs. */
const MAX_DURATION_MS = 15 * 60_000;

/**
 * Sends requests until the signal aborts. Each response has the version and the pod's name, such as
 * `v2 web-abc`.
 */
export function startLoad(
  url: string | (() => string),
  perSecond: number,
  signal: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): Load {
  const podsByVersion = new Map<string, Set<string>>();
  const failures: string[] = [];
  let requests = 0;
  const recordResponse = (body: string) => {
    const [version = '', pod = ''] = body.trim().split(' ');
    podsByVersion.set(version, (podsByVersion.get(version) ?? new Set()).add(pod));
  };
  void callAtFixedRate(
    perSecond,
    AbortSignal.any([signal, AbortSignal.timeout(MAX_DURATION_MS)]),
    () => {
      requests += 1;
      const target = typeof url === 'string' ? url : url();
      fetchOnce(target, timeoutMs).then(recordResponse, (error: Error) =>
        failures.push(error.message),
      );
    },
  );
  return {
    report: () =>
      Promise.resolve({
        at: Date.now(),
        requests,
        failed: failures.length,
        lastFailure: failures.at(-1) ?? null,
        servedBy: Object.fromEntries(
          [...podsByVersion].map(([version, pods]) => [version, [...pods]]),
        ),
      }),
  };
}

/**
 * Answers each request with a report. The first request starts the load, so the server can start
 * before the app.
 * @public load-pod.ts calls this function in a string, which knip cannot see.
 */
export function createLoadServer(start: () => Load): Server {
  let load: Load | undefined;
  return createServer((_, response) => {
    load ??= start();
    void load.report().then((report) => response.end(JSON.stringify(report)));
  });
}

/** Sends a GET on a new connection, and returns the body. Rejects unless the status is 200. */
export async function fetchOnce(url: string, timeoutMs = TIMEOUT_MS): Promise<string> {
  const { status, body } = await sendOnce(url, timeoutMs);
  if (status !== 200) throw new Error(`status ${status}`);
  return body;
}

/** Sends a GET, or a POST if there is a `body`, on a new connection. */
export async function sendOnce(url: string, timeoutMs: number, body?: string) {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(
      url,
      { method: body === undefined ? 'GET' : 'POST', agent: false, timeout: timeoutMs },
      resolve,
    );
    sent
      .on('error', reject)
      .on('timeout', () => sent.destroy(new Error(`no answer within ${timeoutMs} ms`)));
    sent.end(body);
  });
  return { status: response.statusCode, body: await text(response) };
}

/**
 * Calls `call` at a fixed rate. Calls that a busy machine delayed are dropped, so there is no
 * burst.
 */
async function callAtFixedRate(
  perSecond: number,
  signal: AbortSignal,
  call: () => void,
): Promise<void> {
  const stepMs = 1000 / perSecond;
  for (let next = Date.now(); !signal.aborted; next = Math.max(next + stepMs, Date.now() - 50)) {
    const wait = next - Date.now();
    if (wait > 0) await sleep(wait);
    if (!signal.aborted) call();
  }
}
