/** Runs whole reconciles while the ConfigMap `web` keeps changing (I24). */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DELIVERY_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import { createApp } from './testing/an-app.ts';

/** A default rollout bakes for 180 s, and its pods take a few steps to start. */
const TWO_ROLLOUTS_SECONDS = 2 * 210;

for (const [replicas, every, others] of [
  [3, 60, []],
  [3, 10, ['db']],
  [20, 60, ['db']],
] as const)
  test(`${replicas} pods keep up with an edit every ${every} s, and their restarts end`, async () => {
    const app = createApp({ replicas, others });
    await app.edit(1200 / every, every);
    assert.ok(app.seen.lagSeconds <= TWO_ROLLOUTS_SECONDS, `${app.seen.lagSeconds} s behind`);
    assert.deepEqual(
      [app.liveSources(), app.countPinned(), app.status()?.phase],
      [['web'], 0, 'Healthy'],
      app.status()?.message ?? '',
    );
    assert.match(app.protection(), /changed faster than.*add ConfigMap\/web=Restart/);

    const { created } = app.seen;
    app.restartOperator();
    await app.edit(3, 60);
    assert.deepEqual([app.liveSources(), app.seen.created], [['web'], created]);
    assert.equal(app.events.filter((it) => it === 'ReadsLive').length, 1);

    app.annotations[DELIVERY_ANNOTATION] = 'ConfigMap/web=Restart';
    await app.run(10);
    await app.edit(1, 300);
    assert.deepEqual([app.liveSources(), app.countPinned()], [[], replicas]);
  });

for (const [edits, every] of [
  [4, 60],
  [8, 120],
  [40, 5],
] as const)
  test(`${edits} corrections that are ${every} s apart keep their protection`, async () => {
    const app = createApp({});
    await app.edit(edits, every);
    await app.run(TWO_ROLLOUTS_SECONDS);
    assert.deepEqual([app.liveSources(), app.status()?.phase], [[], 'Healthy']);
    assert.doesNotMatch(app.protection(), /faster/);
  });

for (const [options, what] of [
  [{ container: { envFrom: [{ configMapRef: { name: 'web' } }] } }, 'is also a variable'],
  [
    { container: { volumeMounts: [{ name: 'web', mountPath: '/a', subPath: 'a' }] } },
    'has a subPath',
  ],
  [{ bindingClass: 'careful' }, 'is under a binding class'],
] as const)
  test(`a source that ${what} keeps its rollouts, and no pod starves`, async () => {
    const app = createApp(options);
    await app.edit(16, 60);
    assert.deepEqual(app.liveSources(), []);
    assert.ok(app.seen.lagSeconds <= TWO_ROLLOUTS_SECONDS, `${app.seen.lagSeconds} s behind`);
    assert.match(app.protection(), /coming faster than they roll out/);
  });

test('a writer whose file was refused within the hour keeps its waves', async () => {
  const app = createApp({});
  await app.edit(1, 400, 'bad');
  assert.equal(app.status()?.quarantined?.length, 1);
  await app.edit(16, 60);
  assert.deepEqual(app.liveSources(), []);
});

test('a written policy keeps its rollouts, and no pod starves', async () => {
  const app = createApp({ isWritten: true });
  await app.edit(60, 20);
  assert.ok(app.seen.lagSeconds <= TWO_ROLLOUTS_SECONDS, `${app.seen.lagSeconds} s behind`);
  assert.match(app.protection(), /each rollout finishes first/);
});

test('the pods of a source that has become Live lose their pins without the webhook, too', async () => {
  const app = createApp({});
  for (let edits = 0; edits < 120 && !app.liveSources()?.length; edits++) await app.edit(1, 10);
  assert.equal(app.status()?.memory?.progress?.startedBy?.kind, 'Unpin');
  assert.ok(app.countPinned() > 0);
  Object.assign(app.context.webhook, { state: () => 'down', isAnswering: async () => false });
  await app.run(TWO_ROLLOUTS_SECONDS);
  assert.deepEqual([app.countPinned(), app.status()?.phase], [0, 'Healthy']);
});
