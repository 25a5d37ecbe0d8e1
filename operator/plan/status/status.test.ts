/**
 * Tests a policy's phase, message and conditions. The summary
 * `Healthy Ready=True UpToDate, Protected=True 2` has the phase, the Ready condition with its
 * reason, the Protected condition, and the number of protected pods.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Progress, Situation } from '../../../lib/model/situation.ts';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import type { StatusInput } from './protection-gaps.ts';
import { judgeStatus } from './status.ts';

const NOW = 1_000_000;
/**
 * - `pinned`: healthy and protected.
 * - `unpinned`: reads the live sources, and started after their last edit.
 * - `older`: reads the live sources, and started before their last edit.
 * - `plain`: not managed.
 * - `crashing`: pinned, and in a crash loop.
 */
type PodKind = 'pinned' | 'unpinned' | 'older' | 'plain' | 'crashing';
type Given = {
  readonly progress?: Partial<Progress>;
  readonly input?: Partial<StatusInput>;
  readonly situation?: Partial<Situation>;
};

/** Pods web-1, web-2, … after the rollout of r2 has succeeded. */
function judge(kinds: readonly PodKind[], { progress, input, situation }: Given = {}) {
  const all = kinds.map((kind, i) => ({
    kind,
    uid: `web-${i + 1}`,
    name: `web-${i + 1}`,
    bornAt: 0,
    firstReadyAt: 1,
    containers: [],
  }));
  const pods = all.map(({ kind, ...pod }) => ({
    ...pod,
    managed: kind !== 'plain',
    link: { kind: 'connected' },
    pin: { on: ['r2'], blocked: null, mayBeOlder: kind === 'older' },
  }));
  const crashing = {
    unreadySince: 2,
    trouble: { cause: 'ended', message: 'container app ended with exit code 1' },
  } as const;
  const reasons = [{ reason: 'UpToDate', revision: 'r2' }] as const;
  const verdict = judgeStatus(
    {
      pods,
      now: NOW,
      source: { kind: 'present', revision: 'r2' },
      policy: { gates: [], timeoutMs: 20_000 },
      measured: null,
      removed: [],
      workloads: [],
      ...situation,
    } as unknown as Situation,
    {
      ...INITIAL_PROGRESS,
      rollout: 1,
      stable: 'r2',
      outcome: 'Succeeded',
      phase: 'Healthy',
      reasons,
      ...progress,
    },
    {
      vitals: all.map((pod) => ({
        ...pod,
        ...(pod.kind === 'crashing' ? crashing : { readySince: 1, unreadySince: null }),
      })),
      departing: [],
      unguarded: new Set(
        all.filter(({ kind }) => kind !== 'pinned' && kind !== 'crashing').map(({ uid }) => uid),
      ),
      namespace: 'shop',
      pinCommand: 'kubectl reload pin web -n shop',
      whyLeftOut: () => null,
      jobs: 0,
      unseen: [],
      restless: [],
      ...input,
    },
  );
  const [ready, , , protection] = verdict.conditions;
  const summary = `${verdict.phase} Ready=${ready?.status} ${ready?.reason}, Protected=${protection?.status} ${verdict.protectedCount}`;
  return { ...verdict, summary, protection: protection?.message ?? '' };
}

const crashesAtStart = {
  uid: 'web-1',
  name: 'web-1',
  bornAt: NOW - 20_000,
  unreadySince: NOW - 20_000,
  containers: [],
  trouble: { cause: 'ended', message: 'container app ended with exit code 1' },
} as const;
const paused = { progress: { phase: 'Paused', reasons: [{ reason: 'PolicyPaused' }] } } as const;
const moving = {
  progress: {
    candidate: 'r3',
    outcome: null,
    phase: 'Progressing',
    reasons: [{ reason: 'JustBegun' }],
  },
} as const;
const heldByUnknownGate = (isOutage: boolean): Given => ({
  progress: {
    candidate: 'r3',
    outcome: null,
    phase: 'Paused',
    reasons: [{ reason: 'GateUnknown', text: 'gate up: it answered 500' }],
  },
  situation: {
    measured: {
      rollout: 1,
      wave: 0,
      since: 0,
      measurements: new Map([
        ['up', [{ kind: 'unknown', at: 0, message: '', mistake: true, isOutage }]],
      ]),
    },
  },
});

