// The schema of a ReloadPolicy's status. Each `describe` text becomes the field's description in
// the CRD.

import { z } from 'zod';
import { count, positiveInt, textField } from './basic-fields.ts';
import { DECIMAL_MAX } from './decimal.ts';
import { GATES_MAX } from './gates/gates.ts';
import { Conditions, LISTED_MESSAGE_MAX, MESSAGE_MAX, messageField, time } from './kind.ts';
import { UncheckedMemory } from './memory.ts';
import { changeName } from './names.ts';
import {
  BY_MAX,
  Clauses,
  Outcome,
  RevisionSources,
  revisionName,
  rolloutNumber,
  SourceFields,
  WaveRecords,
} from './rollout.ts';
import { SOURCES_MAX } from './source.ts';

/**
 * The API server rejects longer lists. The operator keeps the newest entries of `quarantined`, and
 * any entries of `failedPods`.
 */
export const QUARANTINED_MAX = 20;
export const FAILED_PODS_MAX = 20;

const shortText = textField(64);

const PodCounts = z.object({
  total: count().describe(
    'The number of selected pods that can serve, including detached pods and terminating pods that are still Ready.',
  ),
  protected: count().optional().describe('The number of pods that are protected from bad edits.'),
  failing: count()
    .optional()
    .describe('The number of pods that are crashing or are no longer Ready.'),
  managed: count().describe(
    'The number of pods that take part in rollouts, because they have the sidecar or the policy can replace them. Rollouts never wait for other pods.',
  ),
  connected: count().describe('The number of pods whose sidecar is connected.'),
  assigned: count().describe(
    'The number of pods that are assigned the candidate revision, or the stable revision between rollouts.',
  ),
  applied: count().describe(
    'The number of pods that have the files or the pin of their assigned revision.',
  ),
  confirmed: count().describe(
    'The number of pods that have confirmed their assigned revision, because their sidecar saw handle.verify or the command of handle.exec pass, or they started with it and became Ready.',
  ),
  upToDate: count()
    .optional()
    .describe(
      'The number of pods that run the candidate revision, or the stable revision between rollouts. See verdicts.',
    ),
  lacking: count()
    .optional()
    .describe(
      'The number of pods that are known to lack that revision, or an edit of a Live source.',
    ),
  told: count()
    .optional()
    .describe(
      'The number of pods whose app was told to reload, and whose sidecar has no confirmation.',
    ),
  unknown: count()
    .optional()
    .describe('The number of pods that are not known to run that revision, or to lack it.'),
  refused: count().describe('The number of pods that refused the candidate.'),
  ready: count().describe('The number of pods whose app containers are all ready.'),
});

export const VERDICT_NAMES_MAX = 20;

const Verdict = z.object({
  state: z.enum(['Runs', 'Lacks', 'Unknown']).describe('Whether these pods run the edit.'),
  reason: shortText.describe(
    'Why, such as Started or Unread. For a list, see docs/reference/conditions.md.',
  ),
  pods: count().describe('The number of these pods.'),
  names: z
    .array(textField(253))
    .max(VERDICT_NAMES_MAX)
    .optional()
    .describe('Up to 20 of these pods. Absent if they run the edit, or another revision.'),
  message: messageField(LISTED_MESSAGE_MAX).describe('A human-readable explanation.'),
  next: messageField(MESSAGE_MAX).optional().describe('What you can do about it.'),
});

/** The most entries of each list in `reads`. */
export const READ_FILES_MAX = 20;

const SourceKey = z.object({
  kind: z.enum(['ConfigMap', 'Secret']).describe("The source's kind."),
  name: textField(253).describe("The source's name."),
  key: textField(253).describe('The key of the file.'),
});

const Reads = z.object({
  changed: z
    .array(
      SourceKey.extend({
        read: count().describe('The number of pods that have read the new content.'),
        unread: count().describe(
          'The number of pods that read the file at their start, and have not read the new content.',
        ),
        unknown: count().describe(
          'The number of other pods that have the new content. Their app may read the file only on request, or a command may have been the reader.',
        ),
      }),
    )
    .max(READ_FILES_MAX)
    .describe('Up to 20 files that the last reload changed, or that are still unread.'),
  startOnly: z
    .array(SourceKey)
    .max(READ_FILES_MAX)
    .describe('Up to 20 files that the app read at its start, and not after a reload.'),
  unwatched: count().describe(
    'The number of pods whose sidecar cannot see reads, because inotify is missing or used up.',
  ),
});

