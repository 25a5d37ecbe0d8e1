/**
 * Preflight checks that run the app itself, before any pod gets the edit.
 *
 * `testApp.responses()` returns the config version that each pod read from a volume, a subPath
 * mount and a variable, such as `2 2 2`. The app exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { applyOperator } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import { createStartingWorkload, type StartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const REPLICAS = 2;
const MAY_MAKE_JOBS = ['jobGate=true'];
const QUICK = [{ upTo: '100%', bake: '0s' }];

function withWorkload(
  title: string,
  values: readonly string[],
  act: (testApp: StartingWorkload) => Promise<void>,
): void {
  const shape = { replicas: REPLICAS, policy: { waves: QUICK } };
  story(
    title,
    async ({ namespace, cluster }) => act(await createStartingWorkload(namespace, shape, cluster)),
    { values },
  );
}

withWorkload(
  'without the right to make Jobs, an edit is held and the reason says what to do',
  [],
  async (testApp) => {
    await setPreflightCommand(testApp, { staysUp: '10s', timeout: '1m' });
    await testApp.edit('2');
    assert.match(
      await waitForHoldMessage(testApp),
      /the operator may not create Jobs here: set jobGate: true in the values of its Helm release\. Next step: to check /,
    );
    await applyOperator(MAY_MAKE_JOBS);
    await assertRolledOut(testApp, '2');
  },
);

withWorkload(
  'a trial start that does not stay up holds the edit, names the command for its log, and no pod gets it',
  MAY_MAKE_JOBS,
  async (testApp) => {
    await setPreflightCommand(testApp, { staysUp: '10s', timeout: '1m' });
    const before = new Set(testApp.seen().keys());
    await testApp.edit('bad');
    assert.match(
      await waitForHoldMessage(testApp),
      /Why: preflight blocked the edit: a trial start did not stay up for 10s: container \S+ ended with 3 \(Error\)\. kubectl logs -n \S+ job\/web-preflight says more\. Next step: to check the edit, /,
    );
    assert.match(
      await kubectl(['logs', '-n', testApp.namespace, 'job/web-preflight']),
      /no such setting: bad bad bad/,
    );
    assert.deepEqual(await testApp.responses(), Array(REPLICAS).fill('1 1 1'));
    const made = [...testApp.seen().values()].filter(({ metadata }) => !before.has(metadata.uid));
    assert.deepEqual(
      made.filter(({ metadata }) => metadata.labels?.['app'] === 'web'),
      [],
    );
    assert.equal(made.length, 1, 'one pod tried it');
  },
);

withWorkload(
  "the app's own checker judges the next edit; what passes rolls out, and leaves nothing behind",
  MAY_MAKE_JOBS,
  async (testApp) => {
    const script =
      "if (require('fs').readFileSync('/config/version', 'utf8') === 'worse') throw 'line 1: worse'";
    await setPreflightCommand(testApp, { command: ['node', '-e', script] });
    await testApp.edit('worse');
    await until(
      'the checker refuses it',
      () => /failed: container \S+ ended with 1 /.test(testApp.status().message ?? ''),
      60_000,
    );
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'web-config' },
      data: { version: '3' },
    });
    const plan = (input: string) =>
      plugin(['plan', 'web', '-n', testApp.namespace, '--with', '-', '--check'], { input });
    const bad = await plan(manifest.replace('"3"', '"worse"'));
    assert.equal(bad.status, 1, bad.stderr);
    assert.match(bad.stderr, /preflight would block this edit: .*line 1: worse/);
    assert.equal((await plan(manifest)).status, 0);
    await testApp.edit('3');
    await assertRolledOut(testApp, '3');
    const left = () => kubectl(['get', 'jobs,configmaps', '-n', testApp.namespace, '-o', 'name']);
    await until(
      'what the checks needed is gone',
      async () => !/preflight|plan/.test(await left()),
      60_000,
    );
  },
);

async function setPreflightCommand(testApp: StartingWorkload, command: object): Promise<void> {
  const patch = JSON.stringify([{ op: 'add', path: '/spec/preflight', value: { command } }]);
  await kubectl([
    'patch',
    'reloadpolicy/web',
    '-n',
    testApp.namespace,
    '--type',
    'json',
    '-p',
    patch,
  ]);
}

async function waitForHoldMessage(testApp: StartingWorkload): Promise<string> {
  await testApp.until(
    'preflight holds it',
    ({ reasons }) => reasons?.[0]?.reason === 'PreflightFailed',
  );
  return testApp.status().message ?? '';
}

async function assertRolledOut(testApp: StartingWorkload, version: string): Promise<void> {
  await testApp.until(
    'it is rolled out',
    ({ phase, outcome }) => phase === 'Healthy' && outcome === 'Succeeded',
  );
  await testApp.waitForReadyPods(REPLICAS);
  assert.deepEqual(
    await testApp.responses(),
    Array(REPLICAS).fill(`${version} ${version} ${version}`),
  );
}
