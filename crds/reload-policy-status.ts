// The schema of a ReloadPolicy's status. Each `describe` text becomes the field's description in the CRD.

import { z } from 'zod';
import { changeName } from './names.ts';
import { Conditions, LISTED_MESSAGE_MAX, MESSAGE_MAX, messageField, time } from './status-fields.ts';
import { GATES_MAX } from './gates/gates.ts';
import {
  Outcome,
  revisionName,
  RevisionSources,
  rolloutNumber,
  SourceKind,
  templateFields,
  TEMPLATES_MAX,
  WaveRecords,
} from './rollout.ts';
import { SOURCES_MAX } from './source.ts';
import { BY_MAX, AcknowledgedActions } from './action.ts';

/** The API server rejects longer lists. The operator keeps the newest entries of `quarantined`, and any entries of `offenders`. */
export const QUARANTINED_MAX = 20;
export const OFFENDERS_MAX = 20;
export const OTHER_WORKLOADS_MAX = 20;
export const USERS_MAX = 20;
const EDITS_MAX = 30;
export const EXEMPTIONS_MAX = 10;

const count = () => z.int().min(0);
const shortText = z.string().max(64);

const PodCounts = z.object({
  total: count().describe('Pods that the selector matches, except those that have ended or are terminating.'),
  managed: count().describe(
    'Those that take part: they have the sidecar, or the policy can replace them. A rollout never waits for the others.',
  ),
  connected: count().describe('Those whose sidecar is connected.'),
  assigned: count().describe('Those to which the candidate is assigned, or stable between rollouts.'),
  applied: count().describe('Those that applied what is assigned.'),
  confirmed: count().describe('Those that applied it with proof: handle.verify passed, or they started on it and became Ready.'),
  unknown: count()
    .optional()
    .describe('Those that read the live objects and started before the last edit of them: whether they run it is not known.'),
  refused: count().describe('Those that refused the candidate.'),
  ready: count().describe('Those whose app containers are all ready.'),
});

const Revision = z.object({
  name: revisionName('name').describe("The revision's name."),
  sources: RevisionSources.describe('What it is made of, in the order of spec.sources.'),
});

const Quarantined = z.object({
  revision: revisionName('revision').describe('The revision that failed a gate.'),
  at: time().describe('When it failed.'),
  reason: shortText.describe('Why it failed, as a code, such as MemberRefused.'),
  message: messageField(LISTED_MESSAGE_MAX).describe('Why it failed, in words. The messages of older entries are shortened.'),
  rollout: rolloutNumber({ atLeast: 1 })
    .optional()
    .describe('The rollout in which it failed: on its Reload the quarantine can be lifted, by spec.retry.'),
  isFinal: z.boolean().optional().describe('It was a second try. There is no third one by itself.'),
});

const ObservedSource = z.object({
  kind: SourceKind.describe('The kind of the source.'),
  name: z.string().max(253).describe('The name of the source.'),
  resourceVersion: z.string().max(64).describe('The resourceVersion that was read last: tells whether an edit has been seen.'),
});

const Offender = z.object({
  member: z.string().max(253).describe("The pod's name."),
  message: messageField(LISTED_MESSAGE_MAX).describe('What it answered, or what was seen.'),
});

const Reason = z.object({
  reason: shortText.describe('The code, such as AwaitingApproval: docs/reference/conditions.md lists them.'),
  revision: shortText.optional().describe('The revision that the reason is about.'),
  wave: count().optional().describe('The wave that it is about; the first one is 1.'),
  waves: count().optional().describe('How many waves there are.'),
  rollout: count().optional().describe('The rollout that it is about.'),
  names: z
    .array(z.string().max(300))
    .max(20)
    .optional()
    .describe('Pods, gates, controllers or budgets that it is about: four of them at most, except for gates.'),
  by: z.string().max(BY_MAX).optional().describe('The person who caused it.'),
  at: shortText.optional().describe('When it ends.'),
  limit: shortText.optional().describe('The limit that is reached, as the policy says it.'),
  text: messageField(MESSAGE_MAX).optional().describe('What a person, an app or an API said.'),
});

const Start = z.object({
  kind: z
    .enum(['Edit', 'Renewal', 'SecondTry', 'Retry', 'Undo', 'Rollback'])
    .describe(
      'Edit: the sources changed. Renewal: a machine renewed a source. SecondTry: the first try proved nothing, since pods on stable were unhealthy, too, or a machine has renewed a source since. Retry and Undo: a person asked for it. Rollback: a workload went back to an older template, and gets the config of that time.',
    ),
  by: z.string().max(BY_MAX).optional().describe('Who asked for it: a person, or a workload such as Deployment web.'),
  reason: messageField(LISTED_MESSAGE_MAX)
    .optional()
    .describe('The reason that the person gave. For a workload, the name of its template.'),
});

const Renewed = z.object({
  source: z.string().max(264).describe('What a machine renews, such as Secret/app-tls.'),
  digest: shortText.describe('A keyed digest of the content that pods should have.'),
  at: time().optional().describe('When pods began to be replaced for it. Absent where it was there when the policy first saw the object.'),
});

