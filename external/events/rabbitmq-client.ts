/**
 * Listens and publishes to RabbitMQ with amqplib. This code runs in a worker thread, and a job is
 * one listener or one message.
 */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { type ChannelModel, connect } from 'amqplib';
import {
  type Exchange,
  type JobContext,
  MAX_BYTES,
  MessageRefused,
  type OutgoingMessage,
} from './event.ts';

const HEARTBEAT_S = 20;
const CONNECT_TIMEOUT_MS = 30_000;
/** RabbitMQ's default. Without a limit of ours, amqplib takes frames of 64 MiB. */
const MAX_FRAME_BYTES = 128 * 1024;

/** Binds a temporary queue to the exchange, and reports its messages until the job ends. */
export async function listen(spec: Exchange, context: JobContext): Promise<void> {
  const { onMessage, fail, signal } = context;
  const { connection, resetByteCount } = await open(spec, context);
  const channel = await connection.createChannel();
  channel.on('error', (error: Error) => fail(explain(error)));
  const { queue } = await channel.assertQueue('', {
    exclusive: true,
    autoDelete: true,
    durable: false,
  });
  await channel.bindQueue(queue, spec.exchange, spec.routingKey);
  // Null reports that earlier messages may have been missed, which starts a poll to catch up.
  onMessage(null);
  await channel.consume(
    queue,
    (message) => {
      if (message === null) return fail(new Error('RabbitMQ has deleted our queue'));
      resetByteCount();
      onMessage(message.content.toString());
    },
    { noAck: true },
  );
  await once(signal, 'abort');
}

/** Resolves when RabbitMQ confirms that a queue has the message. */
export async function publish(
  spec: Exchange,
  { id, contentType, headers, body }: OutgoingMessage,
  context: JobContext,
): Promise<void> {
  const { connection } = await open(spec, context);
  const channel = await connection.createConfirmChannel();
  channel.on('error', (error: Error) => context.fail(explain(error)));
  channel.on('return', () =>
    context.fail(new Error('RabbitMQ has no queue for this routing key: bind one to the exchange')),
  );
  const options = { messageId: id, contentType, headers, persistent: true, mandatory: true };
  channel.publish(spec.exchange, spec.routingKey, Buffer.from(body), options);
  await channel.waitForConfirms().catch(() => {
    throw new Error('RabbitMQ did not take the message: is a queue full?');
  });
  // Close cleanly, or RabbitMQ logs a warning for each message. Errors no longer matter, because
  // the message is confirmed.
  connection.removeAllListeners('close').removeAllListeners('error');
  await Promise.race([connection.close(), once(connection, 'close')]).catch(() => {});
}

/**
 * Connects to RabbitMQ. amqplib buffers messages without a size limit, so the job fails once more
 * than MAX_BYTES have arrived. A listener must call `resetByteCount` after each complete message.
 */
async function open({ address, vhost }: Exchange, { login, locate, fail, signal }: JobContext) {
  const { ip, port, tls } = await locate(address);
  const [username = 'guest', password = 'guest'] = login;
  const server = {
    protocol: tls === null ? 'amqp' : 'amqps',
    hostname: ip,
    port,
    vhost: encodeURIComponent(vhost),
    username,
    password,
  };
  const socketOptions = {
    ...tls,
    signal,
    timeout: CONNECT_TIMEOUT_MS,
    clientProperties: { product: 'fleet-reload' },
  };
  const limits = { heartbeat: HEARTBEAT_S, maxFrameSize: MAX_FRAME_BYTES };
  const connection = await connect({ ...server, ...limits }, socketOptions).catch((error: Error) =>
    Promise.reject(explain(error)),
  );
  connection.on('error', (error: Error) => fail(explain(error)));
  connection.on('close', (error?: Error) =>
    fail(explain(error ?? new Error('the server ended the connection'))),
  );
  let bytes = 0;
  let countedSince = performance.now();
  const resetByteCount = () => {
    bytes = 0;
    countedSince = performance.now();
  };
  findSocket(connection).on('data', (piece: Buffer) => {
    bytes += piece.length;
    // Heartbeats are counted too, and would eventually take an idle connection over the limit.
    // Allow one byte per second for them, which is more than they need.
    const heartbeatBytes = (performance.now() - countedSince) / 1000;
    if (bytes > MAX_BYTES + heartbeatBytes)
      fail(new Error(`a message has more than ${MAX_BYTES / 1024} KiB`));
  });
  return { connection, resetByteCount };
}

/** The types of amqplib leave this field out. */
function findSocket({ connection }: ChannelModel): Socket {
  return (connection as unknown as { readonly stream: Socket }).stream;
}

const CODES: Readonly<Record<number, string>> = {
  403: 'refuses the login, or the user has no access to this exchange',
  404: 'has no such exchange',
  530: 'has no such vhost, or refuses it',
};

/** The answer to a message that is larger than max_message_size. */
const PRECONDITION_FAILED = 406;

/**
 * Puts AMQP's reply code into words. While a connection opens, amqplib has the code only in its
 * message.
 */
function explain(error: Error & { readonly code?: unknown }): Error {
  if (error.message.startsWith('Expected ConnectionOpenOk; got <ConnectionClose'))
    return new Error(`RabbitMQ ${CODES[530]}`);
  const code =
    typeof error.code === 'number'
      ? error.code
      : Number(/^Handshake terminated by server: (\d+)/.exec(error.message)?.[1]);
  if (Number.isNaN(code)) return error;
  const message = `RabbitMQ ${CODES[code] ?? `ended the connection with ${code}`}`;
  return code === PRECONDITION_FAILED ? new MessageRefused(message) : new Error(message);
}
