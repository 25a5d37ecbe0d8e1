/**
 * Tests the helpers that match a message in the docs with a string in the code (a "sentence"). In
 * both, `…` stands for any text.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSaidBy, sentencesIn } from './sentences.ts';

test('strings of three or more words are extracted, with … for each placeholder', () => {
  const code = [
    "import { a } from 'a b c.ts';",
    '/** `not a sentence` */',
    "const why = it ? 'the policy is paused' : 'no'; // 'not this either'",
    'const that = `${name} refused ${revision}: ${words ?? `nothing but ${silence} for long`}`;',
  ].join('\n');
  assert.deepEqual(sentencesIn(code), ['the policy is paused', '… refused …: …']);
});

for (const [message, sentence, isSame, reason] of [
  [
    '… is stable, and these do not run it yet: …',
    '… is stable, and these do not run it yet: …',
    true,
    'they are equal',
  ],
  [
    '… is in quarantine: … (kubectl reload retry … tries it again)',
    ' (kubectl reload retry … tries it again)',
    true,
    'a part of it',
  ],
  ['its Job failed: …', '… its Job failed: … twice', true, 'the message has the beginning'],
  ['… waits for approval', '… waits for that', false, 'they differ'],
  [
    '… is away',
    '… was asked and has been disconnected since',
    false,
    'a very short text must match exactly',
  ],
  ['… is away', '… is away', true, 'the short texts are equal'],
] as const)
  test(`"${message}" is ${isSame ? '' : 'not '}what "${sentence}" says: ${reason}`, () =>
    assert.equal(isSaidBy(message, sentence), isSame));
