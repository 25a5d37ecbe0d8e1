import { z } from 'zod';
import { durationField } from '../duration.ts';
import { address, jsonPath } from '../http.ts';
import { objectRef, secretKeyRef } from '../names.ts';
import { exactlyOneOf, mapOf, matches, type Rule, ruled } from '../rule.ts';
import { gateName, severalOf } from './gate-kind.ts';

const JSON_URL = /^https?:\/\/[-A-Za-z0-9._:[\]]+\/[!-~]*$/;

const SecretKeyRef = z.object({
  secret: secretKeyRef.describe("A Secret of the policy's own namespace."),
});

const Header = ruled(
  z.object({
    name: ruled(
      z.string().max(64),
      matches(/^[-A-Za-z0-9]+$/, 'name must be the name of a header, such as X-Scope-OrgID'),
    ).describe("The header's name."),
    value: ruled(z.string().max(1024), matches(/^[ -~]+$/, 'value must be one line of ASCII'))
      .optional()
      .describe('A value that is no secret.'),
    secret: SecretKeyRef.shape.secret
      .optional()
      .describe('The Secret that has the value. It needs the same annotation as for token.'),
  }),
  exactlyOneOf(['value', 'secret'], 'a header must have exactly one of value, secret'),
);

export type ServerAccess = z.output<typeof ServerAccess>;
const ServerAccess = z.object({
  token: SecretKeyRef.optional().describe(
    "The bearer token to ask with. The Secret has to say so itself: its annotation fleetreload.dev/prometheus is the server's origin, such as http://prometheus.monitoring:9090.",
  ),
  basicAuth: z
    .object({ secret: objectRef('Secret').describe('It has the keys username and password.') })
    .optional()
    .describe('A basic login, in place of token. Its Secret needs the same annotation.'),
  headers: mapOf('name', z.array(Header).max(4))
    .optional()
    .describe("More headers, such as a tenant's id."),
  ca: SecretKeyRef.optional().describe(
    'The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.',
  ),
});

const promQl = () => z.string().min(1).max(4096);

const Prometheus = z.object({
  address: address('http://prometheus.monitoring:9090').describe(
    'The address of Prometheus or a compatible server, without /api/v1/query, such as http://prometheus.monitoring:9090.',
  ),
  query: promQl()
    .optional()
    .describe(
      'PromQL, whose values must be within min and max. {{canary}} and {{control}} become expressions for the names of the pods on the candidate and on stable: max(queue_length{pod=~"{{canary}}"}).',
    ),
  errors: promQl()
    .optional()
    .describe(
      'In place of query: a counter of errors, without rate(), such as sum(errors_total{pod=~"{{pods}}"}). It is asked for the canary and for stable, and compared as in gates.errors.',
    ),
  requests: promQl()
    .optional()
    .describe('With errors: the counter of all requests. Without it, errors per pod are compared.'),
  ...ServerAccess.shape,
});

const prometheusRules: readonly Rule<z.output<typeof Prometheus>>[] = [
  {
    cel: 'has(self.query) != has(self.errors) && (has(self.errors) || !has(self.requests))',
    message: 'prometheus needs either query, or errors with or without requests',
    holds: ({ query, errors, requests }) =>
      errors === undefined ? query !== undefined && requests === undefined : query === undefined,
  },
  {
    cel: "(!has(self.errors) || self.errors.contains('{{pods}}')) && (!has(self.requests) || self.requests.contains('{{pods}}'))",
    message: 'prometheus: errors and requests must select their pods, such as pod=~"{{pods}}"',
    holds: ({ errors, requests }) =>
      [errors, requests].every((it) => it?.includes('{{pods}}') ?? true),
  },
];

const Json = z.object({
  url: ruled(
    z.string().max(4096),
    matches(JSON_URL, 'url must be an http or https address with a path, without user and spaces'),
  ).describe(
    "The address for a GET. {{canary}} and {{control}} become the pods' names, with commas. {{from}} and {{to}} become the start of the bake and now, in seconds since 1970; {{fromTime}} and {{toTime}} in RFC 3339.",
  ),
  jsonPath: jsonPath.describe(
    'Where in the answer the number is, such as $.values[0]. Of a list, the last entry counts.',
  ),
  ...ServerAccess.shape,
});

export type MetricsSpec = z.output<typeof MetricsGate>;
const MetricsGate = z.object({
  name: gateName(),
  prometheus: ruled(Prometheus, ...prometheusRules)
    .optional()
    .describe('What to ask Prometheus.'),
  json: Json.optional().describe('In place of prometheus: any URL that answers JSON.'),
  min: z.number().optional().describe('Every value of the answer must be at least this.'),
  max: z.number().optional().describe('Every value of the answer must be at most this.'),
  interval: durationField('interval', { from: '1s', upTo: '10m' })
    .default('15s')
    .describe('How often it is asked. A duration from 1s to 10m.'),
  failures: z
    .int()
    .min(1)
    .max(10)
    .default(1)
    .describe('After this number of answers in a row out of bounds, the rollout fails.'),
  noData: z
    .enum(['Pause', 'Fail', 'Pass'])
    .default('Pause')
    .describe('What an answer without values means. Pause: the wave waits, and says so.'),
  dryRun: z
    .boolean()
    .default(false)
    .describe('To try a gate: its result is shown, and the rollout does not wait for it.'),
});

const hasOneServer = exactlyOneOf(
  ['prometheus', 'json'],
  'metrics: an entry needs exactly one of prometheus, json',
);
const hasMinOrMax: Rule<MetricsSpec> = {
  cel: '(has(self.min) || has(self.max)) != (has(self.prometheus) && has(self.prometheus.errors))',
  message: 'metrics: an entry needs min, max or both, but none with prometheus.errors',
  holds: ({ min, max, prometheus }) =>
    (min !== undefined || max !== undefined) !== (prometheus?.errors !== undefined),
};
const minIsAtMostMax: Rule<MetricsSpec> = {
  cel: '!has(self.min) || !has(self.max) || self.min <= self.max',
  message: 'metrics: min must not be more than max',
  holds: ({ min, max }) => min === undefined || max === undefined || min <= max,
};

export const metrics = severalOf(ruled(MetricsGate, hasOneServer, hasMinOrMax, minIsAtMostMax), {
  maxGates: 8,
  describe: 'Asked of Prometheus, or of any URL that answers JSON, while the wave bakes.',
  docs: 'a query to your Prometheus, or to [any URL that answers JSON](rollouts.md#a-gate-for-any-json-url). With `{{canary}}` and `{{control}}` it compares pods with the edit and pods without it, so trouble that all pods have does not fail the edit. Try a new query with [`dryRun`](../reference/reloadpolicy.md#spec.gates.metrics.dryRun) first. [`noData`](../reference/reloadpolicy.md#spec.gates.metrics.noData) says what happens if the query has no data.',
});
