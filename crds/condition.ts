import { z } from 'zod';
import { MESSAGE_MAX, messageField } from './message.ts';
import { mapOf, matches, ruled } from './rule.ts';
import { time } from './time.ts';

export type Condition = z.output<typeof Condition>;
const Condition = conditionOf(
  z
    .enum(['Ready', 'Reconciling', 'Stalled'])
    .describe(
      'Ready: no pod is known to run, or to have started with, anything but what the sources say. The message counts and names pods of which that is not known. Reconciling: under way, or paused. Stalled: a person must look.',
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
