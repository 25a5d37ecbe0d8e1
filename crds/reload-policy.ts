// The ReloadPolicy kind: which ConfigMaps and Secrets go to which pods, and how an edit of them is rolled out.

import { z } from 'zod';
import { durationField } from './duration.ts';
import { Gates } from './gates/gates.ts';
import { Handle, HANDLES } from './handles/handle.ts';
import { type Kind, objectOf } from './kind.ts';
import { CHANGE, changeName, objectName, Selector, URGENT } from './names.ts';
import { Preflight } from './preflight.ts';
import { Profile } from './profile.ts';
import { ReloadPolicyStatus } from './reload-policy-status.ts';
import { exactlyOneOf, mapOf, type Rule, ruled } from './rule.ts';
import { shareField, Trigger, Waves, Windows } from './schedule.ts';
import { Sources, sourcesOf } from './source.ts';
import { UNWRITTEN } from './structural.ts';

export type WorkloadRef = z.output<typeof WorkloadRef>;
const WorkloadRef = z.object({
  kind: z.enum(['Deployment', 'StatefulSet', 'DaemonSet']).describe('The kind of the workload.'),
  name: objectName('name').describe('The name of the workload.'),
});

const Targets = ruled(
  z.object({
    workload: WorkloadRef.optional().describe(
      "Selects the pods of one workload in the policy's own namespace.",
    ),
    selector: Selector.optional().describe(
      "Selects pods in the policy's own namespace by their labels.",
    ),
  }),
  exactlyOneOf(['workload', 'selector'], 'targets must have exactly one of workload and selector'),
);

/** `bake` is the wait before the next wave. The first one is long enough to catch an app that crashes a minute after a bad edit. */
export const DEFAULT_WAVES = [
  { upTo: 1, bake: '2m' },
  { upTo: '25%', bake: '30s' },
  { upTo: '100%', bake: '30s' },
];

