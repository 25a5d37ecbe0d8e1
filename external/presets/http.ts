/**
 * Reads config from servers that take a plain GET with an optional login: any web server, MLflow,
 * and Spring Cloud Config Server. `request` builds the HTTP request, and `read` parses its answer.
 */

import { z } from 'zod';
import type { ResponseField, SERVERS } from '../../crds/external/servers.ts';
import { atPath, parseJson } from '../../lib/text/json.ts';
import {
  contentRead,
  type Preset,
  parseAnswer,
  refused,
  refuseIfTooLarge,
  type ServerAnswer,
} from './preset.ts';

/** Reads one file from a web server. `since` is the ETag of the last answer. */
export const http: Preset<typeof SERVERS.http.schema> = (spec) => ({
  address: new URL(spec.address).origin,
  auth: spec.auth,
  request: (since) => {
    const { pathname, search } = new URL(spec.address);
    const headers = since === null ? {} : { 'if-none-match': since };
    return { path: `${pathname}${search}`, headers };
  },
  read: (answer) => {
    const { headers, body } = answer;
    if (body.trim() === '') return refused('Empty', 'the server returned an empty file');
    // A proxy often answers 200 with a login page or an error page.
    if (/^text\/html\b/i.test(headers['content-type'] ?? '') && !/\.html?$/.test(spec.file))
      return refused('Unreadable', `the server returned a web page, but ${spec.file} is not one`);
    // The size comes first: parsing 2 MiB of brackets takes 60 MB.
    const tooLarge = refuseIfTooLarge(Buffer.byteLength(body));
    if (tooLarge !== null) return tooLarge;
    if (spec.file.endsWith('.json') && parseJson(body) === undefined)
      return refused('Unreadable', `the server returned invalid JSON for ${spec.file}`);
    const { etag = null } = headers;
    const versionFields =
      spec.version === undefined
        ? ({
            version: etag?.replace(/^W\//, '').replaceAll('"', '') ?? null,
            isEtag: true,
          } as const)
        : { version: findValue(answer, spec.version) };
    const changedBy = spec.changedBy === undefined ? null : findValue(answer, spec.changedBy);
    return contentRead({ [spec.file]: body }, etag, { ...versionFields, changedBy });
  },
});

/**
 * The memory limit for the parsed JSON. It is higher than the default, because no schema checks the
 * values of the user's own document.
 */
const MAX_PARSED_BYTES = 12 << 20;

/** Reads the version or the author from the header or the JSON path that the spec names. */
function findValue(
  { headers, body }: ServerAnswer,
  { header, jsonPath: path = '$' }: z.output<typeof ResponseField>,
): string | null {
  if (header !== undefined) return String(headers[header.toLowerCase()] ?? '') || null;
  const value = atPath(parseAnswer(z.unknown(), body, MAX_PARSED_BYTES), path);
  return typeof value === 'string' ? value : null;
}

const ModelVersion = z.object({
  model_version: z.object({
    name: z.string(),
    version: z.string(),
    source: z.string().optional(),
    user_id: z.string().optional(),
  }),
});

/**
 * Asks MLflow's model registry which version an alias points at. The result is the file that
 * `handle.model` of a ReloadPolicy reads.
 */
export const mlflow: Preset<typeof SERVERS.mlflow.schema> = (spec) => ({
  auth: spec.auth,
  request: () => ({
    path: `/api/2.0/mlflow/registered-models/alias?${new URLSearchParams({ name: spec.model, alias: spec.alias }).toString()}`,
    headers: {},
  }),
  read: ({ body }) => {
    const answer = parseAnswer(ModelVersion, body);
    if (answer === null)
      return refused('Unreadable', 'the answer has no model_version: is this MLflow?');
    const { name: model, version, source, user_id: changedBy } = answer.model_version;
    const file = `${JSON.stringify({ name: model, version, ...(source !== undefined && { uri: source }) })}\n`;
    return contentRead({ [spec.file]: file }, null, { version, changedBy: changedBy || null });
  },
});

/**
 * Reads from a Spring Cloud Config Server, and merges its property sources into one .properties
 * file.
 */
export const springCloudConfig: Preset<typeof SERVERS.springCloudConfig.schema> = (spec) => ({
  auth: spec.auth,
  request: () => {
    // The server reads (_) as the / of a branch such as release/1.
    const parts = [
      spec.application,
      spec.profile,
      ...(spec.label === undefined ? [] : [spec.label]),
    ];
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
    const properties = mergeSources(environment.propertySources);
    if (properties.size === 0)
      return refused(
        'Empty',
        `the server has no properties of ${spec.application} in the profile ${spec.profile}`,
      );
    // For a value that it cannot decrypt, the server returns invalid.db.password=<n/a> in place of
    // db.password.
    if ([...properties].some(([name, value]) => name.startsWith('invalid.') && value === '<n/a>'))
      return NOT_DECRYPTED;
    const minBytes = [...properties].reduce(
      (sum, [name, value]) => sum + minEscapedLength(name) + minEscapedLength(value),
      0,
    );
    const tooLarge = refuseIfTooLarge(minBytes);
    if (tooLarge !== null) return tooLarge;
    const lines = [...properties].map(
      ([name, value]) => `${escapeProperty(name, 'name')}=${escapeProperty(value, 'value')}\n`,
    );
    const data = { [spec.file]: lines.toSorted().join('') };
    return contentRead(data, null, { version: environment.version ?? null });
  },
});

const NOT_DECRYPTED = refused(
  'Unreadable',
  'the server cannot decrypt all properties, and leaves some out: give it the key, or correct their {cipher}',
);
const Value = z.union([z.string(), z.boolean(), z.null()]);
const Environment = z.object({
  version: z.string().nullish(),
  propertySources: z.array(z.object({ source: z.record(z.string(), Value) })),
});

/**
 * The first source that has a property wins. A list counts as one property, as in Spring:
 * `hosts[0]` hides `hosts[1]` and `hosts` of later sources.
 */
function mergeSources(
  sources: z.output<typeof Environment>['propertySources'],
): ReadonlyMap<string, string> {
  const properties = new Map<string, string>();
  const hiddenRoots = new Set<string>();
  for (const { source } of sources) {
    const newProperties = Object.entries(source).filter(
      ([name]) => !properties.has(name) && !hiddenRoots.has(splitAtIndex(name).root),
    );
    for (const [name, value] of newProperties) {
      properties.set(name, value === null ? '' : String(value));
      const { root, index } = splitAtIndex(name);
      // A list begins at 0. `page[404]` is a key of a map, and Spring merges maps.
      if (index === null || index === '0') hiddenRoots.add(root);
    }
  }
  return properties;
}

/** `db[1].url` has the root `db` and the index 1. */
function splitAtIndex(name: string): { readonly root: string; readonly index: string | null } {
  const found = /\[(\d+)\]/.exec(name);
  return { root: name.slice(0, found?.index), index: found?.[1] ?? null };
}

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
