/**
 * Tests how the planner answers a ReloadRequest for an undo, which has the kind `goTo`. The field
 * `reload` is the request's name. A request stays in `fleet.requests` until its answer is written.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RevisionRequest } from '../../../lib/model/situation.ts';
import { aFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';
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
function fleetWithUnwrittenAnswer(): Fleet {
  const fleet = aFleet(3);
  fleet.reconcile();
  fleet.requests = [GO_TO_R0];
  const { progress, answer } = fleet.reconcile();
  assert.deepEqual(
    [progress.rollout, progress.candidate, answer],
    [1, 'r0', { reload: 'web-undo', refused: null }],
  );
  // The answer could not be written.
  fleet.requests = [GO_TO_R0];
  fleet.now += 10_000;
  return fleet;
}

test('an edit waits until the answer to an accepted request has been written', () => {
  const fleet = fleetWithUnwrittenAnswer();
  fleet.source = { kind: 'present', revision: 'r3' };
  const { progress, answer } = fleet.reconcile();
  assert.deepEqual([progress.rollout, progress.candidate, answer?.reload], [1, 'r0', 'web-undo']);
  fleet.requests = [];
  assert.deepEqual([fleet.reconcile().progress.rollout, fleet.progress?.candidate], [2, 'r3']);
});

test('a rollback does not wait for an unwritten answer, because it starts no new rollout', () => {
  const fleet = fleetWithUnwrittenAnswer();
  assert.ok(fleet.progress);
  fleet.progress = {
    ...fleet.progress,
    undone: null,
    quarantined: [
      { revision: 'r3', at: 0, reason: 'GateFailed', message: 'it failed', rollout: 1 },
    ],
  };
  fleet.source = { kind: 'present', revision: 'r3' };
  assert.deepEqual([fleet.reconcile().progress.candidate, fleet.progress.rollout], [null, 1]);
});

test('a refused request does not block an edit, even if its answer cannot be written', () => {
  const fleet = fleetWithUnwrittenAnswer();
  fleet.requests = [{ ...GO_TO_R0, reload: 'web-undo-again', missing: 'r0 is gone' }];
  fleet.source = { kind: 'present', revision: 'r3' };
  const { progress, answer } = fleet.reconcile();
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
    const fleet = aFleet(3);
    fleet.reconcile();
    fleet.source = { kind: 'held', reason, message: 'it is held' };
    fleet.requests = [GO_TO_R0];
    assert.deepEqual(fleet.reconcile().answer, { reload: 'web-undo', refused });
    fleet.requests = [];
    fleet.reconcile();
    assert.equal(
      [...fleet.scriptedPods.values()].some(({ asked }) => asked?.revision === 'r0'),
      refused === null,
    );
  });

test('an undo is remembered, and an edit that still has the undone change does not end it', () => {
  const fleet = fleetWithUnwrittenAnswer();
  fleet.requests = [];
  assert.deepEqual(fleet.progress?.takenBack, [{ revision: 'r1', base: 'r0' }]);
  fleet.source = { kind: 'present', revision: 'r3' };
  // `broughtBack` names the undone change that r3 would bring back.
  assert.equal(plan({ ...fleet.situation(), broughtBack: 'key a' }).progress.candidate, 'r0');
  assert.equal(plan(fleet.situation()).progress.candidate, 'r3');
});

test('a recorded refusal stands, even if the request could be accepted by now', () => {
  const fleet = aFleet(3);
  fleet.reconcile();
  fleet.requests = [{ ...GO_TO_R0, missing: 'r0 is gone' }];
  const refused = { reload: 'web-undo', refused: 'r0 is gone' };
  assert.deepEqual(fleet.reconcile().answer, refused);
  // Another leader still sees the request as open.
  fleet.requests = [GO_TO_R0];
  const { progress, answer } = fleet.reconcile();
  assert.deepEqual([progress.candidate, answer], [null, refused]);
});

test('a queued retry forgets the undo, so the edit needs no approval', () => {
  const fleet = aFleet(3);
  const { progress } = fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.progress = {
    ...progress,
    quarantined: [{ revision: 'r2', rollout: 0, at: fleet.now, reason: 'Undone', message: '' }],
    takenBack: [{ revision: 'r2', base: 'r1' }],
  };
  fleet.requests = [{ ...GO_TO_R0, kind: 'retry', rollout: 0, queue: true }];
  const { quarantined, takenBack, candidate } = fleet.reconcile().progress;
  assert.deepEqual([quarantined, takenBack, candidate], [[], [], null]);
});

test('an undo to stable cancels the second try of a suspected edit', () => {
  const fleet = aFleet(3);
  const { progress } = fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.progress = {
    ...progress,
    quarantined: [{ revision: 'r2', rollout: 0, at: fleet.now, reason: 'Suspected', message: '' }],
  };
  fleet.requests = [{ ...GO_TO_R0, revision: 'r1' }];
  const planned = fleet.reconcile();
  assert.equal(planned.answer?.refused, null);
  assert.deepEqual(
    planned.progress.quarantined.map(({ reason }) => reason),
    ['Undone'],
  );
});
