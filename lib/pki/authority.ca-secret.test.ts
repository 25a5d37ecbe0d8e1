/**
 * Tests the steps of a CA rotation: create the next CA, sign with it once it has been published for
 * `OVERLAP_MS`, and drop expired CAs. `publishedSince` is when the leader published the bundle.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CaState, OVERLAP_MS, rotate } from './authority.ts';
import { makeAuthority } from './certificates.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** A CA created at time 0 and valid for three hours. */
const authority = await makeAuthority(0, 3 * HOUR);
const next = { ...(await makeAuthority(2 * HOUR, 3 * HOUR)), since: 2 * HOUR };
const currentOnly: CaState = { authority, next: null, others: [], ours: true };
const withNext: CaState = { ...currentOnly, next };
const withOlder: CaState = { ...currentOnly, others: [(await makeAuthority(0, HOUR)).cert] };

for (const [step, state, publishedSince, now, why] of [
  ['nothing', currentOnly, 0, 2 * HOUR - 1, 'the CA is under two thirds of its lifetime'],
  ['make the next', currentOnly, 0, 2 * HOUR, 'the CA has reached two thirds of its lifetime'],
  ['make the next', currentOnly, 0, 9 * HOUR, 'the CA expired before it was rotated'],
  [
    'nothing',
    withNext,
    2 * HOUR,
    2 * HOUR + OVERLAP_MS - 1,
    'the next CA has been published for less than the overlap',
  ],
  [
    'sign with the next',
    withNext,
    2 * HOUR,
    2 * HOUR + OVERLAP_MS,
    'the next CA has been published for the full overlap',
  ],
  [
    'nothing',
    withNext,
    2 * HOUR + 5 * MINUTE,
    2 * HOUR + OVERLAP_MS,
    'the overlap restarted under a new leader',
  ],
  ['nothing', withNext, 0, 2 * HOUR + 1, 'the last publication predates the next CA'],
  ['sign with the next', withNext, 3 * HOUR, 3 * HOUR, 'the current CA has expired'],
  ['nothing', withOlder, 0, HOUR - 1, 'the previous CA is still valid'],
  ['forget the expired', withOlder, 0, HOUR, 'the previous CA has expired'],
] as const)
  test(`the rotation step is "${step}" if ${why}`, async () =>
    assert.equal(stepBetween(state, await rotate(state, publishedSince, now)), step));

function stepBetween(before: CaState, after: CaState | null): string {
  if (after === null) return 'nothing';
  if (after.authority.cert === before.next?.cert) return 'sign with the next';
  if (before.next === null && after.next !== null) return 'make the next';
  return after.others.length < before.others.length ? 'forget the expired' : 'another step';
}
