import { z } from 'zod';
import type { MountedKey } from '../access.ts';
import { DNS_LABEL } from '../names.ts';
import { mapOf, matches, ruled } from '../rule.ts';

/** Defines a kind of gate for the API and the docs. The code that measures the gate is in lib/gates/. */
export type GateKind<Schema extends z.ZodType, Entry> = {
  /** `spec.gates.<kind>`. */
  readonly schema: Schema;
  /** The number of gates of this kind that a policy may have. */
  readonly maxGates: number;
  /** True: each entry has a `name`, unique in the policy. False: the gate is named after its kind. Add that name to `TAKEN`. */
  readonly isNamed: boolean;
  readonly entries: (spec: z.output<Schema>) => readonly Entry[];
} & Described<Entry>;

type Described<Entry> = {
  /** The field's description in the CRD and in the API reference. */
  readonly describe: string;
  /** The gate's paragraph in docs/reloadpolicy.md. */
  readonly docs: string;
  /** The keys of Secrets and ConfigMaps that this gate needs. They are mounted only into the sidecars. */
  readonly mounts?: (entry: Entry) => readonly MountedKey[];
};

/** Defines a kind of which a policy may have a list of named gates. */
export function severalOf<Entry extends { readonly name: string }>(
  schema: z.ZodType<Entry>,
  { maxGates, ...kind }: Described<Entry> & { readonly maxGates: number },
) {
  return {
    ...kind,
    schema: mapOf('name', z.array(schema).max(maxGates)),
    maxGates,
    isNamed: true,
    entries: (spec: readonly Entry[]) => spec,
  };
}

/** Defines a kind of which a policy may have only one gate. */
export function oneOf<Schema extends z.ZodType>(schema: Schema, kind: Described<z.output<Schema>>) {
  return { ...kind, schema, maxGates: 1, isNamed: false, entries: (spec: z.output<Schema>) => [spec] };
}

const TAKEN = ['job', 'readiness'];

/** The `name` field of a gate. The name appears in messages and metrics. */
export function gateName() {
  return ruled(z.string().min(1).max(63), matches(DNS_LABEL, 'name must be lower case letters, digits and -, such as errors'), {
    cel: "!(self in ['job', 'readiness'])",
    message: 'name: job and readiness are the names of other gates',
    holds: (name) => !TAKEN.includes(name),
  }).describe('The name of the gate, such as errors. It must be unique among all gates of the policy.');
}
