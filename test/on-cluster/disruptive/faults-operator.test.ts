/**
 * Kills the operator and the API server at critical moments. The app takes 700 ms to reload and
 * counts its reloads.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts. `succeeds`
 * asserts that the next rollout succeeds with one reload per app. `reloadCountsExcept(pod)` counts
 * the new reloads of the other pods, and `whileSilent` suspends sidecars.
 */

import assert from 'node:assert/strict';
import { appConfig, appFleet } from '../../support/app-fleet.ts';
import { pidOf } from '../../support/containers.ts';
import { counts, since } from '../../support/fleet.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import {
  atRest,
  canaryBakes,
  reloadCountsExcept,
  succeeds,
  whileSilent,
} from '../../support/one-rollout.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  appFleet({ replicas: 3, waves: WAVES, maxUnavailable: 1, reloadMs: 700, source: 'ConfigMap' }),
);

story(
  'the leader is killed before it has stored the revision: the next one stores it, and there is one rollout',
  async (fleet) => {
    const start = await atRest(fleet);
    const before = fleet.operator.identity();
    const pid = pidOf(fleet.operator.leader(), 'operator');
    process.kill(pid, 'SIGSTOP');
    await fleet.edit(appConfig('v2'));
    process.kill(pid, 'SIGKILL');
    await fleet.operator.otherLeads(before);
    await succeeds(fleet, start, 'v2');
    const { spec } = (await fleet.reload(start.rollout)) ?? {};
    for (const { kind, name, digest } of spec?.sources ?? [])
      assert.match(
        await kubectl([
          'get',
          kind,
          `${name}-${digest}`,
          '-n',
          fleet.namespace,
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
  async (fleet) => {
    const start = await atRest(fleet);
    const before = fleet.operator.identity();
    await whileSilent(fleet, Object.keys(start.old), async () => {
      await fleet.edit(appConfig('v2'));
      await fleet.until(
        'wave 1 is recorded',
        (it) => it.rollout === start.rollout && it.wave === 1,
      );
      fleet.operator.killLeader();
      await fleet.operator.otherLeads(before);
      assert.deepEqual(counts(since(start.old, fleet.reloadCounts())), [0, 0, 0]);
    });
    await succeeds(fleet, start, 'v2');
  },
);

story(
  'the API server and etcd are killed during the bake: apps keep running, a killed app restarts on the last good config, and no other pod reloads',
  async (fleet) => {
    const start = await atRest(fleet);
    const [lastGood] = Object.values(await fleet.serving());
    const canary = await canaryBakes(fleet, start, 'v2');
    const [other = ''] = Object.keys(start.old).filter((name) => name !== canary);
    const app = pidOf(fleet.pod(other), 'app');
    for (const part of ['apiserver', 'etcd']) await onCluster('kill', part);
    try {
      // Wait longer than the Lease, so that the leader has stepped down and closed its streams.
      await stays(
        'nobody is asked',
        () => reloadCountsExcept(canary, fleet, start).every((count) => count === 0),
        6000,
      );
      process.kill(app, 'SIGKILL');
      await until('it does not serve', async () => (await fleet.serving())[other] !== lastGood);
      await until('it serves again', async () => (await fleet.serving())[other] === lastGood);
      assert.deepEqual(Object.values(await fleet.serving()).toSorted(), [lastGood, lastGood, 'v2']);
      assert.deepEqual(reloadCountsExcept(canary, fleet, start), [0, 0]);
    } finally {
      for (const part of ['etcd', 'apiserver']) await onCluster('start', part);
      await onCluster('wait');
    }
    await succeeds(fleet, start, 'v2');
    // The next story would otherwise meet an operator that does not see its objects yet.
    const isFailing = /^fleetreload_watch_failing\{.*\} 1$/m;
    await until(
      'the watches are back',
      async () => !isFailing.test(await fleet.operator.metrics()),
    );
  },
);
