import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import type { Report } from '../../link/report.ts';
import { createReportBursts, isRoutine } from './report-bursts.ts';

for (const [title, pods, reports, expectedMs] of [
  ['a small policy does not wait', 499, 3, [0, 100, 200]],
  ['a single report waits for one silence', 10_000, 1, [500]],
  ['a burst shares one reconcile', 10_000, 30, [3_500]],
  [
    'a long burst gets a reconcile every 10 s, and one at its end',
    10_000,
    250,
    [10_000, 20_000, 25_500],
  ],
] as const)
  test(title, () => {
    const clock = turnedClock(0);
    const enqueuedAt: number[] = [];
    const add = createReportBursts(() => enqueuedAt.push(clock.now()), clock);
    for (let i = 0; i < reports; i++) {
      add('shop/web', pods);
      clock.turn(100);
    }
    clock.turn(60_000);
    assert.deepEqual(enqueuedAt, expectedMs);
  });

test('a refusal and a starting pod never wait for a burst', () => {
  const files = { content: 'c', revision: 'r1', at: 0 };
  const applied: Report = {
    link: { kind: 'connected' },
    booted: true,
    running: { ...files, proof: 'Delivered' },
    asked: null,
    refused: null,
  };
  assert.ok(isRoutine(applied));
  assert.ok(!isRoutine({ ...applied, refused: { ...files, attempt: '1.1', message: 'no' } }));
  assert.ok(!isRoutine({ ...applied, running: null }));
  assert.ok(!isRoutine({ ...applied, booted: false }));
});
