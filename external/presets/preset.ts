/**
 * The types that all kinds of config servers share. A preset is the code for one kind, such as
 * Consul. `since` is a preset's own marker for the last content, such as an ETag. The next request
 * uses it to ask only for changes.
 */

import { isUtf8 } from 'node:buffer';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { z } from 'zod';
import type { password, Tree } from '../../crds/external/servers.ts';
import type { authIn, caIn } from '../../crds/http.ts';
import { sizeOfJson } from '../../lib/limits/limiters.ts';

/**
 * A kind of server that config is copied from. Each kind has an entry in table.ts, which adds
 * `address`, `ca` and `certificate` of the spec.
 */
export type Preset<Schema extends z.ZodType = z.ZodType> = (
  spec: z.output<Schema>,
) => Protocol & Partial<ServerAccess>;

export type Server = ServerAccess & Protocol;

/** A server speaks HTTP, or its own protocol. */
type Protocol = (HttpProtocol | SocketProtocol) & {
  /**
   * True if the server holds a request until there is a change (a long poll). Then `spec.refresh`
   * is not used.
   */
  readonly supportsLongPoll?: true;
  /**
   * True if `since` is a session that decides which content the server sends. A new session may get
   * older content, so the session is kept as long as possible.
   */
  readonly hasSession?: true;
};

/** The address of a server, and the references to its credentials. */
export type ServerAccess = {
  /** Such as `https://consul:8501`. It may have a path. */
  readonly address: string;
  readonly ca?: z.output<ReturnType<typeof caIn>> | undefined;
  /** The Secret with the client certificate: tls.crt and tls.key. */
  readonly certificate?: { readonly secret: { readonly name: string } } | undefined;
  /** The login of a plain HTTP server. `readServer` adds it to the request. */
  readonly auth?: z.output<ReturnType<typeof authIn>> | undefined;
  /** Keys of Secrets that are sent to the server, in the order in which `request` gets them. */
  readonly login: readonly SecretKeyRef[];
  /** In place of `login`: `request` gets the credentials of this role. */
  readonly role?: Role;
};

/** The AWS role of a ServiceAccount of the ExternalConfig's namespace. */
export type Role = { readonly serviceAccount: string; readonly region: string };

export type HttpProtocol = {
  /**
   * Builds a request. `since` comes from the last `ReadResult`. Null asks for the whole content.
   */
  readonly request: (since: string | null, login: readonly string[]) => Request | Promise<Request>;
  /** Parses an answer with the status 200 or 201. */
  readonly read: (answer: ServerAnswer, since: string | null) => ReadResult | FollowUp;
};

/** A further request of the same poll, which the answer before it has made necessary. */
export type FollowUp = {
  readonly kind: 'follow-up';
  readonly request: Request;
  readonly read: (answer: ServerAnswer) => ReadResult | FollowUp;
};

/** A protocol other than HTTP, such as ZooKeeper. */
export type SocketProtocol = {
  /** The longest time that `talk` waits for a change. */
  readonly waitMs: number;
  /**
   * Reads over a new connection, which is closed afterwards. Throws if the answer is invalid, or
   * the connection breaks.
   */
  readonly talk: (
    socket: Socket,
    since: string | null,
    login: readonly string[],
    signal: AbortSignal,
  ) => Promise<ReadResult>;
};

type SecretKeyRef = { readonly secret: { readonly name: string; readonly key: string } };

type Request = {
  /** The path and the query. They are appended to the path of the address. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** HEAD is for presets that need only the headers. */
  readonly method?: 'HEAD';
  /** With a body, the request is a POST. */
  readonly body?: string;
  /** For a stream such as a watch: gets the latest text, and returns true to stop reading. */
  readonly isEnough?: (latest: string) => boolean;
  /** The longest time that the server may hold the request. */
  readonly waitMs?: number;
  /** Error statuses that `read` handles itself. */
  readonly accepts?: readonly number[];
};

export type ServerAnswer = { readonly headers: IncomingHttpHeaders; readonly body: string };

/**
 * The result of one request. `restMs` is the pause that the server asks for before the next
 * request.
 */
export type ReadResult =
  | {
      readonly kind: 'content';
      readonly content: Content;
      readonly since: string | null;
      readonly restMs?: number;
    }
  /**
   * Nothing has changed since the last answer. Without `since`, the next request asks with the same
   * one.
   */
  | { readonly kind: 'same'; readonly since?: string; readonly restMs?: number }
  /**
   * The answer has no content yet, so another request must follow at once. For example, an etcd
   * watch only reports that something has changed.
   */
  | { readonly kind: 'news'; readonly since: string | null }
  /** The last content stays. `message` never quotes the answer, which may be secret. */
  | Refused;

/** A failed poll. */
export type Refused = {
  readonly kind: 'refused';
  readonly reason: Reason;
  readonly message: string;
  /** The server accepts no connections. */
  readonly isServerDown?: true;
  /**
   * The answer was 502, 503 or 504, or did not come in time. The cause may be the whole server, or
   * only this path.
   */
  readonly isFailing?: true;
  /** The server asks for this pause before the next request. */
  readonly restMs?: number;
  /** The poll has failed before its request to the server. */
  readonly isBeforeRequest?: true;
};

