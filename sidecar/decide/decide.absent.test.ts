/**
 * `fleet` is one simulated pod that starts on r1: see ../testing/fleet-of-one.ts. `assigned('r2',
 * '2.1')` assigns revision r2 as attempt 2.1, and `fleet.fires` lists the app's reloads.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { WorkResult } from '../state/work.ts';
import { finishUntil, outcomes } from '../testing/ending.ts';
import { aRunningPod, assigned } from '../testing/fleet-of-one.ts';

describe('an app that is not running', () => {
  const appAbsent: WorkResult = {
    kind: 'failed',
    message: 'no process named app runs',
    appReached: false,
    absent: true,
  };

  test('gets the new files for its next start if the operator knows that it is down', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(fleet, 'precheck');
    fleet.finish(appAbsent);
    fleet.settle();
    assert.deepEqual(
      [outcomes(fleet), fleet.inPlace(), fleet.fires],
      [['r2 applied Booted'], 'r2', []],
    );
  });

  test('causes a refusal that changes no file if the operator expects it to be running', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'precheck');
    fleet.finish(appAbsent);
    fleet.settle();
    assert.deepEqual(
      [outcomes(fleet), fleet.inPlace()],
      [['r2 refused no process named app runs'], 'r1'],
    );
  });

  test('keeps the new files if the HTTP reload request finds it down', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(fleet, 'fire');
    fleet.finish(appAbsent);
    fleet.settle();
    assert.deepEqual([outcomes(fleet), fleet.inPlace()], [['r2 applied Booted'], 'r2']);
  });

  test('is reloaded as usual if it turns out to be running', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    fleet.settle();
    assert.deepEqual([outcomes(fleet), fleet.fires], [['r2 applied Confirmed'], ['r2 2.r1']]);
  });
});