for (const [kinds, given, summary, why] of [
  [
    ['pinned', 'pinned'],
    {},
    'Healthy Ready=True UpToDate, Protected=True 2',
    'all pods run stable',
  ],
  [
    ['pinned'],
    {
      situation: {
        workloads: [{ detached: ['old'] }],
        removed: [{ uid: 'old', name: 'old', state: 'serving', isUnpinned: true }],
      } as never,
    },
    'Healthy Ready=True UpToDate, Protected=False 1',
    'a detached pod without a pin still serves',
  ],
  [
    ['pinned', 'pinned'],
    { situation: { source: { kind: 'unknown', message: '' } }, input: { lastRead: 'r3' } },
    'Progressing Ready=False UpToDate, Protected=True 2',
    'the sources cannot be read, and had another edit before',
  ],
  [
    ['crashing', 'crashing', 'pinned'],
    {},
    'Degraded Ready=False PodsFailing, Protected=True 3',
    '2 of 3 pods are in a crash loop',
  ],
  [
    ['crashing'],
    { input: { vitals: [crashesAtStart] } },
    'Progressing Ready=False PodsFailing, Protected=True 1',
    'a new pod crashes at its start after an edit',
  ],
  [
    ['crashing'],
    { input: { vitals: [crashesAtStart] }, progress: { rollout: 0, outcome: null } },
    'Progressing Ready=False NoPodServing, Protected=True 1',
    'the first pod of an install may be waiting for its database',
  ],
  [
    ['crashing'],
    paused,
    'Degraded Ready=False PodsFailing, Protected=True 1',
    'pods fail during a pause',
  ],
  [
    ['crashing'],
    moving,
    'Progressing Ready=False JustBegun, Protected=True 1',
    'the rollout may be the fix',
  ],
  [
    ['crashing', ...Array<PodKind>(10).fill('pinned')],
    {},
    'Healthy Ready=True UpToDate, Protected=True 11',
    'one pod of many fails',
  ],
  [
    ['pinned'],
    heldByUnknownGate(true),
    'Degraded Ready=False Outage, Protected=True 1',
    'all pods answer 500',
  ],
  [
    ['pinned'],
    heldByUnknownGate(false),
    'Paused Ready=False GateUnknown, Protected=True 1',
    'a gate cannot reach the pods',
  ],
  [
    ['unpinned', 'pinned'],
    {},
    'Healthy Ready=True UpToDate, Protected=False 1',
    'a pod started on the live objects after their last edit',
  ],
  [
    ['older', 'pinned'],
    {},
    'Paused Ready=Unknown PodsMayBeOlder, Protected=False 1',
    'the ConfigMap was edited before the policy existed',
  ],
  [
    ['plain', 'pinned'],
    {},
    'Paused Ready=Unknown Unmanaged, Protected=False 1',
    'a pod is unmanaged',
  ],
  [
    ['pinned'],
    { input: { unseen: ['db'] } },
    'Paused Ready=Unknown SecretsUnseen, Protected=False 0',
    'a Secret may be rotated unseen',
  ],
  [
    [],
    {},
    'Healthy Ready=True UpToDate, Protected=False 0',
    'the selector matches nothing, as before the workload is applied',
  ],
  [
    [],
    { input: { jobs: 2 } },
    'Healthy Ready=True UpToDate, Protected=True 0',
    'pods of Jobs are left out on purpose',
  ],
  [
    ['older'],
    { progress: { reasons: [{ reason: 'Observing' }] } },
    'Healthy Ready=True Observing, Protected=False 0',
    'the policy is in Observe mode',
  ],
  [
    ['pinned'],
    { situation: { source: { kind: 'present', revision: 'r3' } } },
    'Progressing Ready=False UpToDate, Protected=True 1',
    'an undo has just ended',
  ],
] as const satisfies readonly (readonly [readonly PodKind[], Given, string, string])[])
  test(`${summary}: ${why}`, () => assert.equal(judge(kinds, given).summary, summary));

test('a policy is not Healthy until every sidecar reports the stable revision', () => {
  const pods = [
    {
      uid: 'web-1',
      name: 'web-1',
      managed: true,
      phase: 'running',
      link: { kind: 'connected' },
      running: { revision: 'r1' },
    },
  ] as never;
  assert.equal(judge(['pinned'], { situation: { pods } }).phase, 'Progressing');
});

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