export type Content = {
  /** The values, by the keys of the ConfigMap or Secret. */
  readonly data: Readonly<Record<string, string>>;
  readonly version: string | null;
  readonly changedBy: string | null;
  /** The version is an ETag, which may be a digest of the content. */
  readonly isEtag?: true;
};

/** The result for new content. A label that the server does not report is null. */
export function contentRead(
  data: Content['data'],
  since: string | null,
  labels: Partial<Omit<Content, 'data'>> = {},
): Extract<ReadResult, { kind: 'content' }> {
  return { kind: 'content', content: { data, version: null, changedBy: null, ...labels }, since };
}

export function refused(reason: Reason, message: string): Refused {
  return { kind: 'refused', reason, message };
}

/**
 * Returns the origin as fleetreload.dev/send-to lists it. `URL.origin` does not work for tcp:// and
 * tls://.
 */
export function originOf({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

/** References to these keys of a Secret. Empty if there is no Secret. */
export function secretKeys(secret: { readonly name: string } | undefined, keys: readonly string[]) {
  return secret === undefined ? [] : keys.map((key) => ({ secret: { name: secret.name, key } }));
}

export function passwordKeys(login: z.output<typeof password>) {
  return secretKeys(login?.secret, ['username', 'password']);
}

/** The API server takes 1 MiB, with all metadata. */
const CONTENT_BYTES = 900 * 1024;

/** Null if a content of so many bytes fits into a ConfigMap or Secret. */
export function refuseIfTooLarge(bytes: number): Refused | null {
  return bytes > CONTENT_BYTES
    ? refused(
        'TooLarge',
        `the content has ${Math.ceil(bytes / 1024)} KiB, and at most ${CONTENT_BYTES / 1024} fit`,
      )
    : null;
}

/**
 * Why an ExternalConfig is Ready, or not. The table in docs/guides/external-config.md has the same
 * codes. Each but Copied keeps the last content.
 */
export const REASONS = {
  Copied: 'The ConfigMap or Secret is in sync with the server.',
  Unreachable: 'The server does not answer, is too slow, or answers 429 or 5xx.',
  AddressRefused: 'The address is not allowed.',
  LoginMissing:
    'The Secret or ConfigMap with the login or the CA does not exist, or does not allow this server. Or the token server gave no token.',
  LoginRefused: 'The server answers 401 or 403, or hides some keys.',
  NotFound: 'The server answers 404.',
  Redirected: 'The server answers with a redirect, which is not followed.',
  Empty: 'The answer has no content.',
  Unreadable:
    'The answer cannot be used: for example, it is from another kind of server, is not UTF-8 text, or is invalid JSON.',
  TooLarge: 'The content does not fit into a ConfigMap or Secret.',
  TargetTaken:
    'A ConfigMap or Secret of that name already exists, and this ExternalConfig did not create it.',
  NotWritten: 'The API server did not take the ConfigMap or Secret.',
} as const;

export type Reason = keyof typeof REASONS;

/** Carries a refusal out of code that cannot return one. */
export class RefusedError extends Error {
  readonly refusal: Refused;

  constructor(reason: Reason, message: string) {
    super(message);
    this.refusal = refused(reason, message);
  }
}

/**
 * Converts the paths and values of a key-value store into the content of a ConfigMap. `a/b` becomes
 * the key `a.b`.
 */
export function toContent(
  { prefix }: Tree,
  pairs: readonly { readonly path: string; readonly base64: string }[],
  { version, since }: { readonly version: string; readonly since: string },
): ReadResult {
  const data = new Map<string, string>();
  for (const { path, base64 } of pairs) {
    // Consul's UI creates folders: keys that end in / and have no value.
    if (path.endsWith('/')) continue;
    const below =
      prefix === undefined ? path.slice(path.lastIndexOf('/') + 1) : path.slice(prefix.length);
    const name = below.replace(/^\/+/, '').replaceAll('/', '.');
    if (data.has(name))
      return refused(
        'Unreadable',
        `two keys of the server would both be ${name}: rename one of them`,
      );
    const bytes = Buffer.from(base64, 'base64');
    if (!isUtf8(bytes)) return refused('Unreadable', `the value of ${name} is not UTF-8 text`);
    data.set(name, bytes.toString());
  }
  return contentRead(Object.fromEntries(data), since, { version });
}

/** The size cap of an answer, in bytes by `sizeOfJson`. 7,000 keys of Consul fit. */
const MAX_SIZE = 6 << 20;

export class TooManyValues extends Error {}

/**
 * Parses JSON with a schema. Returns null if it is invalid, or has another shape. Throws
 * TooManyValues. Numbers reach the schema as their original text, because a double would change
 * 1234567890123456789 and 1.10.
 */
export function parseAnswer<Schema extends z.ZodType>(
  schema: Schema,
  body: string,
  maxSize = MAX_SIZE,
): z.output<Schema> | null {
  if (sizeOfJson(Buffer.from(body)) > maxSize)
    throw new TooManyValues('answered JSON with too many values');
  try {
    return schema.safeParse(JSON.parse(body, numberAsText)).data ?? null;
  } catch {
    return null;
  }
}

function numberAsText(
  _key: string,
  value: unknown,
  context?: { readonly source?: string },
): unknown {
  return typeof value === 'number' ? context?.source : value;
}
