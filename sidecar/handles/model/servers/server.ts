import type { Model } from '../pointer.ts';
import type { ServerState } from '../steps.ts';

/** One request to the server. */
export type Call = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly body?: object | string | undefined;
  /** The answers that are expected; without it any 2xx. */
  readonly status?: readonly number[];
  /** Any other answer says no: it is `undefined`. */
  readonly isQuestion?: true;
};
/** Sends it, and answers with the JSON of the body. What is not expected throws a sentence. */
export type Send = (call: Call) => Promise<unknown>;

/** How the server of a pod is spoken to. */
export type Connection = {
  readonly send: Send;
  /** A gRPC call with one message, whose answer says nothing but whether it went well. */
  readonly grpc: (path: string, message: Buffer) => Promise<void>;
  /** Before it is asked once more. Throws where the time is over. */
  readonly pause: () => Promise<void>;
  /** Versions of the model that the pod has or had, the newest first. */
  readonly known: readonly Model[];
  /** `handle.model.steps`. */
  readonly steps: HttpSteps | null;
};

export type HttpStep = { readonly method: Call['method']; readonly path: string; readonly body: string | null };
export const STEP_NAMES = ['ready', 'load', 'swap', 'unload', 'infer'] as const;
export type HttpSteps = { readonly [Name in (typeof STEP_NAMES)[number]]: HttpStep | null };

/** How one kind of server is asked for each step. */
export type ModelServer = {
  readonly state: (model: Model, line: Connection) => Promise<ServerState>;
  readonly load: (id: string, model: Model, line: Connection) => Promise<unknown>;
  /** Lets the model's own name stand for that version, without a gap. Absent: clients ask for a version. */
  readonly swap?: (id: string, model: Model, line: Connection) => Promise<unknown>;
  readonly infer: (id: string, sample: string, line: Pick<Connection, 'steps' | 'known'>) => Call;
  /** What two versions are compared by. */
  readonly answer: (body: unknown) => unknown;
  readonly unload: (id: string, model: Model, line: Connection) => Promise<unknown>;
};

export function record(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

export function records(value: unknown): readonly Readonly<Record<string, unknown>>[] {
  return Array.isArray(value) ? value.map(record) : [];
}

/** What stands in a field that is to be a text or a number. */
export function textIn(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}
