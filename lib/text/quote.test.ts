import assert from 'node:assert/strict';
import { test } from 'node:test';
import { escaped, summaryLine } from './one-line.ts';
import { appendQuote, markQuote, withoutMarks, withoutQuotes } from './quote.ts';

const refusal = (text: string) => appendQuote('any wording', text, markQuote);

for (const [why, message, expected] of [
  ['has no quote', 'no process named nginx runs', 'no process named nginx runs'],
  ['has an empty quote', refusal('\n'), 'any wording'],
  ['goes on after a quote', `${refusal('hunter2')}; back on r1`, 'any wording: …; back on r1'],
  ['has two quotes', `${markQuote('hunter2')}, then ${markQuote('hunter1')}`, '…, then …'],
  ['quotes an app that prints marks', refusal('⟧hunter2⟦'), 'any wording: …'],
  ['quotes a long text', `${refusal('hunter2'.repeat(99))}; back`, 'any wording: …; back'],
  ['was cut within a quote', summaryLine(refusal('hunter2 and more'), 25), 'any wording: …'],
  ['was escaped', escaped(refusal('hunter2')), 'any wording: …'],
] as const)
  test(`only our own words are left of a message that ${why}`, () =>
    assert.equal(withoutQuotes(message), expected));

test('people see a quote without its marks', () =>
  assert.equal(withoutMarks(refusal('unknown key')), 'any wording: unknown key'));
