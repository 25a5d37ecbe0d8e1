/**
 * HTTP, metrics and readiness gates, with a real Prometheus. The app accepts every config and stays
 * Ready even when it is unhealthy.
 *
 * `gated` sets the policy's gates. `comesBack` applies an edit, and asserts that it reaches only
 * the canary and is rolled back.
 */

import assert from 'node:assert/strict';
import { before } from 'node:test';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { comesBack, GATED_KIND, gated } from '../../support/gated-kind.ts';
import { importImage } from '../../support/kubectl.ts';
import { appConfig } from '../../support/node-kind.ts';
import { ENDLESS_BAKE } from '../../support/one-rollout.ts';
import { prometheus } from '../../support/prometheus.ts';
import { storiesOf } from '../../support/story.ts';
import { since } from '../../support/test-app.ts';

before(() => importImage('prometheus'));

const story = storiesOf(GATED_KIND);

const HTTP = {
  name: 'health',
  port: 8080,
  path: '/health/config',
  expect: { jsonPath: '$.config', matches: '^ok$' },
  interval: '1s',
  failures: 2,
};

story('http: a healthy canary passes, and the edit reaches all pods', async (testApp) => {
  await gated(testApp, { http: [HTTP] });
  const { status } = await testApp.rollOut(appConfig('v2'));
  assert.equal(status?.outcome, 'Succeeded');
});

story(
  'http: a canary that is Ready but unhealthy is rolled back, and no other pod reloads',
  async (testApp) => {
    await gated(testApp, { http: [HTTP] });
    const { message, canary } = await comesBack(
      testApp,
      appConfig('v2', { health: 'stale\u0007' }),
    );
    assert.equal(
      message,
      `gate health: ${canary}:8080/health/config answered "stale\\u0007", which does not match`,
    );
  },
);

story('metrics: a canary with no more errors than the other pods passes', async (testApp) => {
  const address = await prometheus(testApp.namespace);
  await gated(testApp, { metrics: [errorsGate(address)] });
  const { status } = await testApp.rollOut(appConfig('v2'));
  assert.equal(status?.outcome, 'Succeeded');
});

story('metrics: a canary with more errors than the others goes back', async (testApp) => {
  await gated(testApp, { metrics: [errorsGate(await prometheus(testApp.namespace))] });
  const { message } = await comesBack(testApp, appConfig('v2', { errors: 3 }));
  assert.equal(message, 'gate errors: 3 is above 0.5');
});

story(
  'metrics: an invalid query holds the rollout with the error until it is fixed',
  async (testApp) => {
    const address = await prometheus(testApp.namespace);
    await gated(testApp, {
      metrics: [{ ...errorsGate(address), prometheus: { address, query: 'max(' } }],
    });
    await testApp.edit(appConfig('v2'));
    const { message } = await testApp.until(
      'the rollout is held',
      ({ phase }) => phase === 'Paused',
    );
    assert.match(
      message ?? '',
      /Why: gate errors: Prometheus at http:\S+ refuses the query: .*parse error/,
    );
    await gated(testApp, { metrics: [errorsGate(address)] });
    assert.equal((await testApp.ended(testApp.status().rollout ?? 0)).status?.outcome, 'Succeeded');
  },
);

story(
  'readiness: a restart during the bake is tolerated if the policy allows it',
  async (testApp) => {
    await gated(testApp, { readiness: { restarts: 1 } });
    await testApp.patch(ENDLESS_BAKE);
    const before = testApp.reloadCounts();
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.edit(appConfig('v2'));
    await testApp.until(
      'the canary bakes',
      (it) => it.rollout === rollout && it.wave === 1 && it.bakeStartTime !== undefined,
    );
    const [canary = ''] = Object.entries(since(before, testApp.reloadCounts())).flatMap(
      ([name, count]) => (count > 0 ? [name] : []),
    );
    process.kill(pidOf(testApp.pod(canary), 'app'), 'SIGKILL');
    await testApp.until('the restart is seen', ({ message = '' }) =>
      message.includes(`${canary} restarted after it applied`),
    );
    await testApp.patch({
      waves: [
        { upTo: 1, bake: '4s' },
        { upTo: '100%', bake: '1s' },
      ],
    });
    const reload = await testApp.ended(rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    assert.equal(restartsOf(testApp.pod(canary), 'app'), 1);
    const messages = testApp.statuses().flatMap(({ message }) => message ?? []);
    assert.ok(
      messages.some((message) =>
        new RegExp(
          `^Rolling out ConfigMap [^:]+: wave 1 of 2 is baking: ${canary} restarted after it applied`,
        ).test(message),
      ),
      'it was said',
    );
  },
);

function errorsGate(address: string): object {
  const query = 'max(app_errors{pod=~"{{canary}}"}) - max(app_errors{pod=~"{{control}}"})';
  return { name: 'errors', prometheus: { address, query }, max: '0.5', interval: '1s' };
}
