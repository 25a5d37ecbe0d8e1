import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aMember, aStoppedFleet, withChanges } from '../testing/fleet-members.ts';
import { CANDIDATE, NOW, STABLE } from '../testing/objects.ts';
import { groupChanges, viewGroups } from './change-groups.ts';
import { renderGroups } from './change-table.ts';

const LATER = 'aa01d2e4b6a83f2a';

function listGroups(policies: readonly ReloadPolicy[], address?: string): readonly string[] {
  return groupChanges(policies, address).map((group) => {
    return `${group.addresses.join('+')} ${group.changes.map(({ policy }) => policy.metadata.namespace).join()}`;
  });
}

test('a change to 200 namespaces takes eight lines', () => {
  const lines = renderGroups(viewGroups(groupChanges(aStoppedFleet(200))), false, NOW + 90_000)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.map((line) => line.replaceAll(/ +/g, ' ').replace(/ or was aborted.*/, '')),
    [
      'change/id:1a2b3c4d (ConfigMap/base, fleet shops): Failed, began 90s ago. 200 namespaces: 1 rolled back, 197 stopped, 1 done, 1 without it',
      'STAGE STATE NAMESPACES FOR WHY',
      '1 Done staging 90s -',
      '2 RolledBack shop-eu 90s web-7d4b9-x2k8q restarted: container app ended with exit code 1',
      '2 Stopped shop-us 90s this change failed',
      '3 Stopped tenant-1, tenant-2, tenant-3 and 193 more 90s this change failed',
      '3 NotReceived warehouse - -',
      'Next step: fix or revert the source. For details, run kubectl reload get web -n shop-eu',
    ],
  );
});

