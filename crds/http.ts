/** Schemas for the fields of an HTTP request, which handles, gates and ExternalConfigs share. */

import { z } from 'zod';
import { type AccessSpec, FIXED_LOGINS, LOGINS, SCHEMES } from './access.ts';
import { nonEmptyText, positiveInt, textField } from './basic-fields.ts';
import { dataKey, objectRef } from './names.ts';
import { expression } from './re2.ts';
import { eitherOr, mapOf, matches, type Rule, ruled, setOf } from './rule.ts';

/** The subset of JSONPath that the sidecar and the operator support: `$.a.b[0]['c d']`. */
const JSON_PATH = /^\$(\.[A-Za-z_][-A-Za-z0-9_]*|\[[0-9]{1,9}\]|\['[^']+'\])*$/;

export const jsonPath = ruled(
  textField(256),
  matches(JSON_PATH, "jsonPath must be a path such as $.config.version or $.items[0]['a name']"),
);

const ADDRESS = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/]*)?$/;
const ADDRESS_WITH_QUERY =
  /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/+,:=@]*)?(\?[-A-Za-z0-9._~%/+,:=@&]*)?$/;

/** The URL of a server. Set `allowsQuery` if the URL is used as it is, with no path appended. */
export function address(example: string, allowsQuery = false) {
  const message = `address must be an HTTP or HTTPS URL with no credentials${allowsQuery ? '' : ', query'} or fragment, such as ${example}`;
  return ruled(
    textField(1024),
    matches(allowsQuery ? ADDRESS_WITH_QUERY : ADDRESS, message),
  ).describe(`The address of the server, such as ${example}.`);
}

export function port() {
  return positiveInt().max(65_535).describe('The port that the app listens on at localhost.');
}

export function httpPath(example: string) {
  const path = ruled(
    textField(1024),
    matches(/^\/[\x21-\x7e]*$/, 'path must start with / and contain no spaces, such as ' + example),
  );
  return path.describe(`The request path, including any query string, such as ${example}.`);
}

function caKeyRef(kind: string) {
  return objectRef(kind).extend({
    key: dataKey('key').default('ca.crt').describe('The key to select.'),
  });
}

/**
 * The schema of a reference to a CA. `namespaceOwner` names the owner of the namespace in
 * descriptions, such as "the policy's".
 */
export function caIn(namespaceOwner: string) {
  return ruled(
    z.object({
      configMap: caKeyRef('ConfigMap')
        .optional()
        .describe(`A ConfigMap in ${namespaceOwner} namespace.`),
      secret: caKeyRef('Secret').optional().describe(`A Secret in ${namespaceOwner} namespace.`),
    }),
    eitherOr('ca', 'configMap', 'secret'),
  );
}

/** A login that is one fixed header. */
export function fixedAuthIn(namespaceOwner: string) {
  return z.object({
    type: z
      .enum(FIXED_LOGINS)
      .describe(
        'The authentication scheme. Basic sends a username and password, and Bearer sends a token.',
      ),
    secret: objectRef('Secret').describe(
      `A Secret in ${namespaceOwner} namespace. It must contain the keys username and password for Basic, or token for Bearer.`,
    ),
  });
}

const EndpointParam = z.object({
  name: nonEmptyText(64).describe("The parameter's name."),
  value: textField(512).describe("The parameter's value. Do not use this for secrets."),
});

/** The login of a handle, a gate or an ExternalConfig. */
export function authIn(namespaceOwner: string) {
  const oauth2 = z.object({
    scopes: setOf(z.array(nonEmptyText(256)).max(16))
      .optional()
      .describe('The scopes to request.'),
    endpointParams: mapOf('name', z.array(EndpointParam).max(8))
      .optional()
      .describe('Additional parameters of the token request, such as audience.'),
    ca: caIn(namespaceOwner)
      .optional()
      .describe(
        'PEM-encoded CA certificates for the token server. Defaults to the publicly trusted CAs.',
      ),
  });
  const fields = z.object({
    type: z
      .enum(LOGINS)
      .describe(
        'The type of login. Basic sends a username and password, and Bearer sends a token. OAuth2 gets a token with client credentials. Certificate presents a TLS client certificate.',
      ),
    secret: objectRef('Secret').describe(
      `A Secret in ${namespaceOwner} namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.`,
    ),
    oauth2: oauth2.optional().describe('Options for the type OAuth2.'),
  });
  return ruled(fields, {
    cel: "!has(self.oauth2) || self.type == 'OAuth2'",
    message: 'auth.oauth2 can only be set when auth.type is OAuth2',
    holds: (auth) => auth.oauth2 === undefined || auth.type === 'OAuth2',
  });
}

const Expect = z.object({
  status: setOf(z.array(z.int().min(200).max(599)).min(1).max(16))
    .optional()
    .describe(
      'The status codes that indicate success, such as [200, 204]. Defaults to any 2xx status.',
    ),
  jsonPath: jsonPath
    .optional()
    .describe(
      'The path to the value in a JSON response, such as $.status. Defaults to the whole body, with surrounding whitespace removed.',
    ),
  matches: expression('matches')
    .optional()
    .describe(
      'An RE2 regular expression that the value must match, such as ^(ok|warm)$. It is not anchored by default.',
    ),
});

/** The fields that `handle.http`, `verify.http` and `gates.http` share. */
export const access = {
  scheme: z
    .enum(SCHEMES)
    .default('HTTP')
    .describe(
      'The scheme to connect with. With HTTPS, the certificate is only verified if ca is set.',
    ),
  ca: caIn("the policy's")
    .optional()
    .describe(
      "PEM-encoded CA certificates for verifying the app's certificate. The hostname is not verified, because the app is reached by IP address.",
    ),
  auth: authIn("the policy's")
    .optional()
    .describe(
      'The credentials to send. Only the sidecar has access to them. If set, messages include the response status but not the body.',
    ),
  expect: Expect.optional().describe(
    'The criteria for a successful response. Defaults to any 2xx status.',
  ),
};

export const caNeedsHttps: Rule<{ readonly scheme: string; readonly ca?: unknown }> = {
  cel: "!has(self.ca) || self.scheme == 'HTTPS'",
  message: 'ca can only be set when scheme is HTTPS',
  holds: ({ scheme, ca }) => ca === undefined || scheme === 'HTTPS',
};

export const certificateNeedsHttps: Rule<Pick<AccessSpec, 'scheme' | 'auth'>> = {
  cel: "!has(self.auth) || self.auth.type != 'Certificate' || self.scheme == 'HTTPS'",
  message: 'auth.type can only be Certificate when scheme is HTTPS',
  holds: ({ scheme, auth }) => auth?.type !== 'Certificate' || scheme === 'HTTPS',
};
