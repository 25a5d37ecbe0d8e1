/** Runs random sequences of assignments, failures and crashes against one simulated pod. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { assigned, type FakePod, fakePod } from '../testing/fake-pod.ts';

type Action = (pod: FakePod) => void;

const contents = ['r1', 'r2', 'r3', 'bad', 'deadly'] as const;
/** The app rejects `bad` and keeps its old config, exits on `deadly`, and loads all others. */
function behaviour(content: string) {
  if (content === 'bad') return 'keeps';
  return content === 'deadly' ? 'gone' : 'takes';
}

const assign = fc
  .record({ content: fc.constantFrom(...contents), attempt: fc.constantFrom('1.1', '1.2', '1.r1') })
  .map(({ content, attempt }): [string, Action] => [
    `assign ${content} ${attempt}`,
    (pod) => pod.post(assigned(content, attempt, pod.handle)),
  ]);
const named = (name: string, action: Action): fc.Arbitrary<[string, Action]> =>
  fc.constant([name, action]);

const action = fc.oneof(
  { arbitrary: assign, weight: 4 },
  { arbitrary: named('finish', (pod) => pod.finish()), weight: 10 },
  {
    arbitrary: named('fail', (pod) =>
      pod.finish({ kind: 'failed', message: 'no', appReached: pod.pending() === 'verify' }),
    ),
    weight: 1,
  },
  { arbitrary: named('finish, unwritten', (pod) => pod.finishUnwritten()), weight: 1 },
  { arbitrary: named('crash before', (pod) => pod.crash('before')), weight: 1 },
  { arbitrary: named('crash after', (pod) => pod.crash('after')), weight: 1 },
  { arbitrary: named('link lost', (pod) => pod.post({ kind: 'linkLost' })), weight: 1 },
  { arbitrary: named('startup probe', (pod) => pod.start()), weight: 2 },
  { arbitrary: named('app restarts', (pod) => pod.restartApp()), weight: 1 },
  { arbitrary: named('bootstrap', (pod) => pod.bootstrap('r1')), weight: 1 },
);

for (const [app, watches] of [
  ['is told by its handle', false],
  ['watches its files', true],
] as const)
  test(`for any order of events and an app that ${app}: an attempt reloads at most once, acks are truthful, and the pod ends on the assigned or last good revision`, () => {
    fc.assert(
      fc.property(fc.array(action, { maxLength: 120, size: 'max' }), (actions) => {
        const pod = fakePod(behaviour, watches);
        for (const [, act] of actions) {
          const ackCount = pod.acks.length;
          act(pod);
          assertInvariants(pod, ackCount);
        }
        const ackCount = pod.acks.length;
        pod.settle();
        assertInvariants(pod, ackCount);
        assert.equal(pod.pending(), null);
        assert.equal(pod.journal().try, null);
        const { good } = pod.journal();
        if (good !== null && !pod.isStuck())
          assert.equal(pod.inPlace(), good.content, 'the files are the last good');
      }),
      { numRuns: 3000 },
    );
  });

function assertInvariants(pod: FakePod, firstNewAck: number): void {
  // The rollback after a refusal counts as a separate reload: `r1 after bad 1.1`.
  assert.equal(new Set(pod.fires).size, pod.fires.length, `fired twice: ${pod.fires.join()}`);
  for (const { outcome, content, running, runningThen } of pod.acks.slice(firstNewAck)) {
    if (outcome.kind === 'refused') continue;
    assert.equal(running, content);
    // The app must run the acked content. If it is down, it will start on these files.
    if (runningThen !== null)
      assert.equal(runningThen, content, `acked ${outcome.proof}, but the app runs ${runningThen}`);
  }
}
