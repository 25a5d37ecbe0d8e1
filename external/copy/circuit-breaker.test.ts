import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWebhookReceiver } from './circuit-breaker.ts';
import { refused } from '../presets/preset.ts';

const AWAY = { ...refused('Unreachable', 'consul:8500 does not answer: ECONNREFUSED'), isAway: true } as const;
const SERVER = 'shop http://consul:8500';

test('where nobody answers, one goes on asking, and the others wait for it', () => {
  const { heard, tell } = createWebhookReceiver();
  for (const key of ['a', 'b', 'c']) {
    assert.equal(heard(SERVER, key), key === 'a' ? null : AWAY);
    if (key === 'a') tell(SERVER, key, AWAY);
  }
  assert.equal(heard(SERVER, 'a'), null);
  assert.equal(heard('blog http://consul:8500', 'd'), null, 'another namespace has another consul');
  assert.deepEqual(tell(SERVER, 'a', { kind: 'copied' }), ['b', 'c']);
  assert.equal(heard(SERVER, 'b'), null);
});

const others: readonly [string, Parameters<ReturnType<typeof createWebhookReceiver>['tell']>[2]][] = [
  ['an answer, also a bad one', refused('NotFound', '')],
  ['trouble with its own certificate', refused('Unreachable', '')],
  ['a ConfigMap that is taken', refused('TargetTaken', '')],
];
for (const [title, result] of others) {
  test(`one that has ${title} keeps nobody else from asking`, () => {
    const { heard, tell } = createWebhookReceiver();
    tell(SERVER, 'a', AWAY);
    tell(SERVER, 'a', result);
    assert.equal(heard(SERVER, 'b'), null);
  });
}

test('when the one that asks is deleted, another one asks', () => {
  const { heard, tell, leave } = createWebhookReceiver();
  tell(SERVER, 'a', AWAY);
  leave('a');
  assert.equal(heard(SERVER, 'b'), null);
});

const FAILING = { ...refused('Unreachable', 'consul:8500 answered 503'), isFailing: true } as const;

test('of those that got 503 or no answer in time, one asks at a time', () => {
  const { heard, tell } = createWebhookReceiver();
  const keys = ['a', 'b', 'c'];
  for (const key of keys) tell(SERVER, key, FAILING);
  for (const asking of [...keys, 'a']) {
    assert.deepEqual(
      keys.filter((key) => heard(SERVER, key) === null),
      [asking],
    );
    tell(SERVER, asking, FAILING);
  }
});

test('a path that always answers 503 keeps no other path from being asked', () => {
  const { heard, tell } = createWebhookReceiver();
  tell(SERVER, 'broken', FAILING);
  assert.equal(heard(SERVER, 'healthy'), null);
  tell(SERVER, 'healthy', FAILING);
  tell(SERVER, 'broken', FAILING);
  assert.equal(heard(SERVER, 'healthy'), null, 'after an outage, its turn comes');
  assert.deepEqual(tell(SERVER, 'healthy', { kind: 'copied' }), ['broken']);
});
