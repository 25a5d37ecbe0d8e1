import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTransferTurns } from './send-files.ts';
import { aPod } from './testing/a-link.ts';

test('turns are given in order, and no more than there are', async () => {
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
  assert.equal(extra, false, 'a turn that was handed on is not free as well');
});

test('who has a turn waits for its own end before it has another, and others do not wait for it', async () => {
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

test('pods that stall hold the turns of their own namespace, and of no other', async () => {
  const turn = createTransferTurns({ total: 3, perNamespace: 2 });
  const begun: string[] = [];
  const pods = [...['a', 'b', 'c'].map((uid) => ({ uid, namespace: 'stalling' })), aPod('d')];
  for (const pod of pods) void turn(pod).then(() => begun.push(pod.uid));
  await new Promise(setImmediate);
  assert.deepEqual(begun, ['a', 'b', 'd']);
});
