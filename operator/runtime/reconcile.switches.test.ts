/** Runs whole reconciles after a person has chosen another way for edits to reach pinned pods. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { createApp } from './testing/an-app.ts';

test('a written policy that only observes names the pods that are still pinned', async () => {
  const app = createApp({ isWritten: true, policyFields: { mode: 'Observe' } });
  await app.edit(1, 60);
  assert.equal(app.seen.created, 3, 'no pod is replaced');
  assert.equal(app.status()?.phase, 'Paused');
  assert.match(app.status()?.message ?? '', /no edit reaches .*web-1/);
});

test('a written policy reports the pods that keep the copy of a source that it has dropped', async () => {
  const policyFields = { sources: [{ configMap: { name: 'other' } }] };
  const app = createApp({ isWritten: true, others: ['other'], policyFields });
  const usages = { 'ConfigMap/web': 'C web/0', 'ConfigMap/other': 'C other/0' };
  const template = { name: 'web-1', owner: workloadId('DaemonSet', 'web'), number: 1, usages };
  Object.assign(app.context, { templatesOf: () => [{ ...template, labels: {}, since: 0 }] });
  await app.run(30);
  assert.equal(app.status()?.phase, 'Paused');
  assert.match(app.status()?.message ?? '', /3 pods are still pinned/);
});

test('pin replaces the pinned pods of a workload that is switched to Watch', async () => {
  const handle = { fileWatch: {}, restartOn: { variables: true } };
  const sources = [{ configMap: { name: 'web' } }];
  const app = createApp({ policyFields: { mode: 'Pin', sources, handle } });
  app.annotations['fleetreload.dev/delivery'] = 'Watch';
  await app.run(20);
  assert.equal(app.status()?.memory?.progress?.startedBy?.kind, 'Pin');
  assert.ok(app.seen.created > 3, app.status()?.message);
});

for (const delivery of ['Live', 'web=Live'])
  test(`pods that keep their pin after a switch to ${delivery} are reported`, async () => {
    const app = createApp({ others: ['other'] });
    await app.run(10);
    app.annotations['fleetreload.dev/delivery'] = delivery;
    await app.run(30);
    assert.equal(app.seen.created, 3, 'no pod is replaced');
    assert.equal(app.status()?.phase, 'Paused');
    assert.match(app.status()?.message ?? '', /3 pods are still pinned/);
  });
