// The schema of `spec.gates`: the checks that must pass before a rollout reaches more pods.
// Readiness is always checked. The other kinds are "measured": the operator sends a request or runs
// a Job for them.

import { z } from 'zod';
import { fieldsOfKinds, type Rule, ruled } from '../rule.ts';
import { errors } from './errors.ts';
import { exec } from './exec.ts';
import type { GateKind } from './gate-kind.ts';
import { http } from './http.ts';
import { job } from './job.ts';
import { metrics } from './metrics.ts';
import { refusal } from './refusal.ts';

/** The kinds of gates that are measured. CONTRIBUTING.md shows how to add one. */
export const GATES = {
  http,
  exec,
  metrics,
  job,
  errors,
  refusal,
} as const;

const Readiness = z.object({
  restarts: z
    .int()
    .min(0)
    .max(100)
    .default(0)
    .describe(
      "The total number of times that a pod's app containers can restart between applying the revision and the end of the bake.",
    ),
});

type Kinds = typeof GATES;
export type GateName = keyof Kinds;

const kinds = Object.entries(GATES) as readonly (readonly [
  name: GateName,
  kind: Kinds[GateName],
])[];
const GateFields = z.object({
  readiness: Readiness.prefault({}).describe(
    'Requires every updated pod to stay Ready during the bake. Always enabled.',
  ),
  ...fieldsOfKinds(GATES),
});

type Named = readonly { readonly name: string }[];
const namedKinds = kinds.flatMap(([name, { isNamed }]) => (isNamed ? [name] : []));
const namedKindPairs = namedKinds.flatMap((a, i) =>
  namedKinds.slice(i + 1).map((b) => [a, b] as const),
);

/** A gate's name must be unique across kinds. Within one kind, the list's own key ensures that. */
const uniqueNameRules = namedKindPairs.map(
  ([a, b]): Rule<z.output<typeof GateFields>> => ({
    cel: `!has(self.${a}) || !has(self.${b}) || self.${a}.all(h, !self.${b}.exists(m, m.name == h.name))`,
    message: `gate names must be unique across ${a} and ${b}`,
    holds: (gates) => {
      const [gatesOfA, gatesOfB] = [gates[a], gates[b]] as readonly (Named | undefined)[];
      return (gatesOfA ?? []).every(({ name }) => !(gatesOfB ?? []).some((it) => it.name === name));
    },
  }),
);

export type GatesSpec = z.output<typeof Gates>;
export const Gates = ruled(GateFields, ...uniqueNameRules);

/** The maximum number of measured gates in one policy. One more is `handle.check`. */
export const GATES_MAX = kinds.reduce((sum, [, { maxGates }]) => sum + maxGates, 1);

/** Calls `callback` for each measured gate of the policy, and returns the results. */
export function gatesIn<Result>(
  gates: GatesSpec,
  callback: <Entry>(kind: GateOf<Entry>, entry: Entry, name: GateName) => Result,
): readonly Result[] {
  const names = namedKinds.flatMap((kind) =>
    ((gates[kind] ?? []) as Named).map(({ name }) => name),
  );
  return kinds.flatMap(([name, kind]) => {
    // The compiler cannot see that `kind` and `gates[name]` belong to the same name.
    const anyKind = kind as unknown as GateKind<z.ZodType, unknown>;
    const spec = gates[name] ?? anyKind.byDefault;
    return spec === undefined
      ? []
      : anyKind.entries(spec, names).map((entry) => callback(anyKind, entry, name));
  });
}

type GateOf<Entry> = Pick<GateKind<z.ZodType, Entry>, 'mounts'>;

/** One gate of the kind `Name`, as it appears in a policy. */
export type GateEntry<Name extends GateName> = ReturnType<Kinds[Name]['entries']>[number];
