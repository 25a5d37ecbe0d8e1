/** An app that reloads and reports its version over HTTP. Its config is a Secret. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { CANARY } from '../../support/canary.ts';
import { linesOf } from '../../support/containers.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, each, type TestApp } from '../../support/test-app.ts';

/** CANARY is the marker string that the tests for leaks search for. */
const PASSWORD = CANARY;
/** The part of the password that the app quotes when it refuses the config. */
const QUOTED_PREFIX = PASSWORD.slice(0, 12);
const BAD = appConfig('v3', {
  password: PASSWORD,
  refuse: `cannot log in with ${QUOTED_PREFIX}…`,
});

const APP = {
  replicas: 3,
  waves: '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]',
  maxUnavailable: 2,
  reloadMs: 0,
  source: 'Secret',
  timeout: HANG_TIMEOUT,
} as const;
const story = storiesOf(nodeKind(APP));

story('a good edit of a Secret is Confirmed by every app after one reload', async (testApp) => {
  const reloadsBefore = testApp.reloadCounts();
  const reload = await testApp.rollOut(good('v2'));
  assert.equal(reload.status?.outcome, 'Succeeded');
  assert.deepEqual(await testApp.waitForReloads(reloadsBefore, 3), each(reloadsBefore, 1));
  await testApp.serves('v2');
  await testApp.until('all three are confirmed', ({ pods }) => pods?.confirmed === 3);
});

story(
  'a 500 response that contains a password is reported by its status code only, and the edit is rolled back',
  async (testApp) => {
    const reloadsBefore = testApp.reloadCounts();
    const reload = await testApp.rollOut(BAD);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      /^web-\S+ refused \S+: POST 127\.0\.0\.1:8080\/-\/reload answered 500; back on \S+$/,
    );
    // Only the canary has reloaded: once for the edit, and once for the rollback.
    assert.deepEqual(counts(await testApp.waitForReloads(reloadsBefore, 2)), [0, 0, 2]);
    await testApp.serves('v1');
  },
);

for (const [title, hasOtherSecret, quote] of [
  ['an app without a Secret is quoted', false, 'bad password hunter2'],
  ['an app with a Secret that is not a source is not quoted', true, '…'],
] as const)
  storiesOf(nodeKind({ ...APP, replicas: 1, source: 'ConfigMap', hasOtherSecret }))(
    title,
    async (testApp) => {
      const reload = await testApp.rollOut(appConfig('v2', { refuse: 'bad password hunter2' }));
      assert.match(
        reload.status?.message ?? '',
        new RegExp(` answered 500: ${quote}; back on \\S+$`),
      );
    },
  );

story(
  'the metrics have conventional names and labels, and report only the stable revision',
  async (testApp) => {
    await testApp.rollOut(good('v2'));
    await testApp.rollOut(BAD);
    const text = await testApp.operator.metrics();
    const counter = (name: string, reason: string) =>
      Number(
        new RegExp(
          `^${name}\\{namespace="${testApp.namespace}",policy="web",reason="${reason}"\\} (\\d+)$`,
          'm',
        ).exec(text)?.[1] ?? Number.NaN,
      );
    assert.equal(
      counter('reload_total', 'Confirmed'),
      counter('reload_success_total', 'Confirmed'),
    );
    assert.equal(counter('reload_success_total', 'Confirmed'), 3);
    assert.equal(counter('reload_failure_total', 'refused'), 1);
    assert.match(
      text,
      new RegExp(
        `^reload_duration_seconds_count\\{namespace="${testApp.namespace}",policy="web"\\} 3$`,
        'm',
      ),
    );
    const versions = text
      .split('\n')
      .filter((line) => line.startsWith(`current_config_version{namespace="${testApp.namespace}"`));
    assert.deepEqual(versions, [
      `current_config_version{namespace="${testApp.namespace}",policy="web",version="${testApp.status().stableRevision}"} 1`,
    ]);
  },
);

story(
  "neither the Secret's content nor its digest appears in a log, status, event, Reload or metric",
  async (testApp) => {
    await testApp.rollOut(BAD);
    // Make sure that the content we search for has really reached the pods.
    await testApp.edit(good('v4'));
    await testApp.serves('v4');
    const file = good('v4');
    const secrets = [
      PASSWORD,
      QUOTED_PREFIX,
      Buffer.from(file).toString('base64').slice(4, -4),
      createHash('sha256').update(file).digest('hex').slice(0, 16),
    ];
    for (const [where, text] of Object.entries(await collectOutputs(testApp))) {
      assert.ok(text.length > 20, `${where} says something`);
      for (const secret of secrets) assert.ok(!text.includes(secret), `${where} has ${secret}`);
    }
  },
);

function good(version: string): string {
  return appConfig(version, { password: PASSWORD });
}

async function collectOutputs(testApp: TestApp): Promise<Readonly<Record<string, string>>> {
  const { namespace, operator } = testApp;
  const get = (what: string) => kubectl(['get', what, '-n', namespace, '-o', 'json']);
  return {
    "the operator's logs": operator
      .pods()
      .flatMap((pod) => linesOf(pod, 'operator'))
      .join('\n'),
    "the sidecars' logs": testApp
      .pods()
      .flatMap((pod) => linesOf(pod, 'fleet-reload'))
      .join('\n'),
    'the policy': await get('reloadpolicies'),
    Reloads: await get('reloads'),
    events: await get('events'),
    ConfigMaps: await get('configmaps'),
    pods: await get('pods'),
    metrics: await operator.metrics(),
  };
}
