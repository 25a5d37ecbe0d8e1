/**
 * `fleet` is one simulated pod that starts on r1: see ../testing/fleet-of-one.ts. `assigned('r2',
 * '2.1')` assigns revision r2 as attempt 2.1, and `fleet.fires` lists the app's reloads.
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
    const fleet = aWatchingPod();
    fleet.post(assigned('r2', '2.1', fleet.handle));
    fleet.settle();
    assert.deepEqual([outcomes(fleet), fleet.fires], [['r2 applied Confirmed'], ['r2 2.1']]);
  });

  test('is rolled back and verified if it rejects the new files', () => {
    const fleet = aWatchingPod(rejectsBad);
    fleet.post(assigned('bad', '2.1', fleet.handle));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['bad refused it kept its workers; back on r1']);
    assert.deepEqual(
      [fleet.fires, fleet.running(), fleet.journal().unsure],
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
      const fleet = aWatchingPod();
      fleet.post(assigned('r2', '2.1', fleet.handle));
      finishUntil(fleet, at);
      fleet.crash(when);
      fleet.settle();
      assert.deepEqual([outcomes(fleet), fleet.fires], [['r2 applied Confirmed'], ['r2 2.1']]);
    });
  }

  for (const at of ['swap', 'fire'] as const)
    test(`is reported as Delivered without verify, even if the sidecar is killed after ${at}`, () => {
      const fleet = aWatchingPod();
      fleet.post(assigned('r2', '2.1', { handle: { kind: 'fileWatch', verify: null } }));
      finishUntil(fleet, at);
      fleet.crash('after');
      fleet.settle();
      assert.deepEqual([outcomes(fleet), fleet.fires], [['r2 applied Delivered'], ['r2 2.1']]);
    });

  test('sees only one swap back if the sidecar is killed during the rollback', () => {
    const fleet = aWatchingPod(rejectsBad);
    fleet.post(assigned('bad', '2.1', fleet.handle));
    finishUntil(fleet, 'verify');
    fleet.finish();
    for (const when of ['after', 'before'] as const) fleet.crash(when);
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['bad refused it kept its workers; back on r1']);
    assert.deepEqual(fleet.fires, ['bad 2.1', 'r1 after bad 2.1']);
  });

  test('is rolled back if the swap fails halfway, because it may have seen the files', () => {
    const fleet = aWatchingPod();
    fleet.post(assigned('r2', '2.1', fleet.handle));
    finishUntil(fleet, 'swap');
    fleet.finish(refuse('EROFS: read-only file system'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r2 refused EROFS: read-only file system; back on r1']);
  });

  test('is reported as back, even if its own words were cut', () => {
    const fleet = aWatchingPod(exitsOnBad);
    fleet.post(assigned('r2', '2.1', fleet.handle));
    finishUntil(fleet, 'verify');
    fleet.finish(refuse('it answered ⟦a long te…', true));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r2 refused it answered ⟦a long te…⟧; back on r1']);
  });

  test('gets the last good revision once for each new attempt, even if it rejects that too', () => {
    const fleet = aWatchingPod(exitsOnBad);
    fleet.post(assigned('bad', '2.1', fleet.handle));
    fleet.settle();
    fleet.restartApp();
    fleet.post(assigned('r1', '2.r1', fleet.handle));
    finishUntil(fleet, 'verify');
    fleet.finish(refuse('it answered "bad"', true));
    assert.deepEqual(fleet.fires, ['bad 2.1', 'r1 2.r1']);
    assert.equal(outcomes(fleet).at(-1), 'r1 refused it answered "bad"; its files stay in place');
    fleet.crash();
    assert.deepEqual(
      [fleet.inPlace(), fleet.fires.length, fleet.journal().unsure],
      ['r1', 2, true],
    );
    fleet.post(assigned('r1', '2.r2', fleet.handle));
    fleet.settle();
    assert.equal(outcomes(fleet).at(-1), 'r1 applied Confirmed');
    assert.deepEqual(fleet.fires.slice(2), ['r1 2.r2']);
  });

  test('gets its files while it is down only if the operator knows that it is down', () => {
    for (const [appRuns, outcome] of [
      [false, 'r2 applied Booted'],
      [true, 'r2 refused nobody listens; going back to r1 failed: nobody listens'],
    ] as const) {
      const fleet = aWatchingPod(exitsOnBad);
      fleet.post(assigned('bad', '2.1', fleet.handle));
      fleet.settle();
      fleet.acks.length = 0;
      fleet.post(assigned('r2', '2.2', { ...fleet.handle, appRuns }));
      fleet.settle();
      assert.deepEqual(outcomes(fleet), [outcome]);
    }
  });
});