test('a rollout is not RolledBack while a detached pod serves the withdrawn edit', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.app.startsInMs = 5_000;
  fake.text = 'good 2';
  assert.ok(await fake.runs(60, () => fake.progress?.bakeStartedAt != null));
  fake.text = 'good 1';
  const serves = () =>
    fake.pods.filter((pod) => pod.readySince !== undefined && fake.textOf(pod) === 'good 2');
  assert.ok(await fake.runs(60, () => serves().some(({ isDetached }) => isDetached)));
  fake.check = () =>
    assert.ok(
      serves().length === 0 ||
        (fake.progress?.outcome === null && fake.progress.phase !== 'Healthy'),
    );
  assert.ok(await fake.runs(60, () => fake.progress?.outcome === 'RolledBack'));
});

test('a success names what was checked, and what a person skipped', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  const succeeds = (rollout: number) =>
    fake.runs(
      100,
      () => fake.progress?.rollout === rollout && fake.progress.outcome === 'Succeeded',
    );
  fake.text = 'good 2';
  assert.ok(await succeeds(1));
  assert.match(fake.message, /is stable: 4 pods stayed Ready for \d+s$/);
  fake.text = 'good 3';
  assert.ok(await fake.runs(60, () => fake.progress?.rollout === 2));
  fake.say({ promote: { by: 'alice', reason: null, wave: null } });
  assert.ok(await succeeds(2));
  assert.match(fake.message, /alice/);
  assert.doesNotMatch(fake.message, /stayed Ready|held/);
});

test('a canary in a crash loop is named while its wave waits', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.text = 'bad 2';
  assert.ok(await fake.runs(60, () => fake.pods.some(({ trouble }) => trouble !== undefined)));
  await fake.runs(1);
  assert.match(fake.message, /web-\S+.*exit code/);
});

test('pods that fail after a success are counted, and the message names the revision and undo', () => {
  assert.equal(
    judge(['crashing', 'crashing', 'pinned'], { input: { acceptsUndo: () => true } }).message,
    '2 of 3 pods have been failing since revision r2 (web-1: container app ended with exit code 1). If that revision is the cause, kubectl reload undo goes back',
  );
  assert.doesNotMatch(judge(['crashing'], { progress: { outcome: 'RolledBack' } }).message, /undo/);
});

/** web-1 has exited 20 s ago, and is in back-off. Its sidecar reports these files. */
function judgeBackOff(running: { revision: string; at: number }) {
  const lastExit = { at: NOW - 20_000, code: 1 };
  const containers = [{ starts: [1, NOW - 21_000], endedAt: lastExit.at, lastExit }];
  const pod = { ...crashesAtStart, bornAt: 0, firstReadyAt: 1, unreadySince: 5_000, containers };
  const pods = [{ ...pod, managed: true, phase: 'running', running, link: { kind: 'connected' } }];
  const ready = { ...pod, uid: 'web-2', containers: [], readySince: 1, unreadySince: null };
  return judge(['pinned'], { input: { vitals: [pod, ready] }, situation: { pods } as never });
}

test('a fix is not blamed for a pod that has yet to start on it', () => {
  const { phase, message } = judgeBackOff({ revision: 'r2', at: NOW - 10_000 });
  assert.deepEqual(
    [phase, message],
    [
      'Progressing',
      'web-1 exited before it got its present files: waiting until it has restarted and is Ready',
    ],
  );
});

test('a fix is not blamed for a pod that is about to get it', () => {
  assert.equal(judgeBackOff({ revision: 'r1', at: 0 }).phase, 'Progressing');
});

test('a revision is not blamed for a pod that was down before it, and still crashes', () => {
  const { phase, message } = judgeBackOff({ revision: 'r2', at: NOW - 30_000 });
  assert.deepEqual(
    [phase, message],
    ['Degraded', '1 of 1 pods fail (web-1: container app ended with exit code 1)'],
  );
});

test('the message does not advise an undo that would be refused', () => {
  const { message } = judge(['crashing'], { input: { acceptsUndo: () => false } });
  assert.match(message, /is the cause, revert the change in your own objects$/);
});

test('pods that fail after an undo are not blamed on the restored revision', () => {
  const startedBy = { kind: 'Undo', by: 'alice', reason: null } as const;
  assert.equal(
    judge(['crashing', 'pinned'], { progress: { startedBy } }).message,
    '1 of 2 pods fail (web-1: container app ended with exit code 1)',
  );
});

