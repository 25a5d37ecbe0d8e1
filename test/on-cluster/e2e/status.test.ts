/** The status, the history and `kubectl reload wait` must agree with the real state of the pods. */

import assert from 'node:assert/strict';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { isReady, pidOf, restartsOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** The exit code of `kubectl reload wait` if the pods are not protected. */
const EXIT_UNPROTECTED = 5;

const conditionsOf = ({ conditions = [] }: ReloadPolicyStatus) =>
  Object.fromEntries(conditions.map(({ type, status }) => [type, status]));
const runPlugin = (namespace: string, line: string) =>
  plugin([...line.split(' '), '-n', namespace]);

story(
  'pods that crash after a success make the policy Degraded, and the history shows the undo',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 2 }, cluster);
    await testApp.edit('2');
    assert.equal((await runPlugin(namespace, 'wait web --timeout=110s')).status, 0);
    await testApp.waitForReadyPods(2);
    await testApp.until(
      'both pods are protected',
      (it) =>
        it.pods?.protected === 2 && it.pods.total === 2 && conditionsOf(it)['Protected'] === 'True',
    );

    const name = testApp.pods()[0]?.metadata.name;
    const pod = () =>
      testApp.pods().find(({ metadata }) => metadata.name === name) ??
      assert.fail('the pod is gone');
    process.kill(pidOf(pod(), 'app'), 'SIGKILL');
    await until('it runs again', () => restartsOf(pod(), 'app') === 1 && isReady(pod()), 60_000);
    assert.equal(testApp.status().phase, 'Healthy', 'one crash is no failure');
    process.kill(pidOf(pod(), 'app'), 'SIGKILL');
    await testApp.until(
      'the second crash shows',
      (it) => it.phase === 'Degraded' && conditionsOf(it)['Ready'] === 'False',
    );
    assert.match(
      testApp.status().message ?? '',
      /^Pods are failing\. Why: 1 of 2 pods have been failing since revision [0-9a-f]{8} .* kubectl reload undo/,
    );
    const [waited, doctor, tree] = await Promise.all(
      ['wait web', 'doctor', 'get web'].map((line) => runPlugin(namespace, line)),
    );
    assert.deepEqual([waited?.status, doctor?.status], [1, 1]);
    assert.match(tree?.stdout ?? '', new RegExp(`✗ ${name} +\\w+ +fails`));
    await testApp.until('the crash loop has ended', ({ phase }) => phase === 'Healthy');
    assert.equal(testApp.seen().size, 4, 'the operator did not act on it');

    await runPlugin(namespace, 'undo web --now');
    assert.equal(
      (await runPlugin(namespace, 'wait web --timeout=110s')).status,
      1,
      'the pods do not run what the sources say',
    );
    await until(
      'the history says so',
      async () =>
        /^1 +\S+ +\S+ +Undone in 2 /m.test((await runPlugin(namespace, 'history web')).stdout),
      60_000,
    );
  },
);

story(
  'the Reload keeps the last log lines of a canary that crashed',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 2 }, cluster);
    await testApp.edit('bad');
    assert.equal((await runPlugin(namespace, 'wait web --timeout=110s')).status, 1);
    await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await kubectl([
      'wait',
      'reload/web-1',
      '-n',
      namespace,
      '--for=jsonpath={.status.outcome}=RolledBack',
    ]);
    assert.match((await runPlugin(namespace, 'get web')).stdout, /no such setting: bad bad bad/);
  },
);

story(
  'a pod that started before the last edit is not known to run it, until it is pinned',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 1, adopted: true },
      cluster,
    );
    assert.deepEqual(
      [
        `${testApp.status().pods?.protected}/${testApp.status().pods?.total}`,
        conditionsOf(testApp.status())['Protected'],
      ],
      ['0/1', 'False'],
    );
    const policy = await kubectl(['apply', 'view-last-applied', 'rp/web', '-n', namespace]);
    await kubectl(['delete', 'rp/web', '-n', namespace]);
    await kubectl([
      'delete',
      'configmap',
      'web-config-stable',
      '-n',
      namespace,
      '--ignore-not-found',
    ]);
    await testApp.edit('2');
    await testApp.apply(policy);
    await testApp.until(
      'it is unknown',
      (it) => it.phase === 'Paused' && conditionsOf(it)['Ready'] === 'Unknown',
    );
    const { status, stderr } = await runPlugin(namespace, 'wait web');
    assert.equal(status, EXIT_UNPROTECTED);
    assert.match(stderr, /1 of 1 pods may run older content.*kubectl reload pin/);
    assert.equal((await runPlugin(namespace, 'pin web --timeout=110s')).status, 0);
    assert.equal((await runPlugin(namespace, 'wait web --timeout=60s')).status, 0);
    // The pod has read version 2 from its volume, its subPath mount and its variable.
    assert.deepEqual(await testApp.responses(), ['2 2 2']);
  },
);
