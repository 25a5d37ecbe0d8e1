import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import { type Burst, burstOf, type Changes, changesOf, restlessIn } from './edits.ts';

const progress = {
  ...INITIAL_PROGRESS,
  stable: 'r1',
  candidate: 'r2',
  undone: 'r4',
  quarantined: [
    { revision: 'r3', at: 0, reason: 'GateFailed' as const, message: 'bad', rollout: 1 },
  ],
};
const bursts = (...revisions: readonly string[]) =>
  revisions.reduce<Burst | null>(
    (before, revision, i) => burstOf(before, revision, progress, i),
    null,
  );

test('a burst lasts from its first edit, and its last edit is that of the content', () => {
  assert.deepEqual(bursts('r1', 'a'), { revision: 'a', first: 1, last: 1 });
  assert.deepEqual(bursts('r1', 'a', 'a', 'b', 'b'), { revision: 'b', first: 1, last: 3 });
});

test('a burst that goes back to where it was before is one of edits too', () =>
  assert.deepEqual(bursts('a', 'b', 'a'), { revision: 'a', first: 0, last: 2 }));

for (const [revision, why] of [
  ['r1', 'stable'],
  ['r2', 'rolling out'],
  ['r3', 'in quarantine'],
  ['r4', 'undone by a person'],
] as const) {
  test(`a burst ends where the sources are on what is ${why}`, () => {
    assert.equal(bursts('a', revision), null);
    assert.deepEqual(bursts('a', revision, 'b'), { revision: 'b', first: 2, last: 2 });
  });
}

test('a policy that was never planned has everything before it', () =>
  assert.deepEqual(burstOf(null, 'r1', null, 7), { revision: 'r1', first: 7, last: 7 }));

const MINUTE = 60_000;
const say = (name: string, digest: number | null) =>
  ({ kind: 'ConfigMap', name, digest: digest === null ? null : `${digest}`, files: [] }) as const;

/** The source `cache` says something else every so many minutes. */
function edited(times: number, everyMs: number): Changes {
  let changes: Changes = new Map();
  for (let i = 0; i <= times; i++)
    changes = changesOf(changes, [say('cache', i), say('web', 1)], i * everyMs);
  return changes;
}

for (const [times, everyMs, restless, why] of [
  [20, MINUTE, [], 'twenty changes in an hour are as many as may be'],
  [
    21,
    MINUTE,
    ['ConfigMap cache'],
    'one more is too many, and the source that is quiet is not named',
  ],
  [200, 4 * MINUTE, [], 'fifteen an hour are fine, however long that goes on'],
] as const)
  test(why, () => assert.deepEqual(restlessIn(edited(times, everyMs)), restless));

test('an hour after it became quiet a source is not named any more, nor is one that the policy has no longer', () => {
  const changes = edited(21, MINUTE);
  assert.deepEqual(restlessIn(changesOf(changes, [say('cache', 21)], 90 * MINUTE)), []);
  assert.deepEqual(restlessIn(changesOf(changes, [say('web', 1)], 22 * MINUTE)), []);
});
