import assert from 'node:assert/strict';
import dns from 'node:dns';
import { test } from 'node:test';
import { turnedClock } from '../link/testing/turned-clock.ts';
import { createAsk, type HttpRequest } from '../../lib/http/ask.ts';
import { createReads, createShares, REQUESTS } from './measuring.ts';

const never = new Promise<never>(() => {});

test('pods that never answer hold the requests of their own namespace, and of no other', async () => {
  const asked: string[] = [];
  const shareOf = createShares(({ path }) => (asked.push(path), never), turnedClock());
  const ask = (namespace: string) => void shareOf(namespace).ask({ path: namespace } as HttpRequest, new AbortController().signal);
  for (let i = 0; i < 1_000; i++) ask('silent');
  ask('shop');
  await new Promise(setImmediate);
  assert.deepEqual(asked, [...Array(REQUESTS.ofNamespace).fill('silent'), 'shop']);
});

test('the gates of a namespace read one object at a time, of bounded size, and other namespaces do not wait for them', async () => {
  const asked: unknown[] = [];
  const read = (path: string, options?: object) => (asked.push([path, options]), never);
  const kubeOf = createReads({ get: read, list: read, create: read, remove: read });
  for (let i = 0; i < 100; i++) void kubeOf('large').get('large');
  void kubeOf('large').list('large');
  void kubeOf('shop').list('shop');
  await new Promise(setImmediate);
  assert.deepEqual(asked, [
    ['large', { maxWeight: 2 << 20 }],
    ['shop', undefined],
  ]);
});

test('after a slow expression its namespace rests, and other namespaces go on', async () => {
  const clock = turnedClock();
  const shareOf = createShares(() => never, clock);
  const looked: string[] = [];
  const look = (namespace: string, ms = 0) => shareOf(namespace).inTurn(async () => (looked.push(namespace), clock.turn(ms)));
  const slow = Promise.all([look('slow', 100), look('slow')]);
  await look('shop');
  await look('shop');
  assert.deepEqual(looked, ['slow', 'shop', 'shop']);
  clock.turn(900);
  await slow;
  assert.equal(looked.at(-1), 'slow');
});

test('names that are never resolved hold two threads, also after their requests have ended, and other namespaces go on', async (t) => {
  const lookup = t.mock.method(dns, 'lookup', () => {});
  const names = () => lookup.mock.calls.map(({ arguments: [name] }) => name);
  const clock = turnedClock();
  const shareOf = createShares(createAsk(clock), clock);
  const ask = (namespace: string) => {
    const question = { origin: `http://${namespace}.invalid`, path: '/', method: 'GET', tls: {}, timeoutMs: 1_000, maxBytes: 1 } as const;
    return shareOf(namespace).ask(question, new AbortController().signal);
  };
  for (const namespace of ['silent', 'silent', 'shop']) {
    const asked = Promise.all([ask(namespace), ask(namespace)]);
    await new Promise(setImmediate);
    clock.turn(1_000);
    await asked;
  }
  assert.deepEqual(names(), ['silent.invalid', 'silent.invalid', 'shop.invalid', 'shop.invalid']);
});

test('of a namespace only 16 measurements keep their answers at once', async () => {
  const shareOf = createShares(() => never, turnedClock());
  const begun: string[] = [];
  for (const namespace of [...Array<string>(100).fill('large'), 'shop'])
    void shareOf(namespace).fewAtOnce(() => (begun.push(namespace), never));
  await new Promise(setImmediate);
  assert.deepEqual(begun, [...Array(16).fill('large'), 'shop']);
});
