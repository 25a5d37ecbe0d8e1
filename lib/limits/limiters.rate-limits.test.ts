/**
 * Tests the rate limits on sidecars, token buckets, and a map whose entries expire.
 * `countFrame(pod, bytes)` returns null if a WebSocket frame is allowed, or else the limit that it
 * exceeds. `mayDial` limits new connections. The numbers follow from `ALLOWED`: for example, a pod
 * may send a burst of 100 frames and 512 KiB.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LinkPod } from '../../operator/link/token-review.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import {
  ALLOWED,
  createAllowance,
  createBucket,
  createBuckets,
  createExpiring,
} from './limiters.ts';

const pod = (n: number, namespace = 'shop'): LinkPod => ({
  uid: `${namespace}-${n}`,
  namespace,
  name: `web-${n}`,
});

test('a pod that floods frames exceeds only its own limit', () => {
  const { countFrame } = createAllowance(turnedClock());
  const answers = Array.from({ length: 1_000_000 }, () => countFrame(pod(1), 100));
  assert.equal(answers.filter((answer) => answer === null).length, 100);
  assert.equal(answers.at(-1), 'too_many_frames');
  assert.equal(countFrame(pod(2), 100), null);
  assert.equal(countFrame(pod(3, 'bank'), 100), null);
});

test('a few large frames exceed the byte limit', () => {
  const clock = turnedClock();
  const { countFrame } = createAllowance(clock);
  const large = Array.from({ length: 9 }, () => countFrame(pod(1), 64 * 1024));
  assert.deepEqual(large.slice(-2), [null, 'too_many_bytes']);
  clock.turn(2_000);
  assert.equal(countFrame(pod(1), 64 * 1024), null);
});

test('a flood from all pods of a namespace does not affect other namespaces', () => {
  const { countFrame, mayDial } = createAllowance(turnedClock());
  let accepted = 0;
  for (let n = 0; n < 2_000; n++)
    for (let i = 0; i < 100; i++) if (countFrame(pod(n), 100) === null) accepted += 1;
  assert.equal(accepted, ALLOWED.namespace.frames.burst);
  let dialled = 0;
  for (let n = 0; n < 2_000; n++) if (mayDial(pod(n))) dialled += 1;
  assert.equal(dialled, ALLOWED.namespace.dials.burst);
  assert.equal(countFrame(pod(1, 'bank'), 100), null);
  assert.equal(mayDial(pod(1, 'bank')), true);
});

test('20,000 sidecars may say hello, ask for files and answer at once', () => {
  const { countFrame } = createAllowance(turnedClock());
  for (let n = 0; n < 20_000; n++)
    for (const bytes of [1_000, 600, 1_200]) assert.equal(countFrame(pod(n), bytes), null);
});

test('a bucket gives its burst at once, then its rate, and never more than the burst', () => {
  const clock = turnedClock();
  const take = createBucket({ perSecond: 2, burst: 3 }, clock);
  const taken = () => Array.from({ length: 10 }, () => take()).filter(Boolean).length;
  assert.equal(taken(), 3);
  clock.turn(1_000);
  assert.equal(taken(), 2);
  clock.turn(3_600_000);
  assert.equal(taken(), 3);
});

test('each key has its own bucket, which refills over time', () => {
  const clock = turnedClock();
  const take = createBuckets({ perSecond: 1, burst: 3 }, clock);
  const taken = (key: string) => Array.from({ length: 10 }, () => take(key)).filter(Boolean).length;
  assert.deepEqual([taken('a'), taken('b'), taken('a')], [3, 3, 0]);
  clock.turn(1_000);
  assert.equal(taken('a'), 1);
  clock.turn(3_000);
  assert.equal(taken('a'), 3);
});

test('an extended entry survives and does not delay the expiry of later entries', () => {
  const clock = turnedClock();
  const kept = createExpiring<string>(3, clock.now);
  for (const key of ['a', 'b', 'c']) kept.set(key, key, clock.now() + 1_000);
  kept.extend('a', clock.now() + 5_000);
  kept.extend('nobody', clock.now() + 5_000);
  clock.turn(2_000);
  kept.set('d', 'd', clock.now() + 1_000);
  assert.deepEqual(
    [kept.get('a'), kept.get('b'), kept.get('c'), kept.get('d'), kept.size],
    ['a', undefined, undefined, 'd', 2],
  );
  // The size limit also applies to extended entries.
  for (const key of ['e', 'f', 'g', 'h']) {
    kept.set(key, key, clock.now() + 1_000);
    kept.extend(key, clock.now() + 2_000);
  }
  assert.equal(kept.size, 3);
  assert.equal(kept.get('h'), 'h');
});

test('setting the clock back neither drains nor fills a bucket', () => {
  const clock = turnedClock();
  const take = createBucket({ perSecond: 1, burst: 1 }, clock);
  take();
  clock.turn(-5_000);
  assert.equal(take(), false);
  clock.turn(1_000);
  assert.equal(take(), true);
});

test('expired entries are not returned, and the oldest is evicted over the size limit', () => {
  const clock = turnedClock();
  const kept = createExpiring<number>(2, clock.now);
  kept.set('a', 1, clock.now() + 1_000);
  kept.set('b', 2, clock.now() + 5_000);
  kept.set('c', 3, clock.now() + 5_000);
  assert.deepEqual([kept.get('a'), kept.get('b'), kept.get('c')], [undefined, 2, 3]);
  clock.turn(5_000);
  assert.equal(kept.get('c'), undefined);
  kept.set('d', 4, clock.now() + 5_000);
  assert.equal(kept.size, 1);
});
