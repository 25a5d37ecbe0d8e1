/**
 * Fake gates for the sidecar simulation. A measurement stays pending until the story, which is the
 * script of one run, gives it a result with a line such as `measure leader health fails`.
 */

import type { GatesSpec } from '../../../crds/gates/gates.ts';
import type { ErrorsEntry } from '../../../lib/gates/errors/errors-gate.ts';
import type { Gate as MeasuredGate, Outcome } from '../../../lib/gates/gate.ts';
import { mapGates } from '../../../lib/gates/table.ts';
import type { Measure } from '../../../lib/model/situation.ts';
import { type Gates, keepMeasuring } from '../../../operator/gates/measuring.ts';
import { readAccessLogs } from './access-logs.ts';
import type { Operator } from './operator.ts';
import { logOf } from './operator-context.ts';
import type { Context } from './world.ts';

/** A pending measurement. A `measure` line of the story ends it, and chooses its result. */
export type PendingMeasurement = {
  readonly gate: string;
  readonly kind: 'metrics' | 'http' | 'job';
  readonly measure: Measure;
  readonly end: (found: Outcome) => void;
};

const EVERY_MS = 5_000;
/** Longer than some bakes, as the warm-up of the real gate is. */
const COMPARE_MS = 18_000;

/** The operator's real measuring loop, with fake gates whose results come from the story. */
export function gatesOf(context: Context, self: () => Operator): Gates {
  const measuring = keepMeasuring({
    gatesOf: (spec) => fakeGates(context, spec, self),
    onNews: () => {
      self().needsReconcile = true;
    },
    clock: { now: context.wall, after: context.time.after, every: context.time.after },
    log: logOf(context, self),
  });
  return {
    ...measuring,
    keepBaseline: async () => undefined,
    warnOfServers: () => [],
    findLogLine: () => 'Missing',
  };
}

/**
 * Uses the operator's own table, because the planner also waits for gates that are on by default.
 */
function fakeGates(
  context: Context,
  spec: GatesSpec,
  self: () => Operator,
): readonly MeasuredGate[] {
  return mapGates(spec, (runner, entry, kind) => {
    const { name } = runner.plan(entry);
    if (kind === 'refusal') throw new Error('the simulated apps have no logs');
    if (kind === 'exec') throw new Error('the simulated apps run no commands as gates');
    if (kind !== 'errors') return scriptedGate(name, kind, { entry }, self);
    return context.hasTraffic
      ? readAccessLogs(context, self, entry as ErrorsEntry)
      : quietErrorsGate(name);
  });
}

/** These apps serve no requests, so their error rates are always alike. */
function quietErrorsGate(name: string): MeasuredGate {
  return {
    name,
    spec: {},
    firstMs: COMPARE_MS,
    everyMs: COMPARE_MS,
    measure: async () => ({ kind: 'compared', state: 'alike', message: 'no errors' }),
  };
}

function scriptedGate(
  name: string,
  kind: PendingMeasurement['kind'],
  spec: object,
  self: () => Operator,
): MeasuredGate {
  return {
    name,
    spec,
    firstMs: 0,
    everyMs: EVERY_MS,
    measure: ({ measure }, signal) =>
      new Promise((resolve) => {
        const { pendingMeasurements } = self();
        const pending: PendingMeasurement = {
          gate: name,
          kind,
          measure,
          end: (found) => {
            forget();
            resolve(found);
          },
        };
        const forget = () =>
          pendingMeasurements.splice(
            0,
            pendingMeasurements.length,
            ...pendingMeasurements.filter((other) => other !== pending),
          );
        pendingMeasurements.push(pending);
        signal.addEventListener('abort', forget);
      }),
  };
}

/**
 * The result that a story gives to a measurement:
 * - `holds`, `fails`: the gate's check passes, or fails.
 * - `nothing`: there is no data yet.
 * - `unknown`, `mistake`: measuring failed, because of an outage or of a mistake in the policy.
 * - `runs`: a job is still running. Other gates pass.
 */
export type Finding = (typeof FINDINGS)[number];
export const FINDINGS = ['holds', 'fails', 'nothing', 'unknown', 'mistake', 'runs'] as const;

export function end({ kind, measure, end: finish }: PendingMeasurement, finding: Finding): void {
  if (finding === 'unknown' || finding === 'mistake')
    return finish({ kind: 'unknown', message: 'nobody answers', mistake: finding === 'mistake' });
  switch (kind) {
    case 'metrics':
      return finish({
        kind: 'values',
        values: finding === 'nothing' ? [] : [finding === 'fails' ? 2 : 0],
      });
    case 'http':
      return finish({
        kind: 'answers',
        asked: finding === 'nothing' ? [] : measure.canary,
        wrong:
          finding === 'fails'
            ? measure.canary.map((pod) => ({ pod, message: `${pod} says no` }))
            : [],
      });
    case 'job':
      return finish({
        kind: 'job',
        state: finding === 'fails' ? 'failed' : finding === 'holds' ? 'succeeded' : 'running',
        words: 'so it says',
      });
  }
}
