import type { GatesSpec } from '../../../crds/gates/gates.ts';
import type { Gate as MeasuredGate, Outcome } from '../../../lib/gates/gate.ts';
import { mapGates } from '../../../lib/gates/table.ts';
import { type Gates, keepMeasuring } from '../../../operator/gates/measuring.ts';
import type { Measure } from '../../../lib/model/situation.ts';
import type { Operator } from './operator.ts';
import { logOf } from './operator-context.ts';
import type { Context } from './world.ts';

/** A measurement under way: the story says what it finds, and when. */
export type Asking = {
  readonly gate: string;
  readonly kind: 'metrics' | 'http' | 'job';
  readonly measure: Measure;
  readonly end: (found: Outcome) => void;
};

const EVERY_MS = 5_000;
/** Longer than some bakes, as the warm-up of the real gate is. */
const COMPARE_MS = 18_000;

/** The real rounds, over measurements that the story ends. */
export function gatesOf(context: Context, self: () => Operator): Gates {
  const measuring = keepMeasuring({
    gatesOf: (spec) => all(spec, self),
    onNews: () => {
      self().isTouched = true;
    },
    clock: { now: context.wall, after: context.time.after, every: context.time.after },
    log: logOf(context, self),
  });
  return { ...measuring, keepBaseline: async () => undefined };
}

/** From the operator's own table: the planner waits for each of its gates, also a default one. */
function all(spec: GatesSpec, self: () => Operator): readonly MeasuredGate[] {
  return mapGates(spec, (runner, entry, kind) => {
    const { name } = runner.plan(entry);
    if (kind === 'refusal') throw new Error('the simulated apps have no logs');
    return kind === 'errors' ? quietErrorsGate(name) : gate(name, kind, { entry }, self);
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

function gate(
  name: string,
  kind: Asking['kind'],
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
        const { asking } = self();
        const it: Asking = {
          gate: name,
          kind,
          measure,
          end: (found) => {
            forget();
            resolve(found);
          },
        };
        const forget = () =>
          asking.splice(0, asking.length, ...asking.filter((other) => other !== it));
        asking.push(it);
        signal.addEventListener('abort', forget);
      }),
  };
}

/** `holds`, `fails`, `nothing`, `unknown`, `mistake`, `runs`: what a measurement of that kind finds. */
export type Finding = (typeof FINDINGS)[number];
export const FINDINGS = ['holds', 'fails', 'nothing', 'unknown', 'mistake', 'runs'] as const;

export function end({ kind, measure, end: tell }: Asking, finding: Finding): void {
  if (finding === 'unknown' || finding === 'mistake')
    return tell({ kind: 'unknown', message: 'nobody answers', mistake: finding === 'mistake' });
  switch (kind) {
    case 'metrics':
      return tell({
        kind: 'values',
        values: finding === 'nothing' ? [] : [finding === 'fails' ? 2 : 0],
      });
    case 'http':
      return tell({
        kind: 'answers',
        asked: finding === 'nothing' ? [] : measure.canary,
        wrong:
          finding === 'fails'
            ? measure.canary.map((pod) => ({ pod, message: `${pod} says no` }))
            : [],
      });
    case 'job':
      return tell({
        kind: 'job',
        state: finding === 'fails' ? 'failed' : finding === 'holds' ? 'succeeded' : 'running',
        words: 'so it says',
      });
  }
}
