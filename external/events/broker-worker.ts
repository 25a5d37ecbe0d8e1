/**
 * Runs the libraries for Kafka and RabbitMQ in a worker thread. A hostile broker can make them
 * throw outside of any promise, fill the heap, or loop for ever. That may end the thread, but not
 * the program. broker-thread.ts is the other side.
 */

import { ADDRCONFIG } from 'node:dns';
import { isIP } from 'node:net';
import { extname } from 'node:path';
import { MessageChannel, Worker } from 'node:worker_threads';
import { reasonOf } from '../../lib/text/one-line.ts';
import type { SocketAddress } from '../client/connection.ts';
import { OVER_BUDGET } from '../client/read-server.ts';
import {
  type Endpoint,
  type JobReport,
  type JobStart,
  MessageRefused,
  memoryOf,
  type RunJob,
} from './event.ts';

/** A .ts file in a checkout, and an .mjs file in the image. */
const THREAD = new URL(`broker-thread${extname(import.meta.url)}`, import.meta.url);
const MAX_HEAP_MB = 96;
/** The watchdog's interval. A thread that is unresponsive or idle for this long is stopped. */
const CHECK_MS = 60_000;

/**
 * All jobs share one thread, which starts with the first job. If the thread ends, all its jobs
 * throw, and the next job starts a new one.
 */
export function createBrokerWorker(checkMs = CHECK_MS): RunJob {
  let thread: Thread | null = null;
  return async (job, { login, findAddress, onMessage = () => {}, fits = () => true, signal }) => {
    signal.throwIfAborted();
    if (thread === null || thread.hasEnded) thread = startThread(checkMs);
    const { worker, jobs } = thread;
    // Each job has its own channel. The thread sends reports on it, and gets the answers to
    // `locate`.
    const { port1: port, port2: workerPort } = new MessageChannel();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // Both threads share this counter. The worker drops messages while too many are unread.
    const unreadBytes = new Int32Array(new SharedArrayBuffer(4));
    const answer = (endpoint: Endpoint) => port.postMessage(endpoint);
    port.on('message', (report: JobReport) => {
      switch (report.kind) {
        case 'locate':
          return void findAddress(report.address).then(resolveName).then(answer, reject);
        case 'message':
          Atomics.sub(unreadBytes, 0, memoryOf(report.text));
          return onMessage(report.text);
        case 'buffered':
          return fits(report.bytes) ? undefined : reject(new Error(OVER_BUDGET));
        case 'done':
          return resolve();
        case 'failed':
          return reject(
            report.isRefused ? new MessageRefused(report.message) : new Error(report.message),
          );
      }
    });
    const onAbort = () => reject(signal.reason);
    signal.addEventListener('abort', onAbort);
    jobs.add(reject);
    thread.isIdle = false;
    worker.postMessage({ job, login, port: workerPort, unreadBytes } satisfies JobStart, [
      workerPort,
    ]);
    try {
      await promise;
    } finally {
      jobs.delete(reject);
      signal.removeEventListener('abort', onAbort);
      // Ignore queued reports: they would reserve memory that is never released.
      port.removeAllListeners('message');
      // The thread then closes the connections of this job.
      port.close();
    }
  };
}

type Thread = {
  readonly worker: Worker;
  /** The `reject` function of each running job. */
  readonly jobs: Set<(error: Error) => void>;
  hasEnded: boolean;
  /** No job has run since the watchdog's last check. */
  isIdle: boolean;
};

/** Starts the worker, and a watchdog that stops it if it hangs or is idle. */
function startThread(checkMs: number): Thread {
  const worker = new Worker(THREAD, {
    resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB, maxYoungGenerationSizeMb: 8 },
  });
  const thread: Thread = { worker, jobs: new Set(), hasEnded: false, isIdle: false };
  let hasAnswered = true;
  const stop = (reason: string) => {
    thread.hasEnded = true;
    clearInterval(watchdog);
    void worker.terminate();
    for (const fail of thread.jobs)
      fail(new Error(`the thread for brokers was stopped: ${reason}`));
  };
  const watchdog = setInterval(() => {
    if (!hasAnswered || thread.isIdle) return stop('it does not answer');
    hasAnswered = false;
    thread.isIdle = thread.jobs.size === 0;
    worker.postMessage('ping');
  }, checkMs).unref();
  worker.on('message', () => (hasAnswered = true));
  worker.on('error', (error) => stop(reasonOf(error)));
  worker.on('exit', () => stop('it has ended'));
  worker.unref();
  return thread;
}

/**
 * Resolves the hostname with our own `lookup`, which rejects forbidden addresses. The libraries
 * only get the IP address, so they cannot bypass that check.
 */
async function resolveName({
  isPlain,
  host,
  port,
  lookup,
  ...tls
}: SocketAddress): Promise<Endpoint> {
  const ip = await new Promise<string>((resolve, reject) => {
    if (isIP(host) !== 0) return resolve(host);
    lookup(host, { hints: ADDRCONFIG }, (error, found) =>
      error === null ? resolve(found as string) : reject(error),
    );
  });
  return { ip, port, tls: isPlain ? null : { ...(ip !== host && { servername: host }), ...tls } };
}
