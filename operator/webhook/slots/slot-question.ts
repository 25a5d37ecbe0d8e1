import { z } from 'zod';
import { SOURCES_MAX } from '../../../crds/source.ts';
import type { Given } from './slots.ts';

/** Of the ConfigMaps and Secrets that a pod refers to, so many are asked about: a policy has no more sources. */
export const MAX_REFERENCES = SOURCES_MAX;

/**
 * What the webhook asks the leader about a new pod. Its names have the length that Kubernetes allows, and they are few. So the question is small, whatever
 * the pod says.
 */
export type SlotQuestion = z.output<typeof SlotQuestion>;
export const SlotQuestion = z.strictObject({
  /** Its uid. */
  policy: z.string().max(64),
  /** The slot that the pod brings along: another webhook changed the pod, and the API server asks a second time. */
  slot: z.uuid().nullable(),
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  template: z.string().max(253).nullable(),
  /** Such as `ConfigMap/web`. */
  refersTo: z.array(z.string().max(264)).max(MAX_REFERENCES),
  /** Of a dry run: no slot is taken. */
  isTrial: z.boolean(),
  /** The webhook is short of memory: the leader answers from its last reconcile, and waits for no other. */
  isHurried: z.boolean().optional(),
});

/** What the pod starts with. Null: the policy has no stable revision yet. */
export type SlotAnswer = Given | null;
export const SlotAnswer = z
  .object({
    slot: z.uuid(),
    revision: z.string(),
    sources: z.array(z.object({ kind: z.enum(['ConfigMap', 'Secret']), name: z.string(), digest: z.string().nullish() })),
    renewed: z.array(z.object({ source: z.string(), digest: z.string() })).optional(),
  })
  .nullable();

/** Whether a new pod waits for the first one of its release. Without a template: whether anybody leads. */
export type HoldQuestion = z.output<typeof HoldQuestion>;
export const HoldQuestion = SlotQuestion.pick({ policy: true, template: true, isHurried: true });
export const HoldAnswer = z.boolean();

/** On the leader's port for slots. */
export const SLOT_PATH = '/place';
export const HOLD_PATH = '/hold';
