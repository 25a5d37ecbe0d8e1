/** The Reload kind: the record of one rollout, or a request for a revision. */

import { z } from 'zod';
import {
  AcknowledgedActions,
  actions,
  by,
  Outcome,
  revisionName,
  RevisionSources,
  rolloutNumber,
  WaveRecords,
} from './rollout.ts';
import {
  type Kind,
  objectOf,
  type ObjectRule,
  LISTED_MESSAGE_MAX,
  MESSAGE_MAX,
  messageField,
  time,
} from './kind.ts';
import { changeName, objectName } from './names.ts';
import { type Rule, ruled } from './rule.ts';

const IMMUTABLE_FIELDS = [
  'policy',
  'revision',
  'rollout',
  'from',
  'fromSources',
  'sources',
  'change',
  'changedBy',
  'because',
  'by',
];
const ACTIONS = ['abort', 'pause', 'promote', 'approve', 'retry'] as const;

type Spec = { readonly rollout?: number | undefined } & Partial<
  Record<(typeof ACTIONS)[number], unknown>
>;

const immutabilityRules = IMMUTABLE_FIELDS.map(
  (field): Rule<Spec> => ({
    cel: celIsUnchanged(field),
    message: `spec.${field} is a record and does not change: make a new Reload`,
    // zod does not have the old object, so only the API server checks this rule.
    holds: () => true,
  }),
);

const actionsNeedRollout: Rule<Spec> = {
  cel: `has(self.rollout) || (${ACTIONS.map((action) => `!has(self.${action})`).join(' && ')})`,
  message:
    'abort, pause, promote, approve and retry are said to the Reload of a rollout, <policy>-<n>, and not to a request',
  holds: (spec) =>
    spec.rollout !== undefined || ACTIONS.every((action) => spec[action] === undefined),
};

const CEL_NAME_HAS_POLICY_PREFIX = "self.metadata.name.startsWith(self.spec.policy + '-')";
const CEL_NAME_SUFFIX = 'self.metadata.name.substring(self.spec.policy.size() + 1)';

/** Rules for the whole object. Only the API server checks them. */
const RELOAD_RULES: readonly ObjectRule[] = [
  {
    cel: `!has(self.spec.rollout) || (${CEL_NAME_HAS_POLICY_PREFIX} && ${CEL_NAME_SUFFIX}.matches('^[1-9][0-9]{0,8}$') && int(${CEL_NAME_SUFFIX}) == self.spec.rollout)`,
    message: "a Reload with spec.rollout is the operator's, and its name is <policy>-<rollout>",
    fieldPath: '.metadata.name',
  },
  {
    cel: `has(self.spec.rollout) || !${CEL_NAME_HAS_POLICY_PREFIX} || !${CEL_NAME_SUFFIX}.matches('^[0-9]+$')`,
    message: "<policy>-<n> are the operator's names: use generateName, such as web-undo-",
    fieldPath: '.metadata.name',
  },
  {
    cel: `!has(oldSelf.status) || !has(oldSelf.status.outcome) || (${['abort', 'pause', 'promote', 'approve'].map((action) => celIsUnchanged(`spec.${action}`)).join(' && ')})`,
    message: 'the rollout has ended: of it only retry can still be said',
    fieldPath: '.spec',
  },
];

/**
 * A CEL expression that is true if an update leaves the field as it is. CEL's `==` fails if a field is absent. The API server rejects
 * optionals (`self.?by`), because it cannot estimate their cost.
 */
function celIsUnchanged(path: string): string {
  return `(has(self.${path}) ? has(oldSelf.${path}) && self.${path} == oldSelf.${path} : !has(oldSelf.${path}))`;
}

export type ReloadSpec = z.output<typeof ReloadSpec>;
export const ReloadSpec = ruled(
  z.object({
    policy: objectName('policy').describe('The name of the policy, in the same namespace.'),
    revision: revisionName('revision').describe(
      'The revision that was rolled out. In a request: the revision that the pods should get.',
    ),
    rollout: rolloutNumber({ atLeast: 1 })
      .optional()
      .describe(
        'The number of the rollout that the Reload records, <policy>-<rollout>. Only the operator sets it. A request has none.',
      ),
    from: revisionName('from')
      .optional()
      .describe('The stable revision that it came from. Absent for a first one.'),
    fromSources: RevisionSources.optional().describe(
      'The sources of that revision. They are needed to go back to it.',
    ),
    sources: RevisionSources.optional().describe(
      'The sources of the revision. A request leaves this field out.',
    ),
    change: changeName
      .optional()
      .describe("The name of the edit: the policy's spec.change when the rollout began."),
    changedBy: z
      .string()
      .max(253)
      .optional()
      .describe(
        'Who changed the source: the field manager of the edit, such as kubectl-client-side-apply.',
      ),
    because: messageField(MESSAGE_MAX).describe('Why it was begun, such as "the sources changed".'),
    by: by.optional(),
    ...actions,
  }),
  ...immutabilityRules,
  actionsNeedRollout,
);

/** The maximum number of notification receivers in `status.messages`. It leaves room for receivers that were removed from the chart. */
const RECEIVERS_MAX = 64;

const PodCounts = z.object({
  asked: z.int().min(0).describe('Pods to which the revision was assigned.'),
  applied: z.int().min(0).describe('Those that applied it.'),
  refused: z.int().min(0).describe('Those that refused it.'),
});