const SpecFields = z.object({
  sources: Sources.default([]).describe(
    'Up to 64 ConfigMaps and Secrets. One revision spans all of them: cert and config arrive together or not at all. Left out, with restart: those that the pods refer to.',
  ),
  targets: Targets.describe('The pods that get the config.'),
  className: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      "The ReloadClass that gives this policy its waves, gates and limits. The policy's own fields win. Left out: no class.",
    ),
  handle: Handle.prefault({ restart: {} })
    .meta({ [UNWRITTEN]: true })
    .describe(
      `How the app of a pod gets another revision: exactly one of restart, ${Object.keys(HANDLES).join(', ')}. Left out: restart.`,
    ),
  preflight: Preflight.prefault({}).describe(
    'Checks of an edit before the first wave. They compare it with what is stable. An edit that fails reaches no pod.',
  ),
  trigger: Trigger.prefault({}).describe(
    'How long a rollout waits after an edit, so that several edits become one rollout.',
  ),
  waves: Waves.prefault(DEFAULT_WAVES).describe(
    'How many pods have the edit in each wave. The next wave opens when the bake of the wave before is over and its gates passed. A wave with no more pods than the wave before has no bake of its own.',
  ),
  gates: Gates.prefault({}).describe(
    'What is checked during each bake, before the next wave opens.',
  ),
  maxUnavailable: shareField('maxUnavailable', { atLeast: 1 })
    .default('25%')
    .describe(
      'Pods at once that are mid-reload, or stopped being Ready since the rollout began: a count, or a share of all pods, rounded down and at least 1.',
    ),
  maxFailures: shareField('maxFailures', { atLeast: 0 })
    .default(0)
    .describe(
      'Pods that may fail before the rollout does: a count, or a share of all pods. With 0 the first failure rolls back.',
    ),
  deadline: durationField('deadline', { from: '10s', upTo: '720h' })
    .default('1h')
    .describe(
      'If nothing moves for this time, the rollout fails. The time does not count while a person, a freeze or a window holds the rollout. A duration from 10s to 720h.',
    ),
  windows: Windows.optional().describe(
    'When rollouts may go forward. Outside of all windows they wait. A rollback needs no window. Without windows: always.',
  ),
  onFailure: z
    .enum(['Rollback', 'Pause'])
    .default('Rollback')
    .describe(
      'What happens when a rollout fails. Rollback: pods with the edit go back to stable. Pause: no pod goes back, and a person decides.',
    ),
  onNewRevision: z
    .enum(['Supersede', 'Finish'])
    .default('Supersede')
    .describe(
      'What an edit during a rollout does. Supersede: the rollout ends, and a new one begins. Finish: the new one begins when the old one has ended.',
    ),
  mode: z
    .enum(['Enforce', 'Observe'])
    .optional()
    .describe(
      'Observe: no pod is pinned, replaced or reloaded. The policy records what each edit did to the pods that started on it, and which wave would have stopped it. Enforce, or left out: edits are rolled out.',
    ),
  releases: z
    .enum(['WithConfig', 'All', 'None'])
    .optional()
    .describe(
      'Which new pod templates go in waves. WithConfig, or left out: a template that comes with an edit of the sources, or that changes env or args and no image. All: every template. None: Kubernetes rolls templates out at its own pace.',
    ),
  releaseBudget: durationField('releaseBudget', { from: '1m', upTo: '24h' })
    .optional()
    .describe(
      'How long a release may take, such as 4m30s for Helm, which waits five minutes. The bakes of the default waves shrink to fit. Other waves never do. A duration from 1m to 24h. Left out: no limit.',
    ),
  urgentEdits: z
    .enum(['Allow', 'Forbid'])
    .optional()
    .describe(
      `Allow, or left out: an edit skips its bakes if its source has a new value in the annotation ${URGENT}. Forbid: the annotation is ignored.`,
    ),
  repin: z
    .enum(['Automatic', 'Never'])
    .optional()
    .describe(
      'For generated policies. Automatic, or left out: pods that started without a pin while the webhook was away are replaced in waves, one workload at a time, where a restart does no harm. Never: they stay until a person or an edit replaces them.',
    ),
  change: changeName
    .optional()
    .describe(
      `A name for the present content of the sources, such as a checksum or a commit. Let your renderer write it: Argo CD, Flux and Helm then wait for the verdict on this edit, and cannot take the one before. If a source has the annotation ${CHANGE}, they also wait until it has the same value.`,
    ),
  paused: z
    .boolean()
    .default(false)
    .describe('Pause: no other pod gets an edit, and no wave opens.'),
  leave: z
    .boolean()
    .optional()
    .describe(
      'Take the pods out of Fleet Reload. As soon as the sources say what is stable, pods are replaced in waves by pods that read the live objects, and then what the operator kept is deleted. `kubectl reload leave` sets it, and deletes the policy at the end.',
    ),
  pin: z
    .boolean()
    .optional()
    .describe(
      'With restart: replace pods that read the live objects, in waves, by pods that have a pin. Such pods are older than their policy, or came while the webhook did not answer. `kubectl reload pin` sets it, and takes it out at the end.',
    ),
  revisionHistoryLimit: z
    .int()
    .min(0)
    .max(100)
    .default(10)
    .describe(
      'How many ended Reloads are kept of each outcome, such as Succeeded or Superseded, with the revisions that they name; and of requests. Besides, those of what is in quarantine.',
    ),
});

const verifiedSourceIsListed: Rule<z.output<typeof SpecFields>> = {
  cel: [
    '!has(self.handle) || !has(self.handle.verify) || !has(self.handle.verify.http) || !has(self.handle.verify.http.equals) || !has(self.handle.verify.http.equals.source) || self.sources.exists_one(s,',
    '(has(s.configMap) && s.configMap.name == self.handle.verify.http.equals.source) ||',
    '(has(s.secret) && s.secret.name == self.handle.verify.http.equals.source))',
  ].join(' '),
  message: 'handle.verify.http.equals.source must be the name of exactly one of spec.sources',
  holds: ({ handle, sources }) => {
    const sourceName = handle.verify?.http?.equals?.source;
    return (
      sourceName === undefined ||
      sourcesOf(sources).filter(({ name, object = name }) => object === sourceName).length === 1
    );
  },
};

const reloadsNeedSources: Rule<z.output<typeof SpecFields>> = {
  cel: '!has(self.handle) || has(self.handle.restart) || size(self.sources) > 0',
  message:
    'sources must name at least one ConfigMap or Secret, unless handle is restart, or left out',
  holds: ({ handle, sources }) => handle.restart !== undefined || sources.length > 0,
};

