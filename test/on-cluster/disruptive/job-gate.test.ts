/**
 * A smoke test in a Job as a gate. The operator may make Jobs only with the chart's value
 * `jobGate`.
 *
 * `gated` sets the policy's gates. `comesBack` applies an edit, and asserts that it reaches only
 * the canary and is rolled back.
 */

import assert from 'node:assert/strict';
import { comesBack, GATED_KIND, gated } from '../../support/gated-kind.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig } from '../../support/node-kind.ts';
import { applyOperator } from '../../support/operator.ts';
import { storiesOf } from '../../support/story.ts';

const storyWithoutPermission = storiesOf(GATED_KIND);
const story = storiesOf(GATED_KIND, { values: ['jobGate=true'] });

storyWithoutPermission(
  'job: without the right to make Jobs the rollout is held and says what to do; with it, the test runs and passes',
  async (testApp) => {
    await gated(testApp, { job: smokeTest() });
    await testApp.edit(appConfig('v2'));
    const { message } = await testApp.until(
      'the rollout is held',
      ({ phase }) => phase === 'Paused',
    );
    assert.match(
      message ?? '',
      /Why: gate job: the operator may not create Jobs here: set jobGate: true in the values of its Helm release\. /,
    );
    await applyOperator(['jobGate=true']);
    const { metadata, status, spec } = await testApp.ended(testApp.status().rollout ?? 0);
    assert.equal(status?.outcome, 'Succeeded');
    const logs = await kubectl(['logs', '-n', testApp.namespace, `job/${metadata.name}-w1-gate`]);
    assert.match(logs, new RegExp(`^${spec.revision} of 1: ok\n$`));
  },
);

story(
  'job: a failed smoke test rolls the canary back, and the reason names the command for its log',
  async (testApp) => {
    await gated(testApp, { job: smokeTest() });
    const { message } = await comesBack(testApp, appConfig('v2', { health: 'stale' }));
    const [, command = ''] =
      /^gate job: its Job failed: container \S+ ended with \d+ \(Error\); kubectl (.*) says more$/.exec(
        message,
      ) ?? assert.fail(message);
    assert.match(await kubectl(command.split(' ')), /[0-9a-f]{16} of 1: stale/);
  },
);

story('job: an urgent edit skips a smoke test only if stable fails it, too', async (testApp) => {
  const editUrgently = async (content: string) => {
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.edit(content, { 'fleetreload.dev/urgent': `incident ${rollout}` });
    return (await testApp.ended(rollout)).status;
  };
  await gated(testApp, { job: smokeTest() });
  assert.equal((await editUrgently(appConfig('v2', { health: 'stale' })))?.outcome, 'RolledBack');
  await gated(testApp, { job: smokeTest('process.exit(1)') });
  assert.match((await editUrgently(appConfig('v3')))?.message ?? '', /gate job was skipped/i);
});

story('job: a new leader adopts the running Job and does not create another', async (testApp) => {
  await gated(testApp, { job: smokeTest('setTimeout(() => {}, 10000)') });
  const rollout = (testApp.status().rollout ?? 0) + 1;
  const uid = () =>
    kubectl([
      'get',
      'job',
      '-n',
      testApp.namespace,
      `web-${rollout}-w1-gate`,
      '-o',
      'jsonpath={.metadata.uid}',
      '--ignore-not-found',
    ]);
  await testApp.edit(appConfig('v2'));
  await testApp.until('the smoke test runs', async () => (await uid()) !== '');
  const first = await uid();
  const leader = testApp.operator.identity();
  testApp.operator.killLeader();
  await testApp.operator.otherLeads(leader);
  assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
  assert.equal(await uid(), first);
});

story('job: a running Job is deleted when its gate is removed from the policy', async (testApp) => {
  await gated(testApp, { job: smokeTest('setTimeout(() => {}, 3600000)') });
  const jobs = () => kubectl(['get', 'jobs', '-n', testApp.namespace, '-o', 'name']);
  const rollout = (testApp.status().rollout ?? 0) + 1;
  const name = `job.batch/web-${rollout}-w1-gate`;
  await testApp.edit(appConfig('v2'));
  await testApp.until('the smoke test runs', async () => (await jobs()).includes(name));
  await gated(testApp, { readiness: { restarts: 0 } });
  assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
  await testApp.until('the Job is gone', async () => !(await jobs()).includes(name));
});

/** A Job that queries the health endpoint of each canary by default. */
function smokeTest(script = HEALTH_CHECK_SCRIPT): object {
  return {
    template: {
      spec: {
        automountServiceAccountToken: false,
        securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
        containers: [
          {
            name: 'test',
            image: 'localhost/node:24',
            command: ['node', '-e', script],
            securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          },
        ],
      },
    },
    timeout: '60s',
  };
}

const HEALTH_CHECK_SCRIPT = `
const { FLEET_RELOAD_REVISION: revision, FLEET_RELOAD_CANARY_IPS: ips } = process.env;
Promise.all(ips.split(',').map(async (ip) => (await (await fetch('http://' + ip + ':8080/health/config')).json()).config)).then((said) => {
  console.log(revision + ' of ' + said.length + ': ' + said.join());
  if (said.some((it) => it !== 'ok')) {
    console.log('expected ok');
    process.exitCode = 1;
  }
});
`;
