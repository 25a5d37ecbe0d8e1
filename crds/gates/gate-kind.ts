import { z } from 'zod';
import type { MountedKey } from '../access.ts';
import { nonEmptyText, positiveInt } from '../basic-fields.ts';
import { durationField } from '../duration.ts';
import { DNS_LABEL } from '../names.ts';
import { mapOf, matches, ruled } from '../rule.ts';

/**
 * A gate is a check that must pass before a rollout reaches more pods. This type defines a kind of
 * gate for the API and the docs. The code that measures the gate is in lib/gates/.
 */
export type GateKind<Schema extends z.ZodType, Entry> = {
  /** `spec.gates.<kind>`. */
  readonly schema: Schema;
  /** The number of gates of this kind that a policy may have. */
  readonly maxGates: number;
  /**
   * True: each entry has a `name`, unique in the policy. False: the gate is named after its kind.
   * Add that name to `RESERVED_GATE_NAMES`.
   */
  readonly isNamed: boolean;
  /**
   * Returns the gates in `spec.gates.<kind>` as a list, also for a kind with only one gate.
   * `otherNames`: those of the policy's named gates.
   */
  readonly entries: (spec: z.output<Schema>, otherNames: readonly string[]) => readonly Entry[];
  /** The spec for a policy without the field. Absent if the kind is off by default. */
  readonly byDefault?: z.output<Schema>;
} & GateDescription<Entry>;

type GateDescription<Entry> = {
  /** The field's description in the CRD and in the API reference. */
  readonly describe: string;
  /** The gate's paragraph in docs/guides/reloadpolicy.md. */
  readonly docs: string;
  /**
   * The keys of Secrets and ConfigMaps that this gate needs. They are mounted only into the
   * sidecars.
   */
  readonly mounts?: (entry: Entry) => readonly MountedKey[];
};

/** Defines a kind of which a policy may have a list of named gates. */
export function severalOf<Entry extends { readonly name: string }>(
  schema: z.ZodType<Entry>,
  { maxGates, ...kind }: GateDescription<Entry> & { readonly maxGates: number },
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
export function oneOf<Schema extends z.ZodType>(
  schema: Schema,
  kind: GateDescription<z.output<Schema>>,
) {
  return {
    ...kind,
    schema,
    maxGates: 1,
    isNamed: false,
    entries: (spec: z.output<Schema>) => [spec],
  };
}

const RESERVED_GATE_NAMES = ['job', 'readiness', 'refusal'];

/** The `name` field of a gate. The name appears in messages and metrics. */
export function gateName() {
  return ruled(
    nonEmptyText(63),
    matches(DNS_LABEL, 'name must consist of lowercase letters, digits or hyphens, such as errors'),
    {
      cel: "!(self in ['job', 'readiness', 'refusal'])",
      message: 'the names job, readiness and refusal are reserved for built-in gates',
      holds: (name) => !RESERVED_GATE_NAMES.includes(name),
    },
  ).describe(
    'The name of the gate, such as errors. It must be unique among all gates of the policy.',
  );
}

/** The fields of a gate that probes each pod again and again. */
export function roundFields() {
  return {
    interval: durationField('interval', { from: '1s', upTo: '10m' })
      .default('10s')
      .describe(
        'How often to probe the pods. The first probe comes 2 s into the bake, and a shorter bake waits for it. A duration from 1s to 10m.',
      ),
    failures: positiveInt()
      .max(10)
      .default(3)
      .describe('The number of consecutive failed rounds of probes after which the rollout fails.'),
  };
}
