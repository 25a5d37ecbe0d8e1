import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinRecords, type SourceRecord } from '../../../lib/model/source-table.ts';
import { recordVersions } from './record-versions.ts';

/**
 * Each step is a reconcile, one second after the last. `a` is stable, and `b:held` is not. `?`: the
 * sources cannot be read. `b:free-a`: the version `a` is revoked.
 */
function play(steps: string): string {
  let table: readonly SourceRecord[] = [];
  for (const [now, step] of steps.split(' ').entries()) {
    const [content = '', ...revoked] = step.split('-');
    const [digest, verdict] = content.split(':') as [string, ('free' | 'held' | 'refused')?];
    const present = { digest, editedAt: now, isStable: verdict === undefined, isNext: true };
    const facts = {
      present: digest === '?' ? null : new Map([['Secret/db', present]]),
      edit: verdict === undefined ? null : { verdict, isBypassFree: false, seen: null },
      revoked: revoked.map((it) => ({ name: 'db', digest: it })),
      now,
    };
    table = joinRecords(recordVersions(table, facts));
  }
  return (table[0]?.versions ?? [])
    .map((it) => `${it.digest}@${it.since} ${it.verdict}`)
    .join(', ');
}

for (const [steps, expected, what] of [
  ['a a', 'a@0 stable', 'the same content adds no version'],
  ['a b:free b', 'a@0 stable, b@1 stable', 'an edit that passes becomes stable'],
  ['a b:free b:refused', 'a@0 stable, b@1 refused', 'an edit that fails is refused'],
  ['a b:held a', 'a@0 stable, b@1 held, a@2 stable', 'a reverted edit keeps its last verdict'],
  ['a b:held ?', 'a@0 stable, b@1 held', 'a read error changes nothing'],
  ['a b c d e f', 'c@2 stable, d@3 stable, e@4 stable, f@5 stable', 'four versions are kept'],
  [
    'a b:free-a c:free-a d:free-a e:free-a f:free-a',
    'a@0 revoked, c@2 trial, d@3 trial, e@4 trial, f@5 trial',
    'a revoked version stays beside them',
  ],
  ['a b:free-a b', 'b@1 stable', 'a revoked version goes when no revision has it'],
  ['a ?-a a', 'a@2 stable', 'a revoked value is stable again when the user writes it back'],
  [
    'b:free-a',
    'a@0 revoked, b@0 trial',
    'a restored policy can revoke a version that it never saw',
  ],
] as const)
  test(what, () => assert.equal(play(steps), expected));
