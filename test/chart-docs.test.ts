import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { README, readme, values } from '../hack/generate/charts.ts';

test('every value of the chart is documented', () => {
  assert.deepEqual(
    values()
      .filter(({ says }) => says === null)
      .map(({ path }) => path),
    [],
  );
});

test("the chart's README has the values of values.yaml: else run `make generate`", () => {
  assert.equal(readFileSync(README, 'utf8'), readme());
});
