/**
 * The relay publishes the operator's notifications about rollouts to Kafka, RabbitMQ or SQS. A
 * receiver is one configured destination.
 */

import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { z } from 'zod';
import { readReceiverKeys, signWebhook } from '../../lib/http/auth-headers.ts';
import { toDestination } from '../../lib/http/egress.ts';
import type { EgressProxy } from '../../lib/http/egress-proxy.ts';
import {
  isSameSecret,
  type OpenPort,
  type Reply,
  serveRequests,
} from '../../lib/http/endpoints.ts';
import {
  type AddressFilter,
  createHttpClient,
  isAllowedAddress,
  withProxy,
} from '../../lib/http/http-client.ts';
import type { Clock } from '../../lib/process/process.ts';
import { parseJsonFlag } from '../../lib/text/json.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import { toSocketAddress } from '../client/connection.ts';
import { createBrokerWorker } from '../events/broker-worker.ts';
import { BROKER_KINDS } from '../events/brokers.ts';
import { MessageRefused, type OutgoingMessage, type Publisher } from '../events/event.ts';

/** The publishers, by the name of the receiver. */
type Brokers = ReadonlyMap<string, Publisher>;

type Options = {
  readonly port: number;
  readonly brokers: Brokers;
  readonly clock: Clock;
  readonly proxy?: EgressProxy | undefined;
  /** For tests: the Secrets are in memory, and the brokers on the loopback. */
  readonly readKeys?: typeof readReceiverKeys;
  readonly mayAsk?: AddressFilter;
};

/** The operator waits 10 s for the answer. */
const PUBLISH_TIMEOUT_MS = 8_000;
const MAX_BYTES = 256 * 1024;
/** A recorded request can be replayed only within this time. */
const MAX_SIGNATURE_AGE_MS = 5 * 60_000;

/**
 * `POST /RECEIVER` forwards a message that the operator has signed to that receiver's broker. The
 * relay stores nothing, so retries are left to the operator.
 * - 202: the broker has confirmed the message.
 * - 422: the broker has refused this one message. The operator goes on with later ones, and drops
 *   this one if a later message of its rollout is accepted.
 * - 502: the broker has not confirmed the message. The operator holds back later ones.
 */
export function serveRelay({
  port,
  brokers,
  clock,
  proxy,
  readKeys = readReceiverKeys,
  mayAsk = isAllowedAddress,
}: Options): Promise<OpenPort> {
  const ask = withProxy(createHttpClient(clock, mayAsk), proxy);
  // The relay does not share the worker thread that listens for ExternalConfigs. Any user's broker
  // can crash that thread, and notifications must not depend on it.
  const runJob = createBrokerWorker();
  return serveRequests(port, clock, async (request) => {
    const receiver = request.url?.slice(1) ?? '';
    const publisher = brokers.get(receiver);
    const [key] = publisher === undefined ? [] : await readKeys(receiver, ['key']);
    const message = key ? await readSigned(request, key) : null;
    if (publisher === undefined || message === null)
      return [
        401,
        'the relay has no such receiver, or its key did not sign this message in the last 5 minutes',
      ];
    return await publish(receiver, publisher, message);
  });

  async function publish(
    receiver: string,
    publisher: Publisher,
    message: OutgoingMessage,
  ): Promise<Reply> {
    const [ca, cert, key, ...login] = await readKeys(receiver, [
      'ca.crt',
      'tls.crt',
      'tls.key',
      ...publisher.loginKeys,
    ]);
    const tls = { ...(ca && { ca }), ...(cert && key && { cert, key }) };
    const abortController = new AbortController();
    const { signal } = abortController;
    const cancelTimeout = clock.after(PUBLISH_TIMEOUT_MS, () => abortController.abort());
    try {
      await publisher.publish(message, {
        login: login.some(Boolean) ? login : [],
        findAddress: async (address) =>
          toSocketAddress(toDestination(new URL(address), mayAsk), tls),
        post: (request) =>
          ask(
            { ...request, method: 'POST', tls, timeoutMs: PUBLISH_TIMEOUT_MS, maxBytes: MAX_BYTES },
            signal,
          ),
        runJob,
        signal,
      });
      return [202, 'the broker has the message'];
    } catch (error) {
      if (error instanceof MessageRefused)
        return [422, `the broker refused this message: ${reasonOf(error)}`];
      const cause = signal.aborted
        ? ` within ${PUBLISH_TIMEOUT_MS / 1000}s`
        : `: ${reasonOf(error)}`;
      return [502, `the broker did not confirm the message${cause}`];
    } finally {
      cancelTimeout();
      abortController.abort();
    }
  }
}

/** Null if the request is too large, too old, or not signed by that key. */
async function readSigned(request: IncomingMessage, key: string): Promise<OutgoingMessage | null> {
  const header = (name: string) => String(request.headers[name] ?? '');
  const signedAt = Number(header('webhook-timestamp')) * 1000;
  const isFresh = Math.abs(Date.now() - signedAt) <= MAX_SIGNATURE_AGE_MS;
  const isSmall = Number(request.headers['content-length']) <= MAX_BYTES;
  if (!isFresh || !isSmall) return null;
  const [id, body] = [header('webhook-id'), await text(request)];
  const signature = signWebhook(key, id, body, signedAt);
  if (!isSameSecret(signature['webhook-signature'], header('webhook-signature'))) return null;
  // The signature does not cover the content type, so it could have any length. It is truncated,
  // because AMQP allows at most 255 bytes.
  return {
    id,
    contentType: header('content-type').slice(0, 100),
    headers: { 'webhook-id': id, ...signature },
    body,
  };
}

const Broker = z
  .strictObject(
    Object.fromEntries(
      Object.entries(BROKER_KINDS).map(([kind, { publisher }]) => [kind, publisher.optional()]),
    ),
  )
  .transform((kinds) => Object.values(kinds).filter((publisher) => publisher !== undefined))
  .refine(
    ({ length }) => length === 1,
    `needs exactly one of ${Object.keys(BROKER_KINDS).join(', ')}`,
  );

/**
 * Parses `{"bus": {"kafka": {"address": …, "topic": …}}}`. Throws an error that says what is wrong.
 */
export function parseBrokers(json: string): Brokers {
  const receivers = Object.entries(parseJsonFlag(z.record(z.string(), Broker), json));
  return new Map(
    receivers.flatMap(([receiver, publishers]) =>
      publishers.map((publisher) => [receiver, publisher] as const),
    ),
  );
}