const Template = z.object({
  ...templateFields,
  spec: z.string().max(16).describe('A digest of the spec of its pods, without annotations and hashes of config.'),
  revision: revisionName('revision').describe('The revision that its pods run.'),
  isOvertaken: z.literal(true).optional().describe('Another revision came before all pods had this one.'),
});

const ContainerUser = z.object({
  owner: z.string().max(270).describe('The workload, such as Deployment web.'),
  container: z.string().max(63).describe('The name of the container.'),
  user: shortText.describe('Its number, and that of its group, such as 101:101.'),
});

const Bounds = z
  .object({
    min: count().optional().describe('The least that a container may ask for.'),
    max: count().optional().describe('The most that a container may use.'),
    ratio: count().optional().describe('The limit is at most so many times the request.'),
  })
  .optional();

const ContainerBounds = z.object({
  cpu: Bounds.describe('In thousandths of a CPU.'),
  memory: Bounds.describe('In MiB.'),
});

const Exemption = z.object({
  template: z.string().max(253).describe('The ReplicaSet or ControllerRevision that the pods are made from, such as web-5d9c7b.'),
  handle: z.string().max(8).describe('A digest of spec.handle: with another handle the sidecar or the pin is tried again.'),
  at: time().describe('Since when.'),
  verdict: z
    .enum(['Trying', 'Proved', 'Cleared'])
    .describe(
      'Trying: the next pod comes without the sidecar and the pin, to find out. Proved: without them the pod was made, or started. Cleared: the cause was something else, and new pods have them.',
    ),
  cause: z
    .enum(['Refused', 'NotStarted', 'NoImage'])
    .describe(
      'Refused: the API server took no pod with them. NotStarted: the first pod with them did not start. NoImage: the image of the sidecar is not there.',
    ),
  message: messageField(LISTED_MESSAGE_MAX).describe('What was seen.'),
});

const ObservedEdit = z.object({
  revision: revisionName('revision').describe('The revision of the sources.'),
  at: time().describe('Since when.'),
  first: z.boolean().optional().describe('True if this is no edit, but the content at the time when observing began.'),
  pods: count().describe('Pods that started on it.'),
  ready: count().describe('Those of them that got Ready.'),
  wave: z.int().min(1).optional().describe('The wave that would have stopped it.'),
  message: messageField(LISTED_MESSAGE_MAX).optional().describe('Why pods failed on it.'),
});

const Gate = z.object({
  name: z.string().max(63).describe('The name of the gate; that of the job is job.'),
  verdict: z
    .enum(['Pass', 'Wait', 'Fail', 'Unknown', 'Pause'])
    .describe(
      'The result. Wait: not known yet. Unknown: it could not be measured. Pause: it cannot be measured until a person fixes something.',
    ),
  message: messageField(LISTED_MESSAGE_MAX).describe('What was measured.'),
  rates: z
    .object({
      unit: z.enum(['%', 'per pod and minute']).describe('Percent of the requests, or errors per pod and minute.'),
      canary: z.array(z.number()).max(12).describe('Of pods on the candidate.'),
      stable: z.array(z.number()).max(12).describe('Of pods on stable.'),
    })
    .optional()
    .describe('For a gate that compares errors: the error rates of its last intervals, oldest first.'),
});

