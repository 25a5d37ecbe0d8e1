/** The schema of `spec.gates.errors`, which compares the errors of updated and stable pods. */

import { z } from 'zod';
import { textField } from '../basic-fields.ts';
import { port } from '../http.ts';
import { expression } from '../re2.ts';
import { matches, ruled } from '../rule.ts';
import { oneOf } from './gate-kind.ts';

const SERIES = /^[A-Za-z_:][A-Za-z0-9_:]*(\{\w+="[^"]*"(, ?\w+="[^"]*")*\})?$/;

function series(field: string) {
  return ruled(
    textField(200),
    matches(
      SERIES,
      `${field} must be a counter name, such as orders_total or orders_total{result="failed"}`,
    ),
  );
}

const Counter = z.object({
  errors: series('errors').describe(
    'The counter of errors, such as orders_total{result="failed"}. Its series are summed.',
  ),
  requests: series('requests')
    .optional()
    .describe('The counter of all requests. If omitted, errors per second are compared.'),
  port: port()
    .optional()
    .describe(
      'The metrics port. Defaults to the prometheus.io/port annotation, or the port named metrics.',
    ),
  path: ruled(textField(256), matches(/^\/[!-~]*$/, 'path must begin with /, such as /metrics'))
    .optional()
    .describe('The metrics path. Defaults to the prometheus.io/path annotation, or /metrics.'),
});

export type ErrorsSpec = z.output<typeof ErrorsGate>;
const ErrorsGate = z.object({
  mode: z
    .enum(['Enforce', 'Observe', 'Disabled'])
    .default('Enforce')
    .describe(
      'Enforce stops a rollout that fails the gate. Observe only shows the result. Disabled does not read any logs or metrics.',
    ),
  tryPorts: z
    .boolean()
    .optional()
    .describe(
      'Unless this is false, the gate looks for a metrics page on the HTTP ports of a pod that names none.',
    ),
  rejectedReloads: z
    .enum(['Detect', 'Ignore'])
    .optional()
    .describe(
      'Detect fails the gate if an app logs a new error about its config right after its files are swapped. Defaults to Detect.',
    ),
  counter: Counter.optional().describe(
    'Custom counters to use instead of the well-known counters and log formats.',
  ),
  pattern: expression('pattern')
    .optional()
    .describe(
      'An RE2 regular expression that matches error lines in the log. Used instead of the well-known counters and log formats.',
    ),
});

/**
 * This gate is named `errors`, unless one of the user's gates has that name. The fallback
 * `gates.errors` cannot collide, because users' gate names cannot contain a dot.
 */
const [USUAL_NAME, FALLBACK_NAME] = ['errors', 'gates.errors'];
export const ERRORS_GATE_NAMES: readonly string[] = [USUAL_NAME, FALLBACK_NAME];

export const errors = {
  ...oneOf(ErrorsGate, {
    describe:
      'Compares the errors, latency and throughput of updated pods with stable pods, or with the period before the edit, using counters and logs. Enabled by default.',
    docs: 'enabled by default. It [compares the errors](gates.md#the-gate-errors) of updated and stable pods, using their own counters and logs.',
  }),
  byDefault: ErrorsGate.parse({}),
  entries: (spec: ErrorsSpec, otherNames: readonly string[]) =>
    spec.mode === 'Disabled'
      ? []
      : [{ ...spec, name: otherNames.includes(USUAL_NAME) ? FALLBACK_NAME : USUAL_NAME }],
};
