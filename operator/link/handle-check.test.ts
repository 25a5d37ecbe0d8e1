import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CheckedPod, readFault, recordAnswer, requestCheck } from './handle-check.ts';
import type { Session } from './pod-stream.ts';

function aCheckedPod() {
  const sent: unknown[] = [];
  const session = { isGreeted: () => true, ask: (frame: unknown) => void sent.push(frame) };
  const pod: CheckedPod = { session: session as unknown as Session };
  const handle = { kind: 'signal', verify: null };
  return {
    pod,
    sent,
    ask: (digest: string, containerId: string | null = null) =>
      requestCheck(pod, { type: 'check', digest, handle, containerId, graceMs: 0 }),
    answer: (digest: string, fault: string | null) =>
      recordAnswer(pod, { type: 'checked', digest, fault }, String),
  };
}

test('an older sidecar is asked once for each container, and its silence is no fault', () => {
  const { pod, sent, ask } = aCheckedPod();
  for (const container of ['c1', 'c1', 'c2']) ask('a', container);
  assert.deepEqual([sent.length, readFault(pod, 'a')], [2, null]);
});

test('the fault of one handle does not count against the next', () => {
  const { pod, ask, answer } = aCheckedPod();
  ask('a');
  answer('a', 'no process');
  assert.deepEqual([readFault(pod, 'a'), readFault(pod, 'b')], ['no process', null]);
  ask('b');
  answer('a', 'no process');
  assert.equal(readFault(pod, 'b'), null);
});

test('a flood of faults starts few reconciles, and the fault can still clear', () => {
  const { pod, ask, answer } = aCheckedPod();
  ask('a');
  const changes = Array.from({ length: 50 }, (_, i) => answer('a', `fault ${i}`));
  assert.equal(changes.filter(Boolean).length, 3);
  answer('a', null);
  assert.equal(readFault(pod, 'a'), null);
});
