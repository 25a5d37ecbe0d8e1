import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { z } from 'zod';
import { authIn, caIn } from '../../crds/http.ts';
import { dataKey, objectName } from '../../crds/names.ts';
import { matches, ruled } from '../../crds/rule.ts';
import type { Reason } from '../reasons.ts';

/** A kind of server that config is copied from: a file beside this one, and a line in table.ts. */
export type Preset<Schema extends z.ZodType = z.ZodType> = {
  /** `spec.from.<kind>`. */
  readonly schema: Schema;
  /** For the API's reference and for docs/external-config.md. */
  readonly describe: string;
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
  /** The last content stays. `because` has no byte of the answer: it may be secret. */
  | Refused;

export type Refused = {
  readonly kind: 'refused';
  readonly reason: Reason;
  readonly because: string;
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

export function refused(reason: Reason, because: string): Refused {
  return { kind: 'refused', reason, because };
}

const ADDRESS = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/]*)?$/;
const WITH_QUERY = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/+,:=@]*)?(\?[-A-Za-z0-9._~%/+,:=@&]*)?$/;

/** `isWhole`: nothing follows the address, so it may have a query. */
export function address(example: string, isWhole = false) {
  const says = `address must be an http or https address without user${isWhole ? ' and fragment' : ', query and fragment'}, such as ${example}`;
  return ruled(z.string().max(1024), matches(isWhole ? WITH_QUERY : ADDRESS, says)).describe(`Where the server is, such as ${example}.`);
}

/** Of a server that speaks no HTTP. */
export function socketAddress(example: string) {
  const says = `address must be tcp:// or tls:// with a host and a port, such as ${example}`;
  return ruled(z.string().max(300), matches(/^(tcp|tls):\/\/[-A-Za-z0-9._:[\]]+:[0-9]{1,5}$/, says)).describe(
    `Where the server is, such as ${example}. With tls:// the connection is encrypted.`,
  );
}

/** What a Secret names in fleetreload.dev/send-to. `URL.origin` knows only that of the web. */
export function originOf({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

const WHOSE = "the ExternalConfig's";

export function ca() {
  return caIn(WHOSE)
    .optional()
    .describe('The certificates, in PEM, that sign that of an https address. Without it, those that are publicly trusted.');
}

export function auth() {
  return authIn(WHOSE).optional().describe(`The login to send. ${ONLY_THERE}`);
}

export function token() {
  const key = z.object({ name: objectName('name').describe("The Secret's name."), key: dataKey('key').describe('The key in it.') });
  return z
    .object({ secret: key.describe(`A Secret of ${WHOSE} namespace.`) })
    .optional()
    .describe(`The token to send. ${ONLY_THERE}`);
}

export function password() {
  return z
    .object({
      secret: z.object({ name: objectName('name').describe("The Secret's name.") }).describe('With the keys username and password.'),
    })
    .optional()
    .describe(`The login. ${ONLY_THERE}`);
}

export function passwordKeys(login: z.output<ReturnType<typeof password>>) {
  return login === undefined ? [] : ['username', 'password'].map((key) => ({ secret: { name: login.secret.name, key } }));
}

export function certificate() {
  const secret = z.object({ name: objectName('name').describe("The Secret's name.") });
  return z
    .object({ secret: secret.describe(`A Secret of ${WHOSE} namespace, with the keys tls.crt and tls.key.`) })
    .optional()
    .describe(`The certificate to show, where the server asks for one. ${ONLY_THERE}`);
}

export const ONLY_THERE =
  'The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com.';

/** The key that gets a whole file. */
export function fileKey(example: string) {
  return dataKey('file').describe(`The key in the ConfigMap or Secret that gets the content, such as ${example}.`);
}

/** The API server takes 1 MiB, with all metadata. */
const CONTENT_BYTES = 900 * 1024;

/** Null if a content of so many bytes fits into a ConfigMap or Secret. */
export function refuseIfTooLarge(bytes: number): Refused | null {
  return bytes > CONTENT_BYTES
    ? refused('TooLarge', `the content has ${Math.ceil(bytes / 1024)} KiB, and at most ${CONTENT_BYTES / 1024} fit`)
    : null;
}
