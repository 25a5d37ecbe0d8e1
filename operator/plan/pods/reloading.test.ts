import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';
import { reloadingUntil } from './reloading.ts';

test('a pod that went down late, and then refused, has time to restore its files', () => {
  const pod = {
    link: { kind: 'connected' },
    ready: false,
    running: null,
    probes: { readiness: { failureMs: 31_000, recoveryMs: 11_000 } },
    asked: { at: 100_000 },
    unreadySince: 101_000,
    refused: { at: 120_000 },
  } as unknown as TargetPod;
  const at = (now: number) =>
    reloadingUntil({ now, leaderSince: 0, policy: { timeoutMs: 20_000 } } as Snapshot, pod);
  assert.equal(at(135_000), 140_000);
  assert.equal(at(140_000), null);
});