/** The maximum length of a list of pod names. This limit keeps a Reload at a few KB. */
export const PODS_MAX = 100;
export const LOG_LINES_MAX = 20;
const podNames = () => z.array(z.string().max(253)).max(PODS_MAX);

const Pods = z.object({
  applied: podNames().describe('Pods that ran the revision.'),
  refused: podNames().describe('Pods that refused it.'),
  others: z
    .int()
    .min(1)
    .optional()
    .describe('How many more there were. Absent where all are named.'),
});

/** The maximum number of pod templates in a status, for all workloads of the policy together. */
const TEMPLATES_MAX = 50;

const Template = z.object({
  owner: z.string().max(270).describe('The workload, such as Deployment web.'),
  template: z
    .string()
    .max(253)
    .describe('Its ReplicaSet or ControllerRevision, such as web-5d9c7b.'),
});

const sha256 = () => z.string().max(64);

const RequestResult = z.object({
  refused: messageField(MESSAGE_MAX)
    .optional()
    .describe('Why the operator refused the request. Absent if it was accepted.'),
  rollout: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe(
      'The rollout that it became: the Reload <policy>-<rollout>. Absent where it became none.',
    ),
  reason: messageField(LISTED_MESSAGE_MAX)
    .optional()
    .describe(
      'For retry: the reason in the request that was answered. A different reason is a new request.',
    ),
  at: time.describe('When it was answered.'),
});

export type ReloadStatus = z.output<typeof ReloadStatus>;
export const ReloadStatus = z.object({
  outcome: Outcome.optional().describe(
    'How the rollout ended. Absent while it runs, and while its pods return to stable.',
  ),
  message: messageField(MESSAGE_MAX).optional().describe('Why it ended so, or what it waits for.'),
  change: changeName
    .optional()
    .describe(
      'The name of the edit, if the policy got it only after the rollout began. It replaces spec.change.',
    ),
  awaitsApproval: z
    .int()
    .min(0)
    .optional()
    .describe('The wave that waits for approval. 0, or absent: none does.'),
  startedAt: time.optional().describe('When it began.'),
  finishedAt: time.optional().describe('When it ended.'),
  waves: WaveRecords.optional().describe('The waves that it opened, first to last.'),
  podCounts: PodCounts.optional().describe('Counts of pods.'),
  pods: Pods.optional().describe(
    'The pods that had the revision when its rollout succeeded, failed or was superseded. Absent if the leader changed at that moment.',
  ),
  log: z
    .object({
      pod: z.string().max(253).describe("The pod's name."),
      container: z.string().max(63).describe("The container's name."),
      lines: z
        .array(messageField(MESSAGE_MAX))
        .max(LOG_LINES_MAX)
        .describe('Its last lines, oldest first.'),
    })
    .optional()
    .describe(
      'The end of the log of a container that failed on the revision. Absent if the pod can know a Secret, or its log may not be read.',
    ),
  undoneIn: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe('The later rollout that took this revision back after it had succeeded.'),
  historyLimit: z
    .int()
    .min(0)
    .optional()
    .describe(
      "The policy's revisionHistoryLimit as the rollout ended. The audit knows by it which older records were collected.",
    ),
  digest: sha256()
    .optional()
    .describe(
      'The SHA-256 of this record, written as the rollout ended. `kubectl reload history --audit` checks it.',
    ),
  previous: sha256()
    .optional()
    .describe('The digest of the record of the rollout before. Absent where that was not there.'),
  heard: AcknowledgedActions.optional().describe(
    'The results of abort, pause, promote and approve, until the rollout ended.',
  ),
  templates: z
    .array(Template)
    .max(TEMPLATES_MAX)
    .optional()
    .describe(
      'The templates that the revision came with: their pods start with it. Absent for an edit that came alone.',
    ),
  answer: RequestResult.optional().describe('The result of a request, or of retry.'),
  messages: z
    .record(z.string(), z.string().max(16))
    .meta({ maxProperties: RECEIVERS_MAX })
    .optional()
    .describe(
      "For each receiver in the chart's value messages: how far it has been notified about the rollout. Due: it has got no message yet.",
    ),
});

export const reloadKind: Kind = {
  kind: 'Reload',
  plural: 'reloads',
  shortName: 'rl',
  description:
    'A Reload is the record of one rollout of a policy, and takes the actions for that rollout. The operator makes it, named <policy>-<n>. One that a person makes, with generateName, is a request: the pods should get that revision, or try it again.',
  // This is Kubernetes' own limit. Stating it lowers the estimated cost of the CEL rules on the name.
  nameMax: 253,
  rules: RELOAD_RULES,
  spec: ReloadSpec.describe('What was rolled out, and why. Only the actions can be changed.'),
  status: ReloadStatus.describe('The result.'),
  columns: [
    { name: 'Policy', type: 'string', jsonPath: '.spec.policy' },
    { name: 'Revision', type: 'string', jsonPath: '.spec.revision' },
    { name: 'Outcome', type: 'string', jsonPath: '.status.outcome' },
    { name: 'Why', type: 'string', jsonPath: '.spec.because', priority: 1 },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** A Reload as the API server returns it. */
export type Reload = z.output<typeof Reload>;
export const Reload = objectOf('Reload', ReloadSpec, ReloadStatus);
