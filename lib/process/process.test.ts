import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createHeapTuner } from './process.ts';

test('V8 favours speed over size only while there are many sidecars', () => {
  const calls: string[] = [];
  let sidecars = 0;
  const tuneHeap = createHeapTuner(
    () => sidecars,
    (flag) => calls.push(`${sidecars} ${flag}`),
  );
  for (sidecars of [1, 499, 500, 10_000, 499, 0]) tuneHeap();
  assert.deepEqual(calls, [
    '500 --no-optimize-for-size --heap-growing-percent=100',
    '499 --optimize-for-size --heap-growing-percent=20',
  ]);
});
