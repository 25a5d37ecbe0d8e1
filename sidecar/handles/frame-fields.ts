/**
 * Validators for the fields of a frame, which is a JSON message from the operator.
 * Each one throws an error that names the invalid field, and never shows its value.
 */

import { type Expect, LOGINS, type OAuth2, SCHEMES } from '../../crds/access.ts';
import { ANY_2XX } from '../../lib/http/expect.ts';
import type { Access, MountedKey, PodCommand, SourcePath } from '../../lib/protocol/protocol.ts';
import { isMap } from '../../lib/text/json.ts';
import { isSourcePath } from '../files/read-volumes.ts';

export type Fields = Readonly<Record<string, unknown>>;

export function object(value: unknown, name: string): Fields {
  if (!isMap(value)) throw new Error(`${name} is not an object`);
  return value;
}

export function list(value: unknown, name: string, max: number): readonly unknown[] {
  if (!Array.isArray(value) || value.length > max)
    throw new Error(`${name} is not a list of at most ${max}`);
  return value;
}

export function string(value: unknown, name: string, max: number): string {
  if (typeof value !== 'string' || value.length > max)
    throw new Error(`${name} is not a string of at most ${max} characters`);
  return value;
}

export function integer(value: unknown, name: string, min: number, max: number): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
    throw new Error(`${name} is not a whole number from ${min} to ${max}`);
  return value;
}

export function boolean(value: unknown, name: string): boolean {
  if (typeof value !== 'boolean') throw new Error(`${name} is neither true nor false`);
  return value;
}

export function oneOf<T extends string>(value: unknown, name: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === value);
  if (found === undefined) throw new Error(`${name} is not one of ${allowed.join(', ')}`);
  return found;
}

export function path(value: unknown): string {
  const text = string(value, 'path', 2048);
  if (!text.startsWith('/')) throw new Error('path does not begin with /');
  return text;
}

/** The digest becomes a part of a path. */
export function readPodCommand(fields: Fields): PodCommand {
  const digest = string(fields['digest'], 'digest', 64);
  if (!/^[0-9a-f]+$/.test(digest)) throw new Error('digest is not a hex number');
  return { container: string(fields['container'], 'container', 253), digest };
}

export function sourcePath(value: unknown): SourcePath {
  const text = string(value, 'source', 300);
  if (!isSourcePath(text)) throw new Error('source is not configmaps/NAME or secrets/NAME');
  return text;
}

/**
 * An `Access` has the policy's settings for a request to the app. It has only the names of Secrets
 * and ConfigMaps: the kubelet mounts their values into the sidecar, so they never pass through the
 * operator. This is the default: HTTP without a login, and any 2xx is a success.
 */
export const PLAIN_HTTP: Access = { scheme: 'HTTP', ca: null, auth: null, expect: ANY_2XX };

/**
 * Parses the optional field `access` of a frame. Returns `{}` if it is absent, so the result can be
 * spread. Throws if it is invalid.
 */
export function readAccess(frame: Fields): { readonly access?: Access } {
  if (frame['access'] === undefined) return {};
  const { scheme, ca, auth, expect } = object(frame['access'], 'access');
  return {
    access: {
      scheme: oneOf(scheme, 'scheme', SCHEMES),
      ca: readKeyReference(ca, 'ca'),
      auth: readAuth(auth),
      expect: readExpect(expect),
    },
  };
}

/**
 * Parses null, or the reference to a key, such as `{ source: 'configmaps/trust', key: 'ca.crt' }`.
 */
export function readKeyReference(value: unknown, name: string): MountedKey | null {
  if (value === null) return null;
  const { source, key } = object(value, name);
  return { source: sourcePath(source), key: string(key, 'key', 253) };
}

/** Parses the reference to a login, such as `{ type: 'Bearer', secret: 'reload-token' }`. */
export function readAuth(value: unknown): Access['auth'] {
  if (value === null) return null;
  const fields = object(value, 'auth');
  const type = oneOf(fields['type'], 'type', LOGINS);
  const secret = string(fields['secret'], 'secret', 253);
  return type === 'OAuth2'
    ? { type, secret, oauth2: readOAuth2(fields['oauth2']) }
    : { type, secret };
}

function readOAuth2(value: unknown): OAuth2 {
  const { scopes, endpointParams, ca } = object(value, 'oauth2');
  const params = Object.entries(object(endpointParams, 'endpointParams'));
  return {
    scopes: list(scopes, 'scopes', 64).map((scope) => string(scope, 'scope', 1024)),
    endpointParams: Object.fromEntries(
      params.map(([name, text]) => [name, string(text, 'endpointParams', 2048)]),
    ),
    ca: readKeyReference(ca, 'ca'),
  };
}

function readExpect(value: unknown): Expect {
  const { status, jsonPath, matches } = object(value, 'expect');
  return {
    status:
      status === null
        ? null
        : list(status, 'status', 64).map((code) => integer(code, 'status', 100, 599)),
    jsonPath: jsonPath === null ? null : string(jsonPath, 'jsonPath', 1024),
    matches: matches === null ? null : string(matches, 'matches', 1024),
  };
}
