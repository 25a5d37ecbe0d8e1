/**
 * Fields that describe a rollout, in a policy's status and in a Reload: the actions of people,
 * revisions, waves and pod templates.
 */

import { z } from 'zod';
import { count, positiveInt, textField } from './basic-fields.ts';
import { LISTED_MESSAGE_MAX, messageField, time } from './kind.ts';
import { matches, ruled } from './rule.ts';
import { SOURCES_MAX } from './source.ts';

const Clause = z.object({
  kind: z
    .enum(['Plain', 'Person', 'Gate', 'Unjudged', 'Rejection', 'Split', 'Exit', 'Log', 'Back'])
    .describe(
      "Person: begins with a user's name. Gate, Unjudged: a gate's result, or that it has none. Rejection: a gate found a refusal in the log. Split: a gate found the fault on stable, too. Exit: has an exit code. Log: the command that shows the log. Back: the old files are back.",
    ),
  gate: textField(63).optional().describe('The gate that the clause is about.'),
  semicolons: positiveInt().optional().describe('The number of semicolons inside the clause.'),
});

type ClauseList = readonly z.output<typeof Clause>[];

/** See lib/model/clauses.ts. A CRD cannot express zod's `readonly()`. */
export const Clauses = (z.array(Clause).max(32) as z.ZodType<ClauseList, ClauseList>)
  .optional()
  .describe('The parts of the text, for explanations. They can change in any version.');

/** The maximum length of a user name. */
export const BY_MAX = 253;
/** The maximum number of waves in a policy. */
export const WAVES_MAX = 16;

export const waveNumber = () => positiveInt().max(WAVES_MAX);

const Acknowledged = z.object({
  action: z.enum(['Abort', 'Pause', 'Promote', 'Approve']).describe('The action.'),
  wave: waveNumber().optional().describe('The wave, for Promote and Approve.'),
  by: textField(BY_MAX).describe(
    'The user, if admission checked the name. Otherwise the field manager of the write.',
  ),
  reason: messageField(LISTED_MESSAGE_MAX).optional().describe('The reason that the user gave.'),
  time: time.describe('When the operator handled the action.'),
  refused: messageField(LISTED_MESSAGE_MAX)
    .optional()
    .describe('Why the operator refused the action. Absent if it was accepted.'),
});

/**
 * The result of each action. Each action has at most two entries: an accepted one, and a later
 * refused one.
 */
export const AcknowledgedActions = z.array(Acknowledged).max(8);

const HEX_16 = /^[0-9a-f]{16}$/;

/** A revision's name has 16 hex digits. Equal content has the same name. */
export function revisionName(field: string) {
  return ruled(textField(16), matches(HEX_16, `${field} must be a revision name of 16 hex digits`));
}

export const SourceFields = z.object({
  kind: z.enum(['ConfigMap', 'Secret']).describe('The kind of the source.'),
  name: textField(253).describe('The name of the source.'),
});

const RevisionSource = SourceFields.extend({
  digest: ruled(textField(16), matches(HEX_16, 'digest must be 16 hex digits'))
    .optional()
    .describe(
      'The digest of the content, which is stored in the object <source>-<digest>. For a Secret, this is a keyed hash. Absent if an optional source did not exist.',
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
  upTo: textField(6).describe(
    'The size of the wave as specified in the policy at the time, such as 1 or 10%.',
  ),
  pods: count().describe('The number of pods that the wave reached, including earlier waves.'),
  openTime: time.describe('When the wave opened.'),
  passTime: time.optional().describe('When its bake ended without a failure.'),
  gates: textField(180)
    .optional()
    .describe('What the gates measured during the bake, or why they could not evaluate it.'),
  clauses: Clauses,
  finding: z
    .enum(['MoreErrors', 'HigherLatency', 'NewLogLine'])
    .optional()
    .describe('The most serious difference from stable with which the wave passed.'),
  shortened: z
    .object({
      reason: z
        .enum(['GatesPassed', 'NothingToRead', 'NothingToJudge', 'ReleaseBudget'])
        .describe('Why the bake ended early.'),
      seconds: positiveInt()
        .max(86_400)
        .describe('The time saved, which is added to the last bake.'),
    })
    .optional()
    .describe('Present if the bake ended early.'),
  approvedBy: textField(APPROVED_BY_MAX)
    .optional()
    .describe(
      'Who approved the wave, truncated to 128 characters. Absent if no approval was required.',
    ),
});

/** The waves that a rollout has opened, first to last. */
export const WaveRecords = z.array(WaveRecord).max(WAVES_MAX);
