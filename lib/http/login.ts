/**
 * Turns `auth` into the header or the client certificate of a request. Handles, gates and
 * ExternalConfigs share this.
 */

import { createSecureContext } from 'node:tls';
import type { Login, MountedKey } from '../../crds/access.ts';
import { checkKeyPair } from '../pki/tenant-pem.ts';
import { Problem } from '../text/problem.ts';
import { authorization } from './auth-headers.ts';
import type { Answered } from './expect.ts';
import { createTokenCache, type PostForToken, type TokenCache } from './oauth2.ts';

/** The TLS alerts by which a server rejects a client certificate. */
const CERTIFICATE_ALERT =
  /alert[_ ](\w+[_ ])?(certificate|unknown[_ ]ca|handshake[_ ]failure|decrypt[_ ]error|access[_ ]denied)/i;
/** nginx completes the handshake, and then answers 400 with such a page. */
const CERTIFICATE_PAGE = /<title>400 (The SSL certificate error|No required SSL certificate)/;

export type ClientCertificate = { readonly cert?: string; readonly key?: string };

/** The fields are secret: never log them. */
export type PreparedLogin = {
  readonly headers: { readonly authorization?: string };
  readonly tls: ClientCertificate;
  /**
   * Returns a message if this answer or error rejects the login, else null. A rejected token is
   * renewed early.
   */
  readonly noteRejection: (result: Answered | RequestError) => string | null;
};
type RequestError = { readonly message: string; readonly code?: string | null | undefined };

export const NO_LOGIN: PreparedLogin = { headers: {}, tls: {}, noteRejection: () => null };

type Values = { readonly values: readonly string[] } | Problem;
type LoginDependencies = {
  readonly namespace: string;
  /** Reads the token server's CA. */
  readonly read: (keys: readonly MountedKey[]) => Values | Promise<Values>;
  readonly post: PostForToken;
  /** Without a cache, each call gets a new token. */
  readonly tokens: TokenCache | undefined;
};

/**
 * `values` has the values of `loginKeys`. Callers read them each time, so a rotated Secret is used
 * at once.
 */
export async function prepareLogin(
  login: Login,
  values: readonly string[],
  { namespace, read, post, tokens = createTokenCache() }: LoginDependencies,
): Promise<PreparedLogin | Problem> {
  const { type, secret } = login;
  if (type === 'Certificate') return withCertificate(secret, values);
  if (type !== 'OAuth2') return withHeader(secret, authorization(type, values));

  const { oauth2 } = login;
  const ca = await read(oauth2.ca === null ? [] : [oauth2.ca]);
  if (ca instanceof Problem) return ca;
  const [clientId = '', clientSecret = '', tokenUrl = ''] = values;
  const token = await tokens(
    { ...oauth2, namespace, clientId, clientSecret, tokenUrl, ca: ca.values[0] },
    post,
  );
  if (token instanceof Problem)
    return new Problem(`the token server of Secret ${secret} ${token.message}`);
  return withHeader(secret, authorization('Bearer', [token.value]), token.onRejected);
}

function withHeader(
  secret: string,
  header: string,
  onRejected?: () => void,
): PreparedLogin | Problem {
  if (!/^[ -~]+$/.test(header))
    return new Problem(`the key token of Secret ${secret} is not a valid login`);
  return {
    headers: { authorization: header },
    tls: {},
    noteRejection: (result) => {
      const message = 'status' in result ? describeRejection(result.status, secret) : null;
      if (message !== null) onRejected?.();
      return message;
    },
  };
}

function withCertificate(
  secret: string,
  [cert = '', key = '']: readonly string[],
): PreparedLogin | Problem {
  const tls = readClientCertificate(secret, cert, key);
  if (tls instanceof Problem) return tls;
  const rejected = `rejected the client certificate in Secret ${secret}: renew it, or make the server trust its CA`;
  return {
    headers: {},
    tls,
    noteRejection: (result) => {
      if (!('status' in result))
        return CERTIFICATE_ALERT.test(`${result.code} ${result.message}`) ? rejected : null;
      const isErrorPage = result.status === 400 && CERTIFICATE_PAGE.test(result.body);
      return isErrorPage ? rejected : describeRejection(result.status, secret);
    },
  };
}

/** Returns the checked certificate and key. Only these may reach OpenSSL, not the arguments. */
export function readClientCertificate(
  secret: string,
  cert: string,
  key: string,
): ClientCertificate | Problem {
  const refuse = (fault: string) =>
    new Problem(`Secret ${secret} has no usable client certificate: ${fault}`);
  const pair = checkKeyPair(cert, key);
  if (pair instanceof Problem) return refuse(pair.message);
  try {
    createSecureContext({ ...pair, ca: [] });
    return pair;
  } catch {
    return refuse('write a PEM certificate into tls.crt, and its unencrypted key into tls.key');
  }
}

export function describeRejection(status: number, secret: string): string | null {
  const message = `answered ${status} to the login in Secret ${secret}: correct the Secret`;
  if (status === 401) return message;
  return status === 403 ? `${message}, or give its user permission to do this` : null;
}