const liveSourcesNeedRestart: Rule<z.output<typeof SpecFields>> = {
  cel: '!has(self.handle) || has(self.handle.restart) || !self.sources.exists(s, (has(s.configMap) && has(s.configMap.live) && s.configMap.live) || (has(s.secret) && has(s.secret.live) && s.secret.live))',
  message:
    'sources: live is for a policy that replaces pods (restart): with another handle the sidecar brings the files',
  holds: ({ handle, sources }) =>
    handle.restart !== undefined ||
    !sources.some(({ configMap, secret }) => (configMap ?? secret)?.live),
};

export type ReloadPolicySpec = z.output<typeof ReloadPolicySpec>;
export const ReloadPolicySpec = ruled(
  SpecFields,
  verifiedSourceIsListed,
  reloadsNeedSources,
  liveSourcesNeedRestart,
);

const InheritedFields = SpecFields.pick({
  preflight: true,
  trigger: true,
  waves: true,
  gates: true,
  maxUnavailable: true,
  maxFailures: true,
  deadline: true,
  windows: true,
  onFailure: true,
  onNewRevision: true,
  mode: true,
  releases: true,
  releaseBudget: true,
  urgentEdits: true,
  repin: true,
  revisionHistoryLimit: true,
});

export type ReloadClassSpec = z.output<typeof ReloadClassSpec>;
export const ReloadClassSpec = InheritedFields.extend({
  profiles: mapOf('name', z.array(Profile).max(32))
    .optional()
    .describe(
      'Profiles of programs, in addition to the built-in ones. They decide how the workloads of this class get their edits.',
    ),
});

/** A policy inherits these fields entry by entry: its `gates.http` does not drop the `gates.metrics` of its class. Other fields win as a whole. */
export const MERGED_FIELDS = ['gates', 'preflight'] as const;

export const reloadClassKind: Kind = {
  kind: 'ReloadClass',
  plural: 'reloadclasses',
  shortName: 'rlc',
  scope: 'Cluster',
  description:
    'A ReloadClass has the waves, gates and limits for all ReloadPolicies that name it in spec.className.',
  spec: ReloadClassSpec.describe(
    'The fields that policies inherit. They mean the same as in a ReloadPolicy.',
  ),
  columns: [
    { name: 'Mode', type: 'string', jsonPath: '.spec.mode' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

export const reloadPolicyKind: Kind = {
  kind: 'ReloadPolicy',
  plural: 'reloadpolicies',
  shortName: 'rp',
  description:
    'A ReloadPolicy says which sources go to which pods, how their app reloads, in which waves and behind which gates.',
  // The policy's name is used as a label value.
  nameMax: 63,
  spec: ReloadPolicySpec.describe('The desired behaviour.'),
  inherited: [
    ...Object.keys(InheritedFields.shape),
    ...MERGED_FIELDS.flatMap((field) =>
      Object.keys(SpecFields.shape[field].unwrap().shape).map((entry) => `${field}.${entry}`),
    ),
  ],
  // Without this default, kstatus would report a new policy as ready before the operator has seen it.
  status: ReloadPolicyStatus.default({ observedGeneration: 0 }).describe(
    'The progress of rollouts. The operator writes it, and keeps no other state.',
  ),
  columns: [
    { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
    { name: 'Reason', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].reason' },
    { name: 'Stable', type: 'string', jsonPath: '.status.stableRevision' },
    { name: 'Candidate', type: 'string', jsonPath: '.status.candidateRevision' },
    { name: 'Wave', type: 'integer', jsonPath: '.status.wave' },
    { name: 'Up-to-date', type: 'integer', jsonPath: '.status.pods.applied' },
    { name: 'Pods', type: 'integer', jsonPath: '.status.pods.total' },
    { name: 'Protected', type: 'string', jsonPath: '.status.protected' },
    { name: 'Message', type: 'string', jsonPath: '.status.message', priority: 1 },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** A policy as the API server returns it. */
export type ReloadPolicy = z.output<typeof ReloadPolicy>;
export const ReloadPolicy = objectOf('ReloadPolicy', ReloadPolicySpec, ReloadPolicyStatus);
