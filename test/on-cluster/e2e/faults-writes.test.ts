/**
 * The API server rejects the operator's writes, because of a quota or a conflicting write.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts. `succeeds`
 * asserts that the next rollout succeeds with one reload per app.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { atRest, succeeds } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  nodeKind({ replicas: 2, waves: WAVES, maxUnavailable: 1, reloadMs: 700, source: 'ConfigMap' }),
);

story(
  'a quota that blocks storing the revision pauses the policy with the quota error, until the quota is removed',
  async (testApp) => {
    const start = await atRest(testApp);
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'tight' },
      spec: { hard: { 'count/configmaps': '1' } },
    };
    await kubectl(['apply', '-n', testApp.namespace, '-f', '-'], JSON.stringify(quota));
    const getQuotaUsage = [
      'get',
      'resourcequota/tight',
      '-n',
      testApp.namespace,
      '-o',
      'jsonpath={.status.used}',
    ];
    try {
      await until('the quota counts', async () => (await kubectl(getQuotaUsage)) !== '', 60_000);
      await testApp.edit(appConfig('v2'));
      const { message } = await testApp.until('it is Paused', ({ phase }) => phase === 'Paused');
      assert.match(message ?? '', /exceeded quota: tight/);
      await testApp.assertNoReloadsSince(start.old);
      assert.equal(testApp.status().rollout, start.rollout - 1);
    } finally {
      await kubectl(['delete', 'resourcequota', 'tight', '-n', testApp.namespace]);
    }
    await succeeds(testApp, start, 'v2');
  },
);

story(
  'somebody writes to the policy all the time: the rollout ends, and no transition is lost',
  async (testApp) => {
    const start = await atRest(testApp);
    const policy = `/apis/fleetreload.dev/v1alpha1/namespaces/${testApp.namespace}/reloadpolicies/web`;
    let [writes, isOver] = [0, false];
    const write = async () => {
      while (!isOver)
        await testApp.cluster.kube.patch(
          policy,
          { metadata: { annotations: { n: String(writes++) } } },
          'merge',
        );
    };
    // On a busy machine, one writer alone is too slow for a storm.
    const storm = Promise.all([write(), write(), write(), write()]);
    try {
      await testApp.edit(appConfig('v2'));
      const reload = await testApp.ended(start.rollout);
      assert.deepEqual(
        reload.status?.waves?.map(({ pods }) => pods),
        [1, 2],
      );
    } finally {
      isOver = true;
      await storm;
    }
    await succeeds(testApp, start, 'v2');
    assert.ok(writes > 50, `only ${writes} writes: there was no storm`);
  },
);
