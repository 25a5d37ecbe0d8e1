import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { z } from 'zod';
import type { password } from '../../crds/external/fields.ts';
import type { caIn } from '../../crds/http.ts';

/** A kind of server that config is copied from: a file beside this one, and a line in table.ts. */
export type Preset<Schema extends z.ZodType = z.ZodType> = {
  /** The server keeps a request until there is a change. The next one follows at once, without `spec.refresh`. */
  readonly isWatched?: true;
  readonly open: (spec: z.output<Schema>) => Server;
};

export function preset<Schema extends z.ZodType>(kind: Preset<Schema>): Preset<Schema> {
  return kind;
}

/** One server, as one ExternalConfig asks it: over HTTP, or in a protocol of its own. */
export type Server = HttpServer | TalkingServer;

export type Reached = {
  /** `https://consul:8501`, and a path where there is one. */
  readonly address: string;
  readonly ca?: z.output<ReturnType<typeof caIn>> | undefined;
  /** A Secret with tls.crt and tls.key, by which the server knows us. */
  readonly certificate?: { readonly secret: { readonly name: string } } | undefined;
  /** Keys of Secrets that are sent to the server, in the order in which `request` gets them. */
  readonly login: readonly KeyIn[];
  /** In place of `login`: `request` gets the credentials of this role. */
  readonly role?: Role;
};

/** The AWS role of a ServiceAccount of the ExternalConfig's namespace. */
export type Role = { readonly serviceAccount: string; readonly region: string };

/** On a Secret or ServiceAccount: the origin that its login may be sent to. */
export const SEND_TO = 'fleetreload.dev/send-to';

export type HttpServer = Reached & {
  /** `since`: what the last answer said in `since`. Null: the whole content is wanted. */
  readonly request: (since: string | null, login: readonly string[]) => Request | Promise<Request>;
  /** The content of an answer with the status 200. */
  readonly read: (answer: Answered, since: string | null) => Read;
};

export type TalkingServer = Reached & {
  /** It may wait so long for a change. */
  readonly waitMs: number;
  /** On a connection of its own, which ends with the answer. What it throws is an answer that makes no sense, or a connection that broke. */
  readonly talk: (socket: Socket, since: string | null, login: readonly string[], signal: AbortSignal) => Promise<Read>;
};

export type KeyIn = { readonly secret: { readonly name: string; readonly key: string } };

export type Request = {
  /** With its query. It follows the path of the address. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** For what the headers say alone. */
  readonly method?: 'HEAD';
  /** With a body, the request is a POST. */
  readonly body?: string;
  /** For an answer that goes on for ever: it is read until this holds. */
  readonly isEnough?: (latest: string) => boolean;
  /** The server may keep the request so long. */
  readonly waitMs?: number;
};

export type Answered = { readonly headers: IncomingHttpHeaders; readonly body: string };

/** `restMs`: the server wants to be left alone for so long. */
export type Read =
  | { readonly kind: 'content'; readonly content: Content; readonly since: string | null; readonly restMs?: number }
  /** Nothing has changed since the last answer. Without `since`, the next request asks with the same one. */
  | { readonly kind: 'same'; readonly since?: string; readonly restMs?: number }
  /** The next request reads the content, and follows at once. */
  | { readonly kind: 'news'; readonly since: string | null }
  /** The last content stays. `message` has no byte of the answer: it may be secret. */
  | Refused;

export type Refused = {
  readonly kind: 'refused';
  readonly reason: Reason;
  readonly message: string;
  /** Nobody accepts connections there, whatever is asked. */
  readonly isAway?: true;
  /** The answer was 502, 503 or 504, or did not come in time. The cause may be the whole server, or only this path. */
  readonly isFailing?: true;
  /** The server wants to be left alone for so long. */
  readonly restMs?: number;
};

export type Content = {
  /** By the keys of the ConfigMap or Secret. */
  readonly data: Readonly<Record<string, string>>;
  readonly version: string | null;
  readonly changedBy: string | null;
  /** The version is an ETag, which may be a digest of the content. */
  readonly isEtag?: true;
};

export function refused(reason: Reason, message: string): Refused {
  return { kind: 'refused', reason, message };
}

/** What a Secret names in fleetreload.dev/send-to. `URL.origin` knows only that of the web. */
export function originOf({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

export function passwordKeys(login: z.output<ReturnType<typeof password>>) {
  return login === undefined ? [] : ['username', 'password'].map((key) => ({ secret: { name: login.secret.name, key } }));
}

/** The API server takes 1 MiB, with all metadata. */
const CONTENT_BYTES = 900 * 1024;

/** Null if a content of so many bytes fits into a ConfigMap or Secret. */
export function refuseIfTooLarge(bytes: number): Refused | null {
  return bytes > CONTENT_BYTES
    ? refused('TooLarge', `the content has ${Math.ceil(bytes / 1024)} KiB, and at most ${CONTENT_BYTES / 1024} fit`)
    : null;
}

/** Why an ExternalConfig is Ready, or not. The table in docs/external-config.md has the same codes. Each but Copied keeps the last content. */
export const REASONS = {
  Copied: 'The ConfigMap or Secret has what the server has.',
  Unreachable: 'The server does not answer, is too slow, or answers 429 or 5xx.',
  AddressRefused: 'The address is not allowed.',
  LoginMissing: 'The Secret or ConfigMap with the login or the CA does not exist, or does not allow this server.',
  LoginRefused: 'The server answers 401 or 403.',
  NotFound: 'The server answers 404.',
  Redirected: 'The server answers with a redirect, which is not followed.',
  Empty: 'The answer has no content.',
  Unreadable: 'The answer cannot be used: for example, it is from another kind of server, is not UTF-8 text, or is invalid JSON.',
  TooLarge: 'The content does not fit into a ConfigMap or Secret.',
  TargetTaken: 'A ConfigMap or Secret of that name is there already, and this ExternalConfig did not make it.',
  NotWritten: 'The API server did not take the ConfigMap or Secret.',
} as const;

export type Reason = keyof typeof REASONS;
