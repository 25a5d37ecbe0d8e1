/**
 * A *record* is the Reload of one rollout: `web-3` for rollout 3 of the policy `web`.
 * `shop.pass(policy, before, { progress })` runs the history step of one reconcile against a fake
 * API server. `before` and `progress` are the state of the rollout before and after that reconcile.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../../lib/kube/client.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Acknowledged, Progress } from '../../../lib/model/situation.ts';
import { ownersOf } from './history.ts';
import { aPolicy, aReload, aShop, madeOf, NOW } from './testing/a-shop.ts';

const aRevision = (n: number) => ({ name: `r${n}`, sources: madeOf(String(n)) });
const policy = aPolicy({ revisions: [aRevision(1), aRevision(2)] });
const UNDO = 'web-undo-x (uid-web-)';
const wave = {
  upTo: 1,
  openedAt: NOW - 1000,
  passedAt: null,
  pods: 3,
  approvedBy: 'alice',
} as const;
const idle: Progress = { ...INITIAL_PROGRESS, rollout: 2, stable: 'r1', outcome: 'Succeeded' };
const rolling: Progress = {
  ...idle,
  rollout: 3,
  candidate: 'r2',
  outcome: null,
  startedBy: { kind: 'Edit' },
  startedAt: NOW - 1000,
  waves: [wave],
};
const done: Progress = {
  ...rolling,
  candidate: null,
  stable: 'r2',
  outcome: 'Succeeded',
  reasons: [{ reason: 'Succeeded', text: '2 pods stayed Ready for 30s', revision: 'r2' }],
};
const acknowledged = (
  verb: Acknowledged['verb'],
  more: Partial<Acknowledged> = {},
): Acknowledged => ({
  verb,
  by: 'alice',
  reason: null,
  wave: null,
  at: NOW,
  refused: null,
  ...more,
});

test('a rollout without user actions takes two writes: one creates its record and one closes it', async () => {
  const shop = aShop();
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: { ...rolling, wave: 1, waves: [wave, wave] } });
  await shop.pass(policy, rolling, { progress: done });
  await shop.pass(policy, done, { progress: done });
  assert.deepEqual(shop.writes, ['create web-3', 'patch web-3']);
  const { spec, status } = shop.reloads.get('web-3') ?? aReload('none');
  assert.deepEqual(spec, {
    policy: 'web',
    rollout: 3,
    revision: 'r2',
    sources: madeOf('2'),
    from: 'r1',
    fromSources: madeOf('1'),
    reason: 'the sources changed',
  });
  assert.equal(status?.outcome, 'Succeeded');
  assert.deepEqual(
    status?.waves?.map(({ approvedBy }) => approvedBy),
    ['alice'],
  );
});

for (const [what, phase, reasons] of [
  ['a revert', 'Healthy', [{ reason: 'UpToDate', revision: 'r1' }]],
  [
    'a fix',
    'Progressing',
    [{ reason: 'RevisionWaits', revision: 'r3' }, { reason: 'AwaitingQuiet' }],
  ],
] as const)
  test(`a record explains its own failure, also if ${what} came during the rollback`, async () => {
    const failure = {
      revision: 'r2',
      rollout: 3,
      reason: 'PodRestarted',
      message: 'web-1 crashed',
    };
    const ended = aPolicy({
      phase,
      rollout: 3,
      outcome: 'RolledBack',
      stableRevision: 'r1',
      reasons: [...reasons],
      waves: [{ upTo: '1', pods: 1, openTime: '2026-02-01T00:00:00Z' }],
      quarantined: [{ ...failure, failureTime: '2026-02-01T00:00:22Z' }],
      memory: { reach: { pods: 1, of: 3 } },
    });
    const shop = aShop();
    await shop.pass(policy, idle, { progress: rolling });
    const progress: Progress = { ...rolling, candidate: null, outcome: 'RolledBack', reasons };
    await shop.pass(ended, rolling, { progress });
    assert.deepEqual(shop.reloads.get('web-3')?.status?.explanation, {
      what: 'Rolled back. 1 of 3 pods had the edit, for 22s.',
      why: 'web-1 crashed',
    });
  });

test('a record says which wave waits for approval, until the wave opens', async () => {
  const shop = aShop();
  const waiting: Progress = {
    ...rolling,
    reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }],
  };
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: waiting });
  assert.equal(shop.reloads.get('web-3')?.status?.awaitsApproval, 2);
  await shop.pass(policy, waiting, { progress: rolling });
  assert.equal(shop.reloads.get('web-3')?.status?.awaitsApproval, 0);
});

test('due notifications are recorded in the write that closes the record', async () => {
  const shop = aShop([], () => true, ['team', 'pager']);
  await shop.pass(policy, idle, { progress: rolling });
  const begun = shop.reloads.get('web-3') ?? aReload('none');
  shop.reloads.set('web-3', { ...begun, status: { messages: { team: 'Started' } } });
  await shop.pass(policy, rolling, { progress: done });
  await shop.pass(policy, done, { progress: done });
  assert.deepEqual(shop.writes, ['create web-3', 'patch web-3']);
  assert.deepEqual(shop.reloads.get('web-3')?.status?.messages, { team: 'Started', pager: 'Due' });
});

test('a record lists the pods that had the revision before a rollback', async () => {
  const on = (name: string, revision: string) => ({ name, running: { revision }, refused: null });
  const allPods = [
    on('web-b', 'r2'),
    on('web-c', 'r1'),
    { ...on('web-a', 'r1'), refused: { revision: 'r2' } },
  ];
  const situation = { pods: allPods } as never;
  const failed: Progress = {
    ...rolling,
    candidate: null,
    quarantined: [{ revision: 'r2', at: NOW, reason: 'PodRefused', message: 'no', rollout: 3 }],
  };
  const shop = aShop();
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: failed, observed: { situation } });
  await shop.pass(policy, failed, { progress: { ...failed, outcome: 'RolledBack' } });
  const next: Progress = { ...rolling, rollout: 4 };
  await shop.pass(policy, { ...failed, outcome: 'RolledBack' }, { progress: next });
  await shop.pass(policy, next, { progress: { ...done, rollout: 4 } });
  assert.deepEqual(shop.reloads.get('web-3')?.status?.pods, {
    applied: ['web-b'],
    refused: ['web-a'],
  });
});

test('an undone rollout gets undoneIn once', async () => {
  const shop = aShop();
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: done });
  const back: Progress = { ...done, rollout: 4, candidate: 'r1', outcome: null };
  await shop.pass(policy, done, { progress: back });
  assert.equal(shop.reloads.get('web-3')?.status?.undoneIn, undefined);
  const undone: Progress = { ...done, rollout: 4, stable: 'r1' };
  await shop.pass(policy, back, { progress: undone });
  await shop.pass(policy, undone, { progress: undone });
  const { status = {} } = shop.reloads.get('web-3') ?? aReload('none');
  assert.deepEqual([status.outcome, status.undoneIn], ['Succeeded', 4]);
  assert.equal(shop.writes.filter((write) => write === 'patch web-3').length, 2);
});

test('an ended record keeps its actions, and ignores later actions', async () => {
  const shop = aShop();
  const approved = [acknowledged('approve', { wave: 2 })];
  const ended = { ...done, actions: approved };
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: ended });
  await shop.pass(policy, ended, {
    progress: {
      ...done,
      actions: [...approved, acknowledged('abort', { refused: 'the rollout has ended' })],
    },
  });
  const { status = {} } = shop.reloads.get('web-3') ?? aReload('none');
  assert.deepEqual(
    status.actions?.map(({ action }) => action),
    ['Approve'],
  );
});

test('a record is not created or closed twice when the watch lags', async () => {
  let isWatchCurrent = false;
  const shop = aShop([], () => isWatchCurrent);
  await shop.pass(policy, idle, { progress: rolling });
  await shop.pass(policy, rolling, { progress: rolling });
  assert.deepEqual(shop.writes, ['create web-3']);
  isWatchCurrent = true;
  const stale = shop.reloads.get('web-3');
  await shop.pass(policy, rolling, { progress: done });
  if (stale) shop.reloads.set('web-3', stale);
  await shop.pass(policy, done, { progress: done });
  assert.deepEqual(shop.writes, ['create web-3', 'patch web-3']);
});

test('changedBy is recorded only if the rollout goes to the current revision of the sources', async () => {
  for (const [revision, changedBy] of [
    ['r2', 'argocd'],
    ['r9', undefined],
  ]) {
    const shop = aShop();
    const reading = {
      kind: 'present',
      revision: { name: revision },
      observed: [],
      changedBy: 'argocd',
    };
    await shop.pass(policy, idle, { progress: rolling, observed: { reading } as never });
    assert.equal(shop.reloads.get('web-3')?.spec.changedBy, changedBy);
  }
});

test('a record deleted during its rollout is recreated with its actions', async () => {
  const shop = aShop();
  const withActions = {
    ...rolling,
    actions: [
      acknowledged('pause', { reason: 'lunch' }),
      acknowledged('approve', { wave: 2 }),
      acknowledged('promote', { wave: 9, refused: 'no' }),
    ],
  };
  await shop.pass(policy, withActions, { progress: withActions });
  await shop.pass(policy, withActions, { progress: withActions });
  assert.deepEqual(
    shop.reloads.get('web-3')?.status?.actions?.map(({ action, refused }) => [action, refused]),
    [
      ['Pause', undefined],
      ['Approve', undefined],
      ['Promote', 'no'],
    ],
  );
});

test('a deleted record is recreated during a rollback, but not after the rollout has ended', async () => {
  const back: Progress = {
    ...rolling,
    candidate: null,
    quarantined: [{ revision: 'r2', at: NOW, reason: 'PodRefused', message: 'no', rollout: 3 }],
  };
  const shop = aShop();
  await shop.pass(policy, back, { progress: back });
  assert.equal(shop.reloads.get('web-3')?.spec.revision, 'r2');
  const ended = aShop();
  for (const end of [done, { ...back, outcome: 'RolledBack' } as const])
    await ended.pass(policy, end, { progress: end });
  assert.deepEqual(ended.writes, []);
});

test('accepted and refused actions stay on the record until they are withdrawn', async () => {
  const shop = aShop([aReload('web-3')]);
  const recorded = {
    ...rolling,
    actions: [
      acknowledged('pause'),
      acknowledged('approve', { wave: 1, refused: 'wave 1 is already open' }),
    ],
  };
  await shop.pass(policy, rolling, { progress: recorded });
  assert.deepEqual(shop.reloads.get('web-3')?.status?.actions, [
    { action: 'Pause', by: 'alice', time: '2026-02-01T00:00:00.000Z' },
    {
      action: 'Approve',
      wave: 1,
      by: 'alice',
      time: '2026-02-01T00:00:00.000Z',
      refused: 'wave 1 is already open',
    },
  ]);
  await shop.pass(policy, recorded, { progress: recorded });
  assert.equal(shop.writes.length, 1);
  await shop.pass(policy, recorded, { progress: rolling });
  assert.deepEqual(shop.reloads.get('web-3')?.status?.actions, []);
});

test('a record counts pods that restarted on its revision', async () => {
  const shop = aShop([aReload('web-3')]);
  const allPods = [['r2'], ['r2'], ['r1'], null].map((on) => ({
    running: null,
    asked: null,
    refused: null,
    pin: { on },
  }));
  const ended = { ...rolling, candidate: null, outcome: 'Succeeded' as const };
  await shop.pass(policy, rolling, {
    progress: ended,
    observed: { situation: { pods: allPods, progress: rolling } } as never,
  });
  assert.equal(shop.reloads.get('web-3')?.status?.podCounts?.applied, 2);
});

test('a superseded record gets its final pod counts even if the status never had them', async () => {
  const shop = aShop([aReload('web-3')]);
  const early = { ...rolling, waves: [{ ...wave, pods: 0 }] };
  const allPods = ['r2', 'r2', 'r1'].map((revision) => ({
    running: { revision },
    asked: null,
    refused: null,
  }));
  const next = { ...rolling, rollout: 4, candidate: 'r3' };
  await shop.pass(policy, early, {
    progress: next,
    observed: { situation: { pods: allPods, progress: early } } as never,
  });
  const { outcome, message, podCounts } = shop.reloads.get('web-3')?.status ?? {};
  assert.deepEqual(
    [outcome, message, podCounts],
    ['Superseded', 'superseded by web-4', { assigned: 2, applied: 2, refused: 0 }],
  );
});

test('a finished record that a crash left open gets its own outcome, not Superseded', async () => {
  const shop = aShop([aReload('web-3')]);
  await shop.pass(
    policy,
    { ...done, outcome: 'RolledBack' },
    { progress: { ...rolling, rollout: 4 } },
  );
  assert.equal(shop.reloads.get('web-3')?.status?.outcome, 'RolledBack');
});

test('a new leader does not duplicate an uncached record, and closing does not recreate a deleted one', async () => {
  const unseen = aShop([aReload('web-3')], () => false);
  await unseen.pass(policy, rolling, { progress: rolling });
  assert.deepEqual(unseen.writes, ['create web-3'], 'the create is tried once, and gets a 409');
  assert.deepEqual([...unseen.reloads.values()], [aReload('web-3')]);
  const deleted = aShop([aReload('web-3')]);
  await deleted.pass(policy, rolling, { progress: done }, () => deleted.reloads.clear());
  assert.deepEqual([...deleted.reloads.keys()], []);
});

test('a record with a higher rollout number belongs to an earlier policy and is left alone', async () => {
  const shop = aShop([aReload('web-7')]);
  await shop.pass(policy, idle, { progress: rolling });
  assert.deepEqual(shop.writes, ['create web-3']);
});

test('the conditions of a finished record say whether it succeeded', async () => {
  for (const [outcome, succeeded] of [
    ['Succeeded', 'True'],
    ['RolledBack', 'False'],
  ] as const) {
    const shop = aShop([aReload('web-3')]);
    await shop.pass(policy, rolling, { progress: { ...done, outcome } });
    assert.deepEqual(
      shop.reloads.get('web-3')?.status?.conditions?.map((it) => [it.type, it.status, it.reason]),
      [
        ['Complete', 'True', outcome],
        ['Succeeded', succeeded, outcome],
      ],
    );
  }
});

const lastAnswer = { reload: UNDO, refused: null };
/** A reconcile is recorded in status before any of its writes: the next leader sees `after`. */
const STORIES: readonly (readonly [string, Progress, Progress])[] = [
  ['a request supersedes a rollout', { ...rolling, rollout: 2 }, { ...rolling, lastAnswer }],
  ['a requested rollout ends', { ...rolling, lastAnswer }, { ...done, lastAnswer }],
  ['an action is acknowledged', rolling, { ...rolling, actions: [acknowledged('pause')] }],
];
for (const [what, before, after] of STORIES) {
  test(`the next reconcile recovers from a crash at any write when ${what}`, async () => {
    const existing = [aReload(`web-${before.rollout}`)];
    const withoutCrash = aShop(existing);
    await withoutCrash.pass(policy, before, { progress: after });
    const writes = withoutCrash.writes.length;
    assert.ok(writes > 0);
    await withoutCrash.pass(policy, after, { progress: after });
    for (let dieAt = 0; dieAt < writes; dieAt++) {
      const shop = aShop(existing);
      await assert.rejects(shop.pass(policy, before, { progress: after }, diesAt(dieAt)), /died/);
      shop.anotherLeads();
      await shop.pass(policy, after, { progress: after });
      await shop.pass(policy, after, { progress: after });
      assert.deepEqual(
        outcomes(shop.reloads),
        outcomes(withoutCrash.reloads),
        `died before write ${dieAt}`,
      );
    }
  });
}

