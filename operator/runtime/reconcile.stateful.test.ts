/** Runs whole reconciles of a StatefulSet that mounts the ConfigMap `web`, under the label. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedName } from '../../lib/sources/revisions.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { r1, r2 } from './testing/a-leader.ts';
import { createSidecarApp } from './testing/a-sidecar-app.ts';

const labels = { [GENERATED_LABEL]: 'web' };
const container = { name: 'app', volumeMounts: [{ name: 'web', mountPath: '/etc/app' }] };
const volumes = [{ name: 'web', configMap: { name: 'web' } }];

test('a pod with a leftover pin keeps no edit from the pods with a sidecar', async () => {
  const refersTo = [`ConfigMap/${pinnedName('web', r1.sources[0]?.digest)}`];
  const app = createSidecarApp('StatefulSet', r2, {
    labels,
    spec: { containers: [container], volumes },
    policyFields: { handle: { fileWatch: {}, restartOn: { variables: true } } },
    podFields: (number) => (number === 1 ? { managed: false, slot: 's', refersTo } : {}),
  });
  await app.run(300);
  const { stableRevision, phase, message = '' } = app.status() ?? {};
  assert.deepEqual([app.seen.reloads, app.seen.created], [2, 3], message);
  assert.deepEqual([stableRevision, phase], [r2.name, 'Paused']);
  assert.match(message, /1 of 3 pods are still pinned .* kubectl delete pod web-1 /);
  assert.doesNotMatch(message, /not protected/);
});

/** The pods also take the key `password` of the Secret `db` as a variable. */
async function createWithPassword(options: object = {}) {
  const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }];
  const app = createSidecarApp('StatefulSet', r1, {
    labels,
    spec: { containers: [{ ...container, env }], volumes },
    policyFields: { handle: { fileWatch: {} } },
    podFields: () => ({ startsOn: ['Secret/db'], keysRead: ['Secret/db/password'] }),
    ...options,
  });
  let secret = { version: 1, writtenAt: 0, data: { password: 'first', other: 'a' } };
  Object.assign(app.context.discovery, { versionOf: () => `${secret.version}` });
  Object.assign(app.context.revisions, {
    digestKeysRead: async (_: string, __: object, isRead: (key: string) => boolean) => ({
      version: `${secret.version}`,
      writtenAt: secret.writtenAt,
      digest: JSON.stringify(Object.entries(secret.data).filter(([key]) => isRead(key))),
    }),
  });
  await app.run(10);
  return {
    ...app,
    write: async (data: object) => {
      const version = secret.version + 1;
      secret = { version, writtenAt: app.now(), data: { ...secret.data, ...data } };
      await app.run(10);
    },
    summarize: () => [app.status()?.phase, app.status()?.verdicts?.[0]?.reason],
  };
}

test('the status names the pods that lack an edit of a variable, until they restart', async () => {
  const app = await createWithPassword();
  await app.write({ password: 'second' });
  assert.deepEqual(app.summarize(), ['Paused', 'OldVariable']);
  assert.match(
    app.status()?.message ?? '',
    /3 of 3 pods started before the last edit of Secret db/,
  );

  app.deletePods();
  await app.run(10);
  assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
});

test('a written policy names the pods that lack a variable of a source that it does not list', async () => {
  const app = await createWithPassword({ labels: {} });
  await app.write({ other: 'b' });
  assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
  await app.write({ password: 'second' });
  // The policy's author has left the Secret out, so Helm and Argo CD do not wait for it.
  assert.deepEqual(app.summarize(), ['Healthy', 'OldVariable']);
  app.deletePods();
  await app.run(10);
  assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
});

for (const state of ['ignored', 'bundle', 'unseen'])
  test(`a written policy does not follow an unlisted Secret that is ${state}`, async () => {
    const app = await createWithPassword({ labels: {} });
    Object.assign(app.context.discovery, { stateOf: async () => state });
    await app.write({ password: 'second' });
    assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
  });

test('no pod lacks an edit of a key that it does not read, or one that was reverted', async () => {
  const app = await createWithPassword();
  await app.write({ other: 'b' });
  assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
  await app.write({ password: 'second' });
  await app.write({ password: 'first' });
  assert.deepEqual(app.summarize(), ['Healthy', 'Started']);
});

test('the policy is not Healthy while a new pod crashes on the edit of a variable', async () => {
  const app = await createWithPassword();
  await app.write({ password: 'wrong' });
  const now = app.now();
  Object.assign(app.pods()[0] ?? assert.fail(), {
    bornAt: now,
    begunAt: now,
    readySince: undefined,
    firstReadyAt: undefined,
    unreadySince: now,
    trouble: { cause: 'ended', message: 'container app ended with exit code 1', words: null },
    containers: [{ name: 'app', ready: false, starts: [now], id: null, endedAt: now }],
  });
  await app.run(20);
  assert.equal(app.status()?.phase, 'Progressing');
  await app.run(60);
  assert.equal(app.status()?.phase, 'Degraded');
});

for (const [ageMs, expected, which] of [
  [5_000, ['Paused', 'OldVariable'], 'an older pod may have read the old value'],
  [0, ['Healthy', 'Started'], 'a pod that was created with it has the new value'],
] as const)
  test(`of containers that start in the second of an edit, ${which}`, async () => {
    const app = await createWithPassword();
    const second = Math.floor(app.now() / 1000) * 1000;
    for (const pod of app.pods())
      Object.assign(pod, {
        bornAt: second - ageMs,
        containers: [{ ...pod.containers[0], starts: [second] }],
      });
    await app.write({ password: 'second' });
    assert.deepEqual(app.summarize(), expected);
  });
