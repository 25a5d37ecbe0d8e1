/**
 * One policy for each verdict, as the operator would write it. Its two pods have had the rollout of
 * r2. The columns say what users see, so each interface is tested with the same rows.
 */

import { aPolicy, STABLE as R1, CANDIDATE as R2 } from '../../cli/testing/objects.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type { Policy, Progress, Situation, TargetPod } from '../../lib/model/situation.ts';
import type { VerdictCode } from '../../lib/model/verdicts.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { buildStatus } from '../../lib/policy/policy-status.ts';
import { judgeStatus, type StatusInput } from '../../operator/plan/status/index.ts';

export const NOW = 10_000_000;
const SWAPPED_AT = NOW - 600_000;
const STARTED_AT = 1_000_000;

export type Given = {
  readonly pod?: object;
  readonly running?: object;
  readonly vitals?: object;
  readonly policy?: Partial<Policy>;
  readonly progress?: Partial<Progress>;
  readonly situation?: Partial<Situation>;
  readonly input?: Partial<StatusInput>;
};

/** `changed('secrets/db/password', 'Unread', …)` has a file and its state in each pair. */
export function changed(...pairs: readonly string[]) {
  const files = pairs.flatMap((file, i) => (i % 2 === 0 ? { file, state: pairs[i + 1] } : []));
  return { files, startOnly: [] };
}

export const SETTINGS = 'configmaps/web/app.conf';
export const PASSWORD = 'secrets/db/password';
export const CHECKED = { evidence: [{ revision: R2, isValid: true, isJudged: true }] };
const READ = changed(SETTINGS, 'Read');
const UNREAD = changed(SETTINGS, 'Read', PASSWORD, 'Unread');
const PIN = { isPinned: true, on: [R2], blocked: null };
const WAITS_FOR_NEXT_POD = {
  pod: { running: null, pin: { ...PIN, on: [R1], blocked: 'that could harm it' } },
  progress: {
    stable: R1,
    candidate: R2,
    outcome: null,
    phase: 'Paused',
    reasons: [{ reason: 'AwaitingNextStart', revision: R2, names: ['web-1'] }],
  },
} as const;
const NEXT_START = { source: 'ConfigMap/web', delivery: 'NextStart' } as const;
export const EDITED_LIVE = [
  {
    source: 'Secret/db',
    values: [
      { digest: 'a', since: 0 },
      { digest: 'b', since: SWAPPED_AT },
    ],
  },
];
const OLD_VARIABLE = { refersTo: ['Secret/db'], startsOn: ['Secret/db'] };

type Case = readonly [
  verdict: VerdictCode,
  /** The phase, and the status and the reason of `Ready`. */
  state: string,
  /** `waits` if the command goes on. */
  exitCode: number | 'waits',
  argoCd: 'Healthy' | 'Progressing' | 'Suspended',
  given: Given,
];

