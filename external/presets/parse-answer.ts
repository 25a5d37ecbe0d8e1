import type { z } from 'zod';
import type { Tree } from '../../crds/external/fields.ts';
import { sizeOfJson } from '../../lib/limits/limiters.ts';
import { type Refused, refused } from './preset.ts';

/** Converts the paths and values of a key-value store into the data of a ConfigMap. `a/b` becomes the key `a.b`. */
export function valuesIn(
  { prefix }: Tree,
  pairs: readonly { readonly path: string; readonly base64: string }[],
): Refused | { readonly kind: 'values'; readonly data: Readonly<Record<string, string>> } {
  const data = new Map<string, string>();
  for (const { path, base64 } of pairs) {
    // Consul's UI creates folders: keys that end in / and have no value.
    if (path.endsWith('/')) continue;
    const below = prefix === undefined ? path.slice(path.lastIndexOf('/') + 1) : path.slice(prefix.length);
    const name = below.replace(/^\/+/, '').replaceAll('/', '.');
    if (data.has(name)) return refused('Unreadable', `two keys of the server would both be ${name}: rename one of them`);
    const text = decoded(base64);
    if (text === null) return refused('Unreadable', `the value of ${name} is no text in UTF-8`);
    data.set(name, text);
  }
  return { kind: 'values', data: Object.fromEntries(data) };
}

function decoded(base64: string): string | null {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Buffer.from(base64, 'base64'));
  } catch {
    return null;
  }
}

/** The size cap of an answer, in bytes by `sizeOfJson`. 7,000 keys of Consul fit. */
const MAX_SIZE = 6 << 20;

export class TooManyValues extends Error {}

/**
 * Parses JSON with a schema. Returns null if it is invalid, or has another shape. Throws TooManyValues.
 * Numbers reach the schema as their original text, because a double would change 1234567890123456789 and 1.10.
 */
export function parseJson<Schema extends z.ZodType>(schema: Schema, body: string, maxSize = MAX_SIZE): z.output<Schema> | null {
  if (sizeOfJson(Buffer.from(body)) > maxSize) throw new TooManyValues('answered JSON with too many values');
  try {
    return schema.safeParse(JSON.parse(body, numberAsText)).data ?? null;
  } catch {
    return null;
  }
}

function numberAsText(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' ? context?.source : value;
}
