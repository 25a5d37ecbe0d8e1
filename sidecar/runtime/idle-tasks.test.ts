import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeMemoryWhenIdle } from './idle-tasks.ts';

test('memory is freed once after each burst of acks, when the sidecar is idle', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let collections = 0;
  const onAck = freeMemoryWhenIdle(() => collections++, 100);
  for (let ack = 0; ack < 5; ack++) {
    onAck();
    t.mock.timers.tick(99);
  }
  assert.equal(collections, 0);
  t.mock.timers.tick(1);
  assert.equal(collections, 1);
  t.mock.timers.tick(1_000);
  assert.equal(collections, 1);
  onAck();
  t.mock.timers.tick(100);
  assert.equal(collections, 2);
});

test('the sidecar keeps running if it cannot trigger garbage collection', () =>
  assert.doesNotThrow(freeMemoryWhenIdle(undefined)));
