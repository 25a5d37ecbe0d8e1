/**
 * Runs after all other e2e tests, and checks that no Secret has leaked. Their Secrets contain the
 * marker string CANARY, which has nothing to do with canary pods. `everythingSaid` collects the
 * output of the run, and `hitsIn` lists the places that contain the marker.
 */

import assert from 'node:assert/strict';
import { CANARY, hitsIn } from '../../support/canary.ts';
import { collectClusterText } from '../../support/cluster-text.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { storiesOf, story } from '../../support/story.ts';
import { makeAnew, type TestApp } from '../../support/test-app.ts';

const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]';
const withSecret = storiesOf(
  nodeKind({ replicas: 2, waves: WAVES, maxUnavailable: 1, reloadMs: 0, source: 'Secret' }),
);

withSecret(
  'a good Secret rolls out, and one that the app refuses and quotes is rolled back',
  rollOutGoodAndBad,
);

withSecret(
  'the canary from the Secrets is in no log, object, Event, metric, argument or environment of the run',
  async (testApp) => {
    const { namespace, operator } = testApp;
    await rollOutGoodAndBad(testApp);
    const outputs = await collectClusterText(operator);
    for (const where of [
      new RegExp(`/podlogs/${namespace}_web-\\S+/fleet-reload/`),
      /\/podlogs\/fleet-reload-system_fleet-reload-\S+\/operator\//,
      new RegExp(`^ReloadPolicy ${namespace}/web$`),
      new RegExp(`^Reload ${namespace}/web-2$`),
      new RegExp(`^Event ${namespace}/`),
      /^metrics of fleet-reload-/,
      /^argv of process/,
      /^environment of process/,
    ])
      assert.ok(
        outputs.some((it) => where.test(it.where) && it.text !== ''),
        `${where} was looked at`,
      );
    assert.ok(!outputs.some(({ where }) => where.startsWith('Secret ')));
    assert.deepEqual(hitsIn(outputs), []);
  },
);

story(
  'the search finds a canary planted in a ConfigMap, as text or in base64',
  async ({ namespace, operator }) => {
    await makeAnew(namespace);
    const planted = {
      'as-it-is': CANARY,
      encoded: Buffer.from(`user:${CANARY}`).toString('base64'),
    };
    for (const [name, text] of Object.entries(planted))
      await kubectl(['create', 'configmap', name, '-n', namespace, `--from-literal=a=${text}`]);
    try {
      const hits = hitsIn(await collectClusterText(operator));
      assert.deepEqual(
        hits.toSorted(),
        Object.keys(planted).map((name) => `ConfigMap ${namespace}/${name}`),
      );
    } finally {
      await kubectl(['delete', 'configmap', '-n', namespace, ...Object.keys(planted)]);
    }
  },
);

async function rollOutGoodAndBad(testApp: TestApp): Promise<void> {
  const good = await testApp.rollOut(appConfig('v2', { password: CANARY }));
  assert.equal(good.status?.outcome, 'Succeeded', good.status?.message);
  const bad = await testApp.rollOut(appConfig('v3', { refuse: `cannot log in with ${CANARY}` }));
  assert.equal(bad.status?.outcome, 'RolledBack');
  assert.match(bad.status?.message ?? '', /refused \S+: POST \S+ answered 500; back on /);
}
