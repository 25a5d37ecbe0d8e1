/**
 * `pod` is one simulated pod that starts on r1: see ../testing/fake-pod.ts. `assigned('r2',
 * '2.1')` assigns revision r2 as attempt 2.1, and `pod.fires` lists the app's reloads.
 *
 * `r1 after bad 2.1` is the reload that went back to r1 after that attempt failed. The journal is
 * the sidecar's saved state. Its flag `unsure` means that the app may not be running the last good
 * files.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { finishUntil, outcomes, refuse } from '../testing/ending.ts';
import { aRunningPod, assigned } from '../testing/fake-pod.ts';

/** The app keeps its old config when it is given the revision `bad`. */
const rejectsBad = (content: string) => (content === 'bad' ? 'keeps' : 'takes');
const exitsOnBad = (content: string) => (content === 'bad' ? 'gone' : 'takes');

describe('an app that watches its files', () => {
  const aWatchingPod = (behaviour?: Parameters<typeof aRunningPod>[0]) =>
    aRunningPod(behaviour, true);

  test('is reloaded by the swap alone', () => {
    const pod = aWatchingPod();
    pod.post(assigned('r2', '2.1', pod.handle));
    pod.settle();
    assert.deepEqual([outcomes(pod), pod.fires], [['r2 applied Confirmed'], ['r2 2.1']]);
  });

  test('is rolled back and verified if it rejects the new files', () => {
    const pod = aWatchingPod(rejectsBad);
    pod.post(assigned('bad', '2.1', pod.handle));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['bad refused it kept its workers; back on r1']);
    assert.deepEqual(
      [pod.fires, pod.running(), pod.journal().unsure],
      [['bad 2.1', 'r1 after bad 2.1'], 'r1', false],
    );
  });

  for (const [at, when] of [
    ['swap', 'before'],
    ['swap', 'after'],
    ['fire', 'before'],
    ['fire', 'after'],
    ['verify', 'before'],
  ] as const) {
    test(`sees only one swap if the sidecar is killed ${when} ${at}`, () => {
      const pod = aWatchingPod();
      pod.post(assigned('r2', '2.1', pod.handle));
      finishUntil(pod, at);
      pod.crash(when);
      pod.settle();
      assert.deepEqual([outcomes(pod), pod.fires], [['r2 applied Confirmed'], ['r2 2.1']]);
    });
  }

  for (const at of ['swap', 'fire'] as const)
    test(`is reported as Delivered without verify, even if the sidecar is killed after ${at}`, () => {
      const pod = aWatchingPod();
      pod.post(assigned('r2', '2.1', { handle: { kind: 'fileWatch', verify: null } }));
      finishUntil(pod, at);
      pod.crash('after');
      pod.settle();
      assert.deepEqual([outcomes(pod), pod.fires], [['r2 applied Delivered'], ['r2 2.1']]);
    });

  test('sees only one swap back if the sidecar is killed during the rollback', () => {
    const pod = aWatchingPod(rejectsBad);
    pod.post(assigned('bad', '2.1', pod.handle));
    finishUntil(pod, 'verify');
    pod.finish();
    for (const when of ['after', 'before'] as const) pod.crash(when);
    pod.settle();
    assert.deepEqual(outcomes(pod), ['bad refused it kept its workers; back on r1']);
    assert.deepEqual(pod.fires, ['bad 2.1', 'r1 after bad 2.1']);
  });

  test('is rolled back if the swap fails halfway, because it may have seen the files', () => {
    const pod = aWatchingPod();
    pod.post(assigned('r2', '2.1', pod.handle));
    finishUntil(pod, 'swap');
    pod.finish(refuse('EROFS: read-only file system'));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r2 refused EROFS: read-only file system; back on r1']);
  });

  test('is reported as back, even if its own words were cut', () => {
    const pod = aWatchingPod(exitsOnBad);
    pod.post(assigned('r2', '2.1', pod.handle));
    finishUntil(pod, 'verify');
    pod.finish(refuse('it answered ⟦a long te…', true));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r2 refused it answered ⟦a long te…⟧; back on r1']);
  });

  test('gets the last good revision once for each new attempt, even if it rejects that too', () => {
    const pod = aWatchingPod(exitsOnBad);
    pod.post(assigned('bad', '2.1', pod.handle));
    pod.settle();
    pod.restartApp();
    pod.post(assigned('r1', '2.r1', pod.handle));
    finishUntil(pod, 'verify');
    pod.finish(refuse('it answered "bad"', true));
    assert.deepEqual(pod.fires, ['bad 2.1', 'r1 2.r1']);
    assert.equal(outcomes(pod).at(-1), 'r1 refused it answered "bad"; its files stay in place');
    pod.crash();
    assert.deepEqual([pod.inPlace(), pod.fires.length, pod.journal().unsure], ['r1', 2, true]);
    pod.post(assigned('r1', '2.r2', pod.handle));
    pod.settle();
    assert.equal(outcomes(pod).at(-1), 'r1 applied Confirmed');
    assert.deepEqual(pod.fires.slice(2), ['r1 2.r2']);
  });

  test('gets its files while it is down only if the operator knows that it is down', () => {
    for (const [appRuns, outcome] of [
      [false, 'r2 applied Booted'],
      [true, 'r2 refused nobody listens; going back to r1 failed: nobody listens'],
    ] as const) {
      const pod = aWatchingPod(exitsOnBad);
      pod.post(assigned('bad', '2.1', pod.handle));
      pod.settle();
      pod.acks.length = 0;
      pod.post(assigned('r2', '2.2', { ...pod.handle, appRuns }));
      pod.settle();
      assert.deepEqual(outcomes(pod), [outcome]);
    }
  });
});
