/**
 * A *burst* is a series of edits that one rollout will cover. A source is *restless* if it changes
 * too often to be config.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { type Burst, burstOf } from '../../plan/holds/index.ts';
import { type Changes, changesOf, restlessIn } from './edit-times.ts';

const progress = {
  ...INITIAL_PROGRESS,
  stable: 'r1',
  candidate: 'r2',
  undone: 'r4',
  quarantined: [
    { revision: 'r3', at: 0, reason: 'GateFailed' as const, message: 'bad', rollout: 1 },
  ],
};
/** The sources have each of these revisions in turn, at the times 0, 1, 2 and so on. */
const burstAfter = (...revisions: readonly string[]) =>
  revisions.reduce<Burst | null>(
    (before, revision, i) => burstOf(before, revision, progress, i),
    null,
  );

test('a burst records the times of its first and last content change', () => {
  assert.deepEqual(burstAfter('r1', 'a'), { revision: 'a', first: 1, last: 1 });
  assert.deepEqual(burstAfter('r1', 'a', 'a', 'b', 'b'), { revision: 'b', first: 1, last: 3 });
});

test('an edit back to earlier content of a burst extends the burst', () =>
  assert.deepEqual(burstAfter('a', 'b', 'a'), { revision: 'a', first: 0, last: 2 }));

for (const [revision, why] of [
  ['r1', 'stable'],
  ['r3', 'in quarantine'],
  ['r4', 'undone by a person'],
] as const) {
  test(`a burst ends when the sources match a revision that is ${why}`, () => {
    assert.equal(burstAfter('a', revision), null);
    assert.deepEqual(burstAfter('a', revision, 'b'), { revision: 'b', first: 2, last: 2 });
  });
}

test('an edit back to the candidate is remembered for five seconds, and its first edit is not', () => {
  const back = burstAfter('a', 'r2');
  assert.deepEqual(burstOf(back, 'r2', progress, 5_000), {
    revision: 'r2',
    first: 1,
    last: 1,
    isWithdrawn: true,
  });
  assert.equal(burstOf(back, 'r2', progress, 5_001), null);
  assert.equal(burstOf(back, 'r2', { ...progress, startedAt: 1 }, 2), null);
});

test('any content starts a burst for a policy that was never planned', () =>
  assert.deepEqual(burstOf(null, 'r1', null, 7), { revision: 'r1', first: 7, last: 7 }));

const MINUTE = 60_000;
const aSource = (name: string, digest: number | null) =>
  ({ kind: 'ConfigMap', name, digest: digest === null ? null : `${digest}`, files: [] }) as const;

/** Edits the source `cache` repeatedly, and leaves `web` unchanged. */
function edited(times: number, everyMs: number): Changes {
  let changes: Changes = new Map();
  for (let i = 0; i <= times; i++)
    changes = changesOf(changes, [aSource('cache', i), aSource('web', 1)], i * everyMs);
  return changes;
}

for (const [times, everyMs, restless, why] of [
  [20, MINUTE, [], 'twenty changes in an hour are within the limit'],
  [
    21,
    MINUTE,
    ['ConfigMap cache'],
    'a source with 21 changes in an hour is reported, and an unchanged source is not',
  ],
  [200, 4 * MINUTE, [], 'fifteen changes an hour stay within the limit indefinitely'],
] as const)
  test(why, () => assert.deepEqual(restlessIn(edited(times, everyMs)), restless));

test('a source is no longer reported after a quiet hour, or once it is removed from the policy', () => {
  const changes = edited(21, MINUTE);
  assert.deepEqual(restlessIn(changesOf(changes, [aSource('cache', 21)], 90 * MINUTE)), []);
  assert.deepEqual(restlessIn(changesOf(changes, [aSource('web', 1)], 22 * MINUTE)), []);
});
