/**
 * Prepares a login in our own pods, which read Secrets from the API server. The sidecar has
 * mounted-login.ts.
 */

import { type AccessSpec, loginKeys, loginToWire } from '../../crds/access.ts';
import {
  allowsOrigin,
  decodeSecret,
  readKeys,
  refuseOrigin,
  SEND_TO,
  type Secret,
} from '../access/secret-keys.ts';
import type { Kube } from '../kube/client.ts';
import { checkCa } from '../pki/tenant-pem.ts';
import { Problem } from '../text/problem.ts';
import { type HttpClient } from './http-client.ts';
import { NO_LOGIN, type PreparedLogin, prepareLogin } from './login.ts';
import { MAX_TOKEN_ANSWER_BYTES, NO_TOKEN, type TokenCache, type TokenPost } from './oauth2.ts';

const TIMEOUT_MS = 10_000;

type Dependencies = {
  readonly kube: Pick<Kube, 'get'>;
  readonly namespace: string;
  /** Must apply the rules of egress.ts. */
  readonly askServer: HttpClient;
  readonly tokens: TokenCache | undefined;
};

/**
 * `origin` is the server that gets the login, or null for the policy's own pods. The Secret's
 * annotation must allow that server, and the token server.
 */
export async function readLogin(
  auth: AccessSpec['auth'],
  origin: string | null,
  { kube, namespace, askServer, tokens }: Dependencies,
): Promise<PreparedLogin | Problem> {
  if (auth === undefined) return NO_LOGIN;
  const { name } = auth.secret;
  if (auth.type === 'Certificate' && origin?.startsWith('http:'))
    return new Problem(`the client certificate in Secret ${name} needs an https:// address`);
  const login = loginToWire(auth);
  const checkAllowed = (secret: Secret) => {
    const refusal = origin === null ? null : refuseOrigin(secret, name, origin);
    if (refusal !== null || auth.type !== 'OAuth2') return refusal;
    const tokenUrl = URL.parse(decodeSecret(secret)['tokenUrl'] ?? '');
    if (tokenUrl !== null && allowsOrigin(secret, tokenUrl.origin)) return null;
    return `Secret ${name} does not let its content be sent to a token server: give it the key tokenUrl, and add that URL's origin to its annotation ${SEND_TO}, after a comma`;
  };
  const found = await readKeys(kube, namespace, loginKeys(login), checkAllowed);
  if (found instanceof Problem) return found;
  return await prepareLogin(login, found.values, {
    namespace,
    tokens,
    read: (keys) => readKeys(kube, namespace, keys),
    post: (request) => postForToken(askServer, request),
  });
}

async function postForToken(ask: HttpClient, { url, ca, headers, body }: TokenPost) {
  const checkedCa = ca ? checkCa(ca) : undefined;
  if (checkedCa instanceof Problem) return new Problem(`was not asked: ${checkedCa.message}`);
  const answer = await ask(
    {
      origin: url.origin,
      path: url.pathname + url.search,
      method: 'POST',
      headers,
      body,
      tls: checkedCa === undefined ? {} : { ca: checkedCa },
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_TOKEN_ANSWER_BYTES,
    },
    // Several callers may wait for this token, so none of them can abort the request.
    new AbortController().signal,
  );
  if (answer.kind === 'answer') return answer;
  return answer.kind === 'never asked' ? new Problem(answer.message) : NO_TOKEN;
}
