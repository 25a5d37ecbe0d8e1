/**
 * Evaluates the gate queries of the docs with promtool. test/on-cluster/e2e/errors.test.ts runs the
 * recommended gate on a cluster, and the examples run their own.
 */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { promtool } from '../../support/promtool.ts';

const queries = globSync(['README.md', 'docs/**/*.md']).flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/^ +(query|errors|requests): (.*\{\{.*\))/gm)].map(
    ([, field, query = '']) => ({
      page,
      field,
      query,
    }),
  ),
);

test('the docs have queries', () => assert.ok(queries.length >= 2));

// Each counter rises by 3 a second on the canary, and by 1 a second on each of two pods on stable.
// The series cover two hours: 720 steps of 10 s.
const CANARY_TO_STABLE_RATIO = 3;
const CANARY_TOTAL = 21_600;

// The field `query` must return the ratio of a canary to a stable pod. The fields `errors` and
// `requests` must return the canary's total. The canary is the pod `new`.
for (const { page, field, query } of queries)
  test(`${page}: ${query} ${field === 'query' ? 'compares one pod with one pod' : "is the canary's total"}`, async () => {
    const input_series = [...new Set(query.match(/\w+_total/g))].flatMap((name) =>
      Object.entries({ new: 30, old1: 10, old2: 10 }).map(([pod, rise]) => ({
        series: `${name}{pod="${pod}"}`,
        values: `0+${rise}x720`,
      })),
    );
    const expr = `round(${query.replace(/\{\{(canary|pods)\}\}/g, 'new').replaceAll('{{control}}', 'old1|old2')}, 0.5)`;
    const exp_samples = [
      { labels: '{}', value: field === 'query' ? CANARY_TO_STABLE_RATIO : CANARY_TOTAL },
    ];
    const tests = [
      { interval: '10s', input_series, promql_expr_test: [{ expr, eval_time: '2h', exp_samples }] },
    ];
    await promtool(['test', 'rules', 'test.yaml'], { 'test.yaml': { tests } });
  });
