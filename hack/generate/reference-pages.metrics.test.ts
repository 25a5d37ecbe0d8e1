import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isOurs, listMetrics, METRICS_PAGE, metricsPage } from './reference-pages.ts';

test('docs/reference/metrics.md has what the operator registers: else run `make generate`', () => {
  assert.equal(readFileSync(METRICS_PAGE, 'utf8'), metricsPage());
});

test('no metric has a label that grows with the number of pods', () => {
  for (const { name, labelNames } of listMetrics())
    for (const label of labelNames)
      assert.ok(
        !/^(pod|member|uid|node|container|because|message)$/.test(label),
        `${name}: ${label}`,
      );
});

test('all but five of our metrics have the prefix fleetreload_', () => {
  const names = listMetrics()
    .filter(isOurs)
    .map(({ name }) => name);
  assert.deepEqual(names.filter((name) => !name.startsWith('fleetreload_')).toSorted(), [
    'current_config_version',
    'reload_duration_seconds',
    'reload_failure_total',
    'reload_success_total',
    'reload_total',
  ]);
});
