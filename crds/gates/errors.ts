import { z } from 'zod';
import { port } from '../http.ts';
import { expression } from '../re2.ts';
import { matches, ruled } from '../rule.ts';
import { oneOf } from './gate-kind.ts';

const SERIES = /^[A-Za-z_:][A-Za-z0-9_:]*(\{\w+="[^"]*"(, ?\w+="[^"]*")*\})?$/;

function series(field: string) {
  return ruled(
    z.string().max(200),
    matches(
      SERIES,
      `${field} must be a counter's name, such as orders_total or orders_total{result="failed"}`,
    ),
  );
}

const Counter = z.object({
  errors: series('errors').describe(
    'The counter of errors, such as orders_total{result="failed"}. Its series are added up.',
  ),
  requests: series('requests')
    .optional()
    .describe('The counter of all requests. Without it, errors per second are compared.'),
  port: port()
    .optional()
    .describe(
      'The port of the metrics page. Without it: the annotation prometheus.io/port, or the port named metrics.',
    ),
  path: ruled(
    z.string().max(256),
    matches(/^\/[!-~]*$/, 'path must begin with /, such as /metrics'),
  )
    .optional()
    .describe(
      'The path of the metrics page. Without it: the annotation prometheus.io/path, or /metrics.',
    ),
});

export type ErrorsSpec = z.output<typeof ErrorsGate>;
const ErrorsGate = z.object({
  mode: z
    .enum(['Enforce', 'Report', 'Disabled'])
    .default('Enforce')
    .describe(
      'Report: the result is shown, and stops no rollout. Disabled: no log and no metrics page is read.',
    ),
  counter: Counter.optional().describe(
    "The app's own counters, in place of the usual counters and log formats.",
  ),
  pattern: expression('pattern')
    .optional()
    .describe(
      'A log line that matches this RE2 expression is an error. It replaces the usual counters and log formats.',
    ),
});

export const errors = {
  ...oneOf(ErrorsGate, {
    describe:
      'Compares the errors, latency and work of pods on the candidate with stable or with before, from their counters and logs. It is on without this field.',
    docs: 'on by default. It [compares the errors](../concepts/errors.md) of pods with the edit and pods without it, from their own counters and logs.',
  }),
  byDefault: ErrorsGate.parse({}),
  /** A gate that the user wrote may have the name `errors`. No such gate has a dot in its name. */
  entries: (spec: ErrorsSpec, otherNames: readonly string[]) =>
    spec.mode === 'Disabled'
      ? []
      : [{ ...spec, name: otherNames.includes('errors') ? 'gates.errors' : 'errors' }],
};
