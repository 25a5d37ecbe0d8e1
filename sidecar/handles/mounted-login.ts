/**
 * Prepares a login from the keys that the kubelet has mounted. The sidecar cannot see a Secret's
 * annotations. A policy's author still cannot send the Secret elsewhere, because it has its own
 * `tokenUrl`.
 */

import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { type Login, loginKeys, type MountedKey } from '../../crds/access.ts';
import { NO_LOGIN, type PreparedLogin, prepareLogin } from '../../lib/http/login.ts';
import { MAX_TOKEN_ANSWER_BYTES, NO_TOKEN, type TokenPost } from '../../lib/http/oauth2.ts';
import { Problem } from '../../lib/text/problem.ts';
import { readOrEmpty } from '../files/folder.ts';
import type { HandleContext } from './kind.ts';

/** The operator must hear of a silent token server before it gives up on the sidecar. */
const SHARE_OF_TIMEOUT = 0.8;
const MAX_TIMEOUT_MS = 10_000;

export async function readMountedLogin(
  login: Login | null,
  { logins, tokens, timeoutMs }: Pick<HandleContext, 'logins' | 'tokens' | 'timeoutMs'>,
): Promise<PreparedLogin | Problem> {
  if (login === null) return NO_LOGIN;
  const found = readMountedKeys(logins, loginKeys(login));
  if (found instanceof Problem) return found;
  const deadline = performance.now() + Math.min(timeoutMs * SHARE_OF_TIMEOUT, MAX_TIMEOUT_MS);
  return await prepareLogin(login, found.values, {
    namespace: '',
    tokens,
    read: (keys) => readMountedKeys(logins, keys),
    post: (request) => postForToken(request, deadline),
  });
}

async function postForToken({ url, ca, headers, body }: TokenPost, deadline: number) {
  const signal = AbortSignal.timeout(Math.max(0, Math.ceil(deadline - performance.now())));
  try {
    const client = url.protocol === 'https:' ? https : http;
    const request = client.request(url, { method: 'POST', headers, ca, signal, agent: false });
    // An error after the headers also ends the loop below.
    request.on('error', () => {}).end(body);
    const [response] = (await once(request, 'response', { signal })) as [http.IncomingMessage];
    let text = '';
    for await (const piece of response.setEncoding('utf8')) {
      text += piece;
      if (text.length > MAX_TOKEN_ANSWER_BYTES) return NO_TOKEN;
    }
    return { status: response.statusCode ?? 0, body: text };
  } catch (error) {
    // The error's message may have a part of the Secret's `tokenUrl`.
    const code = signal.aborted ? 'ETIMEDOUT' : (error as NodeJS.ErrnoException).code;
    return new Problem(`does not answer (${code}): check the server, tokenUrl and auth.oauth2.ca`);
  }
}

/**
 * Reads the values of `keys` from their files, such as `<root>/secrets/reload-token/token`. Returns
 * a Problem if one is missing or empty. Nothing is cached, so the next request uses a rotated
 * Secret.
 */
export function readMountedKeys(
  root: string,
  keys: readonly MountedKey[],
): { readonly values: readonly string[] } | Problem {
  const values: string[] = [];
  for (const mountedKey of keys) {
    const value = readOrEmpty(path.join(root, mountedKey.source, mountedKey.key)).trim();
    if (value === '') return new Problem(describeMissingKey(mountedKey, keys));
    values.push(value);
  }
  return { values };
}

function describeMissingKey({ source, key }: MountedKey, required: readonly MountedKey[]): string {
  const [resource, name] = source.split('/');
  const kind = resource === 'secrets' ? 'Secret' : 'ConfigMap';
  const keyNames = required.map((each) => each.key).join(' and ');
  return `${kind} ${name} gives this pod no ${key}: create it with ${keyNames}. If it has them, the pod is older than this setting: run kubectl rollout restart on its workload`;
}
