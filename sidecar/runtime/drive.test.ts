/**
 * Tests the sidecar's event loop. It saves its state in the journal before it runs any effect, such
 * as staging files, so that a restarted sidecar can continue.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_JOURNAL } from '../state/journal.ts';
import type { Effect } from '../state/work.ts';
import { assigned } from '../testing/fake-pod.ts';
import { createDriver } from './drive.ts';

test('a decision is written to the journal before it is carried out', () => {
  const { driver, calls } = aDriver();
  driver.post(assigned('r1', '1.1'));
  assert.deepEqual(calls, ['write', 'write', 'stage']);
});

test('a failed journal write refuses the assignment, and the next one can proceed', () => {
  const { driver, calls, setDiskFull } = aDriver();
  setDiskFull(true);
  driver.post(assigned('r1', '1.1'));
  assert.deepEqual(calls, [
    'write',
    'ack refused the sidecar could not write its journal: ENOSPC: no space left on device',
  ]);
  setDiskFull(false);
  driver.post(assigned('r1', '1.1'));
  assert.equal(calls.at(-1), 'stage');
});

test('nothing is written where nothing durable changed', () => {
  const { driver, calls } = aDriver();
  driver.post({ kind: 'linkLost' });
  assert.deepEqual(calls, ['write']);
});

test('an effect that resumes after a restart can use the driver', () => {
  const state = { journal: EMPTY_JOURNAL, next: null, ticket: 7 };
  const tickets: number[] = [];
  const driver = createDriver(
    { state, effects: [{ do: 'abandon' }] },
    { now: () => 0, write() {}, run: () => void tickets.push(driver.state().ticket) },
  );
  driver.start();
  assert.deepEqual(tickets, [7]);
});

/** `calls` lists journal writes and effects in order. The first write happens at creation. */
function aDriver() {
  const calls: string[] = [];
  let isDiskFull = false;
  const write = () => {
    if (isDiskFull) throw new Error('ENOSPC: no space left on device');
    calls.push('write');
  };
  const run = (effect: Effect) => {
    if (effect.do === 'ack')
      calls.push(
        `ack ${effect.ack.outcome.kind} ${effect.ack.outcome.kind === 'refused' ? effect.ack.outcome.message : ''}`,
      );
    else calls.push(effect.do === 'work' ? effect.work.kind : effect.do);
  };
  const driver = createDriver(
    { state: { journal: EMPTY_JOURNAL, next: null, ticket: 0 }, effects: [] },
    { now: () => 0, write, run },
  );
  driver.start();
  return { driver, calls, setDiskFull: (isFull: boolean) => (isDiskFull = isFull) };
}
