import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listMetrics, METRICS_PAGE, metricsPage } from './reference-pages.ts';

test('docs/reference/metrics.md has what the operator registers: else run `make generate`', () => {
  assert.equal(readFileSync(METRICS_PAGE, 'utf8'), metricsPage());
});

test('no metric has a label that grows with the fleet', () => {
  for (const { name, labelNames } of listMetrics())
    for (const label of labelNames)
      assert.ok(
        !/^(pod|member|uid|node|container|because|message)$/.test(label),
        `${name}: ${label}`,
      );
});
