/** Reads `scheme`, `ca`, `auth` and `expect` from a frame, and the logins and certificates that they name from the disk. */

import fs from 'node:fs';
import path from 'node:path';
import { type Fields, integer, list, object, oneOf, sourcePath, string } from './frame-fields.ts';
import type { Access, MountedKey } from '../../lib/protocol/protocol.ts';
import { type Expect, LOGINS, SCHEMES } from '../../crds/access.ts';
import { ANY_2XX } from '../../lib/http/expect.ts';

export const PLAIN_HTTP: Access = { scheme: 'HTTP', ca: null, auth: null, expect: ANY_2XX };

/** In a frame. Without it the app is asked by plain HTTP, and nobody logs in. */
export function readAccess(frame: Fields): { readonly access?: Access } {
  if (frame['access'] === undefined) return {};
  const told = object(frame['access'], 'access');
  const given = <T>(name: string, read: (fields: Fields) => T): T | null => (told[name] === null ? null : read(object(told[name], name)));
  const access: Access = {
    scheme: oneOf(told['scheme'], 'scheme', SCHEMES),
    ca: given('ca', ({ source, key }) => ({ source: sourcePath(source), key: string(key, 'key', 253) })),
    auth: given('auth', ({ type, secret }) => ({ type: oneOf(type, 'type', LOGINS), secret: string(secret, 'secret', 253) })),
    expect: readExpect(object(told['expect'], 'expect')),
  };
  return { access };
}

function readExpect({ status, jsonPath, matches }: Fields): Expect {
  return {
    status: status === null ? null : list(status, 'status', 64).map((each) => integer(each, 'status', 100, 599)),
    jsonPath: jsonPath === null ? null : string(jsonPath, 'jsonPath', 1024),
    matches: matches === null ? null : string(matches, 'matches', 1024),
  };
}

/** A login or a certificate as it is now, so that a new one counts from the next request. A sentence where there is none. */
export function readMountedKeys(root: string, keys: readonly MountedKey[]): { readonly values: readonly string[] } | string {
  const values: string[] = [];
  for (const { source, key } of keys) {
    const value = readText(path.join(root, source, key))?.trim();
    if (value === undefined || value === '') {
      const [kind, name] = source.split('/');
      const object = kind === 'secrets' ? 'Secret' : 'ConfigMap';
      const needed = keys.map((each) => each.key).join(' and ');
      return `${object} ${name} gives this pod no ${key}: create it with ${needed}. If it has them, restart the pod: it started before the policy named the ${object}`;
    }
    values.push(value);
  }
  return { values };
}

function readText(file: string): string | undefined {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
