/**
 * Helm upgrades that change a pod template, its config, or both. The stories check
 * docs/guides/pipelines.md, once with restarts and once with hot reload.
 *
 * A pod responds with its app version and its config, such as `v2 3`. The gate of `ORDERS` fails if
 * either is `wrong`.
 *
 * `testApp.comesTo` waits until the pods give exactly these responses. `testApp.started()` counts
 * all pods ever created, including those of the install (two by default). The value `likeImage`
 * makes a new version change the pod spec as a new image does. Otherwise the version is a variable,
 * which counts as config.
 */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import {
  APPROVAL,
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
  type Shape,
  type Way,
} from '../../support/released-workload.ts';
import { stays } from '../../support/stays.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

function bothWays(
  title: string,
  shape: Shape,
  act: (testApp: ReleasedWorkload) => Promise<void>,
): void {
  for (const way of ['restart', 'hot'] satisfies Way[])
    story(
      `${way}: ${title}`,
      async ({ namespace, cluster }) =>
        await act(await createReleasedWorkload(way, namespace, shape, cluster)),
    );
}

/** Two at once keep a processor busy. More only starve each other. */
suite('releases', { concurrency: 2 }, () => {
  bothWays(
    'a new template with new config goes in waves, and starts each pod once',
    { policy: APPROVAL },
    async (testApp) => {
      await testApp.upgrade({ version: 'v2', config: '2', limits: 'many' }, { wait: false });
      await testApp.awaitsApproval();
      assert.equal(await testApp.count('v2 2 many'), 1);
      assert.match(
        await testApp.kubectl('rollout', 'status', 'deployment/web', '--watch=false'),
        /^Waiting/,
      );
      const versions = () =>
        testApp.kubectl(
          'get',
          'deployment,replicaset',
          '-o',
          'jsonpath={.items[*].metadata.resourceVersion}',
        );
      const atRest = await versions();
      await stays(
        'nobody writes to a held Deployment',
        async () => (await versions()) === atRest,
        3_000,
      );
      await testApp.approve();
      await testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=3m');
      await testApp.comesTo(...all(2, 'v2 2 many'));
      assert.equal(testApp.started(), 4);
    },
  );

  bothWays(
    'a new template without an edit is left to Kubernetes',
    { policy: APPROVAL, values: { likeImage: true } },
    async (testApp) => {
      await testApp.upgrade({ version: 'v2' });
      await testApp.comesTo(...all(2, 'v2 1'));
      assert.equal(testApp.status().rollout, 0, 'no rollout began');
    },
  );

  bothWays(
    'a bad release is on one pod and goes back, the pipeline is red, and a fix follows',
    { policy: ORDERS },
    async (testApp) => {
      await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
      await testApp.isRefused(...all(2, 'v1 1'));
      assert.equal(testApp.started(), 3);
      await assert.rejects(testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=2s'));
      await testApp.upgrade({ config: '3' });
      await testApp.comesTo(...all(2, 'v2 3'));
      await testApp.until('all is well', ({ phase }) => phase === 'Healthy');
    },
  );

  bothWays(
    'with releases: All, a bad image alone goes back, and helm rollback ends that',
    { policy: { ...ORDERS, releases: 'All' } },
    async (testApp) => {
      await testApp.upgrade({ version: 'wrong' }, { wait: false });
      await testApp.isRefused(...all(2, 'v1 1'));
      await testApp.helm('rollback', 'web', '--wait', '--timeout=3m');
      await testApp.until('all is well', ({ phase }) => phase === 'Healthy');
      assert.equal(testApp.started(), 3);
    },
  );

  bothWays(
    'a ConfigMap with a new hash is an edit, and old pods outlive the old name',
    { values: { hashed: true }, policy: ORDERS },
    async (testApp) => {
      await testApp.upgrade({ config: 'wrong' }, { wait: false });
      await testApp.isRefused(...all(2, 'v1 1'));
      await testApp.kubectl('delete', 'pod', testApp.pods()[0]?.metadata.name ?? '');
      await testApp.comesTo(...all(2, 'v1 1'));
      await testApp.upgrade({ config: '3' });
      await testApp.comesTo(...all(2, 'v1 3'));
    },
  );

  bothWays(
    'the config may come long after its template, whose pod cannot start without it',
    { values: { checksum: false } },
    async (testApp) => {
      await testApp.kubectl(
        'patch',
        'deployment',
        'web',
        '--type=json',
        '-p',
        JSON.stringify(NEEDS_LIMITS),
      );
      await until('a pod of the new template is there', () => testApp.pods().length === 3, 60_000);
      await testApp.kubectl(
        'patch',
        'configmap',
        'web-config',
        '--type=merge',
        '-p',
        '{"data":{"version":"2","limits":"many"}}',
      );
      await testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=3m');
      await testApp.comesTo(...all(2, 'v2 2 many'));
    },
  );

  bothWays(
    'kubectl rollout undo brings back the template, and no config',
    { values: { checksum: false } },
    async (testApp) => {
      await testApp.upgrade({ version: 'v2', config: '2' });
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.kubectl('rollout', 'undo', 'deployment/web');
      await testApp.comesTo(...all(2, 'v1 2'));
    },
  );
});

/** A patch to version 2 of the app, which also mounts the key `limits`. */
const NEEDS_LIMITS = [
  { op: 'replace', path: '/spec/template/spec/containers/0/env/0/value', value: 'v2' },
  {
    op: 'add',
    path: '/spec/template/spec/volumes/0/configMap/items/-',
    value: { key: 'limits', path: 'limits' },
  },
];
