/** An app that cannot be told to reload. ../testing/fake-pod.ts explains `pod`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Handle } from '../../lib/protocol/protocol.ts';
import { buildHello } from '../link/operator-frames.ts';
import { type Failure, failed } from '../state/work.ts';
import { finishUntil, outcomes } from '../testing/ending.ts';
import { aRunningPod, assigned, type FakePod } from '../testing/fake-pod.ts';

const UNCAUGHT: Failure = { ...failed('app 7 has no handler for SIGHUP'), obstacle: 'Uncaught' };
const CLOSED = failed('nothing listens on port 8080', { absent: true });

function failPrecheck(pod: FakePod, failure: Failure): void {
  finishUntil(pod, 'precheck');
  pod.finish(failure);
  pod.settle();
}

function lastObstacle({ acks }: FakePod) {
  const outcome = acks.at(-1)?.outcome;
  return outcome?.kind === 'refused' ? outcome.obstacle : 'not refused';
}

for (const [failure, obstacle] of [
  [UNCAUGHT, 'Uncaught'],
  [CLOSED, 'Absent'],
] as const) {
  test(`the ack and the next hello name the obstacle ${obstacle}, and no file changes`, () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    failPrecheck(pod, failure);
    pod.crash();
    const { refused, running } = buildHello(pod.journal(), 0, null);
    assert.deepEqual([lastObstacle(pod), refused?.obstacle], [obstacle, obstacle]);
    assert.deepEqual([running?.content, pod.inPlace(), pod.fires], ['r1', 'r1', []]);
  });

  test(`an app that was never Ready gets a fix despite ${obstacle}, and is told later`, () => {
    const pod = aRunningPod();
    for (const attempt of ['2.1', '2.1-1']) {
      pod.post(assigned('r2', attempt, { isYetToBeReady: true }));
      failPrecheck(pod, failure);
      pod.crash();
      assert.deepEqual([lastObstacle(pod), pod.inPlace(), pod.fires], [obstacle, 'r2', []]);
      assert.equal(pod.acks.at(-1)?.running, null, 'the pod does not claim to run the fix');
    }
    assert.equal(pod.done.filter((work) => work === 'swap').length, 1);
    pod.post(assigned('r2', '2.1-2'));
    pod.settle();
    assert.deepEqual([pod.running(), pod.fires], ['r2', ['r2 2.1-2']]);
  });
}

test('files that the app was not told of are taken back, and the app is reloaded', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1', { isYetToBeReady: true }));
  failPrecheck(pod, UNCAUGHT);
  pod.restartApp();
  pod.post(assigned('r1', '2.r1'));
  pod.settle();
  assert.deepEqual([pod.inPlace(), pod.running()], ['r1', 'r1']);
});

for (const [ofPort, obstacle, inPlace, title] of [
  [{ wasPortClosed: true }, 'Absent', 'r2', 'that was closed before the reload is an obstacle'],
  [{}, undefined, 'r1', 'that the reload has closed counts against the revision'],
] as const)
  test(`a port of verify ${title}`, () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1', { isYetToBeReady: true }));
    finishUntil(pod, 'precheck');
    pod.finish({ kind: 'seen', before: null, ...ofPort });
    finishUntil(pod, 'verify');
    pod.finish({ ...CLOSED, appReached: true });
    pod.settle();
    assert.deepEqual([lastObstacle(pod), pod.inPlace()], [obstacle, inPlace]);
  });

const HTTP = { kind: 'http', port: 8080, verify: null } as unknown as Handle;

for (const [appRuns, fires, title] of [
  [true, ['r2 2.1-1'], 'is told later, because it may have started on the old files'],
  [false, [], 'is down if the next attempt finds that, too'],
] as const)
  test(`an app whose port is closed after an exit ${title}`, () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1', { handle: HTTP, appRuns: false }));
    failPrecheck(pod, CLOSED);
    assert.deepEqual([lastObstacle(pod), pod.inPlace()], ['Absent', 'r2']);
    pod.post(assigned('r2', '2.1-1', { handle: HTTP, appRuns }));
    if (appRuns) pod.settle();
    else failPrecheck(pod, CLOSED);
    assert.deepEqual([lastObstacle(pod), pod.fires], ['not refused', fires]);
  });

const EXEC: Handle = { kind: 'exec', verify: null };

test('a fix stays in place if the command fails for an app that was never Ready', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1', { handle: EXEC, isYetToBeReady: true }));
  finishUntil(pod, 'fire');
  pod.finish(failed('the command exited with 1', { appReached: true }));
  pod.settle();
  assert.deepEqual([lastObstacle(pod), pod.inPlace()], ['Absent', 'r2']);
  assert.equal(pod.acks.at(-1)?.running, null);
});

test('files that the check refuses go back at once, also for an app that was never Ready', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1', { handle: EXEC, isYetToBeReady: true }));
  finishUntil(pod, 'fire');
  pod.finish({ ...failed('the check exited with 1'), isByCheck: true });
  pod.settle();
  assert.deepEqual([lastObstacle(pod), pod.inPlace()], [undefined, 'r1']);
  assert.equal(pod.acks.at(-1)?.running, 'r1');
  assert.match(outcomes(pod).at(-1) ?? '', /exited with 1; the files are those of r1 again$/);
});

test('no command runs for an app that the operator has taken for down', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1', { handle: EXEC, appRuns: false }));
  pod.settle();
  assert.deepEqual([lastObstacle(pod), pod.fires], ['Uncaught', []]);
});

for (const next of ['r2', 'r3'])
  test(`if the app refuses ${next}, it goes back to r1, and not to r2 that it never loaded`, () => {
    const pod = aRunningPod((content) => (content === next ? 'keeps' : 'takes'));
    pod.post(assigned('r2', '2.1', { isYetToBeReady: true }));
    failPrecheck(pod, UNCAUGHT);
    pod.post(assigned(next, '2.1-1'));
    pod.settle();
    pod.crash();
    assert.deepEqual([pod.inPlace(), pod.running()], ['r1', 'r1']);
    assert.match(outcomes(pod).at(-1) ?? '', /refused it kept its workers; back on r1$/);
  });

test('an edit that was copied during an outage is taken back if the app then refuses it', () => {
  const pod = aRunningPod((content) => (content === 'r2' ? 'keeps' : 'takes'));
  pod.copyLive('r2');
  pod.crash();
  assert.equal(pod.inPlace(), 'r2');
  pod.post(assigned('r2', '2.1'));
  pod.settle();
  assert.deepEqual([pod.inPlace(), pod.running()], ['r1', 'r1']);
});
