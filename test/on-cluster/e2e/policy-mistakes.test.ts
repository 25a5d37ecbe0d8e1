/** A mistake in the policy shows before the first edit, and clears when it is corrected. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import {
  API,
  configOf,
  createShop,
  protectionOf,
  QUICK,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

/** Logs each SIGHUP, opens the port 9090 on SIGUSR1, and ignores SIGUSR2. */
const APP = `trap 'echo reloaded' HUP; trap 'httpd -p 9090 -h /files' USR1; trap '' USR2
httpd -f -p 8080 -h /files & while :; do wait; done`;
const OPEN_PORT = ['sh', '-c', 'kill -USR1 1'];

suite('mistakes in a policy', { concurrency: true }, () => {
  for (const onFailure of ['Rollback', 'Pause'])
    story(
      `a wrong process name shows at once, and its correction delivers the edit: ${onFailure}`,
      async (stage) => {
        const web = await createPolicy(stage, { signal: { process: 'hs' } }, onFailure);
        await web.deploy();
        await web.wait('both pods report it', () =>
          web.message().includes('Why: 2 of 2 pods cannot'),
        );
        assert.match(web.message(), /no process named hs runs/);
        assert.match(await web.run('get', 'rp'), /Paused +HandleUnusable/);
        await web.hasProtection('HandleUnusable');
        const doctor = await web.plugin('doctor');
        assert.equal(doctor.status, 1);
        assert.match(doctor.stdout, /✗ policy web: .*no process named hs runs/);

        await web.apply(configOf('web', 'v2'));
        await web.wait('the edit is refused', () => web.status().phase === 'Degraded');
        await web.setHandle({ signal: { process: 'sh' } });
        await web.wait('the edit succeeds', () => web.status().outcome === 'Succeeded');
        await web.answers('one v2', 'one v2');
        await web.hasProtection('Protected');
        for (const { metadata } of web.pods())
          assert.equal((await web.run('logs', metadata.name, '-c', 'app')).trim(), 'reloaded');
        assert.equal(web.seen.size, 2, 'no pod was replaced');
      },
    );

  story('a process that ignores the signal shows, and confirms no edit', async (stage) => {
    const web = await createPolicy(stage, { signal: { process: 'sh', signal: 'SIGUSR2' } });
    await web.deploy({ replicas: 1 });
    await web.hasProtection('HandleUnusable');
    assert.match(web.message(), /sh \d+ ignores SIGUSR2/);
    await web.apply(configOf('web', 'v2'));
    await web.wait('the edit has ended', () => web.status().outcome !== undefined);
    assert.equal(web.status().outcome, 'RolledBack');
    assert.match(web.message(), /sh \d+ ignores SIGUSR2/);
  });

  story('a closed port shows, and clears when the app opens it', async (stage) => {
    const web = await createPolicy(stage, { http: { port: 9090, path: '/version' } });
    await web.deploy({ replicas: 1 });
    await web.hasProtection('HandleUnusable');
    assert.match(web.message(), /nothing listens on port 9090/);
    await kubectl(['exec', '-n', stage.namespace, 'deploy/web', '-c', 'app', '--', ...OPEN_PORT]);
    await web.hasProtection('Protected');
    assert.equal(web.status().phase, 'Healthy');
  });

  story('a missing workload and a missing probe are named, and block no tool', async (stage) => {
    const web = await createPolicy(stage, { restart: {} });
    assert.match(await web.run('get', 'rp'), /Healthy +WorkloadMissing/);
    assert.match(web.message(), /^Deployment web does not exist/);
    // Argo CD reads the phase. Helm and Flux read these conditions.
    assert.deepEqual(
      web.status().conditions?.map(({ type, status }) => `${type}=${status}`),
      ['Ready=True', 'Reconciling=False', 'Stalled=False', 'Protected=False'],
    );
    await web.deploy({ replicas: 0, hasProbe: false });
    await web.hasProtection('NoPods');
    await web.deploy({ replicas: 1, hasProbe: false });
    await web.hasProtection('NoReadinessProbe');
    assert.match((await web.plugin('status')).stdout, /no readiness probe/);
    assert.equal((await web.plugin('wait', 'web')).status, 0);
    await web.run('delete', 'deploy/web');
    await web.hasProtection('WorkloadMissing');
  });
});

/** Creates the policy `web` before its workload. */
async function createPolicy(stage: Stage, firstHandle: object, onFailure = 'Rollback') {
  const shop = await createShop(stage);
  const status = () => shop.status('web');
  const hasProtection = (reason: string) =>
    shop.wait(`Protected has the reason ${reason}`, () => protectionOf(status()) === reason);
  const setHandle = (handle: object) => {
    const targets = { workload: { kind: 'Deployment', name: 'web' } };
    const spec = {
      ...QUICK,
      onFailure,
      handle,
      targets,
      sources: [{ configMap: { name: 'web' } }],
    };
    return shop.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec });
  };
  await shop.protect('=manual');
  await shop.apply(configOf('web', 'v1'));
  await setHandle(firstHandle);
  await shop.wait('the policy is Healthy', () => status().phase === 'Healthy');
  return {
    ...shop,
    status,
    hasProtection,
    setHandle,
    message: () => status().message ?? '',
    plugin: (...args: readonly string[]) => plugin([...args, '-n', stage.namespace]),
    deploy: async ({ replicas = 2, hasProbe = true } = {}) => {
      const { metadata, spec } = servingTemplate('one');
      const containers = spec.containers.map((it) => ({
        ...it,
        command: ['sh', '-c', APP],
        readinessProbe: hasProbe ? it.readinessProbe : undefined,
      }));
      const template = { metadata, spec: { ...spec, containers } };
      await shop.apply(workloadOf('web', { replicas, more: { template } }));
      await shop.isWhole(replicas);
    },
  };
}
