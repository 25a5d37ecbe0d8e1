/** The first start is the last wave. The app serves any file, and does not start on `bad`. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { isReady } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** The kubelet waits 10, 20, 40 and 80 s between the starts of a container. */
const TRIAL_MS = 420_000;

/** Two pods have started on `1`. No history is kept, except for what the rule needs. */
async function openShop(
  stage: Stage,
  kind: string,
  template = servingTemplate('blue'),
  prepare = async (): Promise<unknown> => null,
) {
  const waves = [{ upTo: '100%', bake: '1s' }];
  const shop = await createShop(stage, { waves, revisionHistoryLimit: 0 });
  const annotations = kind === 'Deployment' ? { 'fleetreload.dev/delivery': 'Watch' } : {};
  const workload = (replicas: number) =>
    workloadOf('web', { kind, replicas, annotations, more: { template } });
  const status = () => shop.status(`${kind.toLowerCase()}-web`);
  await prepare();
  await shop.protect();
  await shop.apply(configOf('web', '1'), workload(0));
  await shop.wait('a status', () => status().stableRevision !== undefined);
  await shop.apply(workload(2));
  await shop.answers('blue 1', 'blue 1');
  return {
    ...shop,
    status,
    edit: async (version: string) => {
      const before = status().stableRevision;
      await shop.apply(configOf('web', version));
      await until('the edit is stable', () => status().stableRevision !== before, TRIAL_MS);
      await shop.answers(`blue ${version}`, `blue ${version}`);
    },
    says: (code: string) =>
      until(code, () => status().reasons?.some(({ reason }) => reason === code) === true, TRIAL_MS),
    isRolledBack: () => until('a rollback', () => status().outcome === 'RolledBack', TRIAL_MS),
  };
}

/** The stories mostly wait for the kubelet's back-off. */
suite('the first start', { concurrency: true }, () => {
  story(
    'a typo that fails the first start is rolled back, also behind a later edit',
    async (stage) => {
      const shop = await openShop(stage, 'Deployment');
      await shop.edit('bad 2');
      await shop.edit('bad 3');
      await shop.run('delete', 'pod', shop.pods()[0]?.metadata.name ?? '');

      await shop.isRolledBack();
      await shop.answers('blue 1', 'blue 1');
      assert.equal(shop.status().phase, 'Degraded');
      assert.match(shop.status().message ?? '', /2 of 2 pods had the edit.*cannot start on/);
      assert.equal(shop.seen.size, 4);
    },
  );

  story("a StatefulSet's pod starts on the old files, and is not replaced (I29)", async (stage) => {
    const shop = await openShop(stage, 'StatefulSet');
    await shop.edit('bad 2');
    await shop.run('delete', 'pod', 'web-1');
    await shop.says('FirstStartFailed');
    assert.ok(shop.pods().every(isReady));
    assert.equal(shop.seen.size, 3);

    await shop.run('delete', 'pod', 'web-1');
    await shop.isRolledBack();
    await shop.answers('blue 1', 'blue 1');
    assert.equal(shop.seen.size, 4);
  });

  story('a database that returns during the trial rolls nothing back', async (stage) => {
    // The Service `db` stands for the database: each start of a container gets its variable anew.
    // On the old files the app waits for the test, so that the database returns at just that moment.
    const script = `
    if [ -z "$DB_SERVICE_HOST" ]; then
      grep -q 1 /files/version || exit 1
      until [ -e /dev/shm/returned ]; do sleep 1; done
    fi
    exec httpd -f -p 8080 -h /files`;
    const template = servingTemplate('blue');
    const containers = template.spec.containers.map((it) => ({
      ...it,
      command: ['sh', '-c', script],
    }));
    const startDatabase = () =>
      kubectl(['create', 'service', 'clusterip', 'db', '--tcp=5432', '-n', stage.namespace]);
    const spec = { ...template.spec, containers };
    const shop = await openShop(stage, 'Deployment', { ...template, spec }, startDatabase);
    await shop.edit('2');
    await shop.run('delete', 'service', 'db');
    await shop.run('delete', 'pod', shop.pods()[0]?.metadata.name ?? '');
    await shop.says('TryingEarlierFiles');
    const pod = shop.status().memory?.progress?.started?.trial?.pod ?? '';
    const runInPod = (...command: readonly string[]) =>
      kubectl(['exec', '-n', stage.namespace, pod, '-c', 'app', '--', ...command]);
    await shop.wait(
      'the app runs on the old files',
      async () => (await runInPod('cat', '/files/version').catch(() => '')) === '1',
    );
    await startDatabase();
    await runInPod('touch', '/dev/shm/returned');

    await shop.wait('a second start', () => shop.seen.size === 4);
    await shop.answers('blue 2', 'blue 2');
    await shop.wait('the policy is Healthy', () => shop.status().phase === 'Healthy');
    assert.deepEqual(shop.status().quarantined ?? [], []);
  });
});