/** Simulates a crash just before the write with this index. */
function diesAt(write: number): (write: number) => void {
  return (at) => {
    if (at === write) throw new Error('died');
  };
}

function outcomes(reloads: ReadonlyMap<string, ReturnType<typeof aReload>>) {
  return Object.fromEntries(
    [...reloads].map(([name, { status }]) => [name, [status?.outcome, status?.actions]]),
  );
}

test('a record is owned by its policy, and by its Namespace, so that it stays when the policy goes', async () => {
  const asked: unknown[] = [];
  const list = (async (...what: unknown[]) => {
    asked.push(what);
    return { metadata: { resourceVersion: '1' }, items: [{ metadata: { uid: 'uid-shop' } }] };
  }) as unknown as Kube['list'];
  assert.deepEqual(await ownersOf(policy, { list }), [
    { apiVersion: 'fleetreload.dev/v1alpha1', kind: 'ReloadPolicy', name: 'web', uid: 'uid-web' },
    { apiVersion: 'v1', kind: 'Namespace', name: 'shop', uid: 'uid-shop' },
  ]);
  assert.deepEqual(asked, [
    [
      '/api/v1/namespaces',
      { maxSize: 32 * 2 ** 20, metadataOnly: true, query: { fieldSelector: 'metadata.name=shop' } },
    ],
  ]);
});

