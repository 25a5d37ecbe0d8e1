/** Schemas for the fields of an HTTP request, which handles, gates and ExternalConfigs share. */

import { z } from 'zod';
import { LOGINS, SCHEMES } from './access.ts';
import { dataKey, objectRef } from './names.ts';
import { expression } from './re2.ts';
import { matches, type Rule, ruled, setOf, exactlyOneOf } from './rule.ts';

/** The subset of JSONPath that the sidecar and the operator support: `$.a.b[0]['c d']`. */
const JSON_PATH = /^\$(\.[A-Za-z_][-A-Za-z0-9_]*|\[[0-9]{1,9}\]|\['[^']+'\])*$/;

export const jsonPath = ruled(
  z.string().max(256),
  matches(JSON_PATH, "jsonPath must be a path such as $.config.version or $.items[0]['a name']"),
);

const ADDRESS = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/]*)?$/;
const ADDRESS_WITH_QUERY =
  /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/+,:=@]*)?(\?[-A-Za-z0-9._~%/+,:=@&]*)?$/;

/** The URL of a server. Set `allowsQuery` if the URL is used as it is, with no path appended. */
export function address(example: string, allowsQuery = false) {
  const message = `address must be an http or https address without user${allowsQuery ? ' and fragment' : ', query and fragment'}, such as ${example}`;
  return ruled(
    z.string().max(1024),
    matches(allowsQuery ? ADDRESS_WITH_QUERY : ADDRESS, message),
  ).describe(`Where the server is, such as ${example}.`);
}

export function port() {
  return z.int().min(1).max(65_535).describe("The app's port, on the pod's own loopback.");
}

export function httpPath(example: string) {
  const path = ruled(
    z.string().max(1024),
    matches(/^\/[\x21-\x7e]*$/, 'path must begin with / and have no spaces, such as ' + example),
  );
  return path.describe(
    `The path of the request, with its query if there is one, such as ${example}.`,
  );
}

function caKeyRef(kind: string) {
  return objectRef(kind).extend({
    key: dataKey('key').default('ca.crt').describe('The key in it.'),
  });
}

/** The schema of a reference to a CA. `namespaceOwner` names the owner of the namespace in descriptions, such as "the policy's". */
export function caIn(namespaceOwner: string) {
  return ruled(
    z.object({
      configMap: caKeyRef('ConfigMap')
        .optional()
        .describe(`A ConfigMap of ${namespaceOwner} namespace.`),
      secret: caKeyRef('Secret').optional().describe(`A Secret of ${namespaceOwner} namespace.`),
    }),
    exactlyOneOf(['configMap', 'secret'], 'ca must be exactly one of configMap, secret'),
  );
}

export function authIn(namespaceOwner: string) {
  return z.object({
    type: z.enum(LOGINS).describe('Basic: a user and a password. Bearer: a token.'),
    secret: objectRef('Secret').describe(
      `A Secret of ${namespaceOwner} namespace: with the keys username and password for Basic, and token for Bearer.`,
    ),
  });
}

const Expect = z.object({
  status: setOf(z.array(z.int().min(200).max(599)).min(1).max(16))
    .optional()
    .describe('The statuses of a good answer, such as [200, 204]. Without it every 2xx.'),
  jsonPath: jsonPath
    .optional()
    .describe(
      'Where in the JSON answer the value is, such as $.status. Without it the whole body is the value, trimmed.',
    ),
  matches: expression('matches')
    .optional()
    .describe('What the value must match, anywhere in it, such as ^(ok|warm)$. RE2.'),
});

/** The fields that `handle.http`, `verify.http` and `gates.http` share. */
export const access = {
  scheme: z
    .enum(SCHEMES)
    .default('HTTP')
    .describe(
      'HTTPS: encrypted. The certificate is checked where ca is set, and else not, as by a kubelet probe.',
    ),
  ca: caIn("the policy's")
    .optional()
    .describe(
      'The CA certificates, in PEM, that sign the certificate of the app. The name in its certificate is not checked: the app is asked by its address.',
    ),
  auth: authIn("the policy's")
    .optional()
    .describe(
      'The login to send. Only the sidecar gets it. With a login, messages show only the status of a response, and not its body.',
    ),
  expect: Expect.optional().describe('What a good answer looks like. Without it any 2xx is one.'),
};

export const caNeedsHttps: Rule<{ readonly scheme: string; readonly ca?: unknown }> = {
  cel: "!has(self.ca) || self.scheme == 'HTTPS'",
  message: 'ca goes with scheme: HTTPS only',
  holds: ({ scheme, ca }) => ca === undefined || scheme === 'HTTPS',
};
