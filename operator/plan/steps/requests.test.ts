/**
 * Tests how the planner answers a ReloadRequest for an undo, which has the kind `goTo`. The field
 * `reload` is the request's name. A request stays in `fake.requests` until its answer is written.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RevisionRequest } from '../../../lib/model/situation.ts';
import { aCluster, type FakeCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from './plan.ts';

const GO_TO_R0: RevisionRequest = {
  reload: 'web-undo',
  kind: 'goTo',
  revision: 'r0',
  rollout: null,
  by: 'alice',
  reason: 'r1 is slow',
  missing: null,
};

/** A user request has started rollout 1 from r1 to r0, but its answer has not been written yet. */
function workloadWithUnwrittenAnswer(): FakeCluster {
  const fake = aCluster(3);
  fake.reconcile();
  fake.requests = [GO_TO_R0];
  const { progress, answer } = fake.reconcile();
  assert.deepEqual(
    [progress.rollout, progress.candidate, answer],
    [1, 'r0', { reload: 'web-undo', refused: null }],
  );
  // The answer could not be written.
  fake.requests = [GO_TO_R0];
  fake.now += 10_000;
  return fake;
}

test('an edit waits until the answer to an accepted request has been written', () => {
  const fake = workloadWithUnwrittenAnswer();
  fake.source = { kind: 'present', revision: 'r3' };
  const { progress, answer } = fake.reconcile();
  assert.deepEqual([progress.rollout, progress.candidate, answer?.reload], [1, 'r0', 'web-undo']);
  fake.requests = [];
  assert.deepEqual([fake.reconcile().progress.rollout, fake.progress?.candidate], [2, 'r3']);
});

test('a rollback does not wait for an unwritten answer, because it starts no new rollout', () => {
  const fake = workloadWithUnwrittenAnswer();
  assert.ok(fake.progress);
  fake.progress = {
    ...fake.progress,
    undone: null,
    quarantined: [
      { revision: 'r3', at: 0, reason: 'GateFailed', message: 'it failed', rollout: 1 },
    ],
  };
  fake.source = { kind: 'present', revision: 'r3' };
  assert.deepEqual([fake.reconcile().progress.candidate, fake.progress.rollout], [null, 1]);
});

test('a refused request does not block an edit, even if its answer cannot be written', () => {
  const fake = workloadWithUnwrittenAnswer();
  fake.requests = [{ ...GO_TO_R0, reload: 'web-undo-again', missing: 'r0 is gone' }];
  fake.source = { kind: 'present', revision: 'r3' };
  const { progress, answer } = fake.reconcile();
  assert.deepEqual(
    [progress.rollout, progress.candidate, answer],
    [2, 'r3', { reload: 'web-undo-again', refused: 'r0 is gone' }],
  );
});

for (const [reason, refused] of [
  ['RevisionsTooLarge', null],
  ['PreflightFailed', null],
  ['SourceMissing', 'it is held'],
] as const)
  test(`an undo is ${refused === null ? 'rolled out' : 'refused'} while the sources are held with ${reason}`, () => {
    const fake = aCluster(3);
    fake.reconcile();
    fake.source = { kind: 'blocked', reason, message: 'it is held' };
    fake.requests = [GO_TO_R0];
    assert.deepEqual(fake.reconcile().answer, { reload: 'web-undo', refused });
    fake.requests = [];
    fake.reconcile();
    assert.equal(
      [...fake.scriptedPods.values()].some(({ asked }) => asked?.revision === 'r0'),
      refused === null,
    );
  });

test('an undo is remembered, and an edit that still has the undone change does not end it', () => {
  const fake = workloadWithUnwrittenAnswer();
  fake.requests = [];
  assert.deepEqual(fake.progress?.takenBack, [{ revision: 'r1', base: 'r0' }]);
  fake.source = { kind: 'present', revision: 'r3' };
  // `broughtBack` names the undone change that r3 would bring back.
  assert.equal(plan({ ...fake.situation(), broughtBack: 'key a' }).progress.candidate, 'r0');
  assert.equal(plan(fake.situation()).progress.candidate, 'r3');
});

test('a recorded refusal stands, even if the request could be accepted by now', () => {
  const fake = aCluster(3);
  fake.reconcile();
  fake.requests = [{ ...GO_TO_R0, missing: 'r0 is gone' }];
  const refused = { reload: 'web-undo', refused: 'r0 is gone' };
  assert.deepEqual(fake.reconcile().answer, refused);
  // Another leader still sees the request as open.
  fake.requests = [GO_TO_R0];
  const { progress, answer } = fake.reconcile();
  assert.deepEqual([progress.candidate, answer], [null, refused]);
});

test('a queued retry forgets the undo, so the edit needs no approval', () => {
  const fake = aCluster(3);
  const { progress } = fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  fake.progress = {
    ...progress,
    quarantined: [{ revision: 'r2', rollout: 0, at: fake.now, reason: 'Undone', message: '' }],
    takenBack: [{ revision: 'r2', base: 'r1' }],
  };
  fake.requests = [{ ...GO_TO_R0, kind: 'retry', rollout: 0, queue: true }];
  const { quarantined, takenBack, candidate } = fake.reconcile().progress;
  assert.deepEqual([quarantined, takenBack, candidate], [[], [], null]);
});

test('an undo to stable cancels the second try of a suspected edit', () => {
  const fake = aCluster(3);
  const { progress } = fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  fake.progress = {
    ...progress,
    quarantined: [{ revision: 'r2', rollout: 0, at: fake.now, reason: 'Suspected', message: '' }],
  };
  fake.requests = [{ ...GO_TO_R0, revision: 'r1' }];
  const planned = fake.reconcile();
  assert.equal(planned.answer?.refused, null);
  assert.deepEqual(
    planned.progress.quarantined.map(({ reason }) => reason),
    ['Undone'],
  );
});
