/** Fields that the statuses of all kinds share: messages, timestamps and conditions. */

import { z } from 'zod';
import { mapOf, matches, ruled } from './rule.ts';

/** The maximum length of the message of a policy, a rollout or a condition, in characters. */
export const MESSAGE_MAX = 512;
/** The maximum length of a message in a list of pods or revisions. This limit keeps the status small. */
export const LISTED_MESSAGE_MAX = 180;

/** A message for people. It must not contain secrets. The API server rejects a longer message, so writers shorten it with `cut`. */
export function messageField(max: typeof MESSAGE_MAX | typeof LISTED_MESSAGE_MAX) {
  return z.string().max(max);
}

/** The schema of a timestamp from the operator's clock, such as `2026-11-24T22:41:07.123Z`. */
export function time() {
  return z.iso.datetime({ offset: true });
}

/** Formats milliseconds since 1970 as such a timestamp. */
export function timeOf(at: number): string {
  return new Date(at).toISOString();
}

export type Condition = z.output<typeof Condition>;
const Condition = conditionOf(
  z
    .enum(['Ready', 'Reconciling', 'Stalled', 'Protected'])
    .describe(
      'Ready: every pod runs the present content of all that it reads, and pods do not fail. It is Unknown if that cannot be known. Reconciling: under way, or paused. Stalled: a person must look. Protected: a bad edit would be stopped. If not, the message says what is missing.',
    ),
);

/** The conditions follow kstatus, so that kubectl wait, Argo CD, Flux and Helm read them the same way. */
export const Conditions = mapOf('type', z.array(Condition).max(8));

export function conditionOf<Type extends z.ZodType<string>>(type: Type) {
  return z.object({
    type,
    status: z.enum(['True', 'False', 'Unknown']).describe('Whether the condition is met.'),
    observedGeneration: z.int().min(0).optional().describe('The generation of the spec that this condition describes.'),
    lastTransitionTime: time().describe('When status changed last.'),
    reason: ruled(z.string().min(1).max(64), matches(/^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$/, 'reason must be one word')).describe(
      'The reason in one word, for programs.',
    ),
    message: messageField(MESSAGE_MAX).describe('The reason in words, for people.'),
  });
}
