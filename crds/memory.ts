/**
 * The schema of `status.memory`. The API server stores that field unchecked, so its readers check
 * it, and its writers bound its size. Times are in ms since 1970.
 */

import { z } from 'zod';

/**
 * Raise this if an older operator would act wrongly on the new memory. A field that it may ignore
 * needs no new version. Never give a field another meaning: an older webhook still uses it.
 */
export const MEMORY_VERSION = 1;

const text = z.string();
const texts = z.array(text);
const millis = z.number();
const listOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape));

const attribution = { by: text, reason: text.nullable() };
const noWaves = z
  .enum([
    'GoingBack',
    'NeverReady',
    'Together',
    'Unhealthy',
    'NoPods',
    'Recreate',
    'NodeSurge',
    'Driven',
    'Unbounded',
  ])
  .nullable();

/** The fields of the planner's `Progress` that are not public. That type describes them. */
const PROGRESS_FIELDS = {
  stableSince: millis.nullable(),
  stableSpecs: text.nullable(),
  candidateSpecs: text.nullable(),
  pace: z.enum(['Moving', 'Held', 'Overdue']),
  startedBy: z
    .discriminatedUnion('kind', [
      z.object({
        kind: z.enum([
          'Edit',
          'Release',
          'Renewal',
          'Pin',
          'Repin',
          'Leave',
          'SecondTry',
          'Rescue',
        ]),
      }),
      z.object({ kind: z.enum(['Retry', 'Undo', 'Rollback']), ...attribution }),
    ])
    .nullable(),
  progressedAt: millis.nullable(),
  trialStartedAt: millis.nullable(),
  failed: z.object({ reason: text, message: text }).nullable(),
  forgiven: z.number(),
  isCure: z.boolean(),
  isUrgent: z.boolean(),
  usedMarks: texts,
  isAtZero: z.boolean(),
  noRoom: z.object({ owner: text, until: millis, message: text }).nullable(),
  actions: listOf({
    ...attribution,
    id: text.optional(),
    verb: z.enum(['abort', 'pause', 'promote', 'approve']),
    wave: z.number().nullable(),
    at: millis,
    refused: text.nullable(),
  }),
  takenBack: listOf({ revision: text, base: text }),
  noWaves,
  unhealthy: texts,
  uncured: texts,
  canaries: texts,
  releases: listOf({
    owner: text,
    template: text,
    from: text,
    revision: text,
    rollout: z.number(),
    noWaves,
    isPassed: z.boolean(),
  }),
  earlier: listOf({
    revision: text,
    specs: text.optional(),
    templates: text.nullable(),
    leftAt: millis,
  }),
  renewedAt: millis.nullable(),
  hasLeft: z.boolean(),
  edits: listOf({
    revision: text,
    at: millis,
    isFirst: z.boolean(),
    pods: z.number(),
    ready: z.number(),
    wave: z.number().nullable(),
    message: text.nullable(),
  }),
  request: text.nullable(),
  /** These two are stored here only while a finding changes the public ones. */
  phase: z.enum(['Healthy', 'Progressing', 'Paused', 'Degraded']),
  reasons: listOf({ reason: text }),
};

/** A LimitRange may say `1e999`, which JSON stores as null. That must not stop the policy. */
const bound = z.preprocess((value) => value ?? undefined, z.number().optional()).optional();
const bounds = z.object({ min: bound, max: bound, ratio: bound }).optional();

const FIELDS = {
  /** A memory without a version has version 1. */
  version: z.int().min(1).max(MEMORY_VERSION, 'a newer operator wrote it'),
  /** The Lease's transitions at this write. An older leader never overwrites a newer one. */
  epoch: z.number(),
  /** Counts the writes of the status. Each write tests it, so none overwrites one that it has not seen. */
  writes: z.number(),
  /** A fingerprint of the key that named the revisions. */
  digestKey: text,
  /** The objects of each source whose name changes. See lib/sources/names.ts. */
  names: z.record(text, texts),
  /** Files of the largest revision in use, if more than FEW_FILES. It sizes new pods' volumes. */
  files: z.number(),
  /** Sources that change all the time, such as `ConfigMap leader`. */
  restless: texts,
  /** Why no serving pod is replaced for an edit: a code of lib/model/delivery.ts. */
  harm: text,
  /** The workloads to which stable belongs, and a digest of their pod specs. */
  workloads: z.object({ uids: texts, specs: text }),
  /** Sources that machines renew, such as `Secret/db`. Without a leader, new pods read them live. */
  renewed: texts,
  /** Digests of the known pod specs. Without a leader, pods of another spec read their sources live. */
  podSpecs: texts,
  /** Workloads such as `Rollout web` that are not built into Kubernetes, but recreate pods. */
  otherWorkloads: texts,
  /** Users such as `101:101` that only the image sets. Sidecars need them to signal the app. */
  users: listOf({ owner: text, container: text, user: text }),
  /** What the namespace's LimitRanges demand of a container, in thousandths of a CPU and in MiB. */
  containerBounds: z.object({ cpu: bounds, memory: bounds }),
  /** Templates whose pods fail with the sidecar or the pin. See operator/plan/exemptions.ts. */
  exemptions: listOf({
    template: text,
    handle: text,
    at: millis,
    verdict: z.enum(['Trying', 'Proved', 'Cleared']),
    cause: z.enum(['Refused', 'NotStarted', 'NoImage']),
    message: text,
  }),
  /** `readMemory` checks its fields one by one. */
  progress: z.object({}),
};

type DeepReadonly<T> = { readonly [Key in keyof T]: DeepReadonly<T[Key]> };
/** Each field may be absent. */
type Stored<Fields> = { readonly [Name in keyof Fields]?: DeepReadonly<z.output<Fields[Name]>> };

export type StoredProgress = Stored<typeof PROGRESS_FIELDS>;
export type Memory = Stored<Omit<typeof FIELDS, 'progress'>> & {
  /** Read it with `progressOf`. */
  readonly progress?: StoredProgress;
};

/** The field in the CRD. It accepts any object, so that the rest of the policy stays readable. */
export const UncheckedMemory = z
  .looseObject({})
  .meta({ 'x-kubernetes-preserve-unknown-fields': true }) as z.ZodType<Memory>;

export type CheckedMemory = {
  /** The stored memory without its invalid fields. Unknown fields are kept. */
  readonly memory: Memory;
  /** The first problem, such as `version: a newer operator wrote it`. Null if there is none. */
  readonly fault: string | null;
};

/** Checks each field by itself: new pods need the valid ones, even if no rollout can go on. */
export function readMemory(stored: object): CheckedMemory {
  const outer = checkFields(FIELDS, stored, []);
  const inner = checkFields(PROGRESS_FIELDS, outer.valid['progress'] ?? {}, ['progress']);
  const fault = outer.fault ?? inner.fault;
  return { memory: fault === null ? stored : { ...outer.valid, progress: inner.valid }, fault };
}

function checkFields(fields: Record<string, z.ZodType>, stored: object, path: readonly string[]) {
  const valid: Record<string, unknown> = { ...stored };
  let fault: string | null = null;
  for (const [name, schema] of Object.entries(fields)) {
    if (valid[name] === undefined) continue;
    const issue = schema.safeParse(valid[name]).error?.issues[0];
    if (issue === undefined) continue;
    delete valid[name];
    fault ??= `${[...path, name, ...issue.path].join('.')}: ${issue.message}`;
  }
  return { valid, fault };
}