test('the Protected condition lists every gap with its remedy', () => {
  const { protection } = judge(['plain', 'older', 'unpinned', 'pinned'], {
    input: { unseen: ['db'], restless: ['ConfigMap leader'] },
  });
  for (const part of [
    '1 of 4 pods are not protected (web-1): kubectl reload doctor web-1 says why',
    "these Secrets: db. Label the namespace and switch the chart's value secrets.enabled on",
    'before the last edit (web-2): kubectl reload pin',
    'read the live objects (web-3): kubectl reload pin',
    'ConfigMap leader changed more than 20 times',
  ])
    assert.ok(protection.includes(part), `${protection} lacks ${part}`);
  assert.match(
    judge(['plain', 'plain'], { input: { whyLeftOut: () => 'it has hostPID' } }).message,
    /\(web-1, web-2\): it has hostPID$/,
  );
  const whyLeftOut = ({ name }: { name: string }) => (name === 'web-2' ? 'it has hostPID' : null);
  assert.match(
    judge(['plain', 'plain'], { input: { whyLeftOut } }).message,
    /\(web-1, web-2\): in web-2, it has hostPID$/,
  );
});

test('pods that are older than a policy with a sidecar get the command that protects them', () => {
  const { message } = judge(['plain', 'plain'], { input: { awaitingSidecar: new Set(['web-1']) } });
  assert.equal(
    message,
    '1 of 2 pods have no sidecar yet (web-1): kubectl reload pin web -n shop restarts them in waves; 1 of 2 pods are not protected (web-2): kubectl reload doctor web-2 says why',
  );
});

test('while a source is missing, no restart is advised: its name may have a typo', () => {
  const source = {
    kind: 'blocked',
    reason: 'SourceMissing',
    message: 'it does not exist',
  } as const;
  // With `mode: Pin`, a pod that awaits its sidecar counts as managed.
  const { protection } = judge(['unpinned', 'plain'], {
    situation: { source },
    input: {
      awaitingSidecar: new Set(['web-1']),
      unsafeToRestart: new Map([['web-2', 'OnlyPodHoldsState']]),
    },
  });
  assert.equal(
    protection,
    '2 of 2 pods are not protected (web-1, web-2): create the missing source, or correct its name',
  );
});

test('while pods return from a failed edit, the policy is Degraded only if the sources still have that edit', () => {
  const failure = { reason: 'GateFailed', revision: 'r3' } as const;
  const quarantined = [{ ...failure, message: '500', at: NOW, rollout: 1, specs: '' }];
  const progress = {
    phase: 'Degraded',
    reasons: [{ ...failure, text: '500' }],
    quarantined,
  } as const;
  const summaryFor = (revision: string, outcome: Progress['outcome'] = null) => {
    const situation = { source: { kind: 'present', revision } } as Partial<Situation>;
    return judge(['pinned'], { progress: { ...progress, outcome }, situation }).summary.split(
      ',',
    )[0];
  };
  assert.deepEqual(
    [summaryFor('r3'), summaryFor('r2', 'RollbackFailed')],
    Array(2).fill('Degraded Ready=False GateFailed'),
  );
  assert.deepEqual(
    [summaryFor('r2'), summaryFor('r4'), summaryFor('r2', 'RolledBack')],
    Array(3).fill('Progressing Ready=False GoingBack'),
  );
});

test('a template that failed with the content of stable keeps the policy Degraded', () => {
  const failure = { reason: 'GateFailed', revision: 'r2' } as const;
  const quarantined = [{ ...failure, message: '500', at: NOW, rollout: 1, specs: '' }];
  const progress = {
    phase: 'Degraded',
    outcome: 'RolledBack',
    reasons: [{ ...failure, text: '500' }],
    quarantined,
  } as const;
  assert.match(judge(['pinned'], { progress }).summary, /^Degraded Ready=False GateFailed/);
});

for (const [reason, revision, phase, why] of [
  ['PodRestarted', 'r3', 'Degraded', 'the template went back, and the sources still have the edit'],
  ['GateFailed', 'r2', 'Degraded', 'a template failed with the content of stable'],
] as const)
  test(`a policy is ${phase} during a rollback: ${why}`, () => {
    const quarantined = [{ reason, revision, rollout: 1, at: NOW, message: '' }];
    const progress = {
      outcome: null,
      phase: 'Degraded',
      reasons: [{ reason, revision, text: '' }],
      quarantined,
    } as const;
    assert.equal(
      judge(['pinned'], { progress, situation: { source: { kind: 'present', revision } } }).phase,
      phase,
    );
  });

