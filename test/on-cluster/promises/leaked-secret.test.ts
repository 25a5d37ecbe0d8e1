/** Secrets only move forward (I22). The first story follows docs/guides/secrets.md. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { backUpAndDelete } from '../../support/backup.ts';
import { isReady, linesOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { createStartingWorkload, type StartingWorkload } from '../../support/starting-workload.ts';
import { type Stage, storiesOf, story } from '../../support/story.ts';
import { HANG_MS, until } from '../../support/until.ts';

const PAGE = `${import.meta.dirname}/../../../docs/guides/secrets.md`;
const LEAKED = 'leaked-4f1c';
const URGENT = { 'fleetreload.dev/urgent': 'a leak' };

story(
  'after the steps for a leak, the old value is in no pod and no object, and no undo brings it back',
  async (stage) => {
    const testApp = await createTestApp(stage);
    const { namespace } = testApp;
    const first = testApp.status().stableRevision ?? '';
    await testApp.edit('2');
    await settlesOn(testApp, `2 2 2 ${LEAKED}`);
    assert.ok(await isInAnyObject(namespace));

    await followPage(namespace);
    await settlesOn(testApp, '2 2 2 rotated');
    await until('no object has the old value', async () => !(await isInAnyObject(namespace)));

    const onlySecrets = await plugin(['undo', 'web', '-n', namespace]);
    assert.match(onlySecrets.stderr, /an undo restores only ConfigMaps/);
    const undo = await plugin(['undo', 'web', '--to', first, '-n', namespace]);
    assert.equal(undo.status, 0, undo.stderr);
    await settlesOn(testApp, '1 1 1 rotated');
    await kubectl(['rollout', 'undo', 'deployment/web', '-n', namespace]);
    await kubectl(['rollout', 'status', 'deployment/web', '-n', namespace, '--timeout=3m']);
    await settlesOn(testApp, '1 1 1 rotated');
    assert.ok(!(await isInAnyObject(namespace)));
  },
);

story(
  'a failed urgent edit of a Secret stops, and no new pod gets the old value',
  async (stage) => {
    const testApp = await createTestApp(stage);
    const before = uidsOf(testApp.pods());
    await testApp.apply(secretWith('bad', URGENT));
    await testApp.until('the rollout has stopped', () => hasReason(testApp, 'CannotRollBack'));
    const abort = await plugin(['abort', 'web', '-n', testApp.namespace]);
    assert.match(abort.stderr, /the old value of Secret db is revoked/);
    const { stdout } = await plugin(['get', 'web', '-n', testApp.namespace]);
    assert.match(stdout, /do not revert the Secret/);

    await kubectl(['scale', 'deployment/web', '--replicas=3', '-n', testApp.namespace]);
    const crashed = () =>
      testApp.pods().filter((it) => JSON.stringify(it).includes('"exitCode":3'));
    await until('the new pod has the new value, too', () => crashed().length === 2);
    assert.deepEqual(uidsOf(testApp.pods().filter(isReady)), before);

    const { stableRevision } = testApp.status();
    await recreatePolicy(testApp);
    assert.equal(testApp.status().stableRevision, stableRevision);
    await testApp.until('the value is still revoked', () => hasReason(testApp, 'SecretRevoked'));

    await testApp.apply(secretWith('rotated', URGENT));
    await settlesOn(testApp, '1 1 1 rotated', 3);
  },
);

story('a deleted Secret starts no new pod, and running pods stay', async (stage) => {
  const testApp = await createTestApp(stage);
  const before = uidsOf(testApp.pods());
  await kubectl(['delete', 'secret/db', '-n', testApp.namespace]);
  await testApp.until('the value is revoked', () => hasReason(testApp, 'SecretRevoked'));
  await kubectl(['scale', 'deployment/web', '--replicas=3', '-n', testApp.namespace]);
  await until('the new pod waits for the Secret', () =>
    JSON.stringify(testApp.pods()).includes('CreateContainerConfigError'),
  );
  assert.deepEqual(uidsOf(testApp.pods().filter(isReady)), before);

  await testApp.apply(secretWith('rotated'));
  await settlesOn(testApp, '1 1 1 rotated', 3);
});

story('the copy of a deleted Secret goes with its last pod', async (stage) => {
  const testApp = await createTestApp(stage);
  await kubectl(['delete', 'secret/db', '-n', testApp.namespace]);
  await testApp.until('the value is revoked', () => hasReason(testApp, 'SecretRevoked'));
  await kubectl(['delete', 'pods', '--all', '-n', testApp.namespace]);
  await until('no object has the value', async () => !(await isInAnyObject(testApp.namespace)));

  await testApp.apply(secretWith('rotated'));
  await settlesOn(testApp, '1 1 1 rotated');
  assert.ok(!(await isInAnyObject(testApp.namespace)));
});

story('while another source is missing, a new pod gets the rotated Secret', async (stage) => {
  const testApp = await createTestApp(stage);
  await kubectl(['delete', 'configmap/web-config', '-n', testApp.namespace]);
  await testApp.until('the source is missing', () => hasReason(testApp, 'SourceMissing'));
  await testApp.apply(secretWith('rotated'));
  await kubectl(['scale', 'deployment/web', '--replicas=3', '-n', testApp.namespace]);
  await testApp.waitForReadyPods(3);
  const values = (await testApp.responses(HANG_MS)).map((it) => it.replace('1 1 1 ', ''));
  assert.deepEqual(values.toSorted(), [LEAKED, LEAKED, 'rotated']);

  await testApp.edit('1');
  await settlesOn(testApp, '1 1 1 rotated', 3);
});

story(
  'a revert of a Secret gets a canary, and its dead password goes no further',
  async (stage) => {
    const testApp = await createTestApp(stage);
    await testApp.apply(secretWith('rotated'));
    await settlesOn(testApp, '1 1 1 rotated');
    const gate = { name: 'login', port: 8080, path: '/', expect: { matches: 'rotated' } };
    const patch = JSON.stringify({ spec: { gates: { http: [{ ...gate, failures: 1 }] } } });
    await kubectl(['patch', 'rp/web', '-n', testApp.namespace, '--type=merge', `--patch=${patch}`]);

    const before = testApp.seen().size;
    await testApp.apply(secretWith(LEAKED));
    await testApp.until('the gate has failed', () => hasReason(testApp, 'GateFailed'));
    await settlesOn(testApp, '1 1 1 rotated');
    // One canary, and at most its successor.
    assert.ok(
      testApp.seen().size <= before + 2,
      `${testApp.seen().size - before} pods were created`,
    );
    assert.equal((await plugin(['wait', 'web', '-n', testApp.namespace])).status, 1);
  },
);

story(
  'a policy that is created again gives no new pod the value that it finds in a copy',
  async (stage) => {
    const testApp = await createTestApp(stage);
    const policy = ['reloadpolicy/web', '-n', testApp.namespace];
    const saved = JSON.parse(await kubectl(['get', ...policy, '-o', 'json'])) as { spec: object };
    await kubectl(['delete', ...policy]);
    await testApp.apply(secretWith('rotated'));
    const spec = { ...saved.spec, paused: true };
    await testApp.apply({ ...saved, metadata: { name: 'web' }, spec, status: undefined });
    await testApp.until('the value is revoked', () => hasReason(testApp, 'SecretRevoked'));
    await kubectl(['scale', 'deployment/web', '--replicas=3', '-n', testApp.namespace]);
    await testApp.waitForReadyPods(3);
    const values = (await testApp.responses(HANG_MS)).map((it) => it.replace('1 1 1 ', ''));
    assert.deepEqual(values.toSorted(), [LEAKED, LEAKED, 'rotated']);

    // The user writes the old value back, and it reaches the new pod too.
    await testApp.apply(secretWith(LEAKED));
    await kubectl(['patch', ...policy, '--type=merge', '--patch={"spec":{"paused":false}}']);
    await settlesOn(testApp, `1 1 1 ${LEAKED}`, 3);
  },
);

story('a value that was held back stays so if the policy is created again', async (stage) => {
  const testApp = await createTestApp(stage);
  const run = (...args: string[]) => kubectl([...args, '-n', testApp.namespace]);
  await run('patch', 'reloadpolicy/web', '--type=merge', '--patch={"spec":{"paused":true}}');
  await testApp.apply(secretWith('pending'));
  await until('the edit is recorded', async () =>
    (await run('get', 'secrets')).includes('db-stable'),
  );
  await recreatePolicy(testApp);
  await run('scale', 'deployment/web', '--replicas=3');
  await testApp.waitForReadyPods(3);
  assert.deepEqual(await testApp.responses(HANG_MS), Array(3).fill(`1 1 1 ${LEAKED}`));
});

story('a restored pod gets the value that was rotated since its backup', async (stage) => {
  const testApp = await createTestApp(stage);
  const restore = await backUpAndDelete(testApp, true);
  await testApp.apply(secretWith('rotated'));
  await restore('Secret', 'ConfigMap', 'Pod');
  await until('both pods are Ready', () => testApp.pods().filter(isReady).length === 2);
  assert.deepEqual(await testApp.responses(HANG_MS), Array(2).fill('1 1 1 rotated'));

  await restore('ReplicaSet', 'Deployment', 'ReloadPolicy');
  await testApp.edit('2');
  await settlesOn(testApp, '2 2 2 rotated');
});

const sidecarStory = storiesOf(
  nodeKind({
    replicas: 2,
    waves: '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]',
    maxUnavailable: 1,
    reloadMs: 0,
    source: 'Secret',
  }),
);

sidecarStory('a new sidecar gets no files of a deleted Secret', async (testApp) => {
  const name = testApp.status().observedSources?.[0]?.name;
  await kubectl(['delete', `secret/${name}`, '-n', testApp.namespace]);
  const readStable = [
    'get',
    `secret/${name}-stable`,
    '-n',
    testApp.namespace,
    '-o=jsonpath={.data}',
  ];
  await until('the copy to start on is empty', async () => (await kubectl(readStable)) === '');
  await testApp.scale(3);
  await until('the new pod is held', () =>
    testApp.pods().some((pod) => linesOf(pod, 'fleet-reload').join().includes('the pod is held')),
  );
  assert.equal(testApp.pods().filter(isReady).length, 2);

  await testApp.edit(appConfig('v2'));
  await testApp.waitForReadyPods(3);
  await testApp.serves('v2');
});

sidecarStory(
  'an urgent edit that an app refuses is not rolled back, and its fix arrives',
  async (testApp) => {
    await testApp.edit(appConfig('v2', { refuse: 'no' }), URGENT);
    await testApp.until('the rollout has stopped', () => hasReason(testApp, 'CannotRollBack'));
    await testApp.serves('v1');
    assert.equal((await testApp.rollOut(appConfig('v3'))).status?.outcome, 'Succeeded');
    await testApp.serves('v3');
  },
);

function createTestApp({ namespace, cluster }: Stage): Promise<StartingWorkload> {
  const sources = [{ configMap: { name: 'web-config' } }, { secret: { name: 'db' } }];
  const shape = { replicas: 2, secret: secretWith(LEAKED), policy: { sources } };
  return createStartingWorkload(namespace, shape, cluster);
}

/** Returns when the new policy has a stable revision. */
async function recreatePolicy(testApp: StartingWorkload): Promise<void> {
  const policy = ['reloadpolicy/web', '-n', testApp.namespace];
  const saved = JSON.parse(await kubectl(['get', ...policy, '-o', 'json'])) as object;
  await kubectl(['delete', ...policy]);
  await testApp.apply({ ...saved, metadata: { name: 'web' }, status: undefined });
  const readStable = () => kubectl(['get', ...policy, '-o=jsonpath={.status.stableRevision}']);
  await until(
    'the new policy has a stable revision',
    async () => (await readStable()) === testApp.status().stableRevision,
  );
}

