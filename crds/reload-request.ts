/** The ReloadRequest kind: one action that a user requests, and the operator's answer. */

import { z } from 'zod';
import { conditionOf, type Kind, LISTED_MESSAGE_MAX, messageField, objectOf } from './kind.ts';
import { objectName } from './names.ts';
import { BY_MAX, revisionName, rolloutNumber, waveNumber } from './rollout.ts';
import { IMMUTABLE_SPEC, mapOf, type Rule, ruled } from './rule.ts';

export type RequestAction = z.output<typeof RequestAction>;
const RequestAction = z.enum([
  'Approve',
  'Promote',
  'Pause',
  'Resume',
  'Abort',
  'Retry',
  'Undo',
  'RevokeApproval',
  'RevokePromotion',
]);

export type ReloadRequestSpec = z.output<typeof Fields>;
const Fields = z.object({
  policy: objectName('policy').describe('The name of the policy, in the same namespace.'),
  action: RequestAction.describe(
    'The action to take. Approve allows a wave that requires approval to start. Promote starts waves without waiting for bakes, gates or approvals. Pause holds the rollout until Resume. Abort rolls it back and refuses the edit. Retry tries a refused edit again. Undo rolls out an earlier revision. RevokeApproval and RevokePromotion only affect waves that have not started yet.',
  ),
  rollout: rolloutNumber({ atLeast: 0 })
    .optional()
    .describe(
      'The number of the rollout, such as 7 for the Reload web-7. For Retry, this is the rollout that failed, or the next one if another policy or the fleet holds the edit. It is 0 for an edit that was undone before the first rollout. Required for every action except Undo.',
    ),
  wave: waveNumber()
    .optional()
    .describe(
      'The wave to approve, or the last wave to promote, starting from 1. Promote defaults to all waves.',
    ),
  revision: revisionName('revision').optional().describe('The revision that Undo rolls out.'),
  queue: z
    .boolean()
    .optional()
    .describe(
      "If true, Retry only ends the refusal. The edit then waits like a new one, for example for its fleet's stages and limit.",
    ),
  reason: messageField(LISTED_MESSAGE_MAX)
    .min(1)
    .optional()
    .describe('A free-form explanation. Required for Retry and Undo.'),
  by: z
    .string()
    .min(1)
    .max(BY_MAX)
    .optional()
    .describe(
      'Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.',
    ),
});

type Field = keyof ReloadRequestSpec;

function requiredFor(field: Field, ...actions: readonly RequestAction[]): Rule<ReloadRequestSpec> {
  return {
    cel: `has(self.${field}) || !(self.action in ${JSON.stringify(actions)})`,
    message: `${field} is required for ${actions.join(' and ')}`,
    holds: (spec) => spec[field] !== undefined || !actions.includes(spec.action),
  };
}

function onlyFor(field: Field, ...actions: readonly RequestAction[]): Rule<ReloadRequestSpec> {
  return {
    cel: `!has(self.${field}) || self.action in ${JSON.stringify(actions)}`,
    message: `${field} can only be set for ${actions.join(' and ')}`,
    holds: (spec) => spec[field] === undefined || actions.includes(spec.action),
  };
}

const ReloadRequestSpec = ruled(
  Fields,
  IMMUTABLE_SPEC,
  {
    cel: "has(self.rollout) == (self.action != 'Undo')",
    message: 'rollout must be omitted for Undo, and is required for all other actions',
    holds: ({ rollout, action }) => (rollout === undefined) === (action === 'Undo'),
  },
  {
    cel: "!has(self.rollout) || self.rollout > 0 || self.action == 'Retry'",
    message: 'rollout can only be 0 for Retry',
    holds: ({ rollout, action }) => rollout !== 0 || action === 'Retry',
  },
  requiredFor('wave', 'Approve'),
  onlyFor('wave', 'Approve', 'Promote'),
  requiredFor('revision', 'Undo'),
  onlyFor('revision', 'Undo'),
  onlyFor('queue', 'Retry'),
  requiredFor('reason', 'Retry', 'Undo'),
);

const Accepted = conditionOf(
  ['Accepted'],
  'The condition type. If Accepted is False, the message explains why the request was refused.',
);

export type ReloadRequestStatus = z.output<typeof ReloadRequestStatus>;
const ReloadRequestStatus = z.object({
  conditions: mapOf('type', z.array(Accepted).max(8))
    .optional()
    .describe("The operator's answer, which is final. Absent until the request has been handled."),
  rollout: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe(
      'The rollout that carries out a Retry or Undo, recorded in the Reload <policy>-<rollout>. Absent if none was needed.',
    ),
});

const ACCEPTED_PATH = '.status.conditions[?(@.type=="Accepted")]';

export const reloadRequestKind: Kind = {
  kind: 'ReloadRequest',
  plural: 'reloadrequests',
  shortName: 'rlr',
  description:
    'A ReloadRequest asks the operator to take one action, such as approving a wave or undoing an edit. The operator handles each request once. Deleting a request after it has been accepted does not reverse the action.',
  spec: ReloadRequestSpec.describe('The requested action. Cannot be updated.'),
  status: ReloadRequestStatus.describe('The result of the request.'),
  selectable: ['.spec.policy', '.spec.action'],
  columns: [
    { name: 'Policy', type: 'string', jsonPath: '.spec.policy' },
    { name: 'Action', type: 'string', jsonPath: '.spec.action' },
    { name: 'By', type: 'string', jsonPath: '.spec.by' },
    { name: 'Accepted', type: 'string', jsonPath: `${ACCEPTED_PATH}.status` },
    { name: 'Message', type: 'string', jsonPath: `${ACCEPTED_PATH}.message`, priority: 1 },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** A ReloadRequest as the API server returns it. */
export type ReloadRequest = z.output<typeof ReloadRequest>;
export const ReloadRequest = objectOf('ReloadRequest', ReloadRequestSpec, ReloadRequestStatus);
