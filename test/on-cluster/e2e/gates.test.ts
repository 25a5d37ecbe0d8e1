/**
 * HTTP, metrics and readiness gates, with a real Prometheus. The app accepts every config and stays
 * Ready even when it is unhealthy.
 *
 * `gated` sets the policy's gates. `comesBack` applies an edit, and asserts that it reaches only
 * the canary and is rolled back.
 */

import assert from 'node:assert/strict';
import { before } from 'node:test';
import { appConfig } from '../../support/app-fleet.ts';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { since } from '../../support/fleet.ts';
import { comesBack, GATED_FLEET, gated } from '../../support/gated-fleet.ts';
import { importImage } from '../../support/kubectl.ts';
import { ENDLESS_BAKE } from '../../support/one-rollout.ts';
import { prometheus } from '../../support/prometheus.ts';
import { storiesOf } from '../../support/story.ts';

before(() => importImage('prometheus'));

const story = storiesOf(GATED_FLEET);

const HTTP = {
  name: 'health',
  port: 8080,
  path: '/health/config',
  expect: { jsonPath: '$.config', matches: '^ok$' },
  interval: '1s',
  failures: 2,
};

story('http: a healthy canary passes, and the edit reaches all pods', async (fleet) => {
  await gated(fleet, { http: [HTTP] });
  const { status } = await fleet.rollOut(appConfig('v2'));
  assert.equal(status?.outcome, 'Succeeded');
});

story(
  'http: a canary that is Ready but unhealthy is rolled back, and no other pod reloads',
  async (fleet) => {
    await gated(fleet, { http: [HTTP] });
    const { message, canary } = await comesBack(fleet, appConfig('v2', { health: 'stale\u0007' }));
    assert.equal(
      message,
      `gate health: ${canary}:8080/health/config answered "stale\\u0007", which does not match`,
    );
  },
);

story('metrics: a canary with no more errors than the other pods passes', async (fleet) => {
  const address = await prometheus(fleet.namespace);
  await gated(fleet, { metrics: [errorsGate(address)] });
  const { status } = await fleet.rollOut(appConfig('v2'));
  assert.equal(status?.outcome, 'Succeeded');
});

story('metrics: a canary with more errors than the others goes back', async (fleet) => {
  await gated(fleet, { metrics: [errorsGate(await prometheus(fleet.namespace))] });
  const { message } = await comesBack(fleet, appConfig('v2', { errors: 3 }));
  assert.equal(message, 'gate errors: 3 is above 0.5');
});

story(
  'metrics: an invalid query holds the rollout with the error until it is fixed',
  async (fleet) => {
    const address = await prometheus(fleet.namespace);
    await gated(fleet, {
      metrics: [{ ...errorsGate(address), prometheus: { address, query: 'max(' } }],
    });
    await fleet.edit(appConfig('v2'));
    const { message } = await fleet.until('the rollout is held', ({ phase }) => phase === 'Paused');
    assert.match(
      message ?? '',
      /^rollout \d+ \(ConfigMap [^)]+\): gate errors: Prometheus at http:\S+ refuses the query: .*parse error/,
    );
    await gated(fleet, { metrics: [errorsGate(address)] });
    assert.equal((await fleet.ended(fleet.status().rollout ?? 0)).status?.outcome, 'Succeeded');
  },
);

story(
  'readiness: a restart during the bake is tolerated if the policy allows it',
  async (fleet) => {
    await gated(fleet, { readiness: { restarts: 1 } });
    await fleet.patch(ENDLESS_BAKE);
    const before = fleet.reloadCounts();
    const rollout = (fleet.status().rollout ?? 0) + 1;
    await fleet.edit(appConfig('v2'));
    await fleet.until(
      'the canary bakes',
      (it) => it.rollout === rollout && it.wave === 1 && it.bakeStartTime !== undefined,
    );
    const [canary = ''] = Object.entries(since(before, fleet.reloadCounts())).flatMap(
      ([name, count]) => (count > 0 ? [name] : []),
    );
    process.kill(pidOf(fleet.pod(canary), 'app'), 'SIGKILL');
    await fleet.until('the restart is seen', ({ message = '' }) =>
      message.includes(`${canary} restarted after it applied`),
    );
    await fleet.patch({
      waves: [
        { upTo: 1, bake: '4s' },
        { upTo: '100%', bake: '1s' },
      ],
    });
    const reload = await fleet.ended(rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    assert.equal(restartsOf(fleet.pod(canary), 'app'), 1);
    const messages = fleet.statuses().flatMap(({ message }) => message ?? []);
    assert.ok(
      messages.some((message) =>
        new RegExp(
          `^rollout \\d+ \\(ConfigMap [^)]+\\): wave 1 of 2 is baking: ${canary} restarted after it applied`,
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
