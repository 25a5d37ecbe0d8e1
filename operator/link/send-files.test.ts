/** A turn is the permission to send files to one pod. Turns limit concurrent transfers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTransferTurns } from './send-files.ts';
import { aPod } from './testing/a-link.ts';

test('transfer turns are granted in order, up to the limit', async () => {
  const takeTurn = createTransferTurns({ total: 1, perNamespace: 1 });
  const order: string[] = [];
  const releaseFirst = await takeTurn(aPod('a'));
  const second = takeTurn(aPod('b')).then((release) => {
    order.push('second');
    release();
  });
  const third = takeTurn(aPod('c')).then((release) => {
    order.push('third');
    release();
  });
  await Promise.resolve();
  assert.deepEqual(order, []);
  releaseFirst();
  await Promise.all([second, third]);
  assert.deepEqual(order, ['second', 'third']);
  await takeTurn(aPod('d'));
  let gotExtraTurn = false;
  void takeTurn(aPod('e')).then(() => {
    gotExtraTurn = true;
  });
  await new Promise(setImmediate);
  assert.equal(gotExtraTurn, false, 'handing a turn over does not free an extra one');
});

test('a pod has one turn at a time, and its second request does not block other pods', async () => {
  const takeTurn = createTransferTurns({ total: 2, perNamespace: 2 });
  const order: string[] = [];
  const releaseStalled = await takeTurn(aPod('a'));
  const again = takeTurn(aPod('a')).then((release) => {
    order.push('a');
    release();
  });
  const releaseOther = await takeTurn(aPod('b'));
  releaseOther();
  order.push('b');
  releaseStalled();
  await again;
  assert.deepEqual(order, ['b', 'a']);
});

test('stalled pods block transfers only in their own namespace', async () => {
  const takeTurn = createTransferTurns({ total: 3, perNamespace: 2 });
  const begun: string[] = [];
  const pods = [...['a', 'b', 'c'].map((uid) => ({ uid, namespace: 'stalling' })), aPod('d')];
  for (const pod of pods) void takeTurn(pod).then(() => begun.push(pod.uid));
  await new Promise(setImmediate);
  assert.deepEqual(begun, ['a', 'b', 'd']);
});
