import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CaState, OVERLAP_MS, rotate } from './authority.ts';
import { makeAuthority } from './certificates.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** Made at 0, for three hours. */
const authority = await makeAuthority(0, 3 * HOUR);
const next = { ...(await makeAuthority(2 * HOUR, 3 * HOUR)), since: 2 * HOUR };
const alone: CaState = { authority, next: null, others: [], ours: true };
const both: CaState = { ...alone, next };
const withOlder: CaState = { ...alone, others: [(await makeAuthority(0, HOUR)).cert] };

for (const [step, state, toldSince, now, why] of [
  ['nothing', alone, 0, 2 * HOUR - 1, 'two thirds of its life are not over'],
  ['make the next', alone, 0, 2 * HOUR, 'two thirds of its life are over'],
  ['make the next', alone, 0, 9 * HOUR, 'nobody looked for long, and it has expired'],
  [
    'nothing',
    both,
    2 * HOUR,
    2 * HOUR + OVERLAP_MS - 1,
    'pods have known the next for less than the overlap',
  ],
  [
    'sign with the next',
    both,
    2 * HOUR,
    2 * HOUR + OVERLAP_MS,
    'pods have known the next for the overlap',
  ],
  [
    'nothing',
    both,
    2 * HOUR + 5 * MINUTE,
    2 * HOUR + OVERLAP_MS,
    'the leader that made it may have died before it told anybody',
  ],
  ['nothing', both, 0, 2 * HOUR + 1, 'what was told before it was made, was told without it'],
  ['sign with the next', both, 3 * HOUR, 3 * HOUR, 'the old one has expired, and serves nobody'],
  ['nothing', withOlder, 0, HOUR - 1, 'the one before is good still'],
  ['forget the expired', withOlder, 0, HOUR, 'the one before has expired'],
] as const)
  test(`${step}, where ${why}`, async () =>
    assert.equal(stepBetween(state, await rotate(state, toldSince, now)), step));

function stepBetween(before: CaState, after: CaState | null): string {
  if (after === null) return 'nothing';
  if (after.authority.cert === before.next?.cert) return 'sign with the next';
  if (before.next === null && after.next !== null) return 'make the next';
  return after.others.length < before.others.length ? 'forget the expired' : 'another step';
}
