import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { assigned, fleetOfOne, type FleetOfOne } from '../testing/fleet-of-one.ts';

type Happening = (fleet: FleetOfOne) => void;

const contents = ['r1', 'r2', 'r3', 'bad', 'deadly'] as const;
function behaviour(content: string) {
  if (content === 'bad') return 'keeps';
  return content === 'deadly' ? 'gone' : 'takes';
}

const assign = fc
  .record({ content: fc.constantFrom(...contents), attempt: fc.constantFrom('1.1', '1.2', '1.r1') })
  .map(({ content, attempt }): [string, Happening] => [
    `assign ${content} ${attempt}`,
    (fleet) => fleet.post(assigned(content, attempt, fleet.handle)),
  ]);
const named = (name: string, happening: Happening): fc.Arbitrary<[string, Happening]> =>
  fc.constant([name, happening]);

const happening = fc.oneof(
  { arbitrary: assign, weight: 4 },
  { arbitrary: named('finish', (fleet) => fleet.finish()), weight: 10 },
  {
    arbitrary: named('fail', (fleet) =>
      fleet.finish({ kind: 'failed', message: 'no', appReached: fleet.pending() === 'verify' }),
    ),
    weight: 1,
  },
  { arbitrary: named('finish, unwritten', (fleet) => fleet.finishUnwritten()), weight: 1 },
  { arbitrary: named('crash before', (fleet) => fleet.crash('before')), weight: 1 },
  { arbitrary: named('crash after', (fleet) => fleet.crash('after')), weight: 1 },
  { arbitrary: named('link lost', (fleet) => fleet.post({ kind: 'linkLost' })), weight: 1 },
  { arbitrary: named('startup probe', (fleet) => fleet.start()), weight: 2 },
  { arbitrary: named('app restarts', (fleet) => fleet.restartApp()), weight: 1 },
  { arbitrary: named('bootstrap', (fleet) => fleet.bootstrap('r1')), weight: 1 },
);

for (const [app, watches] of [
  ['is told by its handle', false],
  ['watches its files', true],
] as const)
  test(`for any order of events and an app that ${app}: an attempt reloads at most once, acks are truthful, and the pod ends on the assigned or last good revision`, () => {
    fc.assert(
      fc.property(fc.array(happening, { maxLength: 120, size: 'max' }), (happenings) => {
        const fleet = fleetOfOne(behaviour, watches);
        for (const [, happen] of happenings) {
          const before = fleet.acks.length;
          happen(fleet);
          isTrue(fleet, before);
        }
        const before = fleet.acks.length;
        fleet.settle();
        isTrue(fleet, before);
        assert.equal(fleet.pending(), null);
        assert.equal(fleet.journal().try, null);
        const { good } = fleet.journal();
        if (good !== null && !fleet.isStuck())
          assert.equal(fleet.inPlace(), good.content, 'the files are the last good');
      }),
      { numRuns: 3000 },
    );
  });

function isTrue(fleet: FleetOfOne, from: number): void {
  // The rollback after a refusal counts as a separate reload: `r1 after bad 1.1`.
  assert.equal(new Set(fleet.fires).size, fleet.fires.length, `fired twice: ${fleet.fires.join()}`);
  for (const { outcome, content, running, runningThen } of fleet.acks.slice(from)) {
    if (outcome.kind === 'refused') continue;
    assert.equal(running, content);
    // The app must run the acked content. If it is down, it will start on these files.
    if (runningThen !== null)
      assert.equal(runningThen, content, `acked ${outcome.proof}, but the app runs ${runningThen}`);
  }
}