test('a policy is not Healthy between a renewal and the edit queued behind it', () => {
  const source = { kind: 'present', revision: 'r2', isRenewal: true } as const;
  assert.equal(judge(['pinned'], { situation: { source } }).phase, 'Healthy');
  const withEdit = { ...source, hidesEdit: 'untried' } as const;
  assert.equal(judge(['pinned'], { situation: { source: withEdit } }).phase, 'Progressing');
});

const starting = { uid: 'web-1', name: 'web-1', bornAt: 0, unreadySince: 0, containers: [] };
const wanting = (wanted: number) => ({ workloads: [{ wanted }] }) as unknown as Situation;
const asleep = (...more: Progress['reasons']): Given => ({
  situation: wanting(0),
  progress: { phase: 'Paused', reasons: [{ reason: 'AwaitingScaleUp', revision: 'r3' }, ...more] },
});
const nextStart = { reason: 'AwaitingNextStart', revision: 'r3', names: ['web-1'] } as const;

for (const [kinds, given, phase, why] of [
  [['pinned'], { input: { vitals: [starting] } }, 'Progressing', 'its pod has never been Ready'],
  [[], { situation: wanting(1) }, 'Progressing', 'its only pod is gone'],
  [
    [],
    { situation: wanting(1), progress: { phase: 'Paused', reasons: [nextStart] } },
    'Progressing',
    'an edit is waiting for the next pod',
  ],
  [[], { situation: wanting(0) }, 'Healthy', 'its workload is scaled to zero'],
  [[], asleep(), 'Healthy', 'an edit is waiting for a scale from zero'],
  [
    [],
    asleep({ reason: 'NoWaves', names: ['web'], text: '' }),
    'Healthy',
    'a new checksum is waiting for a scale from zero',
  ],
  [
    [],
    asleep({ reason: 'RevisionComesNext', revision: 'r4' }),
    'Progressing',
    'the next edit at zero replicas has not begun',
  ],
  [[], {}, 'Healthy', 'its workload does not exist'],
  [
    [],
    { situation: wanting(1), progress: { reasons: [{ reason: 'Left' }] } },
    'Healthy',
    'it has left',
  ],
] as const)
  test(`a policy without a Ready pod is ${phase} if ${why}`, () =>
    assert.equal(judge(kinds, given).phase, phase));

test('a workload with an unknown strategy is never held, and the condition Protected says so', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet');
  fake.workload = { ...fake.workload, ownPace: 'UnknownStrategy' };
  fake.freeze = 'a holiday';
  fake.text = 'good 2';
  fake.release('v2');
  fake.reconcile();
  assert.deepEqual([...(fake.last?.deletions.values() ?? [])], ['allowed', 'allowed', 'allowed']);

  const workloads = [{ name: 'StatefulSet web', ownPace: 'UnknownStrategy' }];
  const { summary, protection } = judge(['pinned'], {
    situation: { workloads } as unknown as Situation,
  });
  assert.match(summary, /^Healthy .* Protected=False/);
  assert.match(protection, /does not know the update strategy of StatefulSet web/);
});