const Revision = z.object({
  name: revisionName('name').describe("The revision's name."),
  sources: RevisionSources.describe('The sources in the revision, in the order of spec.sources.'),
});

const Quarantined = z.object({
  revision: revisionName('revision').describe('The revision that failed a gate.'),
  failureTime: time.describe('When it failed.'),
  reason: shortText.describe('The detail code of the failure, such as PodRefused.'),
  message: messageField(LISTED_MESSAGE_MAX).describe(
    'A human-readable explanation of the failure. Messages in older entries are truncated.',
  ),
  clauses: Clauses,
  rollout: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe(
      'The rollout in which the revision failed. To try it again, create a ReloadRequest that retries this rollout.',
    ),
  specs: shortText
    .optional()
    .describe(
      'A digest of the pod specs that the revision failed with. The revision is retried if the pod spec changes.',
    ),
  handle: shortText
    .optional()
    .describe(
      'A digest of the handle, if the sidecars could not tell the app to reload. The revision is retried if the handle changes.',
    ),
  awaitsRecovery: z
    .boolean()
    .optional()
    .describe(
      'Whether the revision is refused without a second attempt if the reloaded pods recover on the stable revision.',
    ),
  final: z
    .boolean()
    .optional()
    .describe('Whether this was the second attempt, after which there is no automatic retry.'),
  withdrawn: z
    .enum(['Sources', 'Template'])
    .optional()
    .describe(
      'What has been reverted or replaced since the failure. If this is set, the change gets a new canary when it is applied again.',
    ),
});

const SourceDelivery = SourceFields.extend({
  delivery: textField(16).describe('Watch, Reload, Restart, NextStart or Live.'),
  reason: textField(32).describe(
    'A code that indicates why this delivery was chosen. For an explanation, run kubectl reload status.',
  ),
});

const ObservedSource = SourceFields.extend({
  resourceVersion: textField(64).describe(
    'The most recently observed resourceVersion. Use it to check whether the operator has seen an edit.',
  ),
});

const FailedPod = z.object({
  name: textField(253).describe("The pod's name."),
  message: messageField(LISTED_MESSAGE_MAX).describe(
    'The error that the pod reported or the operator observed.',
  ),
  failing: z
    .boolean()
    .optional()
    .describe('Whether the pod is currently failing, as opposed to having refused a revision.'),
});

const Reason = z.object({
  reason: shortText.describe(
    'The detail code, such as AwaitingApproval. For a list, see docs/reference/conditions.md.',
  ),
  revision: shortText.optional().describe('The revision that the reason refers to.'),
  wave: count().optional().describe('The wave that the reason refers to, starting from 1.'),
  waves: count().optional().describe('The total number of waves.'),
  rollout: count().optional().describe('The rollout that the reason refers to.'),
  names: z
    .array(textField(300))
    .max(20)
    .optional()
    .describe(
      'The pods, gates, controllers or budgets that the reason refers to. Limited to four, except for gates.',
    ),
  by: textField(BY_MAX).optional().describe('The user who caused this state.'),
  at: shortText.optional().describe('When this state ends.'),
  limit: shortText.optional().describe('The limit that was reached, as written in the policy.'),
  text: messageField(MESSAGE_MAX).optional().describe('Text provided by a user, an app or an API.'),
  clauses: Clauses,
});

const Gate = z.object({
  name: textField(63).describe('The name of the gate. The Job gate is named job.'),
  verdict: z
    .enum(['Pass', 'NotJudged', 'Wait', 'Fail', 'Unknown', 'Pause'])
    .describe(
      'The result. NotJudged: the gate had no data or only observes, and does not block the wave. Wait: the result is not known yet. Unknown: it could not be measured. Pause: it cannot be measured without manual intervention.',
    ),
  message: messageField(LISTED_MESSAGE_MAX).describe('What was measured.'),
  rates: z
    .object({
      unit: z
        .enum(['Percent', 'PerPodPerMinute'])
        .describe('The unit of the rates: a percentage of requests, or errors per pod per minute.'),
      canary: z
        .array(textField(DECIMAL_MAX))
        .max(12)
        .describe('The error rates of pods on the candidate revision.'),
      stable: z
        .array(textField(DECIMAL_MAX))
        .max(12)
        .describe('The error rates of pods on the stable revision.'),
    })
    .optional()
    .describe(
      'The error rates in recent intervals, oldest first. Only set for gates that compare errors.',
    ),
});

