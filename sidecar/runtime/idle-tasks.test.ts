import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeMemoryWhenIdle } from './idle-tasks.ts';

test('memory is freed once after each burst of acks, when the sidecar is idle', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let times = 0;
  const ended = freeMemoryWhenIdle(() => times++, 100);
  for (let ack = 0; ack < 5; ack++) {
    ended();
    t.mock.timers.tick(99);
  }
  assert.equal(times, 0);
  t.mock.timers.tick(1);
  assert.equal(times, 1);
  t.mock.timers.tick(1_000);
  assert.equal(times, 1);
  ended();
  t.mock.timers.tick(100);
  assert.equal(times, 2);
});

test('the sidecar keeps running if it cannot trigger garbage collection', () =>
  assert.doesNotThrow(freeMemoryWhenIdle(undefined)));
