import { z } from 'zod';
import type { ResponseField, SERVERS } from '../../crds/external/servers.ts';
import { loginKeys } from '../../crds/access.ts';
import { authorization } from '../../lib/http/auth-headers.ts';
import type { auth } from '../../crds/external/fields.ts';
import { type Answered, preset, refused, parseAnswer } from './preset.ts';
import { atPath, parseJson } from '../../lib/text/json.ts';

/** Reads one file from a web server. `since` is the ETag of the last answer. */
export const http = preset<typeof SERVERS.http.schema>({
  open: (spec) => ({
    address: new URL(spec.address).origin,
    ca: spec.ca,
    login: authKeys(spec.auth),
    request: (since, login) => {
      const { pathname, search } = new URL(spec.address);
      return {
        path: `${pathname}${search}`,
        headers: { ...authHeaders(spec.auth, login), ...(since !== null && { 'if-none-match': since }) },
      };
    },
    read: (answer) => {
      const { headers, body } = answer;
      if (body.trim() === '') return refused('Empty', 'the server answered an empty file');
      // A proxy often answers 200 with a login page or an error page.
      if (/^text\/html\b/i.test(headers['content-type'] ?? '') && !/\.html?$/.test(spec.file))
        return refused('Unreadable', `the server answered a web page, and ${spec.file} is none`);
      if (spec.file.endsWith('.json') && parseJson(body) === undefined)
        return refused('Unreadable', `the server answered what is no JSON, and ${spec.file} is JSON`);
      const { etag = null } = headers;
      const versionFields =
        spec.version === undefined
          ? ({ version: etag?.replace(/^W\//, '').replaceAll('"', '') ?? null, isEtag: true } as const)
          : { version: findValue(answer, spec.version) };
      const changedBy = spec.changedBy === undefined ? null : findValue(answer, spec.changedBy);
      return { kind: 'content', content: { data: { [spec.file]: body }, ...versionFields, changedBy }, since: etag };
    },
  }),
});

type Auth = z.output<ReturnType<typeof auth>>;

/** Lists the Secret's keys that a login needs. */
export function authKeys(authSpec: Auth) {
  if (authSpec === undefined) return [];
  const { name } = authSpec.secret;
  return loginKeys({ type: authSpec.type, secret: name }).map(({ key }) => ({ secret: { name, key } }));
}

export function authHeaders(authSpec: Auth, login: readonly string[]): Readonly<Record<string, string>> {
  return authSpec === undefined ? {} : { authorization: authorization(authSpec.type, login) };
}

/** The memory limit for the parsed JSON. It is higher than the default, because no schema checks the values of the user's own document. */
const MAX_PARSED_BYTES = 12 << 20;

function findValue({ headers, body }: Answered, { header, jsonPath: path = '$' }: z.output<typeof ResponseField>): string | null {
  if (header !== undefined) return String(headers[header.toLowerCase()] ?? '') || null;
  const value = atPath(parseAnswer(z.unknown(), body, MAX_PARSED_BYTES), path);
  return typeof value === 'string' ? value : null;
}

const ModelVersion = z.object({
  model_version: z.object({ name: z.string(), version: z.string(), source: z.string().optional(), user_id: z.string().optional() }),
});

/** Asks MLflow's model registry which version an alias points at. The result is the file that `handle.model` of a ReloadPolicy reads. */
export const mlflow = preset<typeof SERVERS.mlflow.schema>({
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: authKeys(spec.auth),
    request: (_since, login) => ({
      path: `/api/2.0/mlflow/registered-models/alias?${new URLSearchParams({ name: spec.model, alias: spec.alias }).toString()}`,
      headers: authHeaders(spec.auth, login),
    }),
    read: ({ body }) => {
      const answer = parseAnswer(ModelVersion, body);
      if (answer === null) return refused('Unreadable', 'the answer has no model_version: is this MLflow?');
      const { name: model, version, source, user_id: changedBy } = answer.model_version;
      const file = `${JSON.stringify({ name: model, version, ...(source !== undefined && { uri: source }) })}\n`;
      return { kind: 'content', content: { data: { [spec.file]: file }, version, changedBy: changedBy || null }, since: null };
    },
  }),
});