test('a record has no owner if the Namespace cannot be read, so that it outlives its policy', async () => {
  const nothing = async () => ({ metadata: { resourceVersion: '1' }, items: [] });
  const refused = async () => {
    throw new KubeError('no', { status: 403, reason: 'Forbidden' });
  };
  assert.deepEqual(await ownersOf(policy, { list: nothing }), []);
  assert.deepEqual(await ownersOf(policy, { list: refused }), []);
});

test('ownersOf throws during an outage, so that the next reconcile creates the record', async () => {
  const outage = async () => {
    throw new KubeError('no answer', { status: null, reason: 'NoAnswer' });
  };
  await assert.rejects(ownersOf(policy, { list: outage }), /no answer/);
});

test('the record of a renewal gives the renewal as its reason, and only the verdict as its message', async () => {
  const shop = aShop();
  const renewing: Progress = { ...rolling, candidate: 'r1', startedBy: { kind: 'Renewal' } };
  const reasons = [
    { reason: 'Succeeded', revision: 'r1', text: '2 pods stayed Ready for 30s' },
    { reason: 'RevisionRefused', revision: 'r2' },
  ] as const;
  await shop.pass(policy, idle, { progress: renewing });
  await shop.pass(policy, renewing, { progress: { ...done, stable: 'r1', reasons } });
  const { spec, status } = shop.reloads.get('web-3') ?? aReload('none');
  assert.deepEqual(
    [spec.revision, spec.from, spec.reason],
    ['r1', 'r1', 'a machine renewed a source'],
  );
  assert.equal(status?.message, 'r1 is stable: 2 pods stayed Ready for 30s');
});

test('a running rollout takes a late spec.change for its own revision, but not that of the next edit', async () => {
  const shop = aShop();
  const names = [];
  for (const [change, revision] of [
    ['old', 'r2'],
    ['new', 'r2'],
    ['next', 'r3'],
  ]) {
    const reading = {
      kind: 'present',
      revision: { name: revision },
      observed: [],
      changedBy: null,
    };
    await shop.pass({ ...policy, spec: { ...policy.spec, change } }, rolling, {
      progress: rolling,
      observed: { reading } as never,
    });
    names.push(
      [...shop.reloads.values()].map(({ spec, status }) => status?.change ?? spec.change).join(),
    );
  }
  assert.deepEqual(names, ['old', 'new', 'new']);
});
