/**
 * The worker thread that runs the Kafka and RabbitMQ libraries. A job listens to a broker, or
 * publishes one message. Each job has its own port, on which it sends reports to the main thread
 * (broker-worker.ts).
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { once, setMaxListeners } from 'node:events';
import { parentPort } from 'node:worker_threads';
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

parentPort?.on('message', (message: JobStart | 'ping') =>
  message === 'ping' ? parentPort?.postMessage('pong') : start(message),
);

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
