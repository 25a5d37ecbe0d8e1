/**
 * Every deploy passes through our webhook, and these stories look for harm from that. Each workload
 * must finish, and keep the Ready pods that its strategy requires.
 * test/on-cluster/disruptive/releases.test.ts covers DaemonSets and outages of the operator, the
 * webhook and the chart.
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
import { kubectl } from '../../support/kubectl.ts';
import {
  APPROVAL,
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
  type Shape,
} from '../../support/released-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

type Act = (testApp: ReleasedWorkload) => Promise<void>;

function release(title: string, shape: Shape, act: Act): void {
  story(
    title,
    async ({ namespace, cluster }) =>
      await act(await createReleasedWorkload('restart', namespace, shape, cluster)),
  );
}

/**
 * Defines a story that starts with one pod on `v2 2`, while the second wave awaits approval. `next`
 * has more Helm values for that release.
 */
function whileWaiting(
  title: string,
  { next, ...shape }: Shape & { readonly next?: Shape['values'] },
  act: Act,
): void {
  release(`a wave waits: ${title}`, { policy: APPROVAL, ...shape }, async (testApp) => {
    await testApp.upgrade({ version: 'v2', config: '2', ...next }, { wait: false });
    await testApp.awaitsApproval();
    assert.equal(await testApp.count('v2 2'), 1);
    await act(testApp);
  });
}

/** Defines a story that starts after a bad release has been rolled back to `v1 1`. */
function whileRefused(title: string, shape: Shape, act: Act): void {
  release(`a template is refused: ${title}`, { policy: ORDERS, ...shape }, async (testApp) => {
    await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
    await testApp.isRefused(...all(Number(shape.values?.['replicas'] ?? 2), 'v1 1'));
    await act(testApp);
  });
}

async function approveAndEnd(
  testApp: ReleasedWorkload,
  ...responses: readonly string[]
): Promise<void> {
  await testApp.approve();
  await testApp.comesTo(...responses);
  await testApp.until('all is well', ({ phase }) => phase === 'Healthy');
}

const evict = ({ namespace }: ReleasedWorkload, name: string) =>
  kubectl(
    ['create', '--raw', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, '-f', '-'],
    JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }),
  );

