/** What the program and its thread for brokers send to each other. */

import type { ConnectionOptions } from 'node:tls';
import type { MessagePort } from 'node:worker_threads';
import type { MECHANISMS } from '../../crds/external/brokers.ts';

/** A message about a rollout. `headers` has its id and its signature. */
export type Outgoing = {
  readonly id: string;
  readonly contentType: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};

export type Topic = { readonly address: string; readonly topic: string; readonly mechanism: (typeof MECHANISMS)[number] };
export type Exchange = { readonly address: string; readonly vhost: string; readonly exchange: string; readonly routingKey: string };

/** A job with a `message` publishes it. A job without one listens. */
export type Job = ({ readonly kafka: Topic } | { readonly rabbitmq: Exchange }) & { readonly message?: Outgoing };

/** `unread`: the weight of the messages that the thread has reported, and the program has not read yet. */
export type Start = { readonly job: Job; readonly login: readonly string[]; readonly port: MessagePort; readonly unread: Int32Array };

/** From the thread. The program answers `locate` with an Endpoint, or ends the job. */
export type Report =
  | { readonly kind: 'locate'; readonly address: string }
  | { readonly kind: 'message'; readonly text: string | null }
  | { readonly kind: 'buffered'; readonly bytes: number }
  | { readonly kind: 'done' }
  | { readonly kind: 'failed'; readonly message: string; readonly isRefused: boolean };

/** `tls` is null for tcp://. */
export type Endpoint = { readonly ip: string; readonly port: number; readonly tls: ConnectionOptions | null };

/** What a client has while it runs a job in the thread. */
export type JobContext = {
  readonly login: readonly string[];
  /** One call at a time. If the address is not allowed, the job ends. */
  readonly locate: (address: string) => Promise<Endpoint>;
  /** Null: the content is not known. */
  readonly onMessage: (text: string | null) => void;
  /** The bytes of unfinished answers have grown by so many, or shrunk if negative. */
  readonly onBuffered: (bytes: number) => void;
  /** Ends the job. Only the first error counts. */
  readonly fail: (error: unknown) => void;
  /** Aborted when the job has ended, for any reason. */
  readonly signal: AbortSignal;
};

/** About the bytes that a text or a piece of a socket takes in memory: even an empty one takes some. */
export function weigh(data: { readonly length: number } | null): number {
  return (data?.length ?? 0) + 256;
}