/**
 * The operator's only persistent state. A new leader continues a rollout from it. `rollout` is set
 * after the first plan.
 */
export type ReloadPolicyStatus = z.output<typeof ReloadPolicyStatus>;
export const ReloadPolicyStatus = z.object({
  observedGeneration: count()
    .optional()
    .describe('The generation of the spec that this status is based on.'),
  change: changeName.optional().describe('The spec.change of that generation.'),
  conditions: Conditions.optional().describe(
    'The Ready, Reconciling, Stalled and Protected conditions. The first three are for use by kubectl wait, Argo CD, Flux and Helm.',
  ),
  phase: z
    .enum(['Healthy', 'Progressing', 'Paused', 'Degraded'])
    .optional()
    .describe(
      "A summary of the policy's state. Healthy: no rollout is pending, and no pods are known to be failing or to need a restart. Progressing: a rollout is in progress. Paused: the policy is waiting for a person, a restart, a window or another policy, and no pods are failing. Degraded: a rollout has failed, or pods are failing.",
    ),
  message: messageField(MESSAGE_MAX)
    .optional()
    .describe('A human-readable explanation of the phase.'),
  reasons: z
    .array(Reason)
    .max(8)
    .optional()
    .describe(
      'Details of the phase for troubleshooting, most important first. They can change in any version, so use the conditions in scripts.',
    ),
  stableRevision: revisionName('stableRevision')
    .optional()
    .describe('The most recent revision to have passed all gates.'),
  candidateRevision: revisionName('candidateRevision')
    .optional()
    .describe('The revision that is rolling out. Absent between rollouts.'),
  sourceRevision: revisionName('sourceRevision')
    .optional()
    .describe('The most recently observed revision of the sources.'),
  rollout: rolloutNumber({ atLeast: 0 })
    .optional()
    .describe(
      'The number of rollouts so far. The latest is recorded in the Reload <policy>-<rollout>, which is created after this field is updated.',
    ),
  outcome: Outcome.optional().describe(
    'How the last rollout ended. Absent while it is in progress or rolling back.',
  ),
  wave: positiveInt()
    .optional()
    .describe('The current or most recent wave, starting from 1. Absent until a wave has started.'),
  startTime: time.optional().describe('When the rollout began.'),
  bakeStartTime: time
    .optional()
    .describe('When the last pod in the current wave had applied the revision and was Ready.'),
  waves: WaveRecords.optional().describe('The waves that the rollout has started, in order.'),
  undone: revisionName('undone')
    .optional()
    .describe(
      'The revision that the sources had when a user selected a different revision. It is ignored until the sources change.',
    ),
  gates: z
    .array(Gate)
    .max(GATES_MAX)
    .optional()
    .describe('The results of the measured gates in this bake. They may be up to 10 seconds old.'),
  revisions: z
    .array(Revision)
    .max(4)
    .optional()
    .describe('The sources in the stable and candidate revisions.'),
  quarantined: z
    .array(Quarantined)
    .max(QUARANTINED_MAX)
    .optional()
    .describe(
      'Revisions that have failed. Each is refused until it is retried, or withdrawn and applied again.',
    ),
  pods: PodCounts.optional().describe('Pod counts, which can be up to 10 seconds old.'),
  verdicts: z
    .array(Verdict)
    .max(32)
    .optional()
    .describe(
      'Whether the pods run the candidate revision, or the stable revision between rollouts. There is one entry for each reason, the most serious first. Pods that have yet to start, and those of a lost node, have none. During a rollout, the entries can be up to 10 seconds old.',
    ),
  deliveries: z
    .array(SourceDelivery)
    .max(SOURCES_MAX)
    .optional()
    .describe('How edits to each source reach the pods. Only set if the operator chooses that.'),
  observedSources: z
    .array(ObservedSource)
    .max(SOURCES_MAX)
    .optional()
    .describe('The most recently observed version of each source, in the order of spec.sources.'),
  reads: Reads.optional().describe('The files that the sidecars have seen their apps read.'),
  failedPods: z
    .array(FailedPod)
    .max(FAILED_PODS_MAX)
    .optional()
    .describe('Up to 20 pods that refused or failed.'),
  memory: UncheckedMemory.optional().describe(
    'Internal operator state. This is not part of the API and can change in any version.',
  ),
});

/** The stable revision with its sources. Undefined if the policy has none yet. */
export function stableIn(status: ReloadPolicyStatus | undefined) {
  return status?.revisions?.find(({ name }) => name === status.stableRevision);
}
