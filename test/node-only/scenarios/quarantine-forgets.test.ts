import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aFleet, askedPods, refuse } from '../fleet/index.ts';

// This is not a .txt scenario, because it repeats the same steps 21 times.
test('twenty failed revisions are remembered; of one more, the oldest is forgotten', () => {
  const fleet = aFleet(2);
  fleet.reconcile();
  const failed = Array.from({ length: 21 }, (_, n) => `bad-${n + 1}`);
  for (const revision of failed) {
    fleet.source = { kind: 'present', revision };
    for (let passes = 0; passes < 6; passes++) {
      fleet.reconcile();
      for (const pod of askedPods(fleet)) refuse(fleet, pod, 'no');
      fleet.now += 10_000;
    }
  }
  assert.deepEqual(
    fleet.progress?.quarantined.map(({ revision }) => revision),
    failed.slice(1),
  );
});
