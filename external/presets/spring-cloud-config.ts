import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { authHeaders, authKeys } from './http.ts';
import { preset, refused, refuseIfTooLarge, parseAnswer } from './preset.ts';

/** Reads from a Spring Cloud Config Server, and merges its property sources into one .properties file. */
export const springCloudConfig = preset<typeof SERVERS.springCloudConfig.schema>({
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: authKeys(spec.auth),
    request: (_since, login) => {
      // The server reads (_) as the / of a branch such as release/1.
      const parts = [spec.application, spec.profile, ...(spec.label === undefined ? [] : [spec.label])];
      const path = parts.map((text) => encodeURIComponent(text.replaceAll('/', '(_)'))).join('/');
      return { path: `/${path}`, headers: { accept: 'application/json', ...authHeaders(spec.auth, login) } };
    },
    read: ({ body }) => {
      const environment = parseAnswer(Environment, body);
      if (environment === null) return refused('Unreadable', 'the answer has no propertySources: is this a Spring Cloud Config Server?');
      const properties = mergeSources(environment.propertySources);
      if (properties.size === 0)
        return refused('Empty', `the server has no properties of ${spec.application} in the profile ${spec.profile}`);
      // For a value that it cannot decrypt, the server returns invalid.db.password=<n/a> in place of db.password.
      if ([...properties].some(([name, value]) => name.startsWith('invalid.') && value === '<n/a>'))
        return refused(
          'Unreadable',
          'the server cannot decrypt all properties, and leaves some out: give it the key, or correct their {cipher}',
        );
      const tooLarge = refuseIfTooLarge(
        [...properties].reduce((sum, [name, value]) => sum + minEscapedLength(name) + minEscapedLength(value), 0),
      );
      if (tooLarge !== null) return tooLarge;
      const lines = [...properties].map(([name, value]) => `${escaped(name, true)}=${escaped(value, false)}\n`);
      return {
        kind: 'content',
        content: { data: { [spec.file]: lines.toSorted().join('') }, version: environment.version ?? null, changedBy: null },
        since: null,
      };
    },
  }),
});

const Value = z.union([z.string(), z.boolean(), z.null()]);
const Environment = z.object({
  version: z.string().nullish(),
  propertySources: z.array(z.object({ source: z.record(z.string(), Value) })),
});

/** The first source that has a property wins. A list counts as one property, as in Spring: `hosts[0]` hides `hosts[1]` and `hosts` of later sources. */
function mergeSources(sources: z.output<typeof Environment>['propertySources']): ReadonlyMap<string, string> {
  const properties = new Map<string, string>();
  const hiddenRoots = new Set<string>();
  for (const { source } of sources) {
    const newProperties = Object.entries(source).filter(([name]) => !properties.has(name) && !hiddenRoots.has(splitAtIndex(name).root));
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

/** Returns a lower bound for the escaped length. Escaping 2 MB would take a second. */
function minEscapedLength(text: string): number {
  let length = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    // Tabs and line breaks, 9 to 13, have short escapes.
    length += code > 0x7e || (code < 0x20 && (code < 9 || code > 13)) ? 6 : 1;
  }
  return length;
}

/** Escapes for java.util.Properties, which reads bytes outside ASCII as Latin-1. */
function escaped(text: string, isName: boolean): string {
  return text
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
    .replaceAll('\t', '\\t')
    .replaceAll('\f', '\\f')
    .replace(isName ? /[ :=#!]/g : /^ /, (char) => `\\${char}`)
    .replace(/[^\x20-\x7e]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
