/** The requests to a Spring Cloud Config Server, and the .properties file for its answer. */

import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { contentRead, type Preset, parseAnswer, refused, refuseIfTooLarge } from './preset.ts';
import { mergeSources } from './spring-properties.ts';

/**
 * Reads from a Spring Cloud Config Server, and merges its property sources into one .properties
 * file.
 */
export const springCloudConfig: Preset<typeof SERVERS.springCloudConfig.schema> = (spec) => ({
  auth: spec.auth,
  request: () => {
    // The server reads (_) as the / of a branch such as release/1.
    const parts = [spec.application, spec.profile, spec.label].filter((it) => it !== undefined);
    const path = parts.map((text) => encodeURIComponent(text.replaceAll('/', '(_)'))).join('/');
    return {
      path: `/${path}`,
      headers: { accept: 'application/json' },
    };
  },
  read: ({ body }) => {
    const environment = parseAnswer(Environment, body);
    if (environment === null)
      return refused(
        'Unreadable',
        'the answer has no propertySources: is this a Spring Cloud Config Server?',
      );
    const names = environment.propertySources.flatMap(({ source }) => Object.keys(source));
    if (names.some(({ length }) => length > MAX_NAME_LENGTH))
      return refused('TooLarge', `a property's name has more than ${MAX_NAME_LENGTH} characters`);
    const lines: string[] = [];
    let minBytes = 0;
    for (const [name, value] of mergeSources(environment.propertySources, spec.profile)) {
      // For a value that it cannot decrypt, the server returns invalid.db.password=<n/a> in place
      // of db.password.
      if (name.startsWith('invalid.') && value === '<n/a>') return NOT_DECRYPTED;
      minBytes += minEscapedLength(name) + minEscapedLength(value);
      const tooLarge = refuseIfTooLarge(minBytes);
      if (tooLarge !== null) return tooLarge;
      lines.push(`${escapeProperty(name, 'name')}=${escapeProperty(value, 'value')}\n`);
    }
    if (lines.length === 0)
      return refused(
        'Empty',
        `the server has no properties of ${spec.application} in the profile ${spec.profile}`,
      );
    const data = { [spec.file]: lines.join('') };
    return contentRead(data, null, { version: environment.version ?? null });
  },
});

/** Comparing a name of a megabyte would take hundreds of megabytes. */
const MAX_NAME_LENGTH = 4096;

const NOT_DECRYPTED = refused(
  'Unreadable',
  'the server cannot decrypt all properties, and leaves some out: give it the key, or correct their {cipher}',
);
const Value = z.union([z.string(), z.boolean(), z.null()]);
const Environment = z.object({
  version: z.string().nullish(),
  propertySources: z.array(
    z.object({ name: z.string().default(''), source: z.record(z.string(), Value) }),
  ),
});

const UNICODE_ESCAPE_LENGTH = '\\u0000'.length;

/**
 * Returns a lower bound for the escaped length, so that oversized content is refused without
 * escaping it first. Escaping 2 MB would take a second.
 */
function minEscapedLength(text: string): number {
  let length = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    // Tabs and line breaks, 9 to 13, have short escapes.
    const needsUnicodeEscape = code > 0x7e || (code < 0x20 && (code < 9 || code > 13));
    length += needsUnicodeEscape ? UNICODE_ESCAPE_LENGTH : 1;
  }
  return length;
}

/** Escapes for java.util.Properties, which reads bytes outside ASCII as Latin-1. */
function escapeProperty(text: string, part: 'name' | 'value'): string {
  return text
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
    .replaceAll('\t', '\\t')
    .replaceAll('\f', '\\f')
    .replace(part === 'name' ? /[ :=#!]/g : /^ /, (char) => `\\${char}`)
    .replace(/[^\x20-\x7e]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