test('a blocked webhook is never green, and the status names its port', () => {
  const situation = { isWebhookAway: true, blockedWebhookPort: 9443 };
  for (const pods of [[], ['pinned'], ['plain']] as const) {
    const { summary, protection } = judge(pods, { situation });
    assert.match(summary, /^Paused Ready=(False|Unknown) WebhookBlocked, Protected=False/);
    assert.match(protection, /unless the webhook's nodes are down, open TCP port 9443/);
  }
});

test('a webhook without a Ready pod ends the protection, and is not blamed on a firewall', () => {
  const { summary, protection } = judge(['pinned'], { situation: { isWebhookAway: true } });
  assert.match(summary, /^Healthy .* Protected=False/);
  assert.match(protection, /no pod of the webhook is Ready/);
});

test('pods without a readiness probe are a gap, which changes no phase and hides no other gap', () => {
  const input = { unprobed: new Set(['web-2']) };
  const { summary, protection, conditions } = judge(['pinned', 'pinned'], { input });
  assert.equal(summary, 'Healthy Ready=True UpToDate, Protected=False 2');
  assert.equal(conditions.at(-1)?.reason, 'NoReadinessProbe');
  assert.match(protection, /^1 of 2 pods have no readiness probe \(web-2\)/);
  assert.equal(judge(['unpinned', 'pinned'], { input }).conditions.at(-1)?.reason, 'PodsUnpinned');
});

test('a missing workload is named, and blocks no tool that applies the workload later', () => {
  const input = { missingTarget: { workload: 'Deployment wbe' } };
  const { summary, message, conditions } = judge([], { input });
  assert.equal(summary, 'Healthy Ready=True WorkloadMissing, Protected=False 0');
  assert.match(message, /^Deployment wbe does not exist/);
  const holding = conditions.filter(({ status }) => status === 'True').map(({ type }) => type);
  assert.deepEqual(holding, ['Ready']);
  assert.match(judge([], { input: { missingTarget: {} } }).message, /^spec.targets matches no/);
  assert.match(judge(['pinned'], { input }).summary, /UpToDate/, 'a watch may lag behind');
});

test('an unusable handle is neither Healthy nor Protected, and hides no rollout', () => {
  const input = { handleFaults: new Map([['web-2', 'no process named ngnix runs']]) };
  const { summary, message } = judge(['pinned', 'pinned'], { input });
  assert.equal(summary, 'Paused Ready=Unknown HandleUnusable, Protected=False 1');
  assert.match(message, /^1 of 2 pods cannot be reloaded .*: no process named ngnix runs$/);
  assert.equal(judge(['pinned', 'pinned'], { input, ...moving }).phase, 'Progressing');
});

for (const [reason, expected] of [
  ['SidecarReadOnce', 'False'],
  ['SidecarHostPid', 'False'],
  ['KeepsChanging', 'False'],
  ['Annotated', 'True'],
  ['Certificate', 'True'],
] as const)
  test(`Protected is ${expected} beside a source that is Live for the reason ${reason}`, () => {
    const deliveries = [
      { source: 'ConfigMap/web', delivery: 'Restart', reason: 'Replaceable' },
      { source: 'ConfigMap/flags', delivery: 'Live', reason },
    ] as const;
    const { summary, protection } = judge(['pinned'], { input: { deliveries, hasSources: true } });
    assert.equal(summary, `Healthy Ready=True UpToDate, Protected=${expected} 1`);
    assert.equal(protection.match(/ConfigMap\/flags is read live/g)?.length, 1);
  });

test('the message names an entry of fleet.sources that no member reads', () => {
  const { message } = judge(['pinned'], { input: { unreadEntry: 'no member reads it' } });
  assert.equal(message, 'r2 is stable and matches the sources; no member reads it');
});

test('an unread edit is the suspect if a new pod crashes, and no restart is advised then', () => {
  const files = [{ file: 'ConfigMap/web/pool.conf', state: 'Unread' }];
  const names = Array.from({ length: 20 }, (_, i) => `web-${i + 2}`);
  const pods = names.map((name) => ({
    uid: name,
    name,
    managed: true,
    link: { kind: 'connected' },
    asked: null,
    running: { revision: 'r2', at: 0, reads: { files, startOnly: [] } },
  }));
  const situation = { pods } as unknown as Situation;
  const adviceOf = (given: Given) => judge(['pinned', 'pinned'], given).verdicts[0]?.next ?? '';
  assert.match(
    adviceOf({ situation }),
    /restartOn.* when a restart is safe, run kubectl delete pod/,
  );
  const withState = { ...situation, isGenerated: true, harm: 'HoldsState' } as const;
  const advice = adviceOf({ situation: withState });
  assert.match(advice, /delivery=Reload/);
  assert.doesNotMatch(advice, /restartOn|=Restart/);

  const ready = pods.map(({ uid, name }) => {
    return { uid, name, bornAt: 0, readySince: 1, unreadySince: null, containers: [] };
  });
  const message = adviceOf({ situation, input: { vitals: [crashesAtStart, ...ready] } });
  assert.match(
    message,
    /^fix or revert .* web-1 fails on it \(container app ended with exit code 1\)/,
  );
  assert.doesNotMatch(message, /kubectl/);
});
