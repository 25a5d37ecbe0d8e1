/** Tests hack/make/suite.sh. Each part is a stub, which prints its name and its ONLY. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';

const SCRIPT = 'hack/make/suite.sh';
const PARTS = readdirSync('hack/suites').map((file) => basename(file, '.sh'));

function stubParts(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'suites-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of [SCRIPT, 'hack/suites']) cpSync(path, join(root, path), { recursive: true });
  for (const part of PARTS) {
    const file = join(root, `hack/suites/${part}.sh`);
    const description = /^## .*/m.exec(readFileSync(file, 'utf8'))?.[0];
    assert.ok(description, `${part}.sh has no line that begins with ##`);
    const stub = `echo "ran ${part}\${ONLY+: $ONLY}$NAME"; [ "$FAILING" != ${part} ]`;
    writeFileSync(file, `#!/bin/sh\n${description}\n${stub}\n`);
  }
  return (variables: Record<string, string>) => {
    const env = { PATH: process.env['PATH'], ...variables };
    const { status, stdout, stderr } = spawnSync(join(root, SCRIPT), { env, encoding: 'utf8' });
    return { status, stdout, stderr, ran: findAll(stdout, /^ran (.*)/gm) };
  };
}

function findAll(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(({ 1: found = '' }) => found);
}

test('the listed suites run each part once, and extended includes the matrix', (t) => {
  const run = stubParts(t);
  const results = findAll(run({}).stdout, /^ {2}([a-z]+) /gm).map((NAME) => run({ NAME }));
  assert.ok(results.every(({ status }) => status === 0));
  assert.deepEqual([...results.flatMap(({ ran }) => ran), 'matrix'].toSorted(), PARTS.toSorted());
  assert.match(readFileSync('hack/make/all-tests.sh', 'utf8'), /^tiers .*\bmatrix\b/m);
});

test('ONLY picks a part, and the part gets its own filter', (t) => {
  const run = stubParts(t);
  for (const [NAME, ONLY, expected] of [
    ['apps', 'apps', 'apps'],
    ['apps', 'programs', 'programs'],
    ['apps', 'programs nginx envoy', 'programs: nginx envoy'],
    ['apps', 'vault nginx-3', 'apps: vault nginx-3'],
    ['extended', 'matrix kustomize crashes', 'matrix: kustomize crashes'],
    ['gitops', 'neighbours a\\.b|c *', 'neighbours: a\\.b|c *'],
    ['bench', 'upgrade', 'bench: upgrade'],
    ['twin', 'replicas=2 : edit 5', 'twin: replicas=2 : edit 5'],
  ] as const)
    assert.deepEqual(run({ NAME, ONLY }).ran, [expected]);
});

test('a failed part fails its suite, and the other parts still run', (t) => {
  const { status, ran, stderr } = stubParts(t)({ NAME: 'platforms', FAILING: 'compat' });
  assert.equal(status, 1);
  assert.deepEqual(ran, ['platforms', 'compat', 'conformance']);
  assert.match(stderr, /make suite NAME=platforms ONLY=compat\n$/);
});

test('a wrong name runs nothing, and the message says what to run', (t) => {
  const run = stubParts(t);
  for (const [NAME, ONLY, message] of [
    ['programs', 'envoy', /Run: make suite NAME=apps ONLY='programs envoy'/],
    ['extended', 'matirx', /Its parts are: extended matrix/],
    ['twins', '', /There is no suite twins/],
  ] as const) {
    const { status, ran, stderr } = run({ NAME, ONLY });
    assert.deepEqual({ status, ran }, { status: 2, ran: [] });
    assert.match(stderr, message);
  }
});

test('each job of the nightly workflow runs one part', (t) => {
  const run = stubParts(t);
  const workflow = readFileSync('.github/workflows/nightly.yaml', 'utf8');
  const jobs = [...workflow.matchAll(/suite: (\w+), part: (\w+)/g)];
  assert.ok(jobs.length > 0);
  for (const { 1: NAME = '', 2: ONLY = '' } of jobs)
    assert.deepEqual(run({ NAME, ONLY }).ran, [ONLY]);
});