/** The operator's only persistent state. A new leader continues a rollout from it. `rollout` is set after the first plan. */
export type ReloadPolicyStatus = z.output<typeof ReloadPolicyStatus>;
export const ReloadPolicyStatus = z.object({
  observedGeneration: count().optional().describe('The generation of the spec that this status was made from.'),
  change: changeName().optional().describe('The spec.change of that generation.'),
  conditions: Conditions.optional().describe('Ready, Reconciling and Stalled, as kubectl wait, Argo CD, Flux and Helm read them.'),
  phase: z
    .enum(['Healthy', 'Progressing', 'Paused', 'Degraded'])
    .optional()
    .describe(
      'Healthy: on stable, nothing to do. Progressing: a rollout is under way. Paused: held, by a person, a freeze, a window, or a mistake that a person has to mend. Degraded: a rollout failed.',
    ),
  message: messageField(MESSAGE_MAX).optional().describe('Why this phase, such as "wave 1 of 3 bakes".'),
  reasons: z.array(Reason).max(8).optional().describe('The same as codes with their fields, the most important one first.'),
  wakeAt: time().optional().describe('When the operator reconciles the policy again, if nothing happens before.'),
  stableRevision: revisionName('stableRevision').optional().describe('The last revision that passed its last gate.'),
  stableSince: time()
    .optional()
    .describe(
      'When that revision became stable. Pods on an older revision catch up with it, and pods on a newer one are rolled back to it.',
    ),
  candidateRevision: revisionName('candidateRevision').optional().describe('The revision that is rolling out. Absent between rollouts.'),
  rollout: rolloutNumber({ atLeast: 0 })
    .optional()
    .describe('Rollouts so far; the last one is the Reload <policy>-<rollout>. Recorded before that Reload is made.'),
  outcome: Outcome.optional().describe('How the last rollout ended. Absent while it runs, and while its pods return to stable.'),
  wave: z
    .int()
    .min(1)
    .optional()
    .describe('The wave of the rollout that is open, or was open last; the first one is 1. Absent while none was.'),
  startedBy: Start.optional().describe('What began the rollout.'),
  startedAt: time().optional().describe('When the rollout began.'),
  progressedAt: time()
    .optional()
    .describe('The time of the last progress, or the end of the last hold. spec.deadline counts from this time.'),
  trialStartedAt: time()
    .optional()
    .describe(
      'When two unhealthy pods began to be replaced to compare them, one on stable and one on the candidate: no other pod was left on stable.',
    ),
  bakeStartedAt: time().optional().describe("When the open wave's last pod had applied and was Ready."),
  waves: WaveRecords.optional().describe('The waves that the rollout has opened, first to last.'),
  failed: messageField(MESSAGE_MAX)
    .optional()
    .describe('Why a gate failed, while the rollout waits for a person because of onFailure: Pause.'),
  failedReason: shortText.optional().describe('The same as a code, such as MemberRefused.'),
  forgiven: count().optional().describe('The number of pod failures that a person skipped with promote.'),
  heard: AcknowledgedActions.optional().describe("The results of abort, pause, promote and approve on the rollout's Reload."),
  undone: revisionName('undone')
    .optional()
    .describe('The revision that the sources had when a person chose another revision. It is ignored until the sources change.'),
  templates: z
    .array(Template)
    .max(TEMPLATES_MAX)
    .optional()
    .describe('Which revision belongs to which template, the newest one first. Written where a workload gets pods with another spec.'),
  renewed: z
    .array(Renewed)
    .max(SOURCES_MAX)
    .optional()
    .describe('Sources that machines renew. Pods read them live, and are replaced in waves for a new content.'),
  edits: z
    .array(ObservedEdit)
    .max(EDITS_MAX)
    .optional()
    .describe('With mode: Observe, what each edit of the last 30 days did to the pods that started on it, the last 30 at most.'),
  request: z
    .string()
    .max(253)
    .optional()
    .describe('The Reload whose request or retry was accepted last: its name, and the beginning of its uid.'),
  gates: z
    .array(Gate)
    .max(GATES_MAX)
    .optional()
    .describe('The results of the measured gates in this bake. Updated only when the rollout changes its state.'),
  revisions: z.array(Revision).max(4).optional().describe('What the stable and the candidate revision are made of.'),
  quarantined: z
    .array(Quarantined)
    .max(QUARANTINED_MAX)
    .optional()
    .describe('Revisions that failed a gate: never assigned again while their content stays the same.'),
  pods: PodCounts.optional().describe('Counts of pods. During a rollout, they are updated only when the rollout changes its state.'),
  observedSources: z
    .array(ObservedSource)
    .max(SOURCES_MAX)
    .optional()
    .describe('The version of each source that was read last, in the order of spec.sources.'),
  files: z
    .int()
    .min(0)
    .max(1_000_000)
    .optional()
    .describe('Files of the largest revision in use, where there are more than 350: the volumes of new pods are sized for this number.'),
  restless: z
    .array(z.string().max(264))
    .max(SOURCES_MAX)
    .optional()
    .describe(
      'Sources that a program changes all the time, such as ConfigMap leader. No pod is replaced for what a machine changes so often.',
    ),
  otherWorkloads: z
    .array(z.string().max(300))
    .max(OTHER_WORKLOADS_MAX)
    .optional()
    .describe(
      'Workloads such as "Rollout web" that are not built into Kubernetes, but recreate their pods. Their new pods take part in rollouts.',
    ),
  users: z
    .array(ContainerUser)
    .max(USERS_MAX)
    .optional()
    .describe(
      'The users of containers whose user is set only in the image. The sidecars of later pods run as the same user, so that signals reach the app.',
    ),
  exemptions: z
    .array(Exemption)
    .max(EXEMPTIONS_MAX)
    .optional()
    .describe('Workloads whose pods were refused, or did not start, with the sidecar or the pin: their new pods come without these.'),
  containerBounds: ContainerBounds.optional().describe(
    'What the LimitRanges of the namespace demand of a container. The sidecars of new pods keep to it.',
  ),
  offenders: z.array(Offender).max(OFFENDERS_MAX).optional().describe('Up to 20 pods that refused or failed.'),
  digestKey: z
    .string()
    .max(8)
    .optional()
    .describe(
      'A fingerprint of the key with which the operator named these revisions. An operator with another key cannot check the names, and starts over.',
    ),
  epoch: z
    .int()
    .min(0)
    .max(1_000_000_000)
    .optional()
    .describe("The Lease's transitions when this was written: an older leader never overwrites a newer one."),
});
