/**
 * What all our kinds share: the API group, the description of a CRD, metadata, and the messages,
 * timestamps and conditions of a status.
 */

import { z } from 'zod';
import { count, nonEmptyText, textField } from './basic-fields.ts';
import { mapOf, matches, ruled } from './rule.ts';

export const GROUP = 'fleetreload.dev';
export const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}` as const;

/** Everything that is needed to generate a kind's CRD and its reference page. */
export type Kind = {
  readonly kind: string;
  readonly plural: string;
  readonly shortName: string;
  /** Left out: the kind is namespaced. */
  readonly scope?: 'Cluster';
  /** Users cannot list an internal kind, so it is not in the category `fleetreload`. */
  readonly isInternal?: true;
  readonly description: string;
  /** The maximum length of an object's name, in bytes. Left out: Kubernetes' limit of 253. */
  readonly nameMax?: number;
  /** Rules for the whole object. Rules for single fields are in `spec` and `status`. */
  readonly rules?: readonly ObjectRule[];
  readonly spec: z.ZodType;
  /**
   * Fields of the spec, such as `gates.readiness`, whose defaults stay out of the CRD. A stored
   * default would hide the value of a class.
   */
  readonly inherited?: readonly string[];
  readonly status?: z.ZodType;
  readonly columns: readonly Column[];
  /** The fields that `--field-selector` accepts, such as `.spec.policy`. */
  readonly selectable?: readonly string[];
};

/**
 * A CEL rule over metadata, spec and status. `self` is the new object, and `oldSelf` the old one.
 * The error names `fieldPath`.
 */
export type ObjectRule = {
  readonly cel: string;
  readonly message: string;
  readonly fieldPath: string;
};

/** A column of `kubectl get`. A column with priority 1 appears only with `-o wide`. */
type Column = {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  readonly priority?: number;
};

/**
 * The schema of a whole object as the API server returns it. Parsing drops fields that this version
 * does not know.
 */
export function objectOf<K extends string, Spec extends z.ZodType, Status extends z.ZodType>(
  kind: K,
  spec: Spec,
  status: Status,
) {
  return z.object({
    apiVersion: z.literal(API_VERSION),
    kind: z.literal(kind),
    metadata: ObjectMeta,
    spec,
    status: status.optional(),
  });
}

/** The metadata fields that the operator reads. Parsing keeps all other fields. */
const ObjectMeta = z.looseObject({
  name: z.string(),
  namespace: z.string(),
  uid: z.string(),
  resourceVersion: z.string(),
  generation: z.int().optional(),
  creationTimestamp: z.string().optional(),
  deletionTimestamp: z.string().optional(),
  labels: z.record(z.string(), z.string()).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
  finalizers: z.array(z.string()).optional(),
  ownerReferences: z
    .array(
      z.looseObject({
        apiVersion: z.string(),
        kind: z.string(),
        name: z.string(),
        uid: z.string(),
      }),
    )
    .optional(),
  /** The last writer of each field. `fieldsV1` is a tree with a key `f:NAME` for each field. */
  managedFields: z
    .array(
      z.object({
        manager: z.string().optional(),
        time: z.string().optional(),
        fieldsV1: z.record(z.string(), z.unknown()).optional(),
      }),
    )
    .optional(),
});

/**
 * An ExternalConfig writes its ConfigMap or Secret with this field manager. The operator then reads
 * the annotations below.
 */
export const COPIER = 'fleet-reload-external';
/**
 * Annotations with the server's version of the content, and with the author of the change on that
 * server.
 */
export const COPIED_VERSION = 'fleetreload.dev/version';
export const CHANGED_BY = 'fleetreload.dev/changed-by';
/** An annotation that names the ExternalConfig, because a restore drops the owner reference. */
export const COPIED_FOR = 'fleetreload.dev/copied-for';

/** The maximum length of the message of a policy, a rollout or a condition, in characters. */
export const MESSAGE_MAX = 512;
/**
 * The maximum length of a message in a list of pods or revisions. This limit keeps the status
 * small.
 */
export const LISTED_MESSAGE_MAX = 180;

/**
 * A message for people. It must not contain secrets. The API server rejects a longer message, so
 * writers shorten it with `cut`.
 */
export function messageField(max: typeof MESSAGE_MAX | typeof LISTED_MESSAGE_MAX) {
  return textField(max);
}

/** The schema of a timestamp from the operator's clock, such as `2026-11-24T22:41:07.123Z`. */
export const time = z.iso.datetime({ offset: true });

/** Formats milliseconds since 1970 as such a timestamp. */
export function timeOf(at: number): string {
  return new Date(at).toISOString();
}

const Condition = conditionOf(
  ['Ready', 'Reconciling', 'Stalled', 'Protected'],
  'The condition type. Ready: every pod is running the current content of its sources and no pods are failing; Unknown if this cannot be determined. Reconciling: a rollout is in progress or paused. Stalled: manual intervention is required. Protected: a bad edit would be stopped; if False, the message describes the gap.',
);

/**
 * The conditions follow kstatus, so that kubectl wait, Argo CD, Flux and Helm read them the same
 * way.
 */
export const Conditions = mapOf('type', z.array(Condition).max(8));

/** A condition of one of these `types`. `description` explains them. */
export function conditionOf<const Types extends readonly string[]>(
  types: Types,
  description: string,
) {
  return z.object({
    type: z.enum(types).describe(description),
    status: z.enum(['True', 'False', 'Unknown']).describe('Whether the condition is met.'),
    observedGeneration: count()
      .optional()
      .describe('The generation of the spec that this condition describes.'),
    lastTransitionTime: time.describe('When the status last changed.'),
    reason: ruled(
      nonEmptyText(64),
      matches(/^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$/, 'reason must be one word'),
    ).describe('A machine-readable reason for the status.'),
    message: messageField(MESSAGE_MAX).describe('A human-readable explanation of the status.'),
  });
}
