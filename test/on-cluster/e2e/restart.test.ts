/**
 * Apps that read their config only at startup, so their pods are replaced in waves. Kubernetes' own
 * controllers create the new pods.
 *
 * The test app responds with the config version that it read from a volume, a subPath mount and a
 * variable, such as `1 1 1`. It exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import {
  ask,
  createStartingWorkload,
  type Shape,
  type StartingWorkload,
} from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

function withWorkload(
  title: string,
  shape: Shape,
  act: (testApp: StartingWorkload) => Promise<void>,
): void {
  story(title, async ({ namespace, cluster }) =>
    act(await createStartingWorkload(namespace, shape, cluster)),
  );
}

/** Two at once: each waits for pods most of the time. */
suite('restarts', { concurrency: 2 }, () => {
  withWorkload(
    'an edit reaches files, subPath mounts, and variables: one pod first, then all',
    { replicas: 4 },
    async (testApp) => {
      assert.deepEqual(await testApp.responses(), Array(4).fill('1 1 1'));
      const first = testApp.seen().size;
      await testApp.edit('2');
      await until(
        'one pod has the edit',
        async () => (await testApp.responses()).filter((it) => it === '2 2 2').length === 1,
        60_000,
      );
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.waitForReadyPods(4);
      assert.deepEqual(await testApp.responses(), Array(4).fill('2 2 2'));
      assert.equal(testApp.seen().size, first + 4, 'each pod is replaced once');
    },
  );

  withWorkload(
    'a canary that crashes costs one pod, and its reason is in the status',
    { replicas: 3 },
    async (testApp) => {
      const first = testApp.seen().size;
      await testApp.edit('bad');
      await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
      assert.match(
        testApp.status().quarantined?.[0]?.message ?? '',
        /^web-\S+ failed on \w+: container app ended with exit code 3/,
      );
      await testApp.waitForReadyPods(3);
      assert.deepEqual(await testApp.responses(), Array(3).fill('1 1 1'));
      assert.equal(testApp.seen().size, first + 2, 'the canary, and the pod that comes after it');
      const restarts = [...testApp.seen().values()].map(
        ({ status }) => status?.containerStatuses?.[0]?.restartCount ?? 0,
      );
      assert.equal(Math.max(...restarts), 2, 'the canary is refused before its fourth start');
    },
  );

  withWorkload(
    'one replica with minAvailable 1 is replaced without a failed request',
    { replicas: 1 },
    async (testApp) => {
      await testApp.apply({
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: { name: 'web' },
        spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
      });
      const ip = await kubectl([
        'get',
        'service',
        'web',
        '-n',
        testApp.namespace,
        '-o',
        'jsonpath={.spec.clusterIP}',
      ]);
      const answers = new Map<string, number>();
      let isOver = false;
      const requestLoop = (async () => {
        while (!isOver) {
          const answer = await ask(`http://${ip}/`);
          answers.set(answer, (answers.get(answer) ?? 0) + 1);
        }
      })();
      await testApp.edit('2');
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.waitForReadyPods(1);
      await sleep(1_000);
      isOver = true;
      await requestLoop;
      assert.deepEqual(
        [...answers.keys()].toSorted(),
        ['1 1 1', '2 2 2'],
        JSON.stringify([...answers]),
      );
    },
  );

  withWorkload(
    'the pods of a StatefulSet are each replaced once, from the highest ordinal down',
    {
      kind: 'StatefulSet',
      replicas: 3,
      policy: { maxUnavailable: '100%', waves: [{ upTo: '100%', bake: '0s' }] },
    },
    async (testApp) => {
      const before = [...testApp.seen().keys()];
      await testApp.edit('2');
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.waitForReadyPods(3);
      const newPods = [...testApp.seen().values()].filter(
        ({ metadata }) => !before.includes(metadata.uid),
      );
      assert.deepEqual(
        newPods.map(({ metadata }) => metadata.name),
        ['web-2', 'web-1', 'web-0'],
      );
      assert.deepEqual(await testApp.responses(), Array(3).fill('2 2 2'));
    },
  );

  withWorkload(
    'pods that were there before their policy are replaced by an edit, and by nothing else',
    { replicas: 2, adopted: true },
    async (testApp) => {
      const first = testApp.seen().size;
      await sleep(3_000);
      assert.equal(testApp.seen().size, first);
      await testApp.edit('2');
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.waitForReadyPods(2);
      assert.deepEqual(await testApp.responses(), Array(2).fill('2 2 2'));
    },
  );

  withWorkload(
    'with restartOn, an edit of a variable replaces pods, and an edit of a file reloads them, in the same waves',
    {
      replicas: 3,
      policy: {
        handle: {
          http: { port: 8080, path: '/reload' },
          restartOn: { variables: true, timeout: '30s' },
        },
      },
    },
    async (testApp) => {
      const edit = (version: string, greeting: string) =>
        testApp.apply({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: 'web-config' },
          data: { version, greeting },
        });
      const ended = (rollout: number, outcome: string) =>
        testApp.until(
          `rollout ${rollout} has ${outcome}`,
          (it) => it.rollout === rollout && it.outcome === outcome,
        );
      const first = [...testApp.seen().keys()];
      await edit('1', 'hello');
      await ended(1, 'Succeeded');
      assert.deepEqual(await testApp.responses(), Array(3).fill('1 1 1 hello'));
      assert.deepEqual([...testApp.seen().keys()], first, 'no pod was replaced');

      await edit('2', 'hi');
      await until(
        'one pod has the edit',
        async () => (await testApp.responses()).filter((it) => it === '2 2 2 hi').length === 1,
        60_000,
      );
      await ended(2, 'Succeeded');
      await testApp.waitForReadyPods(3);
      assert.deepEqual(await testApp.responses(), Array(3).fill('2 2 2 hi'));
      assert.equal(testApp.seen().size, first.length + 3, 'each pod was replaced once');

      await edit('bad', 'hey');
      await ended(3, 'RolledBack');
      await testApp.waitForReadyPods(3);
      assert.deepEqual(await testApp.responses(), Array(3).fill('2 2 2 hi'));
      assert.equal(
        testApp.seen().size,
        first.length + 5,
        'the canary, and the pod that came after it',
      );
    },
  );

  withWorkload(
    'kubectl reload pin replaces pods that were there before their policy, and then clears spec.mode',
    { replicas: 2, adopted: true },
    async (testApp) => {
      const { status, stdout, stderr } = await plugin(
        ['pin', 'web', '-n', testApp.namespace, '--timeout=3m'],
        { maxMs: 200_000 },
      );
      assert.deepEqual([status, stdout], [0, 'all pods of web are protected\n'], stderr);
      await testApp.waitForReadyPods(2);
      for (const pod of testApp.pods())
        assert.match(
          JSON.stringify(pod),
          /"name":"web-config-[0-9a-f]{16}"/,
          `${pod.metadata.name} is pinned`,
        );
      assert.deepEqual(await testApp.responses(), Array(2).fill('1 1 1'));
      assert.equal(
        await kubectl([
          'get',
          'reloadpolicy',
          'web',
          '-n',
          testApp.namespace,
          '-o',
          'jsonpath={.spec.mode}',
        ]),
        '',
      );
    },
  );

  withWorkload(
    'a StatefulSet that is undone while a pod of its new template cannot start recovers by itself',
    { kind: 'StatefulSet', replicas: 2 },
    async (testApp) => {
      const image = [
        {
          op: 'replace',
          path: '/spec/template/spec/containers/0/image',
          value: 'localhost/none:1',
        },
      ];
      await kubectl([
        'patch',
        'statefulset',
        'web',
        '-n',
        testApp.namespace,
        '--type=json',
        '-p',
        JSON.stringify(image),
      ]);
      await until(
        'its last pod cannot start',
        () => /ErrImage|ImagePullBackOff/.test(JSON.stringify(testApp.pods())),
        60_000,
      );
      await kubectl(['rollout', 'undo', 'statefulset/web', '-n', testApp.namespace]);
      await testApp.waitForReadyPods(2);
    },
  );

  withWorkload(
    'a policy that is deleted while an old pod waits for its successor leaves the workload whole',
    { replicas: 2 },
    async (testApp) => {
      const old = testApp.pods().map(({ metadata }) => metadata.uid);
      await testApp.edit('slow');
      await until('an old pod waits for its successor', () => testApp.pods().length === 3, 60_000);
      const controllers = () =>
        testApp.pods().map(({ metadata }) => metadata.ownerReferences?.[0]?.kind);
      await until(
        'its Deployment controls the old pod',
        () => controllers().includes('Deployment'),
        60_000,
      );
      await kubectl(['delete', 'reloadpolicy', 'web', '-n', testApp.namespace]);
      await testApp.waitForReadyPods(2);
      const owned = testApp
        .pods()
        .filter(({ metadata }) => metadata.ownerReferences?.[0]?.kind === 'ReplicaSet');
      assert.deepEqual(
        new Set(owned.map(({ metadata }) => metadata.uid)),
        new Set(old),
        'the pods of before, and all of them in their ReplicaSet',
      );
    },
  );
});
