/** No timestamp, address, pod name or unrelated label changes what a line or a counter means. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { shapeOf } from '../errors/samples/log-shapes.ts';
import { sampleLog } from '../errors/samples/sample-log.ts';
import { samplePage } from '../errors/samples/sample-page.ts';
import { findComplaint } from './complaints.ts';

const RUNS = { numRuns: 300, seed: 1 };

const joined = (...parts: fc.Arbitrary<string | number>[]) =>
  fc.tuple(...parts).map((all) => all.join(''));
const oneOf = (...values: string[]) => fc.constantFrom(...values);

const timestamp = joined(
  oneOf('2027-01-02T10:00:', '2027/01/02 10:00:', 'Jan  2 10:00:', '17987967'),
  fc.nat(59).map((second) => String(second).padStart(2, '0')),
  oneOf('', '.0', ',0', '.500', ',404'),
  oneOf('', 'Z', '+00:00', '-05:00', ' +0000', ' UTC+0'),
);
const host = fc.oneof(fc.ipV4(), oneOf('10.0.0.0', '[fd00::0]', 'fd00::0', 'errors.shop.svc'));
const address = joined(host, oneOf('', ':0', ':80', ':500', '/0'));
const app = oneOf('postgres', 'kyverno', 'shop-no', 'spam-filter', 'error-pages', 'retry');
const podName = joined(app, oneOf('-0', '-1', '-10', '-500', '-xbkqz', '-7b44c76dff-ld5xx'));
const context = fc.oneof(timestamp, address, podName, oneOf('kyverno', 'worker_0', 'shard=0'));

function readLine(line: string) {
  const { tallies, lines, shapes } = sampleLog([line], 10);
  return { tallies, lines, failures: shapes.counts.size, complaint: findComplaint(line) };
}

for (const [template, failures, isComplaint] of [
  ['@ ERROR failed to reload config', 1, true],
  ['@ failed to reload config: bad key', 1, true],
  ['@ [error] invalid config on @', 1, true],
  ['@ WARN connection to @ failed', 1, false],
  ['@ read timeout @', 1, false],
  ['@ "GET /a HTTP/1.1" 502 17 @', 1, false],
  ['@ "GET /a HTTP/1.1" 200 17 @', 0, false],
  ['@ connected to @', 0, false],
  ['@ 0 errors in config of @', 0, false],
  ['@ done (3 passed,0 failed)', 0, false],
  ['@ config reloaded without error', 0, false],
] as const)
  test(`no timestamp, address or pod name changes the meaning of: ${template}`, () => {
    const plain = readLine(template.replaceAll('@', 'x'));
    assert.deepEqual([plain.failures, plain.complaint !== null], [failures, isComplaint]);
    const keepsMeaning = (first: string, second: string) =>
      assert.deepEqual(readLine(template.replace('@', first).replace('@', second)), plain);
    fc.assert(fc.property(context, context, keepsMeaning), RUNS);
  });

test("no pod name changes a line's shape", () => {
  const isMasked = (name: string) => shapeOf(`${name} has joined`) === '<_> has joined';
  fc.assert(fc.property(podName, isMasked), RUNS);
});

const labelKey = oneOf('application', 'pod', 'instance', 'job', 'statefulset', 'codec');
const unrelatedLabel = fc.oneof(
  joined(labelKey, oneOf('="'), fc.oneof(app, context), oneOf('"')),
  oneOf('cache_status="hit"', 'country_code="de"'),
);

for (const [name, label, failures] of [
  ['jobs_failed_total', 'queue="a"', 1],
  ['jobs_total', 'result="failed"', 1],
  ['jobs_total', 'result="done"', 0],
  ['http_requests_total', 'status="500"', 1],
  ['http_requests_total', 'code="200"', 0],
  ['spans_refused_total', 'processor="filter/health"', 0],
  ['events_discarded_total', 'intentional="true"', 0],
  ['rows_rejected_total', 'reason="relabeling"', 0],
] as const)
  test(`no unrelated label changes the meaning of ${name}{${label}}`, () => {
    const plain = samplePage(`${name}{${label}} 7`);
    assert.equal(plain.counters.counts.size, failures);
    const keepsMeaning = (before: string, after: string) =>
      assert.deepEqual(samplePage(`${name}{${before},${label},${after}} 7`), plain);
    fc.assert(fc.property(unrelatedLabel, unrelatedLabel, keepsMeaning), RUNS);
  });
