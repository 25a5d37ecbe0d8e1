/**
 * The types for message brokers. A broker has two uses: its messages start a poll of an
 * ExternalConfig (listening), and it gets notifications about rollouts (publishing).
 */

import { setTimeout } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import type { MessagePort } from 'node:worker_threads';
import type { z } from 'zod';
import type { BROKERS } from '../../crds/external/servers.ts';
import type { HttpAnswer, HttpRequest } from '../../lib/http/http-client.ts';
import type { SocketAddress } from '../client/connection.ts';
import type { ReadResult, Server, ServerAccess } from '../presets/preset.ts';

/**
 * A kind of broker whose messages start a poll, such as Kafka. Each kind has an entry in
 * brokers.ts.
 */
export type EventKind<Schema extends z.ZodType = z.ZodType> = {
  /** Takes an entry of `spec.refreshOn`. Nothing connects until `listen` is called. */
  readonly open: (spec: z.output<Schema>) => ServerAccess & {
    /** Listens until the signal aborts. Throws if the connection fails. */
    readonly listen: (context: ListenContext) => Promise<void>;
  };
  /** Parses the chart's value `messages.receivers[].broker.<kind>` into a Publisher. */
  readonly publisher: z.ZodType<Publisher>;
};

export type Publisher = {
  /**
   * The keys of the receiver's Secret that make the login, in the order in which `publish` gets
   * their values.
   */
  readonly loginKeys: readonly string[];
  /** Resolves when the broker has confirmed the message. Throws otherwise. */
  readonly publish: (message: OutgoingMessage, context: PublishContext) => Promise<void>;
};

/** The broker refuses this one message, for its size or content. It may take the next one. */
export class MessageRefused extends Error {}

/**
 * Runs a job in the worker thread. A publishing job resolves when the broker confirms the message.
 * Rejects with MessageRefused, the signal's abort reason, or the job's error.
 */
export type RunJob = (
  job: Job,
  context: Pick<ListenContext, 'login' | 'findAddress' | 'fits' | 'signal'> &
    Partial<Pick<ListenContext, 'onMessage'>>,
) => Promise<void>;

/** The context for publishing one message. Aborting `signal` closes its connections. */
type PublishContext = Pick<ListenContext, 'login' | 'findAddress' | 'runJob' | 'signal'> & {
  readonly post: (
    request: Pick<HttpRequest, 'origin' | 'path' | 'headers' | 'body'>,
  ) => Promise<HttpAnswer>;
};

export type ListenContext = {
  readonly login: readonly string[];
  /** Returns the options for a socket. Throws if the address is not allowed. */
  readonly findAddress: (address: string) => Promise<SocketAddress>;
  /**
   * Whether the listener may buffer this many bytes, across all its connections. If omitted, there
   * is no limit.
   */
  readonly fits?: (bytes: number) => boolean;
  readonly runJob: RunJob;
  /** Sends one HTTP request. */
  readonly read: (server: Server, since: string | null) => Promise<ReadResult>;
  /**
   * Reports a message. Null means that its content is unknown, or that earlier messages may have
   * been missed.
   */
  readonly onMessage: (message: string | null) => void;
  readonly signal: AbortSignal;
};

/** The limit for one message. A larger one ends the connection, and the reconnect starts a poll. */
export const MAX_BYTES = 512 * 1024;

/**
 * Waits between two requests, or until the signal aborts. Otherwise a server that always answers at
 * once would cause a busy loop.
 */
export async function pause(signal: AbortSignal, ms = 1_000): Promise<void> {
  await setTimeout(ms, undefined, { signal }).catch(() => {});
}

// The types below are the protocol between the program and the worker thread that runs the clients
// for Kafka and RabbitMQ.

/** A message about a rollout. `headers` has its id and its signature. */
export type OutgoingMessage = {
  readonly id: string;
  readonly contentType: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};

export type Topic = Pick<BrokerSpec<'kafka'>, 'address' | 'topic' | 'mechanism'>;
export type Exchange = Pick<
  BrokerSpec<'rabbitmq'>,
  'address' | 'vhost' | 'exchange' | 'routingKey'
>;
type BrokerSpec<Name extends keyof typeof BROKERS> = z.output<(typeof BROKERS)[Name]['schema']>;

/** A job with a `message` publishes it. A job without one listens. */
export type Job = ({ readonly kafka: Topic } | { readonly rabbitmq: Exchange }) & {
  readonly message?: OutgoingMessage;
};

/** The message that starts a job in the worker thread. */
export type JobStart = {
  readonly job: Job;
  readonly login: readonly string[];
  readonly port: MessagePort;
  /** A shared counter: the size of the reported messages that the main thread has not read yet. */
  readonly unreadBytes: Int32Array;
};

/** A message from the thread. The program answers `locate` with an Endpoint, or ends the job. */
export type JobReport =
  | { readonly kind: 'locate'; readonly address: string }
  | { readonly kind: 'message'; readonly text: string | null }
  | { readonly kind: 'buffered'; readonly bytes: number }
  | { readonly kind: 'done' }
  | { readonly kind: 'failed'; readonly message: string; readonly isRefused: boolean };

/** `tls` is null for tcp://. */
export type Endpoint = {
  readonly ip: string;
  readonly port: number;
  readonly tls: ConnectionOptions | null;
};

/** The context of a Kafka or RabbitMQ client while it runs a job in the worker thread. */
export type JobContext = {
  readonly login: readonly string[];
  /** Resolves an address, or ends the job if it is not allowed. Calls must not overlap. */
  readonly locate: (address: string) => Promise<Endpoint>;
  /** Reports a received message. Null means that messages may have been missed. */
  readonly onMessage: (text: string | null) => void;
  /** Reports a change in the number of buffered bytes. A negative number releases them. */
  readonly onBuffered: (bytes: number) => void;
  /** Ends the job. Only the first error counts. */
  readonly fail: (error: unknown) => void;
  /** Aborted when the job has ended, for any reason. */
  readonly signal: AbortSignal;
};

/** Estimates the memory of a text or a Buffer, in bytes. Even an empty one uses some. */
export function memoryOf(data: { readonly length: number } | null): number {
  return (data?.length ?? 0) + 256;
}
