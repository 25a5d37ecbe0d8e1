/** The actions with which people control a rollout: abort, pause, promote, approve and retry. */

import { z } from 'zod';
import { LISTED_MESSAGE_MAX, messageField, time } from './status-fields.ts';

/** The maximum length of a user name. */
export const BY_MAX = 253;
/** The maximum number of waves in a policy. */
export const WAVES_MAX = 16;

/** The `by` field. An admission policy checks that it is the name of the user who sends the request. */
export function by() {
  return z
    .string()
    .min(1)
    .max(BY_MAX)
    .describe('Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.');
}

const authorFields = {
  by: by().optional(),
  reason: messageField(LISTED_MESSAGE_MAX).optional().describe('Why you do this, in your own words.'),
};
const wave = () => z.int().min(1).max(WAVES_MAX);

/** Fields of a Reload's spec. The operator handles each action once. The action stays in effect until the field is removed. */
export const actions = {
  abort: z
    .object(authorFields)
    .optional()
    .describe('End the rollout: pods with the edit go back to stable, and the edit is in quarantine.'),
  pause: z
    .object(authorFields)
    .optional()
    .describe('Hold the rollout: no other pod gets the edit, and no wave opens. Remove the field to resume.'),
  promote: z
    .object({
      wave: wave().optional().describe('The last wave to open this way. The first wave is 1. Without it, all waves open.'),
      ...authorFields,
    })
    .optional()
    .describe('Open waves without waiting for bake, gates or approvals.'),
  approve: z
    .object({ wave: wave().describe('The wave that may open; the first one is 1.'), ...authorFields })
    .optional()
    .describe('Let a wave open that needs approval.'),
  retry: z
    .object({
      by: by().optional(),
      reason: messageField(LISTED_MESSAGE_MAX).min(1).describe('Why the edit should succeed now, in your own words.'),
    })
    .optional()
    .describe(
      'Lift the quarantine of the revision that failed in this rollout. If the sources still have that content, it is rolled out again.',
    ),
} as const;

const Acknowledged = z.object({
  verb: z.enum(['abort', 'pause', 'promote', 'approve']).describe('The action.'),
  wave: wave().optional().describe('The wave, for promote and approve.'),
  by: z.string().max(BY_MAX).describe('The user, if admission checked the name. Otherwise the field manager of the write.'),
  reason: messageField(LISTED_MESSAGE_MAX).optional().describe('The reason that the user gave.'),
  at: time().describe('When the operator handled the action.'),
  refused: messageField(LISTED_MESSAGE_MAX).optional().describe('Why the operator refused the action. Absent if it was accepted.'),
});

/** The result of each action. The list has at most one entry for each action. */
export const AcknowledgedActions = z.array(Acknowledged).max(4);
