/**
 * Tests how the plugin creates a ReloadRequest and reports the answer of the operator.
 *
 * The fixture `rolling` is rollout 7 of the policy web, so messages call it web-7.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { API_VERSION } from '../../crds/kind.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { previousStable } from '../../lib/policy/undo-target.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  anAnswer,
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  rolling,
  STABLE,
} from '../testing/objects.ts';
import { describeRemainingHolds, requestAction } from './request.ts';

/**
 * A fake API server that records new ReloadRequests, and returns `storedRequest` for each read.
 * `username` is null if the server does not tell users their name.
 */
function aCluster(storedRequest: object, username: string | null = 'alice') {
  const writes: unknown[] = [];
  const kube: Pick<Kube, 'get' | 'create'> = {
    get: async <T>() => storedRequest as T,
    create: async <T>(path: string, ...rest: readonly unknown[]) => {
      if (path.endsWith('/reloadrequests')) {
        writes.push([path, ...rest]);
        return { metadata: { name: 'web-approve-x' } } as T;
      }
      if (username === null) throw new Error('no such API');
      return { status: { userInfo: { username } } } as T;
    },
  };
  return { writes, cluster: { kube: kube as Kube, namespace: 'shop' } satisfies Cluster };
}

const APPROVAL = { wave: 3, reason: 'it looks good' };

test('an action is requested in our own name, and succeeds once it is accepted', async () => {
  const { writes, cluster } = aCluster(anAnswer());
  const outcome = await requestAction(
    cluster,
    aPolicy(rolling),
    'Approve',
    APPROVAL,
    'may open wave 3',
  );
  assert.deepEqual(outcome, { exitCode: 0, stdout: 'web-7 may open wave 3\n', stderr: [] });
  assert.deepEqual(writes, [
    [
      '/apis/fleetreload.dev/v1alpha1/namespaces/shop/reloadrequests',
      {
        apiVersion: API_VERSION,
        kind: 'ReloadRequest',
        metadata: {
          generateName: 'web-approve-',
          ownerReferences: [
            {
              apiVersion: API_VERSION,
              kind: 'ReloadPolicy',
              name: 'web',
              uid: aPolicy(rolling).metadata.uid,
            },
          ],
        },
        spec: { policy: 'web', action: 'Approve', rollout: 7, ...APPROVAL, by: 'alice' },
      },
      { query: { fieldManager: 'kubectl-reload' } },
    ],
  ]);
});

test('a request has no user name if the user cannot be identified', async () => {
  const { writes, cluster } = aCluster(anAnswer(), null);
  assert.equal(
    (await requestAction(cluster, aPolicy(rolling), 'Approve', APPROVAL, 'may')).exitCode,
    0,
  );
  assert.deepEqual(JSON.stringify(writes).includes('"by"'), false);
});

test("a refused request fails with the operator's message", async () => {
  const { cluster } = aCluster(anAnswer({ refused: 'wave 2 comes before wave 3' }));
  const { exitCode, stderr } = await requestAction(
    cluster,
    aPolicy(rolling),
    'Approve',
    APPROVAL,
    'may',
  );
  assert.equal(exitCode, 1);
  assert.match(stderr[0] ?? '', /^cannot approve web-7: wave 2 comes before wave 3/);
});

test('a request that no operator handles is reported as unsuccessful', async () => {
  const { cluster } = aCluster({});
  const { exitCode, stderr } = await requestAction(
    cluster,
    aPolicy(rolling),
    'Approve',
    APPROVAL,
    'may',
    0,
  );
  assert.deepEqual(
    [exitCode, stderr],
    [
      1,
      [
        'ReloadRequest web-approve-x was created, but no operator answered within 0s: the operator handles the request when it has a leader',
      ],
    ],
  );
});

for (const [status, expected, why] of [
  [
    { ...rolling, outcome: 'Succeeded' },
    'no rollout of web is under way: web-7 ended Succeeded',
    'the rollout has ended',
  ],
  [{ rollout: 0 }, 'web has had no rollout yet', 'the policy has had no rollout'],
] as const)
  test(`no request is written if it would not be handled: ${why}`, async () => {
    const { writes, cluster } = aCluster({});
    assert.deepEqual(await requestAction(cluster, aPolicy(status), 'Abort', {}, 'is'), {
      exitCode: 1,
      stdout: '',
      stderr: [expected],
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
/** The Reload of a finished rollout from STABLE to CANDIDATE, which `policy` now has as stable. */
const ended = (outcome: 'Succeeded' | 'RolledBack', spec: object = {}) =>
  aReload(7, spec, { outcome });

for (const [reloads, revision, why] of [
  [[ended('Succeeded')], STABLE, 'the rollout of stable records the previous revision'],
  [[], null, 'an adopted revision has no Reload'],
  [[ended('RolledBack')], null, 'a failed rollout is ignored'],
  [[ended('Succeeded', { policy: 'other' })], null, 'a rollout of another policy is ignored'],
  [
    [ended('Succeeded', { from: 'older' }), ended('Succeeded', { from: 'newer' })],
    'newer',
    'the latest rollout of stable is used',
  ],
] as const)
  test(`the revision before stable is ${revision}: ${why}`, () =>
    assert.equal(previousStable(policy, reloads), revision));

test('a pause without a rollout says that it holds no later edit, and names what does', async () => {
  const { cluster } = aCluster({});
  const { exitCode, stderr } = await requestAction(
    cluster,
    aPolicy({ rollout: 0 }),
    'Pause',
    {},
    'is',
  );
  assert.equal(exitCode, 1);
  assert.match(stderr.join(), /holds no later edit.*spec\.paused.*kubectl reload freeze shop$/);
});
