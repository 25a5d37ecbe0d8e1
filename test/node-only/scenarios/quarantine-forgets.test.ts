import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, askedPods, refuse } from '../fake-cluster/index.ts';

// This is not a .txt scenario, because it repeats the same steps 21 times.
test('twenty failed revisions are remembered; of one more, the oldest is forgotten', () => {
  const fake = aCluster(2);
  fake.reconcile();
  const failed = Array.from({ length: 21 }, (_, n) => `bad-${n + 1}`);
  for (const revision of failed) {
    fake.source = { kind: 'present', revision };
    for (let passes = 0; passes < 6; passes++) {
      fake.reconcile();
      for (const pod of askedPods(fake)) refuse(fake, pod, 'no');
      fake.now += 10_000;
    }
  }
  assert.deepEqual(
    fake.progress?.quarantined.map(({ revision }) => revision),
    failed.slice(1),
  );
});
