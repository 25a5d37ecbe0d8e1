import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMask } from './mask.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');
const ODD = 'a b&"c/ü';
const KEY_LINE = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj';

for (const [value, line, expected, form] of [
  ['hunter2\n', 'no login: pg://app:hunter2@db', 'no login: pg://app:***@db', 'as it is'],
  ['hunter2', 'bad key HUNTER2', 'bad key ***', 'in capitals'],
  [ODD, `dial ${encodeURIComponent(ODD)} failed`, 'dial *** failed', 'URL-encoded'],
  [
    ODD,
    `dial ${new URLSearchParams({ p: ODD }).toString()} failed`,
    'dial *** failed',
    'in a form',
  ],
  ['a&"b\\c', String.raw`got a\u0026\"b\\c here`, 'got *** here', 'in JSON'],
  ['hunter2', `Basic ${base64('hunter2')} no`, 'Basic *** no', 'in base64'],
  ['hunter2', `Basic ${base64('u:hunter2')} no`, 'Basic *** no', 'after a user in base64'],
  ['hunter2', `at /v1/x${base64('app:hunter2')}`, 'at ***', 'in base64 within a path'],
  ['pg://app:p%40ss1@db/x', 'password p@ss1 fails', 'password *** fails', 'as a part of a URL'],
  ['level: error\npassword: "x/y:z"', 'error: password x/y:z', 'error: password ***', 'from YAML'],
  ['{"token":"abcd1","n":1}', 'token abcd1 is 1', 'token *** is 1', 'from JSON'],
  ['A=1\nTOKEN=abcd1==', 'TOKEN abcd1==', 'TOKEN ***', 'from a file of variables'],
  [`-----BEGIN-----\n${KEY_LINE}\n`, `bad ${KEY_LINE}`, 'bad ***', 'as one line of a key'],
  ['tok_0123456789', 'cannot read `tok_012...`', 'cannot read `***...`', 'if the app has cut it'],
  ['password=s3cretPw#prod', 'bad s3cretPw', 'bad ***', 'before a comment'],
  ['42', 'pin 42 at 1420', 'pin *** at 1420', 'as a short word'],
] as const)
  test(`a value is hidden ${form}`, () => assert.equal(createMask([value])?.(line), expected));

test('values that overlap leave nothing between them', () =>
  assert.equal(createMask(['hunter2', 'ter2024'])?.('hunter2024!'), '***!'));

test('a long line is cut, and the cut shows no part of a value', () => {
  for (let before = 330; before < 410; before += 1) {
    const masked = createMask([KEY_LINE])?.(`${'.'.repeat(before)}${KEY_LINE} ${'.'.repeat(99)}`);
    assert.match(masked ?? '', /^[.* ]+…$/);
  }
});

test('too many values give no mask, in place of one that misses some', () =>
  assert.equal(createMask(Array.from({ length: 6000 }, (_, i) => `token-${i}`)), null));
