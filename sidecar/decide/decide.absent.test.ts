import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { aRunningPod, assigned } from '../testing/fleet-of-one.ts';
import { finishUntil, outcomes } from '../testing/ending.ts';
import type { WorkResult } from '../state/work.ts';

describe('an app that is not there', () => {
  const nobody: WorkResult = {
    kind: 'failed',
    because: 'no process named app runs',
    appReached: false,
    absent: true,
  };

  test('and that the operator knows not to run, gets its files, and starts on them', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(fleet, 'precheck');
    fleet.finish(nobody);
    fleet.settle();
    assert.deepEqual(
      [outcomes(fleet), fleet.inPlace(), fleet.fires],
      [['r2 applied Booted'], 'r2', []],
    );
  });

  test('and that the operator takes for running, is a refusal that touches no file', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'precheck');
    fleet.finish(nobody);
    fleet.settle();
    assert.deepEqual(
      [outcomes(fleet), fleet.inPlace()],
      [['r2 refused no process named app runs'], 'r1'],
    );
  });

  test('and is told over HTTP, has its files already', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    finishUntil(fleet, 'fire');
    fleet.finish(nobody);
    fleet.settle();
    assert.deepEqual([outcomes(fleet), fleet.inPlace()], [['r2 applied Booted'], 'r2']);
  });

  test('but is after all, is told as ever', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.r1', { appRuns: false }));
    fleet.settle();
    assert.deepEqual([outcomes(fleet), fleet.fires], [['r2 applied Confirmed'], ['r2 2.r1']]);
  });
});
