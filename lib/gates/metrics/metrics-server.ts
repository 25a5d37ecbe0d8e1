/**
 * Sends the requests of a metrics gate to its server, with the headers, token and CA that the gate
 * names.
 */

import type { ServerAccess } from '../../../crds/gates/metrics.ts';
import { readSecret, readSecretFor, type SecretKeyRef } from '../../access/secret-keys.ts';
import { authorization } from '../../http/auth-headers.ts';
import { type HttpAnswer, loadCa } from '../../http/http-client.ts';
import { describeRejection } from '../../http/login.ts';
import type { TokenCache } from '../../http/oauth2.ts';
import { readLogin } from '../../http/read-login.ts';
import { Problem } from '../../text/problem.ts';
import { type GateContext, mistake, type Outcome } from '../gate.ts';

export const TIMEOUT_MS = 10_000;
const MAX_BODY_BYTES = 1024 * 1024;
/** The characters that are valid in a header. */
const VALID_HEADER = /^[ -~]+$/;

export type MetricsServer = Exclude<Awaited<ReturnType<typeof connectToServer>>, Problem>;

type ServerContext = Pick<GateContext, 'kube' | 'askServer' | 'inTurn'> & {
  readonly namespace: string;
  readonly signal: AbortSignal;
  readonly tokens: TokenCache;
};

/**
 * Reads the Secrets for one round. Returns a Problem if one cannot be read, or may not be sent to
 * this server.
 */
export async function connectToServer(
  address: string,
  access: ServerAccess,
  context: ServerContext,
) {
  const { kube, askServer, inTurn, namespace, signal } = context;
  const url = new URL(address);
  const ownHeaders = await readHeaders(access, (secret) =>
    readSecretFor(url.origin, kube, namespace, { secret }),
  );
  if (ownHeaders instanceof Problem) return ownHeaders;
  const login = await readLogin(access.auth, url.origin, context);
  if (login instanceof Problem) return login;
  const headers = { ...ownHeaders, ...login.headers };
  const certificates = access.ca && (await readSecret(kube, namespace, access.ca));
  if (certificates instanceof Problem) return certificates;
  const secureContext = certificates && (await loadCa(certificates.value, inTurn, login.tls));
  if (secureContext instanceof Problem) return secureContext;
  const common = {
    origin: url.origin,
    tls: secureContext ? { secureContext } : login.tls,
    timeoutMs: TIMEOUT_MS,
    maxBytes: MAX_BODY_BYTES,
  };
  const formHeaders = { ...headers, 'content-type': 'application/x-www-form-urlencoded' };
  return {
    url,
    /** Requests carry the content of a Secret, which an answer may repeat. */
    hasSecret: sendsSecret(access),
    /**
     * Posts `form`, or sends a GET without one. An answer may take 90 ms to parse, so `read` runs
     * in the namespace's turn.
     */
    ask: async (
      path: string,
      form: URLSearchParams | null,
      read: (answer: HttpAnswer) => Outcome,
    ): Promise<Outcome> => {
      const request = form
        ? ({ method: 'POST', headers: formHeaders, body: form.toString() } as const)
        : ({ method: 'GET', headers } as const);
      const answer = await askServer({ ...common, ...request, path }, signal);
      const rejection = login.noteRejection(answer) ?? describeFixedRejection(access, answer);
      if (rejection !== null) return mistake(`the server ${rejection}`);
      return await inTurn(async () => read(answer));
    },
  };
}

/** A rejected `token` or `basicAuth` holds the rollout, as a rejected `auth` does. */
function describeFixedRejection({ token, basicAuth }: ServerAccess, answer: HttpAnswer) {
  const secret = (basicAuth ?? token)?.secret;
  return secret && answer.kind === 'answer' ? describeRejection(answer.status, secret.name) : null;
}

export function sendsSecret({ auth, token, basicAuth, headers = [] }: ServerAccess): boolean {
  const logins = [auth, token, basicAuth, ...headers.map(({ secret }) => secret)];
  return logins.some((it) => it !== undefined);
}

/** Builds the request headers. If a header has a `secret`, its content is appended to `value`. */
async function readHeaders(
  { token, basicAuth, headers: wanted = [] }: ServerAccess,
  read: (secret: SecretKeyRef['secret']) => ReturnType<typeof readSecretFor>,
): Promise<Readonly<Record<string, string>> | Problem> {
  const headers: Record<string, string> = { accept: 'application/json' };
  const bearer = token ? [{ name: 'authorization', value: 'Bearer ', ...token }] : [];
  for (const { name, secret, value = '' } of [...wanted, ...bearer]) {
    // A proxy routes by this header. It could pass a Secret on to another server than the one that
    // the Secret names.
    if (name.toLowerCase() === 'host')
      return new Problem('the header Host cannot be set: remove it from headers');
    const found = secret ? await read(secret) : null;
    if (found instanceof Problem) return found;
    if (found && !VALID_HEADER.test(found.value))
      return new Problem(`the key ${secret?.key} of Secret ${secret?.name} is not a valid token`);
    headers[name.toLowerCase()] = value + (found?.value ?? '');
  }
  if (basicAuth === undefined) return headers;
  const login: string[] = [];
  for (const key of ['username', 'password']) {
    const found = await read({ ...basicAuth.secret, key });
    if (found instanceof Problem) return found;
    login.push(found.value);
  }
  return { ...headers, authorization: authorization('Basic', login) };
}
