/** Tests how workloads of custom kinds are recognized through their `scale` subresource. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalOf } from '../kube/errors.ts';
import { createScales, matchesSelectorText } from './scales.ts';

const labels = { app: 'web', tier: 'front' };

for (const [selector, expected, why] of [
  ['app=web', true, 'the label matches'],
  ['app==web,tier=front', true, 'both labels match'],
  ['app=api', false, 'it is another app'],
  ['app!=api', true, 'it is not that app'],
  ['app in (api, web),tier', true, 'the app is in the set, and the other label exists'],
  ['app notin (api,web)', false, 'the app is in the excluded set'],
  ['!canary', true, 'it lacks the label'],
  ['canary', false, 'it lacks the label'],
  ['', false, 'an empty selector names no pod'],
] as const)
  test(`the selector '${selector}' ${expected ? 'selects' : 'does not select'} the pod: ${why}`, () =>
    assert.equal(matchesSelectorText(selector, labels), expected));

/** An API server with a Rollout that has a scale, and a GameServer that has none. */
function anApi(selector = 'app=web') {
  const asked: string[] = [];
  const answers: Record<string, unknown> = {
    '/apis/argoproj.io/v1alpha1': {
      resources: [
        { name: 'rollouts', kind: 'Rollout' },
        { name: 'rollouts/scale', kind: 'Scale' },
      ],
    },
    '/apis/argoproj.io/v1alpha1/namespaces/shop/rollouts/web/scale': {
      spec: { replicas: 3 },
      status: { selector },
    },
    '/apis/agones.dev/v1': { resources: [{ name: 'gameservers', kind: 'GameServer' }] },
  };
  const get = async <T>(path: string): Promise<T> => {
    asked.push(path);
    if (!(path in answers)) throw refusalOf(`GET ${path}`, 404, null);
    return answers[path] as T;
  };
  return { asked, kube: { get } as Parameters<typeof createScales>[0] };
}

test('a controller whose scale selects the pod counts as its workload, and is cached for 30 s', async () => {
  const { asked, kube } = anApi();
  let time = 0;
  const scales = createScales(kube, () => time);
  const rollout = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'web' };
  const workload = await scales.workloadFor({ namespace: 'shop', labels }, rollout);
  assert.deepEqual([workload?.owner.key, workload?.wanted, workload?.surge], ['Rollout web', 3, 0]);
  assert.equal(
    await scales.workloadFor({ namespace: 'shop', labels: { app: 'api' } }, rollout),
    null,
    'it selects other pods',
  );
  // One request for API discovery, and one for the scale.
  assert.equal(asked.length, 2);
  time = 30_000;
  await scales.workloadFor({ namespace: 'shop', labels }, rollout);
  assert.equal(asked.length, 3);
});

test('a controller without a scale subresource does not count as a workload', async () => {
  const { kube } = anApi();
  const server = { apiVersion: 'agones.dev/v1', kind: 'GameServer', name: 'match-1' };
  assert.equal(await createScales(kube).workloadFor({ namespace: 'shop', labels }, server), null);
});

test('a controller whose API version is not served does not count as a workload, and is looked up again after 30 s', async () => {
  const { asked, kube } = anApi();
  let time = 0;
  const scales = createScales(kube, () => time);
  const rollout = { apiVersion: 'argoproj.io/v0', kind: 'Rollout', name: 'web' };
  for (time of [0, 29_000, 30_000])
    assert.equal(await scales.workloadFor({ namespace: 'shop', labels }, rollout), null);
  assert.equal(asked.length, 2);
});

test('a selector with a hundred thousand values matches no pod', async () => {
  const { kube } = anApi(`app notin (${'a,'.repeat(100_000)}b)`);
  const rollout = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'web' };
  assert.equal(await createScales(kube).workloadFor({ namespace: 'shop', labels }, rollout), null);
});

for (const apiVersion of ['v1%2Fconfigmaps', 'apps/v1?watch=true', '../api', 'apps/v1/deployments'])
  test(`a crafted owner apiVersion causes no API request: ${apiVersion}`, async () => {
    const { asked, kube } = anApi();
    assert.equal(
      await createScales(kube).workloadFor(
        { namespace: 'shop', labels },
        { apiVersion, kind: 'A', name: 'a' },
      ),
      null,
    );
    assert.deepEqual(asked, []);
  });
