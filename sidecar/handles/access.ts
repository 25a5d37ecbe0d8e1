/**
 * An `Access` holds the policy's settings for an HTTP request to the app: HTTP or HTTPS, the CA to trust, the login, and the expected answer.
 * It contains only the names of Secrets and ConfigMaps. The kubelet mounts their values into the sidecar, so they never pass through the operator.
 */

import fs from 'node:fs';
import path from 'node:path';
import { type Fields, integer, list, object, oneOf, sourcePath, string } from './frame-fields.ts';
import type { Access, MountedKey } from '../../lib/protocol/protocol.ts';
import { type Expect, LOGINS, SCHEMES } from '../../crds/access.ts';
import { ANY_2XX } from '../../lib/http/expect.ts';

/** The default: HTTP without a login, and any 2xx status counts as success. */
export const PLAIN_HTTP: Access = { scheme: 'HTTP', ca: null, auth: null, expect: ANY_2XX };

/** Parses the optional field `access` of a frame. Returns `{}` if it is absent, so the result can be spread. Throws if it is invalid. */
export function readAccess(frame: Fields): { readonly access?: Access } {
  if (frame['access'] === undefined) return {};
  const { scheme, ca, auth, expect } = object(frame['access'], 'access');
  return { access: { scheme: oneOf(scheme, 'scheme', SCHEMES), ca: readCa(ca), auth: readAuth(auth), expect: readExpect(expect) } };
}

/** Parses the reference to a CA certificate, such as `{ source: 'configmaps/trust', key: 'ca.crt' }`. */
export function readCa(value: unknown): Access['ca'] {
  if (value === null) return null;
  const { source, key } = object(value, 'ca');
  return { source: sourcePath(source), key: string(key, 'key', 253) };
}

/** Parses the reference to a login, such as `{ type: 'Bearer', secret: 'reload-token' }`. */
export function readAuth(value: unknown): Access['auth'] {
  if (value === null) return null;
  const { type, secret } = object(value, 'auth');
  return { type: oneOf(type, 'type', LOGINS), secret: string(secret, 'secret', 253) };
}

function readExpect(value: unknown): Expect {
  const { status, jsonPath, matches } = object(value, 'expect');
  return {
    status: status === null ? null : list(status, 'status', 64).map((code) => integer(code, 'status', 100, 599)),
    jsonPath: jsonPath === null ? null : string(jsonPath, 'jsonPath', 1024),
    matches: matches === null ? null : string(matches, 'matches', 1024),
  };
}

/**
 * Reads the values of `keys` from their files, such as `<root>/secrets/reload-token/token`. Returns an error message if one is missing or empty.
 * Nothing is cached, so the next request uses a rotated Secret.
 */
export function readMountedKeys(root: string, keys: readonly MountedKey[]): { readonly values: readonly string[] } | string {
  const values: string[] = [];
  for (const mountedKey of keys) {
    const value = readOrEmpty(path.join(root, mountedKey.source, mountedKey.key)).trim();
    if (value === '') return describeMissingKey(mountedKey, keys);
    values.push(value);
  }
  return { values };
}

function describeMissingKey({ source, key }: MountedKey, required: readonly MountedKey[]): string {
  const [resource, name] = source.split('/');
  const kind = resource === 'secrets' ? 'Secret' : 'ConfigMap';
  const keyNames = required.map((each) => each.key).join(' and ');
  return `${kind} ${name} gives this pod no ${key}: create it with ${keyNames}. If it has them, restart the pod: it started before the policy named the ${kind}`;
}

function readOrEmpty(file: string): string {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
