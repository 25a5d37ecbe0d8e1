import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reads } from '../../lib/protocol/reads.ts';
import { createReadReporter } from './read-reporter.ts';

test('only an operator that asks for reads gets the frame, and only for news', () => {
  let reads: Reads = { content: 'a', files: [], startOnly: [], readAgoMs: 1 };
  const sent: string[] = [];
  const reporter = createReadReporter({ report: () => reads, setWatchMs: () => {} }, (frame) =>
    sent.push(frame.content),
  );
  const report = (change: Partial<Reads>) => {
    reads = { ...reads, ...change };
    reporter.flush();
  };
  assert.deepEqual(reporter.forHello(), { reads });
  reporter.assigned({});
  report({ content: 'b' });
  assert.deepEqual(sent, []);

  reporter.assigned({ watchReadsMs: 120_000 });
  report({ readAgoMs: 500 });
  report({ content: 'c' });
  reporter.stop();
  report({ content: 'd' });
  assert.deepEqual(sent, ['b', 'c']);
});
