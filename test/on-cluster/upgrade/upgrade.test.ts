/**
 * The operator changes its version during rollouts, with the chart's default values and without
 * `--force-conflicts`. OLDER_CHART is the chart of an older commit: see hack/make/suites.sh.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCluster } from '../../support/cluster.ts';
import { HANG_TIMEOUT } from '../../support/kubectl.ts';
import { CHART, followOperator, helm } from '../../support/operator.ts';
import {
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
} from '../../support/released-workload.ts';
import { createRequest } from '../../support/requests.ts';
import { until } from '../../support/until.ts';
import { createPinnedStatefulSet } from './pinned-stateful-set.ts';

const WAIT = ['--wait', `--timeout=${HANG_TIMEOUT}`];
const WAYS = ['restart', 'hot'] as const;
/**
 * The second wave opens as Helm starts. The third waits, so the other version must finish the
 * rollout.
 */
const WAVES = [
  { upTo: 1, bake: '1s' },
  { upTo: 2, bake: '10s', approval: 'Required' },
  { upTo: '100%', bake: '1s', approval: 'Required' },
];
const CHANGES = [
  { config: '2', isOlder: false, change: () => helm('upgrade', CHART, ...WAIT) },
  { config: '3', isOlder: true, change: () => helm('rollback', '1', ...WAIT) },
];

test('an upgrade and a rollback of the operator finish open rollouts, and keep refusals', async (t) => {
  const olderChart = process.env['OLDER_CHART'] ?? assert.fail('run: make suite NAME=upgrade');
  await helm('install', olderChart, '--create-namespace', ...WAIT);
  const cluster = await createCluster();
  t.after(() => cluster.close());
  const operator = await followOperator(cluster);
  const createWorkloads = (name: string, policy: object, replicas: number) =>
    Promise.all(
      WAYS.map((way) =>
        createReleasedWorkload(way, `${name}-${way}`, { policy, values: { replicas } }, cluster),
      ),
    );
  const moving = await createWorkloads('moving', { waves: WAVES }, 3);
  const refused = await createWorkloads('refused', ORDERS, 2);
  await Promise.all(refused.map((testApp) => edit(testApp, 'wrong')));
  await Promise.all(refused.map((testApp) => testApp.isRefused(...all(2, 'v1 1'))));

  const stateful = await createPinnedStatefulSet({ namespace: 'stateful', cluster, operator, t });

  for (const { config, isOlder, change } of CHANGES) {
    const started = refused.map((testApp) => testApp.started());
    await Promise.all(moving.map((testApp) => edit(testApp, config)));
    await Promise.all(moving.map((testApp) => testApp.awaitsApproval()));
    await Promise.all([change(), ...moving.map((testApp) => testApp.approve())]);
    await until('all of our pods have the other version', () =>
      [...operator.pods(), ...operator.webhooks()].every(
        (pod) => JSON.stringify(pod).includes('operator:older') === isOlder,
      ),
    );
    await operator.settle();
    assert.deepEqual(
      refused.map((testApp) => testApp.started()),
      started,
      'no idle app is restarted',
    );
    await Promise.all([
      ...moving.map((testApp) => finishRollout(testApp, config)),
      ...refused.map(assertStillRefused),
      ...(isOlder ? [] : [stateful.checkAfterUpgrade()]),
    ]);
  }
});

function edit(testApp: ReleasedWorkload, config: string): Promise<string> {
  return testApp.kubectl(
    'patch',
    'configmap/web-config',
    '-p',
    JSON.stringify({ data: { version: config } }),
  );
}

async function finishRollout(testApp: ReleasedWorkload, config: string): Promise<void> {
  await testApp.comesTo(`v1 ${Number(config) - 1}`, ...all(2, `v1 ${config}`));
  await testApp.awaitsApproval();
  await createRequest(testApp, { action: 'Approve', rollout: testApp.status().rollout, wave: 3 });
  await testApp.comesTo(...all(3, `v1 ${config}`));
  await testApp.until(
    'the edit has succeeded',
    ({ phase, outcome }) => phase === 'Healthy' && outcome === 'Succeeded',
  );
  assert.equal(testApp.fewestReady(), 3);
}

/** A new pod must start on stable, although the ConfigMap still has the refused edit. */
async function assertStillRefused(testApp: ReleasedWorkload): Promise<void> {
  const started = testApp.started();
  await testApp.kubectl('delete', 'pod', testApp.pods()[0]?.metadata.name ?? '');
  await testApp.isRefused(...all(2, 'v1 1'));
  assert.equal(testApp.started(), started + 1);
}
