/** Reads config from any web server. The file is copied as it is. */

import stripJsonComments from 'strip-json-comments';
import { z } from 'zod';
import type { ResponseField, SERVERS } from '../../crds/external/servers.ts';
import { atPath, parseJson, withJsonMistake } from '../../lib/text/json.ts';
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
    if (spec.file.endsWith('.json') && parseJson(toPlainJson(body)) === undefined) {
      const message = `the server returned invalid JSON for ${spec.file}`;
      return refused('Unreadable', withJsonMistake(message, stripJsonComments(body)));
    }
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
  const value = atPath(parseAnswer(z.unknown(), toPlainJson(body), MAX_PARSED_BYTES), path);
  return typeof value === 'string' ? value : null;
}

/**
 * Removes a BOM, comments and trailing commas, which many apps accept, as .NET does in
 * appsettings.json. The copy keeps them.
 */
function toPlainJson(body: string): string {
  return stripJsonComments(body.trim(), { trailingCommas: true });
}
