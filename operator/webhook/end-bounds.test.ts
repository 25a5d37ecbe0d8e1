import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { OUTAGE_AFTER_MS } from '../../lib/policy/stored-fences.ts';
import { BOUND_LABEL } from '../../lib/workloads/replica-sets.ts';
import { endBounds } from './end-bounds.ts';

test('without a leader, a bound is removed although writes hang in another namespace', async () => {
  const labels = { [BOUND_LABEL]: 'candidate.1' };
  const items = ['slow', 'shop'].map((namespace) => ({
    metadata: { namespace, name: 'web-2', labels },
  }));
  const written: string[] = [];
  const patch = async (path: string) => {
    if (path.includes('/slow/')) await new Promise(() => {});
    written.push(path);
  };
  const { time, pass } = passingTime();
  endBounds({
    askFailing: async () => 'away',
    isFixed: async () => false,
    knowsPolicies: () => true,
    policies: () => [],
    scopes: [null],
    kube: { list: async () => ({ metadata: {}, items }), patch } as never,
    log: { info: () => {}, warn: () => {} },
    now: time.now,
    time,
  });
  await pass(OUTAGE_AFTER_MS + 1_000);
  assert.deepEqual(written, ['/apis/apps/v1/namespaces/shop/replicasets/web-2']);
});
