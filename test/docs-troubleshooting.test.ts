/** Checks the messages, phases and Events that the docs list against those in the code. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ReloadPolicyStatus } from '../crds/reload-policy-status.ts';
import { listReasons } from '../lib/model/reasons.ts';
import { isSaidBy, sentencesIn } from './support/sentences.ts';

const text = readFileSync('docs/operations/troubleshooting.md', 'utf8');
/** Product code only: users never see the messages of tests and their helpers. */
const code = globSync('{operator,sidecar,cli,lib,crds}/**/*.ts', {
  exclude: (name) => /\.test\.ts$|(^|\/)(testing|test|golden)$/.test(name),
});
const sentences = code.flatMap((file) => sentencesIn(readFileSync(file, 'utf8')));

const reasons = listReasons();
const messagesInCode = [...sentences, ...reasons.map(({ words }) => words)];

/**
 * The backticked messages in the first column of the page's tables. A message may contain backticks
 * itself, so it ends only with its cell or at <br>. Single words and lists of words are skipped.
 */
const documentedMessages = text
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .flatMap((row) => (row.slice(2).split(' | ')[0] ?? '').split(' <br> '))
  .filter((cell) => /^`.* .*`$/.test(cell) && !/`[^ ]+` `/.test(cell))
  .map((cell) => cell.slice(1, -1));

test('every message on the troubleshooting page exists in the code', () => {
  assert.ok(documentedMessages.length > 20);
  assert.deepEqual(
    documentedMessages.filter(
      (message) => !messagesInCode.some((sentence) => isSaidBy(message, sentence)),
    ),
    [],
  );
});

test('every phase, and so every reason of a condition, has its row', () => {
  const phases = ReloadPolicyStatus.shape.phase.unwrap().options;
  assert.deepEqual(
    phases.filter((phase) => !text.includes(`\n| \`${phase}\` |`)),
    [],
  );
});

test('every Event is in the list, as it is written', () => {
  const events = readFileSync('operator/report/events.ts', 'utf8');
  // Matches the reason in `normal('X'`, `warning('X'` and `reason: 'X'`.
  const written = [
    ...events.matchAll(/\b(?:(normal|warning)\(\s*(?:isHeld \? [^:]*: )?|reason: )'([A-Z]\w+)'/g),
  ].map(({ 2: reason = '' }) => reason);
  assert.ok(written.length > 15);
  const section = readFileSync('docs/reference/events.md', 'utf8');
  const listed = [...section.matchAll(/`([A-Z]\w+)`/g)].map(({ 1: reason = '' }) => reason);
  assert.deepEqual(
    [...new Set(written)].filter((reason) => !listed.includes(reason)),
    [],
  );
  assert.deepEqual(
    listed.filter(
      (reason) =>
        !events.includes(`'${reason}'`) && !reasons.some(({ code: known }) => known === reason),
    ),
    [],
  );
});
