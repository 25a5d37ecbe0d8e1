import { z } from 'zod';
import { jsonPath } from '../../crds/json-path.ts';
import { matches, ruled } from '../../crds/rule.ts';
import { authorization, loginKeys } from '../../sidecar/handles/access.ts';
import { atPath } from '../../sidecar/handles/json-path.ts';
import { address, type Answered, auth, ca, fileKey, preset, refused } from './preset.ts';
import { jsonOf } from './tree.ts';

const Place = ruled(
  z.object({
    header: ruled(z.string().max(128), matches(/^[A-Za-z0-9-]+$/, 'header must be the name of a header, such as X-Version'))
      .optional()
      .describe('A header of the answer, such as X-Version.'),
    jsonPath: jsonPath().optional().describe('A path in the JSON of the answer, such as $.meta.version.'),
  }),
  {
    cel: 'has(self.header) != has(self.jsonPath)',
    message: 'exactly one of header, jsonPath must be set',
    holds: ({ header, jsonPath: path }) => (header === undefined) !== (path === undefined),
  },
);

/** One file from a web server. */
export const http = preset({
  describe: 'One file from a web server. With an ETag, only a changed file is sent again.',
  schema: z.object({
    address: address('https://config.example.com/shop/app.yaml', true),
    file: fileKey('app.yaml'),
    auth: auth(),
    ca: ca(),
    version: Place.optional().describe('Where the answer says its version. Without it, the version is the ETag.'),
    changedBy: Place.optional().describe('Where the answer says who changed the file.'),
  }),
  open: (spec) => ({
    address: new URL(spec.address).origin,
    ca: spec.ca,
    login: loginOf(spec.auth),
    request: (since, login) => {
      const { pathname, search } = new URL(spec.address);
      return {
        path: `${pathname}${search}`,
        headers: { ...headersOf(spec.auth, login), ...(since !== null && { 'if-none-match': since }) },
      };
    },
    read: (answer) => {
      const { headers, body } = answer;
      if (body.trim() === '') return refused('Empty', 'the server answered an empty file');
      // A proxy that wants a login, or says that the server is away, often answers 200 with a page for people.
      if (/^text\/html\b/i.test(headers['content-type'] ?? '') && !/\.html?$/.test(spec.file))
        return refused('Unreadable', `the server answered a web page, and ${spec.file} is none`);
      if (spec.file.endsWith('.json') && !isJson(body))
        return refused('Unreadable', `the server answered what is no JSON, and ${spec.file} is JSON`);
      const { etag = null } = headers;
      const named =
        spec.version === undefined
          ? ({ version: etag?.replace(/^W\//, '').replaceAll('"', '') ?? null, isEtag: true } as const)
          : { version: found(answer, spec.version) };
      const changedBy = spec.changedBy === undefined ? null : found(answer, spec.changedBy);
      return { kind: 'content', content: { data: { [spec.file]: body }, ...named, changedBy }, since: etag };
    },
  }),
});

type Auth = z.output<ReturnType<typeof auth>>;

/** The Secret's keys for a login, and the headers that they make. */
export function loginOf(given: Auth) {
  if (given === undefined) return [];
  const { name } = given.secret;
  return loginKeys({ type: given.type, secret: name }).map(({ key }) => ({ secret: { name, key } }));
}

export function headersOf(given: Auth, login: readonly string[]): Readonly<Record<string, string>> {
  return given === undefined ? {} : { authorization: authorization(given.type, login) };
}

/** The answer is the user's own document, and no schema looks at its values. */
const DOCUMENT_WEIGHT = 12 << 20;

function found({ headers, body }: Answered, { header, jsonPath: path = '$' }: z.output<typeof Place>): string | null {
  if (header !== undefined) return String(headers[header.toLowerCase()] ?? '') || null;
  const value = atPath(jsonOf(z.unknown(), body, DOCUMENT_WEIGHT), path);
  return typeof value === 'string' ? value : null;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
