/**
 * An HTTP gate (`answers` in the planner) needs a response from every canary. In a large wave, a
 * sample of 256 pods is enough: see SAMPLE_SIZE in the planner.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aPolicy, apply, askedPods } from '../fake-cluster/index.ts';

// This is not a .txt scenario, because the output for 600 pods would be too long to read.
const policy = aPolicy({
  waves: [
    { upTo: 300, bakeMs: 10_000, approval: false, spread: null },
    { upTo: '100%', bakeMs: 0, approval: false, spread: null },
  ],
  gates: [{ kind: 'answers', name: 'health', failures: 1 }],
});

// Each row: how many canaries the gate has asked, the gate's verdict, and why.
for (const [asked, kind, why] of [
  [255, 'wait', 'too few'],
  [256, 'pass', 'enough'],
  [300, 'pass', 'all of them'],
] as const) {
  test(`of a wave of 300, ${asked} are asked for their health: ${why}`, () => {
    const fake = aCluster(600, policy);
    fake.reconcile();
    fake.source = { kind: 'present', revision: 'r2' };
    fake.reconcile();
    for (const pod of askedPods(fake)) apply(fake, pod);
    const { measure, progress } = fake.reconcile();
    assert.ok(measure);
    const answers = {
      kind: 'answers',
      at: fake.now,
      asked: measure.canary.slice(0, asked),
      wrong: [],
    } as const;
    fake.measured = {
      rollout: 1,
      wave: 0,
      since: progress.bakeStartedAt ?? 0,
      measurements: new Map([['health', [answers]]]),
    };
    assert.equal(fake.reconcile().gates[0]?.kind, kind);
  });
}
