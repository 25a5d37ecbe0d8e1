/** The Reload kind: the record of one rollout. */

import { z } from 'zod';
import { count, positiveInt, textField } from './basic-fields.ts';
import {
  conditionOf,
  type Kind,
  MESSAGE_MAX,
  messageField,
  type ObjectRule,
  objectOf,
  time,
} from './kind.ts';
import { changeName, DNS_LABEL, objectName } from './names.ts';
import {
  AcknowledgedActions,
  Outcome,
  RevisionSources,
  revisionName,
  rolloutNumber,
  WaveRecords,
} from './rollout.ts';
import { IMMUTABLE_SPEC, mapOf, ruled } from './rule.ts';

const CEL_NAME_HAS_POLICY_PREFIX = "self.metadata.name.startsWith(self.spec.policy + '-')";
const CEL_NAME_SUFFIX = 'self.metadata.name.substring(self.spec.policy.size() + 1)';

/** Rules for the whole object. Only the API server checks them. */
const RELOAD_RULES: readonly ObjectRule[] = [
  {
    cel: `${CEL_NAME_HAS_POLICY_PREFIX} && ${CEL_NAME_SUFFIX}.matches('^[1-9][0-9]{0,8}$') && int(${CEL_NAME_SUFFIX}) == self.spec.rollout`,
    message: 'the name must be <policy>-<rollout>',
    fieldPath: '.metadata.name',
  },
];

export type ReloadSpec = z.output<typeof ReloadSpec>;
export const ReloadSpec = ruled(
  z.object({
    policy: objectName('policy').describe('The name of the policy, in the same namespace.'),
    revision: revisionName('revision').describe('The revision that was rolled out.'),
    rollout: rolloutNumber({ atLeast: 1 }).describe(
      'The number of the rollout that this Reload records, as in <policy>-<rollout>.',
    ),
    from: revisionName('from')
      .optional()
      .describe('The revision that was stable when the rollout started, if there was one.'),
    fromSources: RevisionSources.optional().describe(
      'The sources of the previous stable revision, which are needed to restore it.',
    ),
    sources: RevisionSources.optional().describe('The sources of the revision.'),
    change: changeName
      .optional()
      .describe("The value of the policy's spec.change when the rollout started."),
    summary: textField(253)
      .optional()
      .describe('What the rollout changes, such as "ConfigMap web-config, default.conf".'),
    changedBy: textField(253)
      .optional()
      .describe(
        'The field manager that edited the source or the pod template, such as kubectl-client-side-apply. It names a tool, and not a person.',
      ),
    helm: z
      .object({
        release: textField(253).describe('The name of the release.'),
        namespace: textField(63)
          .regex(DNS_LABEL)
          .optional()
          .describe("The release's namespace, if it is not that of the policy."),
        revision: positiveInt()
          .optional()
          .describe('The revision that made the change. Absent if the operator cannot read it.'),
        serving: positiveInt()
          .optional()
          .describe('The revision that the pods ran when the rollout started, if it is known.'),
      })
      .optional()
      .describe('The Helm release that made the change.'),
    reason: messageField(MESSAGE_MAX).describe(
      'Why the rollout was started, such as "the sources changed".',
    ),
  }),
  IMMUTABLE_SPEC,
);

/**
 * The maximum number of notification receivers in `status.messages`. It leaves room for receivers
 * that were removed from the chart.
 */
const RECEIVERS_MAX = 64;

const PodCounts = z.object({
  assigned: count().describe('The number of pods that were assigned the revision.'),
  applied: count().describe('The number of pods that applied the revision.'),
  refused: count().describe('The number of pods that refused the revision.'),
});

/** The maximum length of a list of pod names. This limit keeps a Reload at a few KB. */
export const PODS_MAX = 100;
const podNames = () => z.array(textField(253)).max(PODS_MAX);

const Pods = z.object({
  applied: podNames().describe('Pods that ran the revision.'),
  refused: podNames().describe('Pods that refused it.'),
  others: positiveInt()
    .optional()
    .describe(
      'The number of additional pods that are not listed. Absent if the lists are complete.',
    ),
});

/** The maximum number of pod templates in a status, for all workloads of the policy together. */
const TEMPLATES_MAX = 50;

const Template = z.object({
  name: textField(253).describe(
    'The name of the ReplicaSet or ControllerRevision, such as web-5d9c7b.',
  ),
  from: textField(253).optional().describe('The name of the template that was serving before.'),
});

export const DETAILS_MAX = 6;

const Condition = conditionOf(
  ['Complete', 'Succeeded'],
  'The condition type. Complete: the rollout has finished, including any rollback. Succeeded: its revision became stable. The reason is the outcome.',
);