test('of 200 different changes, five are shown', () => {
  const policies = Array.from({ length: 200 }, (_, i) =>
    aMember(`n${i}`, { id: String(i), name: `v${i}` }),
  );
  const text = renderGroups(viewGroups(groupChanges(policies)), false, NOW + 90_000);
  assert.equal(text.match(/^change\//gm)?.length, 5);
  assert.match(text, /all 200 changes/);
});

test('equal content or an equal name makes one group, within one fleet', () => {
  const policies = [
    aMember('a', {}),
    aMember('b', { name: 'v7' }),
    aMember('c', { name: 'v7', id: 'cc' }),
    aMember('d', { id: 'dd', name: 'v8' }),
    aMember('e', { name: 'v7' }, {}, { name: 'banks' }),
  ];
  assert.deepEqual(listGroups(policies), [
    'change/id:1a2b3c4d@shops/ConfigMap/base+change/v7@shops/ConfigMap/base a,b,c',
    'change/v8 d',
    'change/v7@banks/ConfigMap/base e',
  ]);
});

test('a change that an edit has followed is found only by its address', () => {
  const policies = [aMember('a', { state: 'Done' }, { sourceRevision: STABLE })];
  assert.deepEqual(listGroups(policies), []);
  assert.deepEqual(listGroups(policies, 'change/id:1a2b3c4d'), ['change/id:1a2b3c4d a']);
  assert.deepEqual(listGroups(policies, 'change/'), []);
});

test('a name that a shell would run is not shown as the address', () => {
  assert.deepEqual(listGroups([aMember('a', { name: '$(reboot)' })]), ['change/id:1a2b3c4d a']);
});

test('one commit with own values is one group, and the next commit is another', () => {
  const later = { id: 'a2', arrivedAt: NOW + 60_000 };
  const policies = [
    withChanges(aMember('a', {}), { id: 'a1', state: 'Failed' }, later),
    aMember('b', { id: 'b1', arrivedAt: NOW + 1000 }),
  ];
  assert.deepEqual(listGroups(policies), ['change/id:a1+change/id:b1 a,b', 'change/id:a2 a']);
});

test('own values that arrive an hour apart are two groups', () => {
  const policies = [aMember('a', {}), aMember('b', { id: 'b1', arrivedAt: NOW + 3_600_000 })];
  assert.equal(groupChanges(policies).length, 2);
});

test('sources with own names are one group, if one pattern lists them', () => {
  const policies = ['a', 'b'].map((id) =>
    aMember(id, {
      id,
      name: 'v7',
      source: `ConfigMap/${id}-config`,
      pattern: 'ConfigMap/*-config',
    }),
  );
  assert.deepEqual(listGroups(policies), ['change/v7 a,b']);
});

test("one tenant's name does not become the address of everybody's change", () => {
  const policies = [aMember('hostile', { name: 'v7' }), aMember('a', {})];
  assert.deepEqual(listGroups(policies), ['change/id:1a2b3c4d hostile,a']);
});

const failure = (reason: string, message = '') => ({
  quarantined: [{ revision: CANDIDATE, failureTime: '2026-11-02T10:44:00Z', reason, message }],
});
const because = (reason: string) => ({ reasons: [{ reason, text: '1', wave: 1, waves: 2 }] });

for (const [change, status, expected, why] of [
  [{ state: 'Failed' }, failure('Suspected'), 'RolledBack', 'a rollback before its second try'],
  [
    { state: 'Failed' },
    { ...failure('GateFailed'), candidateRevision: CANDIDATE },
    'Failed',
    'a failure that stays on its pods',
  ],
  [
    { state: 'Failed' },
    { ...failure('GateFailed'), stableRevision: CANDIDATE },
    'Failed',
    'a failure that stays for its new image',
  ],
  [{ state: 'Retrying' }, {}, 'Retrying', 'a second try'],
  [{ state: 'Failed' }, failure('Aborted'), 'Aborted', 'an abort'],
  [{ state: 'Failed' }, failure('Undone'), 'Aborted', 'a change that was refused as it waited'],
  [{ state: 'Failed', begunAt: NOW }, failure('Undone'), 'Undone', 'an undo'],
  [{ state: 'Running' }, because('FleetSourceFailed'), 'Stopped', 'a rollout that is stopped'],
  [{ state: 'Waiting' }, because('StageHeld'), 'Waiting', 'a wait for a held stage'],
  [{ state: 'Running' }, because('AwaitingApproval'), 'Paused', 'a wait for an approval'],
] as const)
  test(`${why} is shown as ${expected}`, () => {
    const [view] = viewGroups(groupChanges([aMember('a', change, status)]));
    assert.equal(view?.stages[0]?.cells[0]?.state, expected);
  });

test('an undo of a finished change is Reverting while pods still run it, and then Undone', () => {
  const undone = { state: 'Failed', begunAt: NOW } as const;
  const back = aMember('a', undone, failure('Undone'));
  const onTheWay = aMember('b', undone, { stableRevision: CANDIDATE, candidateRevision: STABLE });
  const startedBy = { kind: 'Undo', by: 'alice', reason: 'slow' } as const;
  const memory = { ...onTheWay.status?.memory, progress: { startedBy } };
  const goingBack = { ...onTheWay, status: { ...onTheWay.status, memory } };
  const summarize = (...policies: readonly ReloadPolicy[]) =>
    viewGroups(groupChanges(policies)).map((it) => `${it.state}. ${it.summary}`);
  assert.deepEqual(summarize(back, goingBack), ['Reverting. 2 namespaces: 1 undone, 1 reverting']);
  assert.deepEqual(summarize(back), ['Undone. 1 namespace: 1 undone']);
});

test('a failed change comes before a newer one that is running', () => {
  const policies = [
    aMember('a', { name: 'new', id: 'a', state: 'Running', arrivedAt: NOW + 1 }),
    aMember('b', { name: 'old', state: 'Failed' }),
  ];
  const states = viewGroups(groupChanges(policies)).map(({ state }) => state);
  assert.deepEqual(states, ['Failed', 'Running']);
});

test('an aborted change is closed and comes last, as soon as its source has a later one', () => {
  const fix = {
    id: 'b',
    name: 'fix',
    revision: LATER,
    state: 'Waiting',
    arrivedAt: NOW + 1,
  } as const;
  const statesWith = (status: object) => {
    const member = aMember('a', {}, { ...failure('Aborted'), sourceRevision: LATER, ...status });
    const views = viewGroups(groupChanges([withChanges(member, { state: 'Failed' }, fix)]));
    return views.map(({ state, isFinished }) => `${state} ${isFinished}`);
  };
  assert.deepEqual(statesWith({}), ['Waiting false', 'Replaced true']);
  // Its pods still run it.
  assert.deepEqual(statesWith({ candidateRevision: CANDIDATE }), [
    'Aborted false',
    'Waiting false',
  ]);
});

test('a row of several namespaces says whose pod it quotes', () => {
  const policies = ['a', 'b'].map((it) =>
    aMember(it, { state: 'Failed' }, failure('PodRestarted', `pod-${it} restarted`)),
  );
  const text = renderGroups(viewGroups(groupChanges(policies)), false, NOW);
  assert.match(text, /a, b .* PodRestarted, for example in a: pod-a restarted/);
});

test('a revert is shown as the end of the change that it takes back', () => {
  const view = (state: 'Running' | 'Done') => {
    const revert = { id: 'old', state, isRevert: true } as const;
    const policy = withChanges(aMember('a', {}), { state: 'Withdrawn', revision: STABLE }, revert);
    return viewGroups(groupChanges([policy])).map((it) => `${it.address} ${it.state}`);
  };
  assert.deepEqual(view('Running'), ['change/id:1a2b3c4d Reverting']);
  assert.deepEqual(view('Done'), ['change/id:1a2b3c4d Reverted']);
});
