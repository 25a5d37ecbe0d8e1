import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTransferTurns } from './send-files.ts';
import { aPod } from './testing/a-link.ts';

test('transfer turns are granted in order, up to the limit', async () => {
  const turn = createTransferTurns({ total: 1, perNamespace: 1 });
  const order: string[] = [];
  const first = await turn(aPod('a'));
  const second = turn(aPod('b')).then((done) => {
    order.push('second');
    done();
  });
  const third = turn(aPod('c')).then((done) => {
    order.push('third');
    done();
  });
  await Promise.resolve();
  assert.deepEqual(order, []);
  first();
  await Promise.all([second, third]);
  assert.deepEqual(order, ['second', 'third']);
  await turn(aPod('d'));
  let extra = false;
  void turn(aPod('e')).then(() => {
    extra = true;
  });
  await new Promise(setImmediate);
  assert.equal(extra, false, 'handing a turn over does not free an extra one');
});

test('a pod has one turn at a time, and its second request does not block other pods', async () => {
  const turn = createTransferTurns({ total: 2, perNamespace: 2 });
  const order: string[] = [];
  const stalled = await turn(aPod('a'));
  const again = turn(aPod('a')).then((done) => {
    order.push('a');
    done();
  });
  (await turn(aPod('b')))();
  order.push('b');
  stalled();
  await again;
  assert.deepEqual(order, ['b', 'a']);
});

test('stalled pods block transfers only in their own namespace', async () => {
  const turn = createTransferTurns({ total: 3, perNamespace: 2 });
  const begun: string[] = [];
  const pods = [...['a', 'b', 'c'].map((uid) => ({ uid, namespace: 'stalling' })), aPod('d')];
  for (const pod of pods) void turn(pod).then(() => begun.push(pod.uid));
  await new Promise(setImmediate);
  assert.deepEqual(begun, ['a', 'b', 'd']);
});
