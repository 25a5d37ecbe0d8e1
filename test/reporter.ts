/**
 * The reporter of `node --test` in hack/make/tiers.sh. `make test` runs `node --test` several
 * times, so each run appends its failures and its counts to the file that TEST_RESULTS names.
 * `node test/reporter.ts` prints them after the last run: a CI often shows only the last 100 lines.
 * `node test/reporter.ts TIER` prints the counts of the runs that had this TEST_TIER.
 */

import { appendFileSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { Readable } from 'node:stream';
import { spec, type TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

type Failure = { readonly kind: 'failure'; readonly title: string; readonly details: string };
type Counts = { readonly kind: 'counts'; readonly counts: Readonly<Record<string, number>> };
type Skip = { readonly kind: 'skip'; readonly title: string; readonly reason: string };
type Result = (Failure | Counts | Skip) & { readonly tier?: string };

/** The name of each count in Node's own summary, and in its event. */
const COUNTS = {
  tests: 'tests',
  suites: 'suites',
  pass: 'passed',
  fail: 'failed',
  cancelled: 'cancelled',
  skipped: 'skipped',
  todo: 'todo',
};
const MAX_TITLES = 8;
const MAX_DETAIL_LINES = 72;
const HEAD_LINES = 24;
/** The ellipsis between head and tail takes one line. */
const TAIL_LINES = MAX_DETAIL_LINES - HEAD_LINES - 1;
const MAX_LINE_LENGTH = 400;

/** Node's `spec` reporter, without the counts of this one run. */
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  yield* Readable.from(recordResults(events)).pipe(new spec());
}

async function* recordResults(events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  for await (const event of events) {
    const { type, data } = event;
    if (type === 'test:fail' && !data.todo && !isCausedBySubtests(data.details.error))
      record({
        kind: 'failure',
        title: `${data.name} (${testFile(data)})`,
        details: describe(data.details.error),
      });
    if (type === 'test:pass' && data.skip !== undefined && data.skip !== false)
      record({
        kind: 'skip',
        title: data.name,
        reason: data.skip === true ? 'no reason is given' : data.skip,
      });
    if (type === 'test:summary' && data.file === undefined) {
      record({ kind: 'counts', counts: data.counts });
      if (data.counts.tests === 0)
        record({
          kind: 'failure',
          title: 'a pattern matches no test',
          details: process.argv.slice(1).join(' '),
        });
    }
    const isCount =
      type === 'test:diagnostic' && data.file === undefined && /^\w+ [\d.]+$/.test(data.message);
    if (!isCount) yield event;
  }
}

/**
 * `file` is where `test()` was called, which may be a helper. `entryFile` is not in Node's types
 * yet.
 */
function testFile({
  file = '',
  entryFile = file,
}: {
  readonly file?: string | undefined;
  readonly entryFile?: string;
}): string {
  return relative('.', entryFile);
}

function isCausedBySubtests(error: Error): boolean {
  return 'failureType' in error && error.failureType === 'subtestsFailed';
}

/** Describes a failure, without the stack frames of Node's own modules. */
function describe(error: Error): string {
  return describeCause(error).replaceAll(/^\s+at .*node:.*$/gm, '');
}

/** The test runner wraps the value that a test threw, and keeps it in `cause`. */
function describeCause({ cause, message }: Error): string {
  if (cause instanceof Error) return cause.stack ?? cause.message;
  return typeof cause === 'object' ? inspect(cause) : message;
}

export function record(result: Result): void {
  const line = JSON.stringify({ ...result, tier: process.env['TEST_TIER'] ?? '' });
  appendFileSync(process.env['TEST_RESULTS'] ?? '/dev/null', `${line}\n`);
}

/** At most 95 lines: the failed tests, the details of the first one, and the counts of all runs. */
function summarize(results: readonly Result[]): readonly string[] {
  const failures = results.filter((result) => result.kind === 'failure');
  const sums = Object.entries(COUNTS).map(([name, field]) => `ℹ ${name} ${sum(results, field)}`);
  const [first] = failures;
  if (first === undefined) return sums;
  const titles = failures.slice(0, MAX_TITLES).map(({ title }) => `✖ ${title}`);
  return [
    `Failures: ${failures.length}`,
    ...titles,
    `The first one: ${first.title}`,
    ...shorten(first.details),
    ...(process.env['TEST_LOG'] ? [`The whole output is in ${process.env['TEST_LOG']}.`] : []),
    ...sums,
  ];
}

/** Such as `120 passed, 1 failed`. */
function summarizeTier(results: readonly Result[]): string {
  const others = ['failed', 'cancelled', 'skipped'].filter((field) => sum(results, field) > 0);
  return ['passed', ...others].map((field) => `${sum(results, field)} ${field}`).join(', ');
}

function sum(results: readonly Result[], field: string): number {
  const counts = results.filter((result) => result.kind === 'counts');
  return counts.reduce((total, run) => total + (run.counts[field] ?? 0), 0);
}

/** Lists what did not run, grouped by the reason. */
function describeSkips(skips: readonly Skip[]): readonly string[] {
  return [...Map.groupBy(skips, ({ reason }) => reason)].flatMap(([reason, group]) => [
    `Left out (${reason}):`,
    ...group.slice(0, MAX_TITLES).map(({ title }) => `  ${title}`),
    ...(group.length > MAX_TITLES ? [`  and ${group.length - MAX_TITLES} more`] : []),
  ]);
}

/** Keeps the start, which has the assertion, and the end, which has the state of the cluster. */
function shorten(details: string): readonly string[] {
  const lines = details
    .split('\n')
    .flatMap((line) => (line.trim() === '' ? [] : [`  ${line.slice(0, MAX_LINE_LENGTH)}`]));
  return lines.length <= MAX_DETAIL_LINES
    ? lines
    : [...lines.slice(0, HEAD_LINES), '  …', ...lines.slice(-TAIL_LINES)];
}

function printClosingLines(recorded: readonly Result[]): void {
  const results = [...recorded];
  const skips = results.filter((result) => result.kind === 'skip');
  if (process.env['NO_SKIPS'])
    for (const { title, reason } of skips)
      results.push({ kind: 'failure', title: `no test may be skipped: ${title}`, details: reason });
  console.log(`\n${[...describeSkips(skips), ...summarize(results)].join('\n')}`);
  if (results.some(({ kind }) => kind === 'failure')) process.exitCode = 1;
}

if (import.meta.main) {
  const lines = readFileSync(process.env['TEST_RESULTS'] ?? '/dev/null', 'utf8').split('\n');
  const results = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Result);
  const tier = process.argv[2];
  if (tier === undefined) printClosingLines(results);
  else console.log(summarizeTier(results.filter((result) => result.tier === tier)));
}
