/**
 * Gets access tokens by OAuth2's client credentials grant (RFC 6749, 4.4), and caches them.
 * The sidecar imports this file, so the caller brings the HTTP client.
 */

import { hash } from 'node:crypto';
import type { OAuth2 } from '../../crds/access.ts';
import { atPath, parseJson } from '../text/json.ts';
import { Problem } from '../text/problem.ts';
import { authorization } from './auth-headers.ts';
import type { Answered } from './expect.ts';

export const MAX_TOKEN_ANSWER_BYTES = 64 * 1024;
/** A client asks its token server at most this often, unless its tokens expire sooner. */
const RETRY_MS = 5_000;
/** The lifetime of a token without `expires_in`. */
const DEFAULT_LIFETIME_MS = 5 * 60_000;
/** A token with less time left could expire on its way to the server. */
const EXPIRY_MARGIN_MS = 5_000;
const MAX_CACHED_CLIENTS = 1_000;
const VALID_TOKEN = /^[!-~]{1,16384}$/;
/**
 * Only these words of a token server are quoted. Any other text could repeat the client's secret.
 */
const ERROR_CODES =
  /^(invalid_(request|client|grant|scope|target)|unauthorized_client|unsupported_grant_type|access_denied)$/;
/** These errors are about what the client asks for, and not about its login. */
const KNOWN_CLIENT_CODES: ReadonlySet<unknown> = new Set([
  'invalid_scope',
  'invalid_target',
  'unsupported_grant_type',
]);

/**
 * A closed port and a wrong answer look alike. Otherwise a policy's author could scan ports through
 * the operator.
 */
export const NO_TOKEN = new Problem(
  'gave no token: check that it is up, that tokenUrl is right and does not redirect, and auth.oauth2.ca',
);

export type OAuth2Client = Omit<OAuth2, 'ca'> & {
  /** Clients of two namespaces never share a token. */
  readonly namespace: string;
  readonly tokenUrl: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** The token server's CA, in PEM. */
  readonly ca: string | undefined;
};

export type TokenPost = {
  readonly url: URL;
  readonly ca: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};
/** Must not follow a redirect. A Problem continues the words "the token server". */
export type PostForToken = (request: TokenPost) => Promise<Answered | Problem>;

/** Call `onRejected` if a server does not accept the token. It is then renewed early. */
type AccessToken = { readonly value: string; readonly onRejected: () => void };
type Issued = { readonly value: string; readonly lifetimeMs: number };
type Entry = {
  result: string | Problem;
  askedAt: number;
  renewAt: number;
  expiresAt: number;
  /** The last token that a server has rejected. */
  rejected?: string;
  renewal: Promise<void> | null;
};

export type TokenCache = ReturnType<typeof createTokenCache>;

/**
 * A token is renewed in the background after half of its lifetime. If that fails, it is used until
 * it expires.
 */
export function createTokenCache(now: () => number = () => performance.now()) {
  const entries = new Map<string, Entry>();
  const findEntry = (client: OAuth2Client): Entry => {
    // A rotated Secret gives another key.
    const key = hash('sha256', JSON.stringify(client));
    const entry = entries.get(key) ?? {
      result: '',
      askedAt: 0,
      renewAt: 0,
      expiresAt: 0,
      renewal: null,
    };
    entries.delete(key);
    entries.set(key, entry);
    const [leastRecent = ''] = entries.keys();
    if (entries.size > MAX_CACHED_CLIENTS) entries.delete(leastRecent);
    return entry;
  };
  const renew = async (entry: Entry, client: OAuth2Client, post: PostForToken) => {
    entry.askedAt = now();
    const issued = await requestToken(client, post);
    if (issued instanceof Problem) {
      entry.renewAt = now() + RETRY_MS;
      const isWorthKeeping = entry.result !== entry.rejected && entry.renewAt < entry.expiresAt;
      if (isWorthKeeping) return;
      entry.result = issued;
      entry.expiresAt = 0;
      return;
    }
    entry.result = issued.value;
    entry.renewAt = entry.askedAt + issued.lifetimeMs / 2;
    entry.expiresAt = entry.askedAt + issued.lifetimeMs;
  };
  return async (client: OAuth2Client, post: PostForToken): Promise<AccessToken | Problem> => {
    const entry = findEntry(client);
    if (now() >= entry.renewAt) {
      entry.renewal ??= renew(entry, client, post).finally(() => (entry.renewal = null));
      const isUsable =
        entry.result !== entry.rejected && now() + EXPIRY_MARGIN_MS < entry.expiresAt;
      // An error that lasts reaches the first caller that has to wait.
      if (isUsable) entry.renewal.catch(() => {});
      else await entry.renewal;
    }
    if (entry.result instanceof Problem) return entry.result;
    const value = entry.result;
    const onRejected = () => {
      entry.rejected = value;
      entry.renewAt = Math.min(entry.renewAt, entry.askedAt + RETRY_MS);
    };
    return { value, onRejected };
  };
}

/** Sends the client's secret in a header, and after a refusal in the form, as Prometheus does. */
async function requestToken(client: OAuth2Client, post: PostForToken): Promise<Issued | Problem> {
  const { clientId, clientSecret, scopes, endpointParams, ca } = client;
  const url = URL.parse(client.tokenUrl);
  if (url === null || !/^https?:$/.test(url.protocol))
    return new Problem('has no valid address: write an HTTP or HTTPS URL into the key tokenUrl');
  const send = (headers: object, fields: Readonly<Record<string, string>>) =>
    post({
      url,
      ca,
      headers: {
        accept: 'application/json',
        'content-type': 'application/x-www-form-urlencoded',
        ...headers,
      },
      body: new URLSearchParams({
        ...endpointParams,
        ...(scopes.length > 0 && { scope: scopes.join(' ') }),
        grant_type: 'client_credentials',
        ...fields,
      }).toString(),
    });
  const basic = authorization('Basic', [clientId, clientSecret].map(encodeURIComponent));
  const first = await send({ authorization: basic }, {});
  if (first instanceof Problem) return first;
  if (![400, 401, 403].includes(first.status)) return readToken(first);
  const second = await send({}, { client_id: clientId, client_secret: clientSecret });
  const issued = second instanceof Problem ? second : readToken(second);
  // If the server has accepted the client in the header, its first answer names the real fault.
  const wasClientKnown = KNOWN_CLIENT_CODES.has(atPath(parseJson(first.body), '$.error'));
  return issued instanceof Problem && wasClientKnown ? readToken(first) : issued;
}

function readToken({ status, body }: Answered): Issued | Problem {
  const json = parseJson(body);
  const [value, lifetime, error] = ['access_token', 'expires_in', 'error'].map((key) =>
    atPath(json, `$.${key}`),
  );
  if (typeof error === 'string' && ERROR_CODES.test(error))
    return new Problem(`refused the login (${error}): correct the Secret, or auth.oauth2`);
  if (status !== 200 || typeof value !== 'string' || !VALID_TOKEN.test(value)) return NO_TOKEN;
  // Some servers send the number as a string.
  const seconds = typeof lifetime === 'object' ? 0 : Number(lifetime);
  return { value, lifetimeMs: seconds > 0 ? seconds * 1000 : DEFAULT_LIFETIME_MS };
}
