/** Good edits of one ConfigMap with four nginx pods. Reloads are counted in nginx's own log. */

import assert from 'node:assert/strict';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { letsNoRootIn } from '../../support/pod-security.ts';
import { createRequest } from '../../support/requests.ts';
import { scrape } from '../../support/scrape.ts';
import { storiesOf } from '../../support/story.ts';
import { each, type TestApp } from '../../support/test-app.ts';

const WAVES = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s' },
  { upTo: '100%', bake: '1s' },
];
const story = storiesOf(
  nginxKind({ replicas: 4, waves: WAVES, maxUnavailable: '50%', timeout: HANG_TIMEOUT }),
);

story(
  "new pods are adopted on the source's content without a signal, and the policy is Ready",
  async (testApp) => {
    assert.deepEqual(testApp.reloadCounts(), each(testApp.reloadCounts(), 0));
    await testApp.serves('v1');
    await kubectl([
      'wait',
      '-n',
      testApp.namespace,
      '--for=condition=Ready',
      'reloadpolicy/web',
      `--timeout=${HANG_TIMEOUT}`,
    ]);
    assert.equal(testApp.status().rollout, 0);
  },
);

story('PodSecurity restricted is enforced where the app runs', (testApp) =>
  letsNoRootIn(testApp.namespace),
);

story(
  'a good edit goes through the waves, and every pod is signalled exactly once',
  async (testApp) => {
    const reload = await testApp.rollOut(page('v2'));
    assert.deepEqual(await testApp.waitForReloads({}, 4), each(testApp.reloadCounts(), 1));
    await testApp.serves('v2');
    assert.equal(reload.status?.outcome, 'Succeeded');
    assert.deepEqual(
      reload.status?.waves?.map(({ upTo, pods }) => [upTo, pods]),
      [
        ['1', 1],
        ['50%', 2],
        ['100%', 4],
      ],
    );
    assert.equal(testApp.status().stableRevision, reload.spec.revision);
    await kubectl([
      'wait',
      '-n',
      testApp.namespace,
      '--for=condition=Ready',
      'reloadpolicy/web',
      `--timeout=${HANG_TIMEOUT}`,
    ]);
    // At most one Event for each of the three waves, and two more. The policy may be seen before
    // its source.
    const events = (await testApp.events()).filter(({ reason }) => reason !== 'SourceMissing');
    assert.ok(events.length <= 3 + 2, events.map(({ reason }) => reason).join(' '));
  },
);

story('an edit of only the annotations is observed, and signals no pod', async (testApp) => {
  const before = testApp.reloadCounts();
  const { rollout } = testApp.status();
  const version = await testApp.edit(page('v1'), { 'example.com/commit': 'another' });
  await testApp.until(
    'the edit is seen',
    (status) => status.observedSources?.[0]?.resourceVersion === version,
  );
  await testApp.assertNoReloadsSince(before);
  assert.deepEqual([testApp.status().phase, testApp.status().rollout], ['Healthy', rollout]);
});

story(
  'a deleted source pauses the policy and leaves the pods alone, and restoring it signals no pod',
  async (testApp) => {
    const before = testApp.reloadCounts();
    const { rollout } = testApp.status();
    await kubectl(['delete', 'configmap', 'web-config', '-n', testApp.namespace]);
    await testApp.until('the policy is Paused', ({ phase }) => phase === 'Paused');
    assert.match(testApp.status().message ?? '', /ConfigMap web-config does not exist/);
    await testApp.serves('v1');

    await testApp.edit(page('v1'));
    await testApp.until('the policy is Healthy again', ({ phase }) => phase === 'Healthy');
    await testApp.assertNoReloadsSince(before);
    assert.equal(testApp.status().rollout, rollout);
  },
);

story(
  'the metrics show two live revisions during the canary wave, and one after the rollout',
  async (testApp) => {
    await testApp.patchAndWait({
      waves: [
        { upTo: 1, bake: '0s' },
        { upTo: '100%', bake: '0s', approval: 'Required' },
      ],
    });
    await testApp.until(
      'the metrics have the pods',
      async () => (await scrapeMetrics(testApp))('fleetreload_config_revisions_running') === 1,
    );
    const before = await scrapeMetrics(testApp);
    assert.deepEqual(
      [before('fleetreload_config_revisions_running'), before('fleetreload_config_skew_seconds')],
      [1, 0],
    );
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.edit(page('v6'));
    await testApp.until(
      'wave 2 waits for approval',
      (status) => status.rollout === rollout && status.phase === 'Paused',
    );
    await testApp.until(
      'two revisions are alive',
      async () => (await scrapeMetrics(testApp))('fleetreload_config_revisions_running') === 2,
    );
    await testApp.until(
      'the metrics show the pause',
      async () =>
        (await scrapeMetrics(testApp))('fleetreload_policy_phase', 'phase="Paused",outcome=""') ===
        1,
    );
    const canary = await scrapeMetrics(testApp);
    assert.ok(canary('fleetreload_config_skew_seconds') > 0);
    const pods = (metrics: MetricReader) =>
      ['total', 'managed', 'connected', 'applied'].map((it) =>
        metrics('fleetreload_fleet_pods', `state="${it}"`),
      );
    assert.deepEqual(pods(canary), [4, 4, 4, 1]);
    const follower = testApp.operator
      .pods()
      .find(({ metadata }) => metadata.name !== testApp.operator.leader().metadata.name);
    const followerMetrics = await scrape(follower?.status?.podIP);
    assert.match(followerMetrics, /^fleetreload_leader 0$/m);
    assert.doesNotMatch(
      followerMetrics,
      new RegExp(`^(fleetreload_(config|policy|fleet)_|current_).*"${testApp.namespace}"`, 'm'),
    );

    await createRequest(testApp, { action: 'Approve', rollout, wave: 2 });
    assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
    await testApp.until(
      'one revision is alive',
      async () => (await scrapeMetrics(testApp))('fleetreload_config_revisions_running') === 1,
    );
    const succeeded = (metrics: MetricReader) =>
      metrics('fleetreload_rollouts_total', 'outcome="Succeeded"');
    await testApp.until(
      'the rollout is counted',
      async () => succeeded(await scrapeMetrics(testApp)) > 0,
    );
    const after = await scrapeMetrics(testApp);
    assert.equal(after('fleetreload_config_skew_seconds'), 0);
    assert.deepEqual(pods(after), [4, 4, 4, 4]);
    assert.deepEqual([succeeded(before) || 0, succeeded(after)], [0, 1]);
  },
);

/** Reads a metric of the app's policy, selected by any further labels. */
type MetricReader = (name: string, labels?: string) => number;

async function scrapeMetrics(testApp: TestApp): Promise<MetricReader> {
  const text = await testApp.operator.metrics();
  return (name, labels) => {
    const series = `${name}{namespace="${testApp.namespace}",policy="web"${labels === undefined ? '' : `,${labels}`}} `;
    return Number(
      text
        .split('\n')
        .find((line) => line.startsWith(series))
        ?.slice(series.length) ?? Number.NaN,
    );
  };
}
