/**
 * Upgrades, rolls back, uninstalls, reinstalls and tests the chart on a real cluster. None of this
 * may reload an app.
 */

import assert from 'node:assert/strict';
import { isGolden } from '../../support/golden.ts';
import { kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { applyOperator, helm, type Operator, SYSTEM } from '../../support/operator.ts';
import { createRequest } from '../../support/requests.ts';
import { storiesOf, story } from '../../support/story.ts';
import { each, makeAnew, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = [
  { upTo: 1, bake: '2s' },
  { upTo: '100%', bake: '0s' },
];
const withTwoPods = storiesOf(nginxKind({ replicas: 2, waves: WAVES, maxUnavailable: 1 }));

withTwoPods(
  'a release is upgraded, rolled back, uninstalled and installed again over one workload',
  async (testApp, t) => {
    await t.test('an upgrade with the same values reloads no app', async () => {
      const reloadsBefore = testApp.reloadCounts();
      await applyOperator();
      await testApp.assertNoReloadsSince(reloadsBefore);
    });

    await t.test(
      'an upgrade during a rollout replaces the replicas, and the rollout finishes with one reload per app',
      async () => {
        const reloadsBefore = testApp.reloadCounts();
        const rollout = (testApp.status().rollout ?? 0) + 1;
        await testApp.patch({ waves: [WAVES[0], { ...WAVES[1], approval: 'Required' }] });
        await testApp.edit(page('v2'));
        await testApp.until(
          'the canary has it',
          (status) => status.rollout === rollout && status.bakeStartTime !== undefined,
        );
        await replaceReplicas(testApp.operator, () => applyOperator(['logLevel=debug']));

        await testApp.until(
          'it is waiting for a person',
          ({ reasons }) => reasons?.[0]?.reason === 'AwaitingApproval',
        );
        await createRequest(testApp, { action: 'Approve', rollout, wave: 2 });
        const { spec, status } = await testApp.ended(rollout);
        assert.equal(status?.outcome, 'Succeeded');
        await testApp.until(
          'the edit is stable',
          ({ stableRevision }) => stableRevision === spec.revision,
        );
        await testApp.serves('v2');
        assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
      },
    );

    await t.test(
      'a rollback of the release reloads no app, and the next edit rolls out',
      async () => {
        const reloadsBefore = testApp.reloadCounts();
        await replaceReplicas(testApp.operator, () => helm('rollback', '--wait', '--timeout=2m'));
        await testApp.waitForReadyPods(2);
        await testApp.assertNoReloadsSince(reloadsBefore);

        await testApp.patch({ waves: [{ upTo: '100%', bake: '0s' }] });
        assert.equal((await testApp.rollOut(page('v3'))).status?.outcome, 'Succeeded');
        await testApp.serves('v3');
        assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
      },
    );

    await t.test(
      'after an uninstall, apps keep running, a new pod starts on stable, and the policy remains',
      async () => {
        const reloadsBefore = testApp.reloadCounts();
        await helm('uninstall', '--wait');
        await until('the operator is gone', () => testApp.operator.pods().length === 0, 60_000);
        await testApp.serves('v3');
        await testApp.scale(3);
        await kubectl([
          'rollout',
          'status',
          'deployment/web',
          '-n',
          testApp.namespace,
          '--timeout=120s',
        ]);
        await testApp.serves('v3');
        await testApp.assertNoReloadsSince(reloadsBefore);
        assert.equal(
          await kubectl(['get', 'reloadpolicies', '-n', testApp.namespace, '-o', 'name']),
          'reloadpolicy.fleetreload.dev/web\n',
        );
        assert.match(
          await kubectl(['get', 'reloadpolicies', '-n', testApp.namespace]),
          /Degraded +Uninstalled/,
        );
      },
    );

    await t.test(
      'a reinstall adopts the pods without a reload, and the next edit rolls out',
      async () => {
        const reloadsBefore = testApp.reloadCounts();
        await applyOperator();
        await testApp.waitForReadyPods(3);
        await testApp.assertNoReloadsSince(reloadsBefore);
        assert.equal((await testApp.rollOut(page('v4'))).status?.outcome, 'Succeeded');
        assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
      },
    );

    await t.test(
      'after an uninstall, the namespaces of the policy and the operator can be deleted',
      async () => {
        await helm('uninstall', '--wait');
        await kubectl(['delete', 'namespace', testApp.namespace, SYSTEM, '--timeout=120s']);
      },
    );
  },
);

story('helm test does a real rollout, by injected sidecars, and leaves nothing', async () => {
  await helm('test', '--timeout=3m');
  const left = await kubectl([
    'get',
    'namespaces',
    '-o',
    'jsonpath={range .items[?(@.status.phase=="Active")]}{.metadata.name}{"\\n"}{end}',
  ]);
  assert.ok(!left.split('\n').includes('fleet-reload-test'), left);
});

story('an approver has exactly the permissions in may-approver.txt', async ({ namespace }) => {
  await makeAnew(namespace);
  await kubectl([
    'create',
    'rolebinding',
    'on-call',
    '--clusterrole=fleet-reload-approver',
    '--user=carol',
    '-n',
    namespace,
  ]);
  isGolden(`${import.meta.dirname}/may-approver.txt`, await listPermissions('carol', namespace));
});

async function replaceReplicas({ pods }: Operator, change: () => Promise<unknown>): Promise<void> {
  const before = pods().map(({ metadata }) => metadata.name);
  await change();
  await until(
    'all replicas are new',
    () => pods().every(({ metadata }) => !before.includes(metadata.name)),
    60_000,
  );
}

/**
 * The output of `kubectl auth can-i --list`, without self-reviews and discovery, which all users
 * have.
 */
async function listPermissions(user: string, namespace: string): Promise<string> {
  const [, ...rows] = (await kubectl(['auth', 'can-i', '--list', '--as', user, '-n', namespace]))
    .trimEnd()
    .split('\n');
  const permissions = rows
    .filter((row) => /^[a-z]/.test(row) && !row.startsWith('self'))
    .map((row) => row.replace(/ +/g, ' '));
  return `${permissions.toSorted((a, b) => (a < b ? -1 : 1)).join('\n')}\n`;
}
