/**
 * Checks how many pod templates of real Helm charts the webhook can pin. This is not code coverage.
 * `cover` tries one template, and its `missing` says why that failed, or is null.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isSpecTooLarge, MAX_SPEC_VALUES } from '../lib/workloads/pod-size.ts';
import { cover, type Shape } from './node-only/coverage/coverage.ts';

const shapes = JSON.parse(
  readFileSync('test/node-only/coverage/pods.json', 'utf8'),
) as readonly Shape[];

test('at least 95% of the pods of real charts are managed by a policy with only targets', async () => {
  const covered = await Promise.all(shapes.map(cover));
  const unmanaged = covered.filter(({ missing }) => missing !== null);
  assert.ok(unmanaged.length <= shapes.length * 0.05, JSON.stringify(unmanaged, null, 1));
});

test('no pod of a real chart reaches a tenth of the size limit', () => {
  const large = shapes.filter(({ pod }) => isSpecTooLarge(pod.spec, MAX_SPEC_VALUES / 10));
  assert.deepEqual(
    large.map(({ id }) => id),
    [],
  );
});

test('a pod that a policy cannot pin is reported with the reason', async () => {
  const many = Array.from({ length: 65 }, (_, i) => ({ configMapRef: { name: `config-${i}` } }));
  const pod = { metadata: { labels: {} }, spec: { containers: [{ name: 'app', envFrom: many }] } };
  assert.match((await cover({ id: 'a', kind: 'Deployment', pod })).missing ?? '', /sources/);
  assert.match(
    (await cover({ id: 'b', kind: 'Job', pod })).missing ?? '',
    /reads its config as it starts/,
  );
});
