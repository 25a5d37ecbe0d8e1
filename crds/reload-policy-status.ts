// The schema of a ReloadPolicy's status. Each `describe` text becomes the field's description in the CRD.

import { z } from 'zod';
import { UncheckedMemory } from './memory.ts';
import { changeName } from './names.ts';
import { Conditions, LISTED_MESSAGE_MAX, MESSAGE_MAX, messageField, time } from './kind.ts';
import { GATES_MAX } from './gates/gates.ts';
import {
  Outcome,
  revisionName,
  RevisionSources,
  rolloutNumber,
  SourceKind,
  WaveRecords,
  BY_MAX,
} from './rollout.ts';
import { SOURCES_MAX } from './source.ts';

/** The API server rejects longer lists. The operator keeps the newest entries of `quarantined`, and any entries of `offenders`. */
export const QUARANTINED_MAX = 20;
export const OFFENDERS_MAX = 20;

const count = () => z.int().min(0);
const shortText = z.string().max(64);

const PodCounts = z.object({
  total: count().describe(
    'Selected pods that can serve: also detached ones, and terminating ones that are still Ready.',
  ),
  protected: count().optional().describe('Those on which a bad edit would be stopped.'),
  failing: count().optional().describe('Those that crash again and again, or stopped being Ready.'),
  managed: count().describe(
    'Those that take part and stay: they have the sidecar, or the policy can replace them. A rollout never waits for the others.',
  ),
  connected: count().describe('Those whose sidecar is connected.'),
  assigned: count().describe(
    'Those to which the candidate is assigned, or stable between rollouts.',
  ),
  applied: count().describe('Those that applied what is assigned.'),
  confirmed: count().describe(
    'Those that applied it with proof: handle.verify passed, or they started on it and became Ready.',
  ),
  unknown: count()
    .optional()
    .describe(
      'Those that read the live objects and started before the last edit of them: whether they run it is not known.',
    ),
  refused: count().describe('Those that refused the candidate.'),
  ready: count().describe('Those whose app containers are all ready.'),
});

const Revision = z.object({
  name: revisionName('name').describe("The revision's name."),
  sources: RevisionSources.describe('What it is made of, in the order of spec.sources.'),
});

const Quarantined = z.object({
  revision: revisionName('revision').describe('The revision that failed a gate.'),
  at: time.describe('When it failed.'),
  reason: shortText.describe('Why it failed, as a code, such as MemberRefused.'),
  message: messageField(LISTED_MESSAGE_MAX).describe(
    'Why it failed, in words. The messages of older entries are shortened.',
  ),
  rollout: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe(
      'The rollout in which it failed: on its Reload the quarantine can be lifted, by spec.retry.',
    ),
  specs: shortText
    .optional()
    .describe(
      'A digest of the pod specs with which it failed. A new template with another spec tries it again.',
    ),
  isFinal: z.boolean().optional().describe('It was a second try. There is no third one by itself.'),
});

const SourceDelivery = z.object({
  source: z.string().max(263).describe('The source, such as ConfigMap/web.'),
  delivery: z.string().max(16).describe('Watch, Reload, Restart, NextStart or Live.'),
  reason: z.string().max(32).describe('A code for the reason. kubectl reload status explains it.'),
});

const ObservedSource = z.object({
  kind: SourceKind.describe('The kind of the source.'),
  name: z.string().max(253).describe('The name of the source.'),
  resourceVersion: z
    .string()
    .max(64)
    .describe('The resourceVersion that was read last: tells whether an edit has been seen.'),
});

const Offender = z.object({
  member: z.string().max(253).describe("The pod's name."),
  message: messageField(LISTED_MESSAGE_MAX).describe('What it answered, or what was seen.'),
  isFailing: z.boolean().optional().describe('The pod fails now. Otherwise it refused a revision.'),
});

const Reason = z.object({
  reason: shortText.describe(
    'The code, such as AwaitingApproval: docs/reference/conditions.md lists them.',
  ),
  revision: shortText.optional().describe('The revision that the reason is about.'),
  wave: count().optional().describe('The wave that it is about; the first one is 1.'),
  waves: count().optional().describe('How many waves there are.'),
  rollout: count().optional().describe('The rollout that it is about.'),
  names: z
    .array(z.string().max(300))
    .max(20)
    .optional()
    .describe(
      'Pods, gates, controllers or budgets that it is about: four of them at most, except for gates.',
    ),
  by: z.string().max(BY_MAX).optional().describe('The person who caused it.'),
  at: shortText.optional().describe('When it ends.'),
  limit: shortText.optional().describe('The limit that is reached, as the policy says it.'),
  text: messageField(MESSAGE_MAX).optional().describe('What a person, an app or an API said.'),
});

