/**
 * `status.memory` holds the planner's state. These tests cover a policy whose memory cannot be
 * read, as after a downgrade of the operator.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fullStatus } from '../../crds/fixtures/full-status.ts';
import { MEMORY_VERSION } from '../../crds/memory.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { KubeObject } from '../../lib/kube/client.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { type PolicyEntry, readPolicy } from '../../lib/policy/read-policy.ts';
import { createSlots } from '../webhook/slots/slots.ts';
import type { Context } from './context.ts';
import { createLeaderCache } from './context.ts';
import { reconcile } from './reconcile.ts';

const NEWER: ReloadPolicyStatus = {
  ...fullStatus(),
  phase: 'Progressing',
  reasons: [{ reason: 'AwaitingSources' }],
  memory: { version: MEMORY_VERSION + 1 },
};

/** The context has no means to reach a pod, so a reconcile that tried would throw. */
function aLeader(status: ReloadPolicyStatus, { isOff = false } = {}) {
  const base = aPolicy({ handle: { restart: {} } });
  const policy = { ...base, metadata: { ...base.metadata, generation: 1 }, status };
  const writes: string[][] = [];
  let entry: PolicyEntry | undefined;
  let time = 0;
  const read = () => (entry = readPolicy(policy as KubeObject, entry));
  const patch = async (_: string, body: { status: object }, type: string) => {
    assert.equal(type, 'merge');
    writes.push(Object.keys(body.status));
    policy.status = { ...policy.status, ...body.status };
  };
  const slots = createSlots({ now: () => time });
  const pod = { uid: 'web-0', labels: policy.spec.targets.selector?.matchLabels, owner: null };
  const withdrawn = new Set<string>();
  const context = {
    policies: { get: read },
    kube: { patch },
    isOff: () => isOff,
    ...(isOff && {
      pods: { list: () => [pod] },
      link: { withdraw: (uid: string) => withdrawn.add(uid) },
    }),
    gates: { keep() {} },
    checks: { verdictOn() {} },
    metrics: { setPolicy() {} },
    slots,
    cache: createLeaderCache(() => time),
    lead: { isLeading: () => true },
    log: { error() {}, info() {} },
    now: () => (time += 1000),
  } as unknown as Context;
  return { policy, writes, slots, withdrawn, read, run: () => reconcile('shop/web', context) };
}

test('the memory of a newer version is left alone, and the status says so once', async () => {
  const { policy, writes, run } = aLeader(NEWER);
  await run();
  await run();
  assert.deepEqual(writes, [['phase', 'message', 'reasons', 'conditions']]);
  assert.match(policy.status.message ?? '', /a newer operator wrote it/);
  assert.deepEqual(progressOf(policy.status), { ...progressOf(NEWER), phase: 'Paused' });
});

test('an unreadable memory does not hide that a rollout has failed', async () => {
  const { policy, run } = aLeader({ ...NEWER, phase: 'Degraded' });
  await run();
  assert.equal(policy.status.phase, 'Degraded');
});

test('a new pod starts on stable while the memory is unreadable', async () => {
  const { policy, slots, run } = aLeader(NEWER);
  await run();
  const answer = await slots.take(policy.metadata.uid, { template: 'web-2' });
  assert.equal(answer?.revision, NEWER.stableRevision);
});

test('the fault ends when the memory is removed', () => {
  const { policy, read } = aLeader(NEWER);
  const hasFault = (entry: PolicyEntry) =>
    entry.kind === 'policy' && entry.stateFault !== undefined;
  assert.ok(hasFault(read()));
  policy.status = { ...NEWER, memory: undefined };
  assert.ok(!hasFault(read()));
});

test('while we are off, the status says so once, and keeps its refusals', async () => {
  const before = fullStatus();
  const { policy, writes, run } = aLeader(before, { isOff: true });
  await run();
  await run();
  assert.deepEqual(writes, [['phase', 'message', 'reasons', 'conditions']]);
  assert.match(policy.status.message ?? '', /switched off.*kubectl reload on shop$/);
  assert.deepEqual(progressOf(policy.status)?.quarantined, progressOf(before)?.quarantined);
});

test('while we are off, a sidecar that reconnects gets no assignment', async () => {
  const { withdrawn, run } = aLeader(fullStatus(), { isOff: true });
  await run();
  assert.deepEqual([...withdrawn], ['web-0']);
});
