import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createBudget } from './budget.ts';

const MIB = 1024 * 1024;

test('many large answers at once are read in turn, and one namespace leaves room for others', () => {
  const budget = createBudget();
  const places = Array.from({ length: 100 }, () => budget('shop'));
  const reading = places.filter(({ fits }) => fits(2 * MIB));
  assert.equal(reading.length, 4);
  assert.ok(
    places.every(({ fits }) => fits(60 * 1024)),
    'small ones are always read',
  );
  assert.ok(budget('blog').fits(2 * MIB));
  reading[0]?.leave();
  assert.ok(places.at(-1)?.fits(2 * MIB));
});

test('a listener gives room back when its message is whole', () => {
  const budget = createBudget();
  const [listener, other] = [budget('shop'), budget('shop')];
  assert.deepEqual([listener.fits(8 * MIB), other.fits(MIB), listener.fits(0), other.fits(MIB)], [true, false, true, true]);
});
