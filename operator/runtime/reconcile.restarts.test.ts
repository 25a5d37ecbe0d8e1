/** Runs whole reconciles, to see which edits replace pods (I29). All pods begin with a pin. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DELIVERY_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import { createApp } from './testing/an-app.ts';

const VARIABLES = { volumeMounts: [], envFrom: [{ configMapRef: { name: 'web' } }] };
const NO_HANDLE = { isWritten: true, hasNoHandle: true };
const NAMED = { sources: [{ configMap: { name: 'web' } }] };
const summarize = ({ status, seen }: ReturnType<typeof createApp>) => [
  seen.created,
  status()?.phase,
  status()?.reasons?.[0]?.reason,
];

for (const [policy, what] of [
  [{}, 'the label'],
  [NO_HANDLE, 'a policy without a handle'],
  [{ ...NO_HANDLE, policyFields: NAMED }, 'a policy with sources and no handle'],
] as const)
  for (const [workload, container, whose] of [
    [{ kind: 'StatefulSet' }, {}, 'a StatefulSet'],
    [{ kind: 'Deployment' }, { image: 'redis:7' }, 'three Redis pods'],
  ] as const) {
    test(`with ${what}, the variables of ${whose} wait for the next pod, or for the annotation`, async () => {
      const app = createApp({ ...policy, ...workload, container: { ...container, ...VARIABLES } });
      await app.edit(1, 300);
      assert.deepEqual(summarize(app), [3, 'Paused', 'RestartNeeded']);

      app.annotations[DELIVERY_ANNOTATION] = 'Restart';
      await app.run(300);
      assert.deepEqual(summarize(app).slice(0, 2), [6, 'Healthy']);
    });

    test(`with ${what}, ${whose} with old pins on mounted files stay, and the status says so`, async () => {
      const app = createApp({ ...policy, ...workload, container });
      await app.edit(1, 300);
      assert.deepEqual(summarize(app), [3, 'Paused', 'RestartNeeded']);
      assert.match(app.protection(), /no edit reaches pods that are still pinned .*web-1, web-2/);
    });
  }

test('a policy with handle.restart has asked for the restarts of a StatefulSet', async () => {
  const app = createApp({ kind: 'StatefulSet', isWritten: true });
  await app.edit(1, 300);
  assert.deepEqual(summarize(app).slice(0, 2), [6, 'Healthy']);
});

test('a policy without a handle replaces pods that hold no state', async () => {
  const app = createApp(NO_HANDLE);
  await app.edit(1, 300);
  assert.deepEqual(summarize(app).slice(0, 2), [6, 'Healthy']);
});

test('a StatefulSet without a handle gets one in its status, and loses it for Restart', async () => {
  const app = createApp({ ...NO_HANDLE, kind: 'StatefulSet' });
  await app.run(10);
  assert.deepEqual(app.status()?.memory?.chosen, {
    ...NAMED,
    handle: { fileWatch: {}, restartOn: { variables: true } },
  });
  app.annotations[DELIVERY_ANNOTATION] = 'Restart';
  await app.run(10);
  assert.equal(app.status()?.memory?.chosen, undefined);
  await app.edit(1, 300);
  assert.deepEqual(summarize(app).slice(0, 2), [6, 'Healthy']);
});

test('a policy without a handle gets no sidecar while its sources have a refused edit', async () => {
  const app = createApp({ ...NO_HANDLE, kind: 'Deployment' });
  await app.run(10);
  await app.edit(1, 400, 'bad');
  app.annotations[DELIVERY_ANNOTATION] = 'Auto';
  await app.run(10);
  assert.deepEqual([app.status()?.phase, app.status()?.memory?.chosen], ['Degraded', undefined]);
});

test('Auto gives a policy without a handle one, and replaces no pod for that', async () => {
  const app = createApp({ ...NO_HANDLE, kind: 'Deployment' });
  await app.run(10);
  app.annotations[DELIVERY_ANNOTATION] = 'Auto';
  await app.run(600);
  assert.match(JSON.stringify(app.status()?.memory?.chosen), /"auto":true/);
  assert.deepEqual(summarize(app).slice(0, 2), [3, 'Healthy']);
});

for (const [options, what] of [
  [{ container: VARIABLES }, 'that waits for the next pod'],
  [NO_HANDLE, 'that needs the sidecar'],
  [NO_HANDLE, 'that is Live'],
] as const)
  test(`a crashing pod of a StatefulSet goes only once its pin lacks an edit ${what}`, async () => {
    const app = createApp({ kind: 'StatefulSet', ...options });
    if (what === 'that is Live') app.annotations[DELIVERY_ANNOTATION] = 'Live';
    await app.run(10);
    app.crashFirstPod();
    await app.run(600);
    assert.equal(app.seen.created, 3);
    await app.edit(1, 600);
    assert.equal(app.seen.created, 4);
  });

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a crashing pod of a ${kind} with data in an emptyDir stays, and the status says so`, async () => {
    const app = createApp({
      kind,
      container: VARIABLES,
      workload: { localData: 'DataInEmptyDir' },
    });
    await app.run(10);
    app.crashFirstPod();
    await app.edit(1, 600);
    assert.equal(app.seen.created, 3);
    assert.notEqual(app.status()?.phase, 'Healthy');
  });

for (const policy of [{}, { isWritten: true }])
  test(`only a key that pods read replaces them: ${JSON.stringify(policy)}`, async () => {
    const app = createApp({ ...policy, keysRead: ['app.conf', 'optional'] });
    for (const text of ['a', 'b', 'c']) {
      await app.setKey('other', text);
      app.restartOperator();
      await app.run(60);
      assert.deepEqual(summarize(app).slice(0, 2), [3, 'Healthy']);
      assert.match(app.status()?.message ?? '', /none reads the changed keys/);
    }
    await app.setKey('optional', 'appears');
    assert.equal(app.seen.created, 6);
    await app.setKey('app.conf', 'second');
    assert.equal(app.seen.created, 9);
  });
