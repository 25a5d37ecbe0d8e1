/** Fields that describe a rollout, in a policy's status and in a Reload: the actions of people, revisions, waves and pod templates. */

import { z } from 'zod';
import { time, LISTED_MESSAGE_MAX, messageField } from './kind.ts';
import { matches, ruled } from './rule.ts';
import { SOURCES_MAX } from './source.ts';

/** The maximum length of a user name. */
export const BY_MAX = 253;
/** The maximum number of waves in a policy. */
export const WAVES_MAX = 16;

/** The `by` field. An admission policy checks that it is the name of the user who sends the request. */
export const by = z
  .string()
  .min(1)
  .max(BY_MAX)
  .describe(
    'Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.',
  );

const authorFields = {
  by: by.optional(),
  reason: messageField(LISTED_MESSAGE_MAX)
    .optional()
    .describe('Why you do this, in your own words.'),
};
const wave = () => z.int().min(1).max(WAVES_MAX);

/** Fields of a Reload's spec. The operator handles each action once. The action stays in effect until the field is removed. */
export const actions = {
  abort: z
    .object(authorFields)
    .optional()
    .describe(
      'End the rollout: pods with the edit go back to stable, and the edit is in quarantine.',
    ),
  pause: z
    .object(authorFields)
    .optional()
    .describe(
      'Hold the rollout: no other pod gets the edit, and no wave opens. Remove the field to resume.',
    ),
  promote: z
    .object({
      wave: wave()
        .optional()
        .describe(
          'The last wave to open this way. The first wave is 1. Without it, all waves open.',
        ),
      ...authorFields,
    })
    .optional()
    .describe('Open waves without waiting for bake, gates or approvals.'),
  approve: z
    .object({
      wave: wave().describe('The wave that may open; the first one is 1.'),
      ...authorFields,
    })
    .optional()
    .describe('Let a wave open that needs approval.'),
  retry: z
    .object({
      by: by.optional(),
      reason: messageField(LISTED_MESSAGE_MAX)
        .min(1)
        .describe('Why the edit should succeed now, in your own words.'),
    })
    .optional()
    .describe(
      'Lift the quarantine of the revision that failed in this rollout. If the sources still have that content, it is rolled out again.',
    ),
} as const;

const Acknowledged = z.object({
  verb: z.enum(['abort', 'pause', 'promote', 'approve']).describe('The action.'),
  wave: wave().optional().describe('The wave, for promote and approve.'),
  by: z
    .string()
    .max(BY_MAX)
    .describe('The user, if admission checked the name. Otherwise the field manager of the write.'),
  reason: messageField(LISTED_MESSAGE_MAX).optional().describe('The reason that the user gave.'),
  at: time.describe('When the operator handled the action.'),
  refused: messageField(LISTED_MESSAGE_MAX)
    .optional()
    .describe('Why the operator refused the action. Absent if it was accepted.'),
});

/** The result of each action. The list has at most one entry for each action. */
export const AcknowledgedActions = z.array(Acknowledged).max(4);

const HEX_16 = /^[0-9a-f]{16}$/;

/** A revision's name has 16 hex digits. Equal content has the same name. */
export function revisionName(field: string) {
  return ruled(
    z.string().max(16),
    matches(HEX_16, `${field} must be a revision's name: 16 hex digits`),
  );
}

export const SourceKind = z.enum(['ConfigMap', 'Secret']);

const RevisionSource = z.object({
  kind: SourceKind.describe('The kind of the source.'),
  name: z.string().max(253).describe('The name of the source.'),
  digest: ruled(z.string().max(16), matches(HEX_16, 'digest must be 16 hex digits'))
    .optional()
    .describe(
      'Names the content: the object <source>-<digest> holds it. That of a Secret is keyed. Absent where an optional source was not there.',
    ),
});

/** The sources of one revision, each with the digest of its content. */
export const RevisionSources = z.array(RevisionSource).max(SOURCES_MAX);

/** How a rollout ended. Paused is a state, not an end. */
export type Outcome = z.output<typeof Outcome>;
export const Outcome = z.enum([
  'Succeeded',
  'RolledBack',
  'RollbackFailed',
  'Superseded',
  'Aborted',
]);

/** The maximum length of an approver's name. This limit keeps the status small. */
export const APPROVED_BY_MAX = 128;

/** The number of a rollout. It is part of the Reload's name, and has at most nine digits. */
export function rolloutNumber({ atLeast }: { readonly atLeast: 0 | 1 }) {
  return z.int().min(atLeast).max(999_999_999);
}

const WaveRecord = z.object({
  upTo: z
    .string()
    .max(6)
    .describe(
      'How far the wave reached, as the policy said then: a count such as 1, or a share such as 10%.',
    ),
  pods: z.int().min(0).describe('How many pods it reached, counting the waves before it.'),
  openedAt: time.describe('When the wave opened.'),
  passedAt: time.optional().describe('When its bake ended without a failure.'),
  gates: z
    .string()
    .max(180)
    .optional()
    .describe('What the gates saw in its bake, or why they did not judge it.'),
  approvedBy: z
    .string()
    .max(APPROVED_BY_MAX)
    .optional()
    .describe('Who let it open, cut to 128 characters. Absent where nobody had to.'),
});

/** The waves that a rollout has opened, first to last. */
export const WaveRecords = z.array(WaveRecord).max(WAVES_MAX);
