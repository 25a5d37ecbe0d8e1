import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createHeapTuner } from './process.ts';

test('V8 favours speed over size only while many streams are open', () => {
  const calls: string[] = [];
  let streams = 0;
  const tuneHeap = createHeapTuner((flag) => calls.push(`${streams} ${flag}`));
  for (streams of [1, 499, 500, 10_000, 499, 0]) tuneHeap(streams);
  assert.deepEqual(calls, ['500 --no-optimize-for-size', '499 --optimize-for-size']);
});