suite('trouble in a release', { concurrency: 2 }, () => {
  whileWaiting('an autoscaler goes up, down, to zero and back', {}, async (testApp) => {
    for (const replicas of [4, 2, 0, 2]) {
      await testApp.scale(replicas);
      // The canary may run as one extra pod.
      const maxPods = replicas === 0 ? 0 : replicas + 1;
      const areEnoughServing = async () =>
        (await testApp.count('v1 1')) + (await testApp.count('v2 2')) >= replicas;
      await until(
        `${replicas} pods serve`,
        async () => (await areEnoughServing()) && testApp.pods().length <= maxPods,
        180_000,
      );
      assert.ok((await testApp.count('v2 2')) <= 1);
    }
    await approveAndEnd(testApp, ...all(2, 'v2 2'));
  });

  whileRefused(
    'an autoscaler goes up, down, to zero and back, and the release is undone',
    {},
    async (testApp) => {
      for (const replicas of [3, 1, 0, 2]) {
        await testApp.scale(replicas);
        await testApp.comesTo(...all(replicas, 'v1 1'));
      }
      await testApp.kubectl('rollout', 'undo', 'deployment/web');
      await testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=1m');
      await testApp.comesTo(...all(2, 'v1 1'));
    },
  );

  whileWaiting(
    'a second release starts at one pod, and an undo makes the first one the newest again',
    {},
    async (testApp) => {
      await testApp.upgrade({ version: 'v3', config: '3' }, { wait: false });
      await until(
        'version 3 has the canary',
        async () => (await testApp.count('v3 3')) === 1 && (await testApp.count('v2 2')) === 0,
        180_000,
      );
      await testApp.helm('rollback', 'web');
      await until(
        'version 2 is back',
        async () => (await testApp.count('v2 2')) === 1 && (await testApp.count('v3 3')) === 0,
        180_000,
      );
      await approveAndEnd(testApp, ...all(2, 'v2 2'));
      assert.equal(testApp.fewestReady(), 2);
    },
  );

  whileWaiting('kubectl rollout restart, pause and resume, and a drain', {}, async (testApp) => {
    await testApp.kubectl('rollout', 'restart', 'deployment/web');
    await until('the restarted canary is there', () => testApp.started() === 4, 180_000);
    await testApp.awaitsApproval();
    for (const verb of ['pause', 'resume'])
      await testApp.kubectl('rollout', verb, 'deployment/web');
    assert.equal(testApp.fewestReady(), 2);
    for (const { metadata } of testApp.pods()) await evict(testApp, metadata.name);
    await until('an old pod is back', async () => (await testApp.count('v1 1')) > 0, 180_000);
    await approveAndEnd(testApp, ...all(2, 'v2 2'));
  });

  // The short deadline comes with the release. On a busy machine, the install would miss it.
  const SHORT_DEADLINE = {
    values: { minReadySeconds: 2 },
    spec: { revisionHistoryLimit: 0 },
    next: { 'spec.progressDeadlineSeconds': 5 },
  };
  whileWaiting(
    'the progress deadline passes, with minReadySeconds and no history',
    SHORT_DEADLINE,
    async (testApp) => {
      await assert.rejects(
        testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=1m'),
        /exceeded its progress deadline/,
      );
      await approveAndEnd(testApp, ...all(2, 'v2 2'));
      assert.equal(testApp.fewestReady(), 2);
    },
  );

  const NO_SURGE = {
    values: { replicas: 3 },
    spec: { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } },
  };
  whileRefused('without surge, a fix follows', NO_SURGE, async (testApp) => {
    await testApp.upgrade({ config: '3' });
    await testApp.comesTo(...all(3, 'v2 3'));
    assert.equal(testApp.fewestReady(), 2);
  });

  whileRefused(
    'one replica never stops, and goes on when its policy is deleted',
    { values: { replicas: 1 } },
    async (testApp) => {
      await testApp.kubectl('delete', 'reloadpolicy', 'web');
      await testApp.comesTo('v2 wrong');
      assert.equal(testApp.fewestReady(), 1);
      assert.equal(
        await testApp.kubectl('get', 'replicaset', '-l', 'fleetreload.dev/bound', '-o', 'name'),
        '',
      );
    },
  );

  release(
    'with Recreate, the fix for a bad release reaches all pods',
    { policy: ORDERS, spec: { strategy: { type: 'Recreate' } } },
    async (testApp) => {
      await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
      await testApp.until('it failed', ({ phase }) => phase === 'Degraded');
      await testApp.upgrade({ version: 'v3', config: '3' });
      await testApp.comesTo(...all(2, 'v3 3'));
    },
  );

  const DEFAULT_STRATEGY = {
    policy: APPROVAL,
    values: { replicas: 4 },
    spec: { strategy: { type: 'RollingUpdate' } },
  };
  release(
    'a quota has no room for one pod more: the canary uses maxUnavailable',
    DEFAULT_STRATEGY,
    async (testApp) => {
      await testApp.kubectl('create', 'quota', 'pods', '--hard=pods=4');
      await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
      await testApp.comesTo(...all(3, 'v1 1'), 'v2 2');
      // After each refusal by the quota, a ReplicaSet waits longer, up to many minutes. So the
      // story does not wait for the other pods.
      assert.ok(testApp.fewestReady() >= 3);
    },
  );

  release(
    'a release removes a source, and deletes its ConfigMap',
    { policy: { sources: [] } },
    async (testApp) => {
      const volumes = [{ name: 'config', configMap: null, emptyDir: {} }];
      await testApp.kubectl(
        'patch',
        'deployment',
        'web',
        '-p',
        JSON.stringify({ spec: { template: { spec: { volumes } } } }),
      );
      await testApp.kubectl('delete', 'configmap', 'web-config');
      await testApp.comesTo(...all(2, 'v1'));
      await testApp.until('all is well', ({ phase }) => phase === 'Healthy');
    },
  );

  release(
    'the old pods crash: the hotfix waits for no wave',
    { policy: APPROVAL, values: { likeImage: true } },
    async (testApp) => {
      await testApp.upgrade({ version: 'bad' }, { wait: false });
      await until('a pod of the bad version is there', () => testApp.pods().length === 3, 60_000);
      await testApp.scale(0);
      await testApp.comesTo();
      await testApp.scale(2);
      await testApp.comesTo(...all(2, 'not Ready'));
      await testApp.until('the pods fail', ({ pods }) => pods?.failing === 2);
      await testApp.upgrade({ version: 'v3', config: '3' }, { wait: false });
      await testApp.comesTo(...all(2, 'v3 3'));
      await testApp.awaitsApproval();
      await approveAndEnd(testApp, ...all(2, 'v3 3'));
    },
  );

  whileWaiting(
    'a StatefulSet keeps its pods, and still scales down',
    { values: { kind: 'StatefulSet', replicas: 4 } },
    async (testApp) => {
      await testApp.kubectl('scale', 'statefulset/web', '--replicas=2');
      await until('two pods are left', () => testApp.pods().length === 2, 60_000);
      await approveAndEnd(testApp, ...all(2, 'v2 2'));
    },
  );
});
