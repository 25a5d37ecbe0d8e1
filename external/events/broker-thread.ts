/**
 * The worker thread that runs the Kafka and RabbitMQ libraries. A job listens to a broker, or
 * publishes one message. Each job has its own port, on which it sends reports to the main thread
 * (broker-worker.ts).
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { once, setMaxListeners } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import tls, { type ConnectionOptions } from 'node:tls';
import { parentPort } from 'node:worker_threads';
import { GUARDED_TLS, guardHandshake } from '../../lib/http/handshake-guard.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import {
  type Endpoint,
  type Job,
  type JobContext,
  type JobReport,
  type JobStart,
  MAX_BYTES,
  MessageRefused,
  memoryOf,
} from './event.ts';

const currentJob = new AsyncLocalStorage<JobContext>();

// A library may throw in a socket's event handler, where we cannot catch the error. `currentJob`
// tells us which job opened the socket, so that only this job fails.
process.on('uncaughtException', (error) => {
  const context = currentJob.getStore();
  if (context === undefined) throw error;
  context.fail(error);
});

guardAllHandshakes();

parentPort?.on('message', (message: JobStart | 'ping') =>
  message === 'ping' ? parentPort?.postMessage('pong') : start(message),
);

/**
 * The libraries open their own TLS connections, and take no finished one. So this thread's
 * `tls.connect` gets the guard. The watchdog is not enough: it cannot interrupt OpenSSL.
 */
function guardAllHandshakes(): void {
  const { connect } = tls;
  const connectGuarded = (options: ConnectionOptions, onConnect?: () => void) =>
    guardHandshake(net.connect(options.port ?? 0, options.host), (socket) =>
      connect({ ...options, ...GUARDED_TLS, socket }, onConnect),
    );
  type KafkaCall = [port: number, host: string, options: ConnectionOptions];
  const isKafkaCall = (call: readonly unknown[]): call is KafkaCall => typeof call[0] === 'number';
  Object.assign(tls, {
    connect: (...call: KafkaCall | Parameters<typeof connectGuarded>) =>
      isKafkaCall(call)
        ? connectGuarded({ ...call[2], port: call[0], host: call[1] })
        : connectGuarded(...call),
  });
  syncBuiltinESMExports();
}

function start({ job, login, port, unreadBytes }: JobStart): void {
  const abortController = new AbortController();
  const { signal } = abortController;
  setMaxListeners(0, signal);
  const report = (outgoing: JobReport) => signal.aborted || port.postMessage(outgoing);
  const end = (outgoing: JobReport) => {
    report(outgoing);
    abortController.abort();
  };
  let buffered = 0;
  let isDropping = false;
  const context: JobContext = {
    login,
    locate: async (address) => {
      report({ kind: 'locate', address });
      const [endpoint] = await once(port, 'message', { signal });
      return endpoint as Endpoint;
    },
    onMessage: (text) => {
      // The queue of a port has no limit. While the main thread is behind, messages are dropped.
      // One null is sent in their place, which means that messages were missed.
      const isBehind = Atomics.load(unreadBytes, 0) > MAX_BYTES;
      if (isBehind && isDropping) return;
      isDropping = isBehind;
      const kept = isBehind ? null : text;
      Atomics.add(unreadBytes, 0, memoryOf(kept));
      report({ kind: 'message', text: kept });
    },
    onBuffered: (bytes) => report({ kind: 'buffered', bytes: (buffered += bytes) }),
    fail: (error) =>
      end({ kind: 'failed', message: reasonOf(error), isRefused: error instanceof MessageRefused }),
    signal,
  };
  // The main thread cancels a job by closing its port. The empty listener drains the port:
  // otherwise `close` would wait behind an unread message.
  port
    .on('message', () => {})
    .on('close', () => currentJob.run(context, () => abortController.abort()));
  currentJob.run(
    context,
    () => void run(job, context).then(() => end({ kind: 'done' }), context.fail),
  );
}

async function run({ message, ...job }: Job, context: JobContext): Promise<void> {
  if ('kafka' in job) {
    const { listen, publish } = await import('./kafka-client.ts');
    return message === undefined
      ? listen(job.kafka, context)
      : publish(job.kafka, message, context);
  }
  const { listen, publish } = await import('./rabbitmq-client.ts');
  return message === undefined
    ? listen(job.rabbitmq, context)
    : publish(job.rabbitmq, message, context);
}
