/** An edit follows while pods are catching up with r2, which became stable while we were off. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { View } from '../state/index.ts';
import { withdrawAdoption } from './restarts.ts';

for (const [hasReplacedSecret, stable, title] of [
  [false, 'r1', 'the config that still serves becomes the way back'],
  [true, undefined, "a Secret's old value does not become stable again"],
] as const)
  test(title, () => {
    const view = {
      stable: 'r2',
      source: { kind: 'present', revision: 'r3' },
      state: { earlier: [{ revision: 'r1' }] },
      quarantined: [],
      rollout: { candidate: { revision: 'r2' }, startedBy: { kind: 'CatchUp' } },
      pods: [{ ready: true, running: { revision: 'r1' } }],
      workloads: [],
      releases: [],
      situation: { hasReplacedSecret },
    } as unknown as View;
    assert.equal(withdrawAdoption(view)?.stable?.revision, stable);
  });
