/**
 * `pod` is one simulated pod that starts on r1: see ../testing/fake-pod.ts. `assigned('r2',
 * '2.1')` assigns revision r2 as attempt 2.1, and `pod.fires` lists the app's reloads.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { failed, type WorkResult } from '../state/work.ts';
import { finishUntil, outcomes } from '../testing/ending.ts';
import { aRunningPod, assigned } from '../testing/fake-pod.ts';

describe('an app that is not running', () => {
  const appAbsent: WorkResult = {
    kind: 'failed',
    message: 'no process named app runs',
    appReached: false,
    absent: true,
  };

  test('gets the new files for its next start if the operator knows that it is down', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(pod, 'precheck');
    pod.finish(appAbsent);
    pod.settle();
    assert.deepEqual([outcomes(pod), pod.inPlace(), pod.fires], [['r2 applied Booted'], 'r2', []]);
  });

  test('causes a refusal that changes no file if the operator expects it to be running', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'precheck');
    pod.finish(appAbsent);
    pod.settle();
    assert.deepEqual(
      [outcomes(pod), pod.inPlace()],
      [['r2 refused no process named app runs'], 'r1'],
    );
  });

  test('keeps the new files if the HTTP reload request finds it down', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(pod, 'precheck');
    pod.finish({ kind: 'seen', before: null });
    finishUntil(pod, 'fire');
    pod.finish(appAbsent);
    pod.settle();
    assert.deepEqual([outcomes(pod), pod.inPlace()], [['r2 applied Booted'], 'r2']);
  });

  test('gets no signal if it has started again, and the operator does not know that yet', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.r1', { appRuns: false }));
    pod.settle();
    assert.deepEqual([outcomes(pod), pod.fires], [['r2 refused app 7 has only just started'], []]);
    assert.equal(pod.journal().refused?.obstacle, 'Uncaught');
  });
});

describe('an app that exits on a reload', () => {
  const absent = failed('no process named app runs', { absent: true });
  const exited: WorkResult = {
    ...failed('app 7 exited after SIGHUP', { appReached: true }),
    hasAppExited: true,
  };
  const refusal = 'r2 refused app 7 exited after SIGHUP; the files are those of r1 again';

  /** The kubelet has not reported the exit, so each assignment says that the app runs. */
  function afterExit() {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'verify');
    pod.finish(exited);
    finishUntil(pod, 'precheck');
    pod.finish(absent);
    return pod;
  }

  function missApp(pod: ReturnType<typeof afterExit>, revision: string, attempt: string) {
    pod.post(assigned(revision, attempt));
    finishUntil(pod, 'precheck');
    pod.finish(absent);
    pod.settle();
  }

  test('is reported as that, also by the retry that does not find it', () => {
    const pod = afterExit();
    missApp(pod, 'r2', '2.2');
    assert.deepEqual([outcomes(pod), pod.inPlace()], [[refusal, refusal], 'r1']);
  });

  test('is rolled back before the kubelet has restarted it', () => {
    const pod = afterExit();
    missApp(pod, 'r2', '2.2');
    missApp(pod, 'r1', '2.r1');
    assert.equal(outcomes(pod).at(-1), 'r1 applied Booted');
  });

  test('does not explain the refusal of another revision', () => {
    const pod = afterExit();
    missApp(pod, 'r3', '3.1');
    assert.equal(outcomes(pod).at(-1), 'r3 refused no process named app runs');
  });

  test('is not called rolled back if only its port is known to be closed', () => {
    const closed = failed('could not connect', { absent: true });
    const pod = aRunningPod();
    const failFire = (result: WorkResult) => {
      finishUntil(pod, 'fire');
      pod.finish(result);
    };
    pod.post(assigned('r2', '2.1'));
    failFire(failed('POST /reload broke off', { appReached: true }));
    failFire(closed);
    for (const assign of [assigned('r2', '2.2'), assigned('r1', '2.r1')]) {
      pod.post(assign);
      failFire(closed);
      pod.settle();
    }
    const first =
      'r2 refused POST /reload broke off; then the app was down; the files are those of r1 again';
    assert.deepEqual(outcomes(pod), [
      first,
      first,
      'r1 refused could not connect; the files are those of r1 again',
    ]);
  });
});