function secretWith(value: string, annotations = {}) {
  const metadata = { name: 'db', annotations };
  return { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { SERVED_SECRET: value } };
}

/** Runs the page's commands in their order. */
async function followPage(namespace: string): Promise<void> {
  const page = readFileSync(PAGE, 'utf8');
  const [, example = ''] = /```yaml\n([^`]*)/.exec(page) ?? [];
  assert.match(example, /fleetreload.dev\/urgent/, 'the mark comes with the value');
  const patch = example.replace('password: NEW-VALUE', 'SERVED_SECRET: rotated');
  for (const line of page.match(/^kubectl .*/gm) ?? []) {
    const [, verb = '', ...args] = (line.match(/(?:[^ ']|'[^']*')+/g) ?? []).map((word) =>
      word.replaceAll("'", '').replace(/^--patch-file=.*/, `--patch=${patch}`),
    );
    if (verb === 'reload') {
      const { status, stderr } = await plugin([...args, '-n', namespace]);
      assert.equal(status, 0, stderr);
    } else await kubectl([verb, ...args, '-n', namespace]);
  }
}

async function isInAnyObject(namespace: string): Promise<boolean> {
  const kinds = 'all,secrets,configmaps,events,reloadpolicies,reloads,reloadrequests';
  const text = await kubectl(['get', kinds, '-n', namespace, '-o', 'json']);
  return text.includes(LEAKED) || text.includes(btoa(LEAKED));
}

async function settlesOn(testApp: StartingWorkload, response: string, replicas = 2): Promise<void> {
  const expected = Array(replicas).fill(response).join();
  await until(
    `all pods serve ${response}`,
    async () => (await testApp.responses()).join() === expected,
  );
  await testApp.until('the rollout has ended', (it) => it.candidateRevision === undefined);
}

function hasReason(testApp: Pick<StartingWorkload, 'status'>, code: string): boolean {
  return testApp.status().reasons?.some(({ reason }) => reason === code) === true;
}

function uidsOf(pods: ReturnType<StartingWorkload['pods']>): readonly string[] {
  return pods.map(({ metadata }) => metadata.uid).toSorted();
}
