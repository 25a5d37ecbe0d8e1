/** StatefulSets as Bitnami's charts write them, and the status of workloads that are down. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { isReady } from '../../support/containers.ts';
import { importImage } from '../../support/kubectl.ts';
import { configOf, containerOf, createShop, protectionOf, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

await importImage('busybox');

type Shop = Awaited<ReturnType<typeof createShop>>;

/** Without Fleet Reload, the kubelet needs over a minute to update a mounted Secret. */
const HANG_MS = 360_000;

const secretOf = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'login' },
  stringData: { password },
});

/** It mounts the Secret, and its `updateStrategy` has no `rollingUpdate`. */
function statefulSetOf(name: string, replicas: number, { checksum = '1', app = {} }) {
  const labels = { app: name };
  const volumeMounts = [{ name: 'login', mountPath: '/login' }];
  const spec = {
    ...workloadOf(name).spec.template.spec,
    terminationGracePeriodSeconds: 1,
    containers: [{ ...containerOf(name), envFrom: [], volumeMounts, ...app }],
    volumes: [{ name: 'login', secret: { secretName: 'login' } }],
  };
  const more = {
    updateStrategy: { type: 'RollingUpdate' },
    selector: { matchLabels: labels },
    template: { metadata: { labels, annotations: { checksum } }, spec },
  };
  return workloadOf(name, { kind: 'StatefulSet', replicas, more });
}

/** The master reads the password at its start. A replica is Ready while its own file agrees. */
function databaseOf(password: string) {
  const serve = 'cp /login/password /dev/shm && exec httpd -f -p 8080 -h /dev/shm';
  const logIn = 'wget -qO- http://$MASTER_SERVICE_HOST:8080/password | cmp /login/password';
  const readinessProbe = {
    exec: { command: ['sh', '-c', logIn] },
    periodSeconds: 3,
    timeoutSeconds: 5,
  };
  const spec = { selector: { app: 'master' }, ports: [{ port: 8080 }] };
  return [
    secretOf(password),
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'master' }, spec },
    statefulSetOf('master', 1, { checksum: password, app: { command: ['sh', '-c', serve] } }),
    statefulSetOf('replica', 3, { checksum: password, app: { readinessProbe } }),
  ];
}

function waitForChecksum(shop: Shop, checksum: string, count: number) {
  const updated = () =>
    shop.pods().filter(({ metadata }) => metadata.annotations?.['checksum'] === checksum);
  const isDone = () => updated().filter(isReady).length === count;
  return until(`${count} pods are Ready with the checksum ${checksum}`, isDone, HANG_MS);
}

function waitForNoPodServing(shop: Shop, policy: string) {
  return shop.wait('the policy says that no pod is Ready', () => {
    const { phase, reasons } = shop.status(policy);
    return phase === 'Progressing' && reasons?.[0]?.reason === 'NoPodServing';
  });
}

suite('StatefulSets', { concurrency: 4 }, () => {
  story(
    'a new password reaches replicas that fail on the old one, as without us',
    async (stage) => {
      // The replicas begin to fail while the master is baking.
      const ours = await createShop(stage, {
        waves: [
          { upTo: 1, bake: '20s' },
          { upTo: '100%', bake: '1s' },
        ],
      });
      const twin = await createShop({ ...stage, namespace: `${stage.namespace}-twin` });
      await ours.protect();
      for (const password of ['1', '2'])
        await Promise.all(
          Object.entries({ ours, twin }).map(async ([side, shop]) => {
            const began = Date.now();
            await shop.apply(...databaseOf(password));
            await waitForChecksum(shop, password, 4);
            stage.t.diagnostic(
              `${side}, password ${password}: ${Date.now() - began} ms, ${shop.seen.size} pods so far`,
            );
          }),
        );
      await ours.wait(
        'the release succeeds',
        () => ours.status('statefulset-replica').outcome === 'Succeeded',
      );
      const lowest = [...ours.seen.values()].filter(
        ({ metadata }) => metadata.name === 'replica-0',
      );
      assert.ok(
        lowest.length <= 3,
        'a pod is replaced once for the password, and once for the template',
      );
    },
  );

  story(
    'the sidecar is not blamed for a typo that is reverted while the pod ends',
    async (stage) => {
      const shop = await createShop(stage);
      const status = () => shop.status('statefulset-web');
      const setFinalizers = (finalizers: readonly string[]) =>
        shop.run(
          'patch',
          'pod/web-0',
          '--type=merge',
          '-p',
          JSON.stringify({ metadata: { finalizers } }),
        );
      const app = {
        command: ['sh', '-c', 'grep -v typo /login/password && exec httpd -f -p 8080'],
      };
      await shop.protect();
      await shop.apply(secretOf('1'), statefulSetOf('web', 1, { app }));
      await shop.isWhole(1);
      await shop.apply(secretOf('typo'));
      await shop.wait('the typo is stable', () => status().outcome === 'Succeeded');

      await shop.run('delete', 'pod/web-0', '--wait=false');
      await shop.wait('the pod has a successor', () => shop.seen.size === 2);
      await setFinalizers(['example.com/slow']);
      await until('the operator deletes the crashing pod', () => shop.pods().length === 0, HANG_MS);
      await waitForNoPodServing(shop, 'statefulset-web');

      await shop.apply(secretOf('1'));
      await shop.wait('the exemption ends', () => !status().memory?.exemptions?.length);
      await setFinalizers([]);
      await shop.isWhole(1);
      await shop.wait('the pod is protected', () => protectionOf(status()) === 'Protected');
      await shop.wait('the policy is Healthy', () => status().phase === 'Healthy');
    },
  );

  story(
    'a policy is Progressing while no pod can start, and Healthy at zero replicas',
    async (stage) => {
      const shop = await createShop(stage);
      await shop.protect();
      // The pod gets its ConfigMap, but its Secret is missing.
      const app = { envFrom: containerOf('web').envFrom };
      await shop.apply(configOf('web', '1'), statefulSetOf('web', 2, { app }));
      await waitForNoPodServing(shop, 'statefulset-web');
      await shop.run('scale', 'statefulset/web', '--replicas=0');
      await shop.wait(
        'the policy is Healthy',
        () => shop.status('statefulset-web').phase === 'Healthy',
      );
    },
  );
});
