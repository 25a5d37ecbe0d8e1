/** The interface that each kind of ML model server implements. An `id` is the name of one version on the server, such as `fraud-2`. */

import type { Model } from '../pointer.ts';
import type { ServerState } from '../steps.ts';

/** One request to the server. */
export type Call = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly body?: object | string | undefined;
  /** The expected status codes. Default: any 2xx. */
  readonly status?: readonly number[];
  /** If true, an unexpected status returns `undefined` and does not throw. */
  readonly isQuestion?: true;
};
/** Sends a request, and returns the parsed JSON body. Throws on an unexpected answer. */
export type Send = (call: Call) => Promise<unknown>;

/** The access to the model server in this pod. */
export type Connection = {
  readonly send: Send;
  /** Makes a unary gRPC call. Throws unless the status is OK. */
  readonly grpc: (path: string, message: Buffer) => Promise<void>;
  /** Waits before the next poll. Throws after the timeout. */
  readonly pause: () => Promise<void>;
  /** The versions that the pod has or had, newest first. */
  readonly known: readonly Model[];
  /** `handle.model.steps`. */
  readonly steps: HttpSteps | null;
};

export type HttpStep = { readonly method: Call['method']; readonly path: string; readonly body: string | null };
export const STEP_NAMES = ['ready', 'load', 'swap', 'unload', 'infer'] as const;
export type HttpSteps = { readonly [Name in (typeof STEP_NAMES)[number]]: HttpStep | null };

/** The requests that one kind of server needs for each step. */
export type ModelServer = {
  readonly state: (model: Model, connection: Connection) => Promise<ServerState>;
  readonly load: (id: string, model: Model, connection: Connection) => Promise<unknown>;
  /** Points the model's name at this version, without downtime. It is absent if clients name a version in each request. */
  readonly swap?: (id: string, model: Model, connection: Connection) => Promise<unknown>;
  readonly infer: (id: string, sample: string, connection: Pick<Connection, 'steps' | 'known'>) => Call;
  /** Picks the part of a response that is compared between two versions. */
  readonly answer: (body: unknown) => unknown;
  readonly unload: (id: string, model: Model, connection: Connection) => Promise<unknown>;
};

/** Returns the fields of a JSON object, and `{}` for a value that is no object. */
export function record(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

export function records(value: unknown): readonly Readonly<Record<string, unknown>>[] {
  return Array.isArray(value) ? value.map(record) : [];
}

/** Returns a string or a number as text, and '' for any other value. */
export function textIn(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}
