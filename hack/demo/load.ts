/** A load generator with a steady rate. Each request opens a connection, so a reload that drops connections causes failures. */

import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

export type Load = {
  readonly requests: () => number;
  /** Counts responses other than 200, timeouts after 2 s, and broken connections. */
  readonly failed: () => number;
  readonly lastFailure: () => string | null;
  /** Which pods have answered with that version, such as `v3`. */
  readonly servedBy: (version: string) => ReadonlySet<string>;
};

const TIMEOUT_MS = 2000;
/** The load stops after this time, even if the demo hangs. */
const MAX_DURATION_MS = 15 * 60_000;

/** Sends requests until the signal aborts. Each response has the version and the pod's name, such as `v2 web-abc`. */
export function load(url: string, perSecond: number, signal: AbortSignal): Load {
  const podsByVersion = new Map<string, Set<string>>();
  let requests = 0;
  let failed = 0;
  let lastFailure: string | null = null;
  const fail = (message: string) => {
    failed += 1;
    lastFailure = message;
  };
  const recordResponse = (body: string) => {
    const [version = '', pod = ''] = body.trim().split(' ');
    podsByVersion.set(version, (podsByVersion.get(version) ?? new Set()).add(pod));
  };
  void callAtFixedRate(perSecond, AbortSignal.any([signal, AbortSignal.timeout(MAX_DURATION_MS)]), () => {
    requests += 1;
    fetchOnce(url).then(recordResponse, (error: Error) => fail(error.message));
  });
  return {
    requests: () => requests,
    failed: () => failed,
    lastFailure: () => lastFailure,
    servedBy: (version) => podsByVersion.get(version) ?? new Set(),
  };
}

/** Sends a GET on a new connection, and returns the body. Rejects unless the status is 200. */
export function fetchOnce(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get(url, { agent: false, timeout: TIMEOUT_MS }, (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (part: string) => (body += part));
      response
        .on('error', reject)
        .on('end', () => (response.statusCode === 200 ? resolve(body) : reject(new Error(`status ${response.statusCode}`))));
    });
    request.on('error', reject).on('timeout', () => request.destroy(new Error(`no answer within ${TIMEOUT_MS} ms`)));
  });
}

/** Calls `call` at a fixed rate. Calls that a busy machine delayed are dropped, so there is no burst. */
async function callAtFixedRate(perSecond: number, signal: AbortSignal, call: () => void): Promise<void> {
  const stepMs = 1000 / perSecond;
  for (let next = Date.now(); !signal.aborted; next = Math.max(next + stepMs, Date.now() - 50)) {
    const wait = next - Date.now();
    if (wait > 0) await sleep(wait);
    if (!signal.aborted) call();
  }
}
