import { z } from 'zod';
import { accessToWire, keysOf, METHODS } from '../access.ts';
import { nonEmptyText, textField } from '../basic-fields.ts';
import { access, caNeedsHttps, certificateNeedsHttps, httpPath, port } from '../http.ts';
import { dataKey } from '../names.ts';
import { mapOf, matches, ruled } from '../rule.ts';
import { handleKind } from './handle-kind.ts';

const HEADER_NAME = /^[-A-Za-z0-9!#$%&'*+.^_`|~]+$/;

const header = z.object({
  name: ruled(
    nonEmptyText(128),
    matches(HEADER_NAME, 'name must be a valid header name, such as X-Reload'),
  ).describe("The header's name."),
  value: ruled(
    textField(1024),
    matches(/^[\x20-\x7e]*$/, 'value must be a single line of printable ASCII'),
  ).describe(
    "The header's value. Do not use this for secrets, because it is visible to anyone who can read the policy.",
  ),
});

const fields = z.object({
  port: port(),
  path: httpPath('/-/reload'),
  method: z.enum(METHODS).default('POST').describe('The HTTP method.'),
  headers: mapOf('name', z.array(header).max(16)).optional().describe('The request headers.'),
  body: z
    .object({
      key: dataKey('key').describe(
        "A key in one of the sources, such as kong.json. Its value must be text, and it must be in one of the pod's volumes.",
      ),
    })
    .optional()
    .describe(
      'The file to send as the body, for an admin API that accepts the config directly. Set Content-Type in headers.',
    ),
  ...access,
});

export const http = handleKind({
  schema: ruled(fields, caNeedsHttps, certificateNeedsHttps, {
    cel: "!has(self.body) || self.method != 'GET'",
    message: 'handle.http.body can only be set when method is POST or PUT',
    holds: ({ body, method }) => body === undefined || method !== 'GET',
  }),
  describe:
    'Reloads the app by sending an HTTP request to localhost. An unexpected response counts as a refusal.',
  docs: {
    when: "the app has an endpoint for it: Prometheus, Spring's actuator, your own",
    needs: "the app must listen on the pod's loopback",
  },
  respondsAfterReload: true,
  mounts: (spec) => keysOf(spec),
  toWire: ({ port, path, method, headers = [], body, ...accessFields }) => ({
    port,
    path,
    method,
    headers,
    ...(body !== undefined && { bodyKey: body.key }),
    access: accessToWire(accessFields),
  }),
});
