/** Promise I28: an app that is starting is not told to reload. The test decides when a start ends. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { suite } from 'node:test';
import type { Pod } from '../../support/containers.ts';
import {
  API,
  configOf,
  containerOf,
  createShop,
  POD_SECURITY,
  READINESS,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

const SIGNAL = { signal: { process: 'late' } };

const APPS = {
  'without a handler or a probe': { handle: SIGNAL, fields: {} },
  'with a closed port and no probe': { handle: { http: { port: 8080, path: '/' } }, fields: {} },
  'that catches every signal': {
    handle: SIGNAL,
    fields: {
      env: [{ name: 'CATCHES_EARLY', value: '1' }],
      readinessProbe: READINESS,
      startupProbe: { ...READINESS, failureThreshold: 900 },
    },
  },
};

suite('apps that are starting', { concurrency: true }, () => {
  for (const [title, app] of Object.entries(APPS))
    story(`a starting app ${title} survives an edit and a rollback`, async (stage) => {
      const web = await createApp(stage, app);
      const isAwaited = () => web.status().message?.includes('an app that is starting') === true;
      await web.apply(configOf('web', 'v2'));
      await web.wait('the edit waits for the app', () => isAwaited() || web.hasEnded());
      await web.call('/finish');
      await web.serves('v2');
      assert.deepEqual([web.status().outcome, web.restarts()], [undefined, 0]);

      // Kubernetes reports starts in whole seconds. One in the second of the reload does not count.
      await web.wait('the wave is baking', () => web.status().reasons?.[0]?.reason === 'Baking');
      const nextSecond = Date.now() + 1_000;
      await web.wait('the second of the reload is over', () => Date.now() > nextSecond);

      // The restart fails the edit. The rollback then finds the container down, or starting on v2.
      await web.call('/exit');
      await web.wait('the container has restarted', () => web.restarts() > 0);
      await web.wait('the rollback waits for the app', () => isAwaited() || web.hasEnded());
      await web.call('/finish');
      await web.serves('v1');
      await web.wait('the rollback has ended', web.hasEnded);
      assert.deepEqual([web.status().outcome, web.restarts()], ['RolledBack', 1]);
    });
});

/** One pod, whose app is starting. The bake outlasts the story. */
async function createApp(stage: Stage, { handle, fields }: (typeof APPS)[keyof typeof APPS]) {
  const shop = await createShop(stage);
  const status = () => shop.status('web');
  await shop.protect('=manual');
  const policy = {
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    sources: [{ configMap: { name: 'web' } }],
    handle,
    waves: [{ upTo: '100%', bake: '30m' }],
  };
  await shop.apply(configOf('web', 'v1'), {
    apiVersion: API,
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec: policy,
  });
  await shop.wait('the policy has a stable revision', () => status().stableRevision !== undefined);
  await shop.apply(lateWorkload(fields));

  const pod = (): Pod | undefined => shop.pods()[0];
  const ask = (port: number, path: string) =>
    fetch(`http://${pod()?.status?.podIP}:${port}${path}`, { signal: AbortSignal.timeout(5_000) })
      .then((response) => response.text())
      .catch(() => null);
  const call = (path: string) =>
    shop.wait(`the app has answered ${path}`, async () => (await ask(9090, path)) !== null);
  await call('/');
  const container = () => pod()?.status?.containerStatuses?.[0];
  await shop.wait('the container is running', () => container()?.state?.running !== undefined);
  return {
    ...shop,
    status,
    call,
    hasEnded: () => status().outcome !== undefined,
    restarts: () => container()?.restartCount ?? 0,
    serves: (version: string) =>
      shop.wait(`the app serves ${version}`, async () => (await ask(8080, '/')) === version),
  };
}

function lateWorkload(fields: object) {
  const script = readFileSync(`${import.meta.dirname}/../../support/late-app.ts`, 'utf8');
  const container = {
    ...containerOf('web'),
    image: 'localhost/node:24',
    command: ['node', '--input-type=module-typescript', '-e', script],
    envFrom: [],
    readinessProbe: undefined,
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
    ...fields,
  };
  const spec = {
    terminationGracePeriodSeconds: 0,
    securityContext: POD_SECURITY,
    containers: [container],
    volumes: [{ name: 'config', configMap: { name: 'web' } }],
  };
  const template = { metadata: { labels: { app: 'shop' } }, spec };
  return workloadOf('web', { replicas: 1, more: { template } });
}
