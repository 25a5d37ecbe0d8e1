/** The schema of `spec.gates.metrics`: checks of a rollout that query Prometheus or a JSON URL. */

import { z } from 'zod';
import { nonEmptyText, positiveInt, textField } from '../basic-fields.ts';
import { decimalField } from '../decimal.ts';
import { durationField } from '../duration.ts';
import { address, authIn, jsonPath } from '../http.ts';
import { passwordRef, secretKeyRef } from '../names.ts';
import { eitherOr, mapOf, matches, type Rule, ruled } from '../rule.ts';
import { gateName, severalOf } from './gate-kind.ts';

const JSON_URL = /^https?:\/\/[-A-Za-z0-9._:[\]]+\/[!-~]*$/;

const SecretKeyRef = z.object({
  secret: secretKeyRef.describe("A Secret in the policy's own namespace."),
});

const Header = ruled(
  z.object({
    name: ruled(
      textField(64),
      matches(/^[-A-Za-z0-9]+$/, 'name must be a valid header name, such as X-Scope-OrgID'),
    ).describe("The header's name."),
    value: ruled(
      textField(1024),
      matches(/^[ -~]+$/, 'value must be a single line of printable ASCII'),
    )
      .optional()
      .describe('A literal value. Do not use this for secrets.'),
    secret: SecretKeyRef.shape.secret
      .optional()
      .describe(
        'The Secret that contains the value. It requires the same annotation as the token Secret.',
      ),
  }),
  eitherOr('a header', 'value', 'secret'),
);

export type ServerAccess = z.output<typeof ServerAccess>;
const ServerAccess = z.object({
  token: SecretKeyRef.optional().describe(
    "The bearer token to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as http://prometheus.monitoring:9090.",
  ),
  basicAuth: passwordRef
    .optional()
    .describe(
      'Basic authentication credentials, as an alternative to token. The Secret requires the same annotation.',
    ),
  auth: authIn("the policy's")
    .optional()
    .describe(
      "A login, such as OAuth2 or a client certificate. Its header replaces that of token or basicAuth. The Secret requires the same annotation. For OAuth2, add the token server's origin after a comma.",
    ),
  headers: mapOf('name', z.array(Header).max(4))
    .optional()
    .describe('Additional request headers, such as a tenant ID.'),
  ca: SecretKeyRef.optional().describe(
    'PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.',
  ),
});

const promQl = () => nonEmptyText(4096);

const Prometheus = z.object({
  address: address('http://prometheus.monitoring:9090').describe(
    'The address of Prometheus or a compatible server, without /api/v1/query, such as http://prometheus.monitoring:9090.',
  ),
  query: promQl()
    .optional()
    .describe(
      'A PromQL query whose results must be between min and max. {{canary}} and {{control}} expand to regular expressions that match the names of updated and stable pods, as in max(queue_length{pod=~"{{canary}}"}).',
    ),
  errors: promQl()
    .optional()
    .describe(
      'An error counter to use instead of query, without rate(), such as sum(errors_total{pod=~"{{pods}}"}). It is queried for both updated and stable pods, and compared as in gates.errors.',
    ),
  requests: promQl()
    .optional()
    .describe(
      'The counter of all requests, for use with errors. If omitted, errors per pod are compared.',
    ),
  ...ServerAccess.shape,
});

const prometheusRules: readonly Rule<z.output<typeof Prometheus>>[] = [
  {
    cel: 'has(self.query) != has(self.errors) && (has(self.errors) || !has(self.requests))',
    message:
      'prometheus must specify exactly one of query or errors, and requests can only be used with errors',
    holds: ({ query, errors, requests }) =>
      errors === undefined ? query !== undefined && requests === undefined : query === undefined,
  },
  {
    cel: "(!has(self.errors) || self.errors.contains('{{pods}}')) && (!has(self.requests) || self.requests.contains('{{pods}}'))",
    message: 'the errors and requests queries must contain a pod selector, such as pod=~"{{pods}}"',
    holds: ({ errors, requests }) =>
      [errors, requests].every((it) => it?.includes('{{pods}}') ?? true),
  },
];

const Json = z.object({
  url: ruled(
    textField(4096),
    matches(
      JSON_URL,
      'url must be an HTTP or HTTPS URL with a path, and must not contain credentials or spaces',
    ),
  ).describe(
    'The URL to send a GET request to. {{canary}} and {{control}} expand to comma-separated pod names. {{from}} and {{to}} expand to the start of the bake and the current time in Unix seconds, and {{fromTime}} and {{toTime}} to the same times in RFC 3339 format.',
  ),
  jsonPath: jsonPath.describe(
    'The path to the number in the response, such as $.values[0]. For a list, the last entry is used.',
  ),
  ...ServerAccess.shape,
});

export type MetricsSpec = z.output<typeof MetricsGate>;
const MetricsGate = z.object({
  name: gateName(),
  prometheus: ruled(Prometheus, ...prometheusRules)
    .optional()
    .describe('The Prometheus query to run.'),
  json: Json.optional().describe('A URL that returns JSON, as an alternative to prometheus.'),
  min: decimalField('min', { signed: true })
    .optional()
    .describe(
      'The minimum allowed for each value in the result. A number in quotes, such as "0.01".',
    ),
  max: decimalField('max', { signed: true })
    .optional()
    .describe(
      'The maximum allowed for each value in the result. A number in quotes, such as "0.01".',
    ),
  interval: durationField('interval', { from: '1s', upTo: '10m' })
    .default('15s')
    .describe('How often to run the query. A duration from 1s to 10m.'),
  failures: positiveInt()
    .max(10)
    .default(1)
    .describe('The number of consecutive out-of-range results after which the rollout fails.'),
  noData: z
    .enum(['Pause', 'Fail', 'Pass'])
    .default('Pause')
    .describe('How to handle an empty result. With Pause, the wave waits and reports the reason.'),
  mode: z
    .enum(['Enforce', 'Observe'])
    .default('Enforce')
    .describe('Enforce stops a rollout that fails the gate. Observe only shows the result.'),
});

const hasOneServer = eitherOr('a metrics gate', 'prometheus', 'json');
const hasMinOrMax: Rule<MetricsSpec> = {
  cel: '(has(self.min) || has(self.max)) != (has(self.prometheus) && has(self.prometheus.errors))',
  message:
    'a metrics gate requires min or max, unless it uses prometheus.errors, which allows neither',
  holds: ({ min, max, prometheus }) =>
    (min !== undefined || max !== undefined) !== (prometheus?.errors !== undefined),
};
const minIsAtMostMax: Rule<MetricsSpec> = {
  cel: '!has(self.min) || !has(self.max) || double(self.min) <= double(self.max)',
  message: 'min must be less than or equal to max',
  holds: ({ min, max }) => min === undefined || max === undefined || Number(min) <= Number(max),
};

export const metrics = severalOf(ruled(MetricsGate, hasOneServer, hasMinOrMax, minIsAtMostMax), {
  maxGates: 8,
  describe:
    'Queries to run against Prometheus, or any URL that returns JSON, while a wave is baking.',
  docs: 'queries Prometheus or [any URL that returns JSON](gates.md#a-gate-for-any-json-url). With `{{canary}}` and `{{control}}`, it compares updated and stable pods, so a problem that affects all pods does not fail the edit. Try a new query with [`mode: Observe`](../reference/reloadpolicy.md#spec.gates.metrics.mode) first. [`noData`](../reference/reloadpolicy.md#spec.gates.metrics.noData) controls what happens if the query returns no data.',
});