// biome-ignore format: a table
export const VERDICT_CASES: readonly Case[] = [
  ['Started', 'Healthy True UpToDate', 0, 'Healthy', { running: { proof: 'Booted' } }],
  ['Started', 'Healthy True UpToDate', 0, 'Healthy', { pod: { running: null, pin: PIN } }],
  ['Confirmed', 'Healthy True UpToDate', 0, 'Healthy', { running: { proof: 'Confirmed', reads: READ } }],
  ['ReadAndValid', 'Healthy True UpToDate', 0, 'Healthy', { running: { reads: READ }, progress: CHECKED }],

  ['Unread', 'Paused False RestartNeeded', 8, 'Suspended', { running: { reads: UNREAD }, input: { hasAskedForReloads: true } }],
  ['Unread', 'Paused True RestartNeeded', 8, 'Healthy', { running: { reads: UNREAD }, situation: { isGenerated: true } }],
  ['OldVariable', 'Paused True RestartNeeded', 8, 'Healthy', { running: { proof: 'Confirmed' }, vitals: OLD_VARIABLE, input: { startupSources: EDITED_LIVE, hasSources: true, deliveries: [{ source: 'Secret/db', delivery: 'Live', reason: 'SecretAtStart' }] } }],
  ['OldVariable', 'Healthy True AwaitingNextStart', 8, 'Healthy', { running: { proof: 'Confirmed' }, vitals: OLD_VARIABLE, input: { startupSources: EDITED_LIVE } }],
  ['OldVariableAndUnknown', 'Healthy True AwaitingNextStart', 8, 'Healthy', { running: { proof: 'Delivered' }, vitals: OLD_VARIABLE, input: { startupSources: EDITED_LIVE } }],
  ['OldVariable', 'Healthy True AwaitingNextStart', 8, 'Healthy', { running: { proof: 'Confirmed' }, vitals: OLD_VARIABLE, input: { startupSources: EDITED_LIVE, hasSources: true, deliveries: [{ source: 'Secret/db', delivery: 'Live', reason: 'AskedAtStart' }] } }],
  ['LeftoverPin', 'Paused True RestartNeeded', 8, 'Healthy', { pod: { running: null, pin: PIN }, input: { leftoverPins: new Set(['web-1', 'web-2']) } }],
  ['NextStart', 'Paused True RestartNeeded', 8, 'Healthy', { ...WAITS_FOR_NEXT_POD, input: { deliveries: [{ ...NEXT_START, reason: 'StatefulSet' }] } }],
  ['NextStart', 'Healthy True AwaitingNextStart', 8, 'Healthy', { ...WAITS_FOR_NEXT_POD, input: { deliveries: [{ ...NEXT_START, reason: 'Annotated' }] } }],
  ['Loading', 'Progressing False RollingOut', 'waits', 'Progressing', { running: { reads: UNREAD, at: NOW - 5_000 } }],
  ['OtherRevision', 'Progressing False UpToDate', 'waits', 'Progressing', { running: { revision: R1 } }],

  ['LiveEdit', 'Healthy True Unconfirmed', 5, 'Healthy', { running: { proof: 'Booted' }, vitals: { refersTo: ['Secret/db'] }, input: { startupSources: EDITED_LIVE } }],
  ['Unmanaged', 'Paused Unknown Unmanaged', 5, 'Suspended', { pod: { managed: false, running: null } }],
  ['MayBeOlder', 'Paused Unknown Unmanaged', 5, 'Suspended', { pod: { running: null, pin: { ...PIN, mayBeOlder: true } } }],
  ['AwaitingReport', 'Healthy True UpToDate', 'waits', 'Healthy', { pod: { running: null, link: { kind: 'unreported' } }, situation: { leaderSince: NOW - 1_000 } }],
  ['NoReport', 'Healthy True Unconfirmed', 3, 'Healthy', { pod: { running: null, link: { kind: 'unreported' } } }],
  ['AwaitingLogLine', 'Progressing False RollingOut', 'waits', 'Progressing', { running: { reads: READ, logLine: 'Awaited' } }],
  ['NoLogLine', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: READ, logLine: 'Missing' } }],
  ['LogUnreadable', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: READ, logLine: 'Unreadable' } }],
  ['Complained', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: READ }, progress: { evidence: [{ revision: R2, isValid: true, hasComplaint: true }] } }],
  ['SharedMount', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: { ...READ, isShared: true } }, progress: CHECKED }],
  ['NotSeenRead', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: changed(SETTINGS, 'Read', PASSWORD, 'Unknown') }, progress: CHECKED }],
  ['Unchecked', 'Healthy True Unconfirmed', 3, 'Healthy', { running: { reads: READ } }],
];

/** Runs the operator's own code from the pods to the stored status. */
export function policyAfter(given: Given): ReloadPolicy {
  const empty = aPolicy({});
  const pods = ['web-1', 'web-2'].map((name) => ({
    uid: name,
    name,
    bornAt: STARTED_AT,
    managed: true,
    phase: 'running',
    ready: true,
    unreadySince: null,
    link: { kind: 'connected' },
    running: { revision: R2, at: SWAPPED_AT, proof: 'Delivered', ...given.running },
    asked: null,
    refused: null,
    owner: 'Deployment web',
    ...given.pod,
  })) as unknown as readonly TargetPod[];
  const situation = {
    pods,
    policy: { ...toPlannerPolicy(empty.spec), ...given.policy },
    source: { kind: 'present', revision: R2 },
    workloads: [{ name: 'Deployment web', kind: 'Deployment', wanted: 2, templates: [{}] }],
    removed: [],
    measured: null,
    leaderSince: 0,
    now: NOW,
    ...given.situation,
  } as Situation;
  const progress: Progress = {
    ...INITIAL_PROGRESS,
    rollout: 1,
    stable: R2,
    outcome: 'Succeeded',
    phase: 'Healthy',
    reasons: [{ reason: 'UpToDate', revision: R2 }],
    ...given.progress,
  };
  const running = { readySince: STARTED_AT, containers: [{ starts: [STARTED_AT], endedAt: null }] };
  const publicStatus = judgeStatus(situation, progress, {
    vitals: pods.map((pod) => ({ ...pod, ...running, ...given.vitals })),
    departing: [],
    unguarded: new Set(),
    namespace: 'shop',
    pinCommand: 'kubectl reload pin web -n shop',
    whyLeftOut: () => null,
    jobs: 0,
    unseen: [],
    restless: [],
    ...given.input,
  });
  const nothing = { memory: {}, revisions: [], observed: [], departing: 0, assignments: [] };
  const facts = { ...nothing, metadata: empty.metadata, generation: 1, now: NOW };
  return aPolicy(buildStatus({ ...facts, progress, pods, publicStatus }, undefined));
}
