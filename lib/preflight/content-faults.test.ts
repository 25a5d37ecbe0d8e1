/**
 * Tests the checks for accidental edits: one that empties a source, changes its size drastically,
 * or brings back a change that was undone.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Preflight } from '../../crds/preflight.ts';
import { compareWithStable, findUndoneChange } from './content-faults.ts';

type Files = Readonly<Record<string, string>>;
const sources = (files: Files, name = 'web-config') => [
  {
    kind: 'ConfigMap' as const,
    name,
    files: Object.entries(files).map(([key, text]) => ({ key, bytes: Buffer.from(text) })),
  },
];
const KIB = 'x'.repeat(1024);

for (const [before, after, limits, expectedFault, why] of [
  [{ a: 'v1' }, { a: 'v2', b: '' }, {}, null, 'an ordinary edit, and a new key that is empty'],
  [{ a: 'v1', b: '1' }, { a: 'v1' }, {}, null, 'a key is removed'],
  [{ a: 'v1' }, {}, {}, null, 'the only key is removed'],
  [
    { a: 'v1', b: '1' },
    {},
    {},
    /^ConfigMap web-config: the edit leaves it empty/,
    'all keys are removed',
  ],
  [
    { a: KIB, b: KIB },
    {},
    { allow: ['Empty'] },
    null,
    'a source may lose all keys where the policy allows it',
  ],
  [
    { a: KIB, b: KIB, c: KIB },
    { a: KIB },
    {},
    /shrink from 3072 to 1024 bytes/,
    'a generated set lost most of its files',
  ],
  [
    { a: 'a: 1\nb: 2' },
    { a: ' \n' },
    {},
    /^ConfigMap web-config, key a: the edit leaves it empty/,
    'a template that rendered nothing',
  ],
  [{ a: 'a: 1\r\nb: 2' }, { a: '\uFEFF' }, {}, /leaves it empty/, 'an emptied file kept its BOM'],
  [{ a: 'rate: 5\n' }, { a: '\uFEFF' }, {}, /leaves it empty/, 'a file of one line is emptied'],
  [{ OPTS: 'level=debug' }, { OPTS: '' }, {}, null, 'options are cleared'],
  [{ BANNER: 'back at 10' }, { BANNER: '' }, {}, null, 'a setting is switched off'],
  [{ BANNER: 'back at 10\r\n' }, { BANNER: '' }, {}, null, 'a value with a line end is cleared'],
  [
    { a: 'a: 1\nb: 2' },
    { a: '' },
    { allow: ['Empty'] },
    null,
    'an emptied key that the policy allows',
  ],
  [{ a: '' }, { a: ' ' }, {}, null, 'it was empty before'],
  [
    { a: KIB.repeat(50) },
    { a: KIB.repeat(100) },
    {},
    /grow from 51200 to 102400 bytes, by more than preflight\.maxGrowth, which is 90%$/,
    'a doubled file',
  ],
  [
    { a: KIB.repeat(50) },
    { a: KIB.repeat(100) },
    { maxGrowth: '100%' },
    null,
    'a doubled file within maxGrowth',
  ],
  [{ a: 'x' }, { a: KIB.repeat(16) }, {}, null, 'a small file may have any size'],
  [
    { a: KIB.repeat(2) },
    { a: KIB.slice(1) },
    {},
    /^ConfigMap web-config: the edit makes it shrink from 2048 to 1023 bytes, by more than preflight\.maxShrink, which is 50%$/,
    'a list that lost more than half of its lines',
  ],
  [{ a: KIB.repeat(2) }, { a: KIB }, {}, null, 'a file that lost exactly half'],
  [
    { a: KIB.repeat(2) },
    { a: 'x' },
    { maxShrink: '100%' },
    null,
    'a shrunken file within maxShrink',
  ],
  [{ a: KIB }, { a: 'x' }, {}, null, 'a small source may shrink'],
  [{ a: KIB.repeat(2), b: 'x' }, { b: 'x' }, {}, null, 'one large key is removed'],
  [
    { a: KIB.repeat(2) },
    { a: KIB.slice(1), b: KIB },
    {},
    null,
    'a part of a file has moved to another key',
  ],
] as const)
  test(`${why}: ${expectedFault === null ? 'the edit passes' : 'the edit is held'}`, () => {
    const fault = compareWithStable(sources(before), sources(after), Preflight.parse(limits));
    if (expectedFault === null) assert.equal(fault, null);
    else assert.match(fault?.message ?? '', expectedFault);
  });

const USERS = 'bob:{PLAIN}pw\n'.repeat(2000);

for (const [before, after, limits, isHeld, why] of [
  [{ users: USERS }, { users: '' }, {}, false, 'the last user is removed'],
  [{ ann: 'pw', bob: 'pw' }, {}, {}, false, 'all keys are removed'],
  [{ users: USERS }, { users: 'ann:{PLAIN}pw' }, {}, false, 'most users are removed'],
  [{ crl: USERS }, { crl: USERS.repeat(9) }, {}, false, 'a list of revoked keys grows'],
  [{ crl: '' }, { crl: USERS }, {}, false, 'an empty key is filled'],
  [{ crl: USERS }, { crl: USERS.repeat(9) }, { maxGrowth: '200%' }, false, 'a limit is looser'],
  [{ crl: USERS }, { crl: USERS.repeat(2) }, { maxGrowth: '50%' }, true, 'maxGrowth is stricter'],
  [{ users: USERS }, { users: 'ann' }, { maxShrink: '20%' }, true, 'maxShrink is stricter'],
] as const)
  test(`the edit of a Secret ${isHeld ? 'is held' : 'passes'} if ${why}`, () => {
    const secret = (files: Files) =>
      sources(files).map((it) => ({ ...it, kind: 'Secret' as const }));
    const fault = compareWithStable(secret(before), secret(after), Preflight.parse(limits));
    assert.equal(fault !== null, isHeld, fault?.message ?? '');
  });

test('a source that was removed from the policy does not count as emptied', () => {
  assert.equal(
    compareWithStable(sources({ a: '1' }, 'old'), sources({ b: '1' }, 'new'), Preflight.parse({})),
    null,
  );
});

// A user has undone the change from `base` to `undone`. If the edit `next` contains all of that
// change again, the result lists its added (+) and removed (-) lines.
for (const [base, undone, next, expected, why] of [
  [
    { a: 'pool: 9\nlog: 1' },
    { a: 'pool: 0\nlog: 1' },
    { a: 'pool: 0\nlog: 2' },
    'key a +"pool: 0" -"pool: 9"',
    'another line is edited',
  ],
  [
    { a: '{"pool":9,"log":1}' },
    { a: '{"pool":0,"log":1}' },
    { a: '{"pool":0,"log":2}' },
    'key a +""pool":0" -""pool":9"',
    'JSON has one line',
  ],
  [{ a: 'x', b: 'y' }, { a: 'x' }, { a: 'z' }, 'key b -"y"', 'the removed key is still missing'],
  [
    { a: 'on\noff' },
    { a: 'on\noff\non' },
    { a: 'on\noff\nnew' },
    null,
    'an equal line was there before',
  ],
  [{ a: 'x\ny' }, { a: 'y\nx' }, { a: 'y\nx', b: '1' }, 'key a', 'only the order had changed'],
  [{ a: 'pool: 9' }, { a: 'pool: 0' }, { a: 'pool: 5' }, null, 'the line is fixed'],
  [{ a: '1', b: '1' }, { a: '2', b: '2' }, { a: '2', b: '1' }, null, 'only a part comes back'],
] as const)
  test(`an undone change ${expected === null ? 'stays away' : 'comes back'}: ${why}`, () =>
    assert.equal(
      findUndoneChange(sources(base), sources(undone), sources(next)),
      expected && `ConfigMap web-config, ${expected}`,
    ));

test("an undone change of a Secret is named by its key, and never by the Secret's bytes", () => {
  const secret = (password: string) =>
    sources({ password }).map((it) => ({ ...it, kind: 'Secret' as const }));
  assert.equal(
    findUndoneChange(secret('old'), secret('new'), secret('new')),
    'Secret web-config, key password',
  );
});

test('an undone change in very many lines is found by the whole text, without counting them', () => {
  const withLines = (first: string) => sources({ a: first + ',b'.repeat(30_000) });
  const [base, undone] = [withLines('1'), withLines('2')];
  assert.equal(findUndoneChange(base, undone, undone), 'ConfigMap web-config, key a');
  assert.equal(findUndoneChange(base, undone, base), null);
});
