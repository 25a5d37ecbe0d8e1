/**
 * Kills the operator and the API server at critical moments. The app takes 700 ms to reload and
 * counts its reloads.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts. `succeeds`
 * asserts that the next rollout succeeds with one reload per app. `reloadCountsExcept(pod)` counts
 * the new reloads of the other pods, and `whileSilent` suspends sidecars.
 */

import assert from 'node:assert/strict';
import { pidOf } from '../../support/containers.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import {
  atRest,
  canaryBakes,
  reloadCountsExcept,
  succeeds,
  whileSilent,
} from '../../support/one-rollout.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  nodeKind({ replicas: 3, waves: WAVES, maxUnavailable: 1, reloadMs: 700, source: 'ConfigMap' }),
);

story(
  'the leader is killed before it has stored the revision: the next one stores it, and there is one rollout',
  async (testApp) => {
    const start = await atRest(testApp);
    const before = testApp.operator.identity();
    const pid = pidOf(testApp.operator.leader(), 'operator');
    process.kill(pid, 'SIGSTOP');
    await testApp.edit(appConfig('v2'));
    process.kill(pid, 'SIGKILL');
    await testApp.operator.otherLeads(before);
    await succeeds(testApp, start, 'v2');
    const { spec } = (await testApp.reload(start.rollout)) ?? {};
    for (const { kind, name, digest } of spec?.sources ?? [])
      assert.match(
        await kubectl([
          'get',
          kind,
          `${name}-${digest}`,
          '-n',
          testApp.namespace,
          '-o',
          'jsonpath={.data.version}',
        ]),
        /^v2$/,
      );
    assert.equal(spec?.sources?.length, 1);
  },
);

story(
  'the leader is killed after recording a wave but before any pod has acted on it: each app reloads once',
  async (testApp) => {
    const start = await atRest(testApp);
    const before = testApp.operator.identity();
    await whileSilent(testApp, Object.keys(start.old), async () => {
      await testApp.edit(appConfig('v2'));
      await testApp.until(
        'wave 1 is recorded',
        (it) => it.rollout === start.rollout && it.wave === 1,
      );
      testApp.operator.killLeader();
      await testApp.operator.otherLeads(before);
      assert.deepEqual(counts(since(start.old, testApp.reloadCounts())), [0, 0, 0]);
    });
    await succeeds(testApp, start, 'v2');
  },
);

story(
  'the API server and etcd are killed during the bake: apps keep running, a killed app restarts on the last good config, and no other pod reloads',
  async (testApp) => {
    const start = await atRest(testApp);
    const [lastGood] = Object.values(await testApp.serving());
    const canary = await canaryBakes(testApp, start, 'v2');
    const [other = ''] = Object.keys(start.old).filter((name) => name !== canary);
    const app = pidOf(testApp.pod(other), 'app');
    for (const part of ['apiserver', 'etcd']) await onCluster('kill', part);
    try {
      // Wait longer than the Lease, so that the leader has stepped down and closed its streams.
      await stays(
        'nobody is asked',
        () => reloadCountsExcept(canary, testApp, start).every((count) => count === 0),
        6000,
      );
      process.kill(app, 'SIGKILL');
      await until('it does not serve', async () => (await testApp.serving())[other] !== lastGood);
      await until('it serves again', async () => (await testApp.serving())[other] === lastGood);
      assert.deepEqual(Object.values(await testApp.serving()).toSorted(), [
        lastGood,
        lastGood,
        'v2',
      ]);
      assert.deepEqual(reloadCountsExcept(canary, testApp, start), [0, 0]);
    } finally {
      for (const part of ['etcd', 'apiserver']) await onCluster('start', part);
      await onCluster('wait');
    }
    await succeeds(testApp, start, 'v2');
    // The next story would otherwise meet an operator that does not see its objects yet.
    const isFailing = /^fleetreload_watch_failing\{.*\} 1$/m;
    await until(
      'the watches are back',
      async () => !isFailing.test(await testApp.operator.metrics()),
    );
  },
);
