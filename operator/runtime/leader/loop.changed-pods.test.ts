/**
 * Thousands of sidecars may report at once, and finding a pod's policies is slow. So
 * `createChangedPods` batches the pods, and calls back once for all that have the same labels.
 * `touched` lists the pods for which it has called back.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { until } from '../../../test/support/until.ts';
import { createChangedPods } from './loop.ts';

const WEB = { app: 'web' };
const aPod = (name: string, labels: Pod['labels'] = WEB) =>
  ({ name, namespace: 'shop', labels }) as Pod;

test('changes to a thousand pods with the same labels share one policy lookup, and a later change gets its own', async () => {
  const touched: string[] = [];
  const changed = createChangedPods(({ name }) => touched.push(name));
  for (let i = 0; i < 1_000; i++) changed(aPod(`web-${i}`));
  changed(aPod('api', { app: 'api' }));
  await until('both workloads are touched', () => touched.length >= 2);
  changed(aPod('later'));
  await until('the later pod is touched', () => touched.length >= 3);
  assert.deepEqual(touched, ['web-999', 'api', 'later']);
});

test('a change that arrives during processing is not lost', async () => {
  const touched: string[] = [];
  const changed = createChangedPods(({ name }) => {
    if (touched.push(name) === 1) changed(aPod('meanwhile'));
  });
  changed(aPod('first'));
  await until('both are touched', () => touched.length === 2);
  assert.deepEqual(touched, ['first', 'meanwhile']);
});
