import { z } from 'zod';
import type { MountedKey } from '../access.ts';
import { DNS_LABEL } from '../names.ts';
import { matches, ruled } from '../rule.ts';
import { mapOf } from '../unique.ts';

/** What the API and the docs know of a kind of gate. */
export type GateKind<Schema extends z.ZodType, Entry> = {
  /** `spec.gates.<kind>`. */
  readonly schema: Schema;
  /** The number of gates of this kind that a policy may have. */
  readonly most: number;
  /** True: each entry has a `name`, unique in the policy. False: the gate is named after its kind. Add that name to `TAKEN`. */
  readonly isNamed: boolean;
  readonly entries: (spec: z.output<Schema>) => readonly Entry[];
} & Described<Entry>;

type Described<Entry> = {
  /** For the API's reference. */
  readonly describe: string;
  /** Its paragraph in docs/reloadpolicy.md. */
  readonly docs: string;
  /** Keys of Secrets and ConfigMaps that sidecars need for this gate. They are mounted into the sidecars alone. */
  readonly mounts?: (entry: Entry) => readonly MountedKey[];
};

/** A policy may have some of them. */
export function severalOf<Entry extends { readonly name: string }>(
  schema: z.ZodType<Entry>,
  { most, ...kind }: Described<Entry> & { readonly most: number },
) {
  return { ...kind, schema: mapOf('name', z.array(schema).max(most)), most, isNamed: true, entries: (spec: readonly Entry[]) => spec };
}

/** A policy may have one of them. */
export function oneOf<Schema extends z.ZodType>(schema: Schema, kind: Described<z.output<Schema>>) {
  return { ...kind, schema, most: 1, isNamed: false, entries: (spec: z.output<Schema>) => [spec] };
}

const TAKEN = ['job', 'readiness'];

/** In what the operator says of the gate, and in its metrics. */
export function gateName() {
  return ruled(z.string().min(1).max(63), matches(DNS_LABEL, 'name must be lower case letters, digits and -, such as errors'), {
    cel: "!(self in ['job', 'readiness'])",
    message: 'name: job and readiness are the names of other gates',
    holds: (name) => !TAKEN.includes(name),
  }).describe('The name of the gate, such as errors. One of its own among all gates.');
}
