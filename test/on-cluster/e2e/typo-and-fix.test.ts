/** An app exits on a typo, as httpd and php-fpm do. The typo is blamed, and its fix is not. */

import assert from 'node:assert/strict';
import { isReady } from '../../support/containers.ts';
import { plugin } from '../../support/plugin.ts';
import {
  API,
  configOf,
  createShop,
  QUICK,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { story } from '../../support/story.ts';

/**
 * Reads its config at its start and on SIGHUP, and then replaces its worker. It uses only built-in
 * commands for that, because `verify.workers` would take any other child for a new worker.
 */
const APP = `load() {
  read -r version </files/version
  case $version in typo*) echo "syntax error in $version"; exit 78; esac
  printf %s "$version" >/www/version
  [ -z "$worker" ] || { kill $worker; wait $worker; }
  httpd -f -p 8080 -h /www & worker=$!
}
trap load HUP; load; while :; do wait; done`;

const POLICY = {
  apiVersion: API,
  kind: 'ReloadPolicy',
  metadata: { name: 'web' },
  spec: {
    ...QUICK,
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    sources: [{ configMap: { name: 'web' } }],
    handle: { signal: { process: 'sh', container: 'app' }, verify: { workers: 'Renewed' } },
  },
};

story(
  'an exit on a typo is reported as that, and does not count against the fix',
  async (stage) => {
    const shop = await createShop(stage);
    const run = (...args: readonly string[]) => plugin([...args, '-n', stage.namespace]);
    const restarts = () =>
      shop
        .pods()
        .flatMap(({ status }) => status?.containerStatuses ?? [])
        .reduce((sum, { restartCount }) => sum + restartCount, 0);
    await shop.protect('=manual');
    await shop.apply(configOf('web', 'v1'), POLICY);
    await shop.wait('the policy is Healthy', () => shop.status('web').phase === 'Healthy');
    await shop.apply(workloadOf('web', { replicas: 1, more: { template: createTemplate() } }));
    await shop.answers('one v1');

    // The second exit of a container makes it a crash loop.
    for (const count of [1, 2]) {
      await shop.apply(configOf('web', `typo ${count}`));
      const failed = await run('wait', 'web');
      assert.equal(failed.status, 1);
      assert.match(
        failed.stderr,
        /refused \S+: sh \d+ exited after SIGHUP\n.* -c app --previous /s,
      );
      await shop.wait('the Reload has the log', async () => {
        const path = ['-o', 'jsonpath={.status.log.container}'];
        return (await shop.run('get', 'reload', `web-${count}`, ...path)) !== '';
      });
      const { stdout } = await run('get', 'web');
      assert.match(stdout, new RegExp(`Why: the app logged: syntax error in typo ${count}`));
      await shop.wait('the app is back', () => restarts() === count && shop.pods().every(isReady));
      await shop.answers('one v1');
    }

    await shop.apply(configOf('web', 'v2'));
    const fixed = await run('wait', 'web');
    assert.equal(fixed.status, 0, fixed.stderr);
    await shop.answers('one v2');
    assert.deepEqual([shop.status('web').phase, restarts()], ['Healthy', 2]);
  },
);

/** The app is the second container. The first one stays Ready, and its log says nothing. */
function createTemplate() {
  const { metadata, spec } = servingTemplate('one');
  const containers = spec.containers.flatMap((app) => [
    {
      ...app,
      name: 'proxy',
      command: ['httpd', '-f', '-p', '8081'],
      readinessProbe: undefined,
      volumeMounts: [],
    },
    {
      ...app,
      command: ['sh', '-c', APP],
      volumeMounts: [...app.volumeMounts, { name: 'www', mountPath: '/www' }],
    },
  ]);
  const volumes = [...spec.volumes, { name: 'www', emptyDir: { medium: 'Memory' } }];
  return { metadata, spec: { ...spec, containers, volumes } };
}