const Gate = z.object({
  name: z.string().max(63).describe('The name of the gate; that of the job is job.'),
  verdict: z
    .enum(['Pass', 'NotJudged', 'Wait', 'Fail', 'Unknown', 'Pause'])
    .describe(
      'The result. NotJudged: it had no data, or is a dry run, and does not hold the wave. Wait: not known yet. Unknown: it could not be measured. Pause: it cannot be measured until a person fixes something.',
    ),
  message: messageField(LISTED_MESSAGE_MAX).describe('What was measured.'),
  rates: z
    .object({
      unit: z
        .enum(['%', 'per pod and minute'])
        .describe('Percent of the requests, or errors per pod and minute.'),
      canary: z.array(z.number()).max(12).describe('Of pods on the candidate.'),
      stable: z.array(z.number()).max(12).describe('Of pods on stable.'),
    })
    .optional()
    .describe(
      'For a gate that compares errors: the error rates of its last intervals, oldest first.',
    ),
});

/** The operator's only persistent state. A new leader continues a rollout from it. `rollout` is set after the first plan. */
export type ReloadPolicyStatus = z.output<typeof ReloadPolicyStatus>;
export const ReloadPolicyStatus = z.object({
  observedGeneration: count()
    .optional()
    .describe('The generation of the spec that this status was made from.'),
  change: changeName.optional().describe('The spec.change of that generation.'),
  conditions: Conditions.optional().describe(
    'Ready, Reconciling and Stalled, as kubectl wait, Argo CD, Flux and Helm read them, and Protected.',
  ),
  phase: z
    .enum(['Healthy', 'Progressing', 'Paused', 'Degraded'])
    .optional()
    .describe(
      'Healthy: all pods run what the sources say. Progressing: a rollout is under way. Paused: a person, a window or another policy has to act, and pods do not fail. Degraded: a rollout failed, or pods fail now.',
    ),
  message: messageField(MESSAGE_MAX)
    .optional()
    .describe('Why this phase, such as "wave 1 of 3 bakes".'),
  reasons: z
    .array(Reason)
    .max(8)
    .optional()
    .describe('The same as codes with their fields, the most important one first.'),
  stableRevision: revisionName('stableRevision')
    .optional()
    .describe('The last revision that passed its last gate.'),
  candidateRevision: revisionName('candidateRevision')
    .optional()
    .describe('The revision that is rolling out. Absent between rollouts.'),
  sourceRevision: revisionName('sourceRevision')
    .optional()
    .describe('The revision of the sources, as they were read last.'),
  rollout: rolloutNumber({ atLeast: 0 })
    .optional()
    .describe(
      'Rollouts so far; the last one is the Reload <policy>-<rollout>. Recorded before that Reload is made.',
    ),
  outcome: Outcome.optional().describe(
    'How the last rollout ended. Absent while it runs, and while its pods return to stable.',
  ),
  wave: z
    .int()
    .min(1)
    .optional()
    .describe(
      'The wave of the rollout that is open, or was open last; the first one is 1. Absent while none was.',
    ),
  startedAt: time.optional().describe('When the rollout began.'),
  bakeStartedAt: time
    .optional()
    .describe("When the open wave's last pod had applied and was Ready."),
  waves: WaveRecords.optional().describe('The waves that the rollout has opened, first to last.'),
  undone: revisionName('undone')
    .optional()
    .describe(
      'The revision that the sources had when a person chose another revision. It is ignored until the sources change.',
    ),
  gates: z
    .array(Gate)
    .max(GATES_MAX)
    .optional()
    .describe(
      'The results of the measured gates in this bake. Updated only when the rollout changes its state.',
    ),
  revisions: z
    .array(Revision)
    .max(4)
    .optional()
    .describe('What the stable and the candidate revision are made of.'),
  quarantined: z
    .array(Quarantined)
    .max(QUARANTINED_MAX)
    .optional()
    .describe(
      'Revisions that failed a gate: never assigned again while their content stays the same.',
    ),
  pods: PodCounts.optional().describe('Counts of pods. They are at most 10 s old.'),
  protected: shortText.optional().describe('pods.protected of pods.total, such as 27/27.'),
  deliveries: z
    .array(SourceDelivery)
    .max(SOURCES_MAX)
    .optional()
    .describe('For a generated policy: how an edit of each source reaches the pods.'),
  observedSources: z
    .array(ObservedSource)
    .max(SOURCES_MAX)
    .optional()
    .describe('The version of each source that was read last, in the order of spec.sources.'),
  offenders: z
    .array(Offender)
    .max(OFFENDERS_MAX)
    .optional()
    .describe('Up to 20 pods that refused or failed.'),
  memory: UncheckedMemory.optional().describe(
    'What the operator remembers between reconciles. It is no API: any version may change it.',
  ),
});

/** The stable revision with its sources. Undefined if the policy has none yet. */
export function stableIn(status: ReloadPolicyStatus | undefined) {
  return status?.revisions?.find(({ name }) => name === status.stableRevision);
}