export type ReloadStatus = z.output<typeof ReloadStatus>;
export const ReloadStatus = z.object({
  conditions: mapOf('type', z.array(Condition).max(8))
    .optional()
    .describe(
      'Standard conditions, for use with kubectl wait. Absent until the rollout has finished.',
    ),
  outcome: Outcome.optional().describe(
    'How the rollout ended. Absent while it is in progress or rolling back.',
  ),
  message: messageField(MESSAGE_MAX)
    .optional()
    .describe('An explanation of the outcome, or of what the rollout is waiting for.'),
  explanation: z
    .object({
      what: messageField(MESSAGE_MAX).describe('What happened.'),
      why: messageField(MESSAGE_MAX).optional().describe('The cause of a failure.'),
      next: messageField(MESSAGE_MAX).optional().describe('The step that was advised.'),
      details: z
        .array(messageField(MESSAGE_MAX))
        .max(DETAILS_MAX)
        .optional()
        .describe('Further facts, one sentence each.'),
    })
    .optional()
    .describe('The end of the rollout as notifications report it. Absent if it was superseded.'),
  change: changeName
    .optional()
    .describe(
      "The value of the policy's spec.change, if it was set after the rollout started. Takes precedence over spec.change.",
    ),
  awaitsApproval: count()
    .optional()
    .describe('The wave that is waiting for approval. Zero or absent if there is none.'),
  startTime: time.optional().describe('When the rollout started.'),
  completionTime: time.optional().describe('When the rollout finished.'),
  waves: WaveRecords.optional().describe('The waves that the rollout started, in order.'),
  podCounts: PodCounts.optional().describe('Pod counts for the rollout.'),
  pods: Pods.optional().describe(
    'The pods that had the revision when its rollout succeeded, failed or was superseded. Absent if the leader changed at that moment.',
  ),
  log: z
    .object({
      pod: textField(253).describe("The pod's name."),
      container: textField(63).describe("The container's name."),
      masked: z
        .boolean()
        .optional()
        .describe(
          "Whether the operator knew all values of the pod's Secrets, and has hidden them. Otherwise the log is shown only on request.",
        ),
      encrypted: z
        .object({
          data: textField(32_768).describe('The lines, encrypted with AES-256-GCM.'),
          keyName: textField(253).describe('The name of the LogKey.'),
          keyVersion: textField(64).describe('The resourceVersion of the LogKey.'),
        })
        .describe(
          "The last log lines and the errors before them. `kubectl reload get` decrypts them for users who are allowed to read the pod's log.",
        ),
    })
    .optional()
    .describe(
      'The end of the log from a container that failed with the revision. Absent if the operator is not allowed to read its log.',
    ),
  undoneIn: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe('The later rollout that undid this revision after it had succeeded.'),
  actions: AcknowledgedActions.optional().describe(
    'The results of Abort, Pause, Promote and Approve actions during the rollout.',
  ),
  templates: z
    .array(Template)
    .max(TEMPLATES_MAX)
    .optional()
    .describe(
      'The pod templates that were released with the revision, and whose pods start with it. Absent for a config-only edit.',
    ),
  messages: z
    .record(z.string(), textField(16))
    .meta({ maxProperties: RECEIVERS_MAX })
    .optional()
    .describe(
      'The notification progress for each receiver in the messages Helm value. Due means that no message has been delivered yet.',
    ),
});

export const reloadKind: Kind = {
  kind: 'Reload',
  plural: 'reloads',
  shortName: 'rl',
  description:
    'A Reload records one rollout of a policy. Only the operator can create it, with the name <policy>-<n>. To control a rollout, create a ReloadRequest.',
  // This is Kubernetes' own limit. Stating it lowers the estimated cost of the CEL rules on the
  // name.
  nameMax: 253,
  rules: RELOAD_RULES,
  spec: ReloadSpec.describe('What was rolled out, and why. Cannot be updated.'),
  status: ReloadStatus.describe('The progress and result of the rollout.'),
  selectable: ['.spec.policy', '.status.outcome'],
  columns: [
    { name: 'Policy', type: 'string', jsonPath: '.spec.policy' },
    { name: 'Revision', type: 'string', jsonPath: '.spec.revision' },
    { name: 'Outcome', type: 'string', jsonPath: '.status.outcome' },
    { name: 'Reason', type: 'string', jsonPath: '.spec.reason', priority: 1 },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** A Reload as the API server returns it. */
export type Reload = z.output<typeof Reload>;
export const Reload = objectOf('Reload', ReloadSpec, ReloadStatus);
