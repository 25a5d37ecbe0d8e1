import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ReloadPolicyStatus } from '../crds/reload-policy-status.ts';
import { listReasons } from '../operator/plan/reasons.ts';
import { ENDINGS, REFUSALS } from '../operator/link/counters.ts';
import { isJoint, isSaidBy, sentencesIn } from './support/sentences.ts';

/** The index, and one page for each topic. */
const PAGES = ['docs/operations/troubleshooting.md', ...globSync('docs/operations/troubleshooting/*.md').toSorted()];
const text = PAGES.map((page) => readFileSync(page, 'utf8')).join('\n');
const wordsAndCode = text.replaceAll(/^```\w*\n[\s\S]*?^```$/gm, '');
/** A test is no user, and what a bench or a failpoint says nobody hears. */
const code = globSync('{operator,sidecar,cli,lib,crds}/**/*.ts', {
  exclude: (name) => /\.test\.ts$|(^|\/)(testing|test|golden)$/.test(name),
});
const sentences = code.flatMap((file) => sentencesIn(readFileSync(file, 'utf8')).map((sentence) => ({ file, sentence })));

const reasons = listReasons();
const said = [...sentences.map(({ sentence }) => sentence), ...reasons.map(({ words }) => words)];

/** In a backticked message there may be backticks: it ends where its cell does, or at <br>. */
const cells = text
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .flatMap((row) => (row.slice(2).split(' | ')[0] ?? '').split(' <br> '))
  .filter((cell) => /^`.* .*`$/.test(cell) && !/`[^ ]+` `/.test(cell))
  .map((cell) => cell.slice(1, -1));
const inWords = wordsAndCode.matchAll(/`([^`\n]+)`/g);
const messages = [...cells, ...[...inWords].map(({ 1: message = '' }) => message)];

test('every message of the troubleshooting pages is said somewhere in the code', () => {
  assert.ok(cells.length > 150);
  assert.deepEqual(
    cells.filter((message) => !said.some((sentence) => isSaidBy(message, sentence))),
    [],
  );
});

/** What an engineer on call reads: the reasons of a plan, of gates, sources, injection and pods. */
const READ =
  /^operator\/(plan|gates|webhook(?!\/slots\/(serve-)?slots))\/|^operator\/observe\/(?!discover|restarting-pods|rights|actions-and-requests)|^operator\/runtime\/(app-log|leader\/epoch)\.ts$|^lib\/(gates|sources|inject|protocol)\/|^lib\/(policy\/(planned-policy|windows)|http\/(ask|trust|expect|json-path)|kube\/secret-keys|text\/sentence)\.ts$|^sidecar\/(?!(\w+\/)?(options|operator-frames|frame-fields|read-volumes)\.ts)/;
/** Pieces of what stands there as a whole, words between programs, and what the log has where all is well. */
const PIECES = [
  ' and more',
  ' in container …',
  ': worker process',
  '…: delete it, and it is made anew',
  '; and … more',
  'the webhook asks the leader',
  'a review may take at most … bytes of memory',
  'a review is POSTed',
  'fleet-reload digest key',
  'no review of a new pod: …',
  'no review of a ReplicaSet or of a deleted pod',
  'there is … and …',
  'the policy had left and is active again',
  'key … must have 1 to 253 characters',
  "key … must consist of letters, digits, '-', '_' and '.'",
  "key … must not be '.' or begin with '..'",
  'nothing is staged',
  'the bake is over',
  'the swap of its files',
  'the swap of its model',
  'too many reviews at once',
  'without a name',
];

test('every reason that the code gives is in the troubleshooting pages', () => {
  const missing = sentences
    .filter(({ file }) => READ.test(file))
    .filter(({ sentence }) => !isJoint(sentence) && !PIECES.includes(sentence) && !messages.some((message) => isSaidBy(message, sentence)))
    .map(({ file, sentence }) => `${file}: ${sentence}`);
  assert.deepEqual(missing, []);
});

test('no piece is left that the code says no more', () => {
  assert.deepEqual(
    PIECES.filter((piece) => !sentences.some(({ sentence }) => sentence === piece)),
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

test('every refusal of a stream has its row, and every end of one is named', () => {
  for (const [reason, { says }] of Object.entries(REFUSALS)) assert.ok(text.includes(`\n| \`${reason}\` | \`${says}\` |`), reason);
  const oneLine = text.replaceAll('\n', ' ');
  for (const { says } of Object.values(ENDINGS)) assert.ok(oneLine.includes(`\`${says}\``), says);
});

test('every Event is in the list, as it is written', () => {
  const events = readFileSync('operator/report/events.ts', 'utf8');
  const written = [...events.matchAll(/\b(?:(normal|warning)\(\s*(?:isHeld \? [^:]*: )?|reason: )'([A-Z]\w+)'/g)].map(
    ({ 2: reason = '' }) => reason,
  );
  assert.ok(written.length > 15);
  const section = readFileSync('docs/operations/troubleshooting/events.md', 'utf8');
  const listed = [...section.matchAll(/`([A-Z]\w+)`/g)].map(({ 1: reason = '' }) => reason);
  assert.deepEqual(
    [...new Set(written)].filter((reason) => !listed.includes(reason)),
    [],
  );
  assert.deepEqual(
    listed.filter((reason) => !events.includes(`'${reason}'`) && !reasons.some(({ code: known }) => known === reason)),
    [],
  );
});
