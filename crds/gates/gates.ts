import { z } from 'zod';
import { type Rule, ruled } from '../rule.ts';
import type { GateKind } from './gate-kind.ts';
import { http } from './http.ts';
import { job } from './job.ts';
import { metrics } from './metrics.ts';

/** The kinds of gates that are measured. CONTRIBUTING.md shows how to add one. */
export const GATES = {
  http,
  metrics,
  job,
} as const;

const Readiness = z.object({
  restarts: z
    .int()
    .min(0)
    .max(100)
    .default(0)
    .describe("How often a pod's app containers, taken together, may start again between its ack and the end of the bake."),
});

type Kinds = typeof GATES;
export type GateName = keyof Kinds;

const kinds = Object.entries(GATES) as readonly (readonly [name: GateName, kind: Kinds[GateName]])[];
const specs = Object.fromEntries(kinds.map(([name, { schema, describe }]) => [name, schema.optional().describe(describe)])) as {
  -readonly [Name in GateName]: z.ZodOptional<Kinds[Name]['schema']>;
};

const UnruledGates = z.object({
  readiness: Readiness.prefault({}).describe('Every pod with the edit must stay Ready during the bake. Always on.'),
  ...specs,
});

type Named = readonly { readonly name: string }[];
const named = kinds.flatMap(([name, { isNamed }]) => (isNamed ? [name] : []));
const pairs = named.flatMap((a, i) => named.slice(i + 1).map((b) => [a, b] as const));

const ownNames = pairs.map(
  ([a, b]): Rule<z.output<typeof UnruledGates>> => ({
    cel: `!has(self.${a}) || !has(self.${b}) || self.${a}.all(h, !self.${b}.exists(m, m.name == h.name))`,
    message: `gates: a name is there twice, in ${a} and in ${b}`,
    holds: (gates) => {
      const [ofA, ofB] = [gates[a], gates[b]] as readonly (Named | undefined)[];
      return (ofA ?? []).every(({ name }) => !(ofB ?? []).some((it) => it.name === name));
    },
  }),
);

export type GatesSpec = z.output<typeof Gates>;
export const Gates = ruled(UnruledGates, ...ownNames);

/** The maximum number of measured gates in one policy. */
export const GATES_MAX = kinds.reduce((sum, [, { maxGates }]) => sum + maxGates, 0);

/** Calls `use` for each measured gate of the policy, and returns the results. */
export function gatesIn<Result>(
  gates: GatesSpec,
  use: <Entry>(kind: GateOf<Entry>, entry: Entry, name: GateName) => Result,
): readonly Result[] {
  return kinds.flatMap(([name, kind]) => {
    // The compiler cannot see that `kind` and `gates[name]` belong to the same name.
    const anyKind = kind as unknown as GateKind<z.ZodType, unknown>;
    return gates[name] === undefined ? [] : anyKind.entries(gates[name]).map((entry) => use(anyKind, entry, name));
  });
}

type GateOf<Entry> = Pick<GateKind<z.ZodType, Entry>, 'mounts'>;

/** One gate of the kind `Name`, as it appears in a policy. */
export type GateEntry<Name extends GateName> = ReturnType<Kinds[Name]['entries']>[number];
