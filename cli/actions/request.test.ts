import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  aPolicy,
  rolling,
  healthy,
  CANDIDATE,
  aReload,
  STABLE,
  anAction,
  remembering,
} from '../testing/objects.ts';
import { requestAction, describeRemainingHolds, previousStable } from './request.ts';
import type { Acknowledged } from '../../lib/model/situation.ts';

/** An API server of one policy, whose operator has heard this by the time it is asked; `username`: who we are, null where it does not say. */
function cluster(acknowledged: readonly Acknowledged[], username: string | null = 'alice') {
  const writes: unknown[] = [];
  const kube: Pick<Kube, 'get' | 'create' | 'patch'> = {
    get: async <T>() => aPolicy({ ...rolling, ...remembering({ heard: acknowledged }) }) as T,
    create: async <T>() => {
      if (username === null) throw new Error('no such API');
      return { status: { userInfo: { username } } } as T;
    },
    patch: async <T>(...write: readonly unknown[]) => {
      writes.push(write);
      return {} as T;
    },
  };
  return { writes, cluster: { kube: kube as Kube, namespace: 'shop' } satisfies Cluster };
}

const HEARD = anAction('approve', { wave: 3, reason: 'it looks good' });
const SAID = { wave: 3, reason: 'it looks good' };

test('an action is written as a whole, in our own name, and ends when it is heard', async () => {
  const { writes, cluster: of } = cluster([HEARD]);
  const outcome = await requestAction(of, aPolicy(rolling), 'approve', SAID, 'may open wave 3');
  assert.deepEqual(outcome, { exitCode: 0, stdout: 'web-7 may open wave 3\n', stderr: [] });
  assert.deepEqual(writes, [
    [
      '/apis/fleetreload.dev/v1alpha1/namespaces/shop/reloads/web-7',
      [{ op: 'add', path: '/spec/approve', value: { ...SAID, by: 'alice' } }],
      'json',
      { query: { fieldManager: 'kubectl-reload' } },
    ],
  ]);
});

test('who is not told who they are says it without a name', async () => {
  const { writes, cluster: of } = cluster([{ ...HEARD, by: 'field manager kubectl-reload' }], null);
  assert.equal((await requestAction(of, aPolicy(rolling), 'approve', SAID, 'may')).exitCode, 0);
  assert.deepEqual(JSON.stringify(writes).includes('"by"'), false);
});

test('what the operator refuses is refused, with its words', async () => {
  const { cluster: of } = cluster([{ ...HEARD, refused: 'wave 2 comes before wave 3' }]);
  const { exitCode, stderr } = await requestAction(of, aPolicy(rolling), 'approve', SAID, 'may');
  assert.equal(exitCode, 1);
  assert.match(stderr[0] ?? '', /^web-7 refuses to approve: wave 2 comes before wave 3/);
});

test('what nobody takes up is said to be so, and is no success', async () => {
  const { cluster: of } = cluster([{ ...HEARD, reason: 'what was said before' }]);
  const { exitCode, stderr } = await requestAction(of, aPolicy(rolling), 'approve', SAID, 'may', 0);
  assert.deepEqual(
    [exitCode, stderr],
    [
      1,
      [
        'web-7 has your request, but no operator answered within 0s: the operator handles the request when it has a leader',
      ],
    ],
  );
});

for (const [status, says, message] of [
  [
    { ...rolling, outcome: 'Succeeded' },
    'no rollout of web is under way: web-7 ended Succeeded',
    'it has ended',
  ],
  [{ rollout: 0 }, 'web has had no rollout yet', 'there was none'],
] as const)
  test(`nothing is written where nobody would hear it: ${message}`, async () => {
    const { writes, cluster: of } = cluster([]);
    assert.deepEqual(await requestAction(of, aPolicy(status), 'abort', {}, 'is'), {
      exitCode: 1,
      stdout: '',
      stderr: [says],
    });
    assert.deepEqual(writes, []);
  });

test('an approval of a rollout that a person paused says that it is still paused, and by whom', () => {
  const paused = { reason: 'RolloutPaused', by: 'admin', text: '' };
  assert.equal(
    describeRemainingHolds(aPolicy({ ...rolling, reasons: [paused] })),
    'paused by admin',
  );
  assert.equal(
    describeRemainingHolds(
      aPolicy({ ...rolling, reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }] }),
    ),
    null,
  );
});

const policy = aPolicy({ ...healthy, stableRevision: CANDIDATE });
const ended = (outcome: 'Succeeded' | 'RolledBack', spec: object = {}) =>
  aReload(7, spec, { outcome });

for (const [reloads, revision, message] of [
  [[ended('Succeeded')], STABLE, 'the rollout that brought stable names where it came from'],
  [[], null, 'an adopted fleet has no record'],
  [[ended('RolledBack')], null, 'one that failed brought nothing'],
  [[ended('Succeeded', { policy: 'other' })], null, 'another policy says nothing of this one'],
  [
    [ended('Succeeded', { from: 'older' }), ended('Succeeded', { from: 'newer' })],
    'newer',
    'of two that brought it, the last one counts',
  ],
] as const)
  test(`before stable there was ${revision}: ${message}`, () =>
    assert.equal(previousStable(policy, reloads), revision));
