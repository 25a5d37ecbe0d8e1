/** Fields that describe a rollout, in a policy's status and in a Reload: revisions, waves and pod templates. */

import { z } from 'zod';
import { WAVES_MAX } from './action.ts';
import { time } from './status-fields.ts';
import { matches, ruled } from './rule.ts';
import { SOURCES_MAX } from './source.ts';

const HEX_16 = /^[0-9a-f]{16}$/;

/** A revision's name has 16 hex digits. Equal content has the same name. */
export function revisionName(field: string) {
  return ruled(z.string().max(16), matches(HEX_16, `${field} must be a revision's name: 16 hex digits`));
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
export const Outcome = z.enum(['Succeeded', 'RolledBack', 'RollbackFailed', 'Superseded', 'Aborted']);

/** The maximum length of an approver's name. This limit keeps the status small. */
export const APPROVED_BY_MAX = 128;

/** The number of a rollout. It is part of the Reload's name, and has at most nine digits. */
export function rolloutNumber({ atLeast }: { readonly atLeast: 0 | 1 }) {
  return z.int().min(atLeast).max(999_999_999);
}

const WaveRecord = z.object({
  upTo: z.string().max(6).describe('How far the wave reached, as the policy said then: a count such as 1, or a share such as 10%.'),
  pods: z.int().min(0).describe('How many pods it reached, counting the waves before it.'),
  openedAt: time().describe('When the wave opened.'),
  passedAt: time().optional().describe('When its gates had held through the bake. Absent while they have not.'),
  approvedBy: z.string().max(APPROVED_BY_MAX).optional().describe('Who let it open, cut to 128 characters. Absent where nobody had to.'),
});

/** The waves that a rollout has opened, first to last. */
export const WaveRecords = z.array(WaveRecord).max(WAVES_MAX);

/** The maximum number of pod templates in a status, for all workloads of the policy together. */
export const TEMPLATES_MAX = 20;

/** Identifies one pod template of a workload. */
export const templateFields = {
  owner: z.string().max(270).describe('The workload, such as Deployment web.'),
  template: z.string().max(253).describe('Its ReplicaSet or ControllerRevision, such as web-5d9c7b.'),
};
