import assert from 'node:assert/strict';
import { test } from 'node:test';
import { increase } from './sample.ts';
import { samplePage } from './sample-page.ts';

for (const [page, keys, why] of [
  ['put_errors_total{pod="10.0.0.7"} 3', ['put_errors_total'], 'its name, without other labels'],
  ['jobs_total{q="a",result="failed"} 3', ['jobs_total{result="failed"}'], 'an outcome'],
  ['calls_count{code="403"} 3', ['calls_count{code="403"}'], 'a status'],
  ['syncs_total{success="false"} 3', ['syncs_total{success="false"}'], 'a flag'],
  ['# TYPE lost_rejected counter\nlost_rejected 3', ['lost_rejected'], 'its name and type'],
  ['jobs_total{queue="errors"} 3', [], 'the name of a queue'],
  ['# TYPE failed_count gauge\nfailed_count 3', [], 'a gauge'],
  ['timeout_seconds_total 3', [], 'a time'],
  ['samples_dropped_total 3', [], 'dropped data alone'],
  ['filter_rejected_total 3', [], 'what a filter rejects'],
] as const)
  test(`a counter ${keys.length > 0 ? 'says' : 'does not say'} failure by ${why}`, () => {
    assert.deepEqual([...samplePage(page).counters.counts.keys()], keys);
  });

test('a page of ever new counters keeps few of them', () => {
  const page = Array.from({ length: 5000 }, (_, i) => `e${i}_errors_total 1`).join('\n');
  assert.equal(samplePage(page).counters.counts.size, 200);
});

test('a new counter rises from zero, and one that was reset does not rise', () => {
  const after = samplePage('a_errors_total 2\nb_errors_total 7');
  const { counts } = increase(samplePage('a_errors_total 90'), after, 10).counters;
  assert.deepEqual([...counts], [['b_errors_total', 7]]);
});
