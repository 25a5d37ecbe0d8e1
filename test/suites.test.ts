/**
 * Tests the scripts of hack/make that choose and run tests. They run in a copy of the project, in
 * which `node`, the cluster's scripts and all tests are stubs that only record their calls.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';

const SUITE = 'hack/make/suite.sh';
const REAL_SCRIPTS = /^hack\/make\/(?!needs|release|chromium)|^hack\/bench\/|gitops\/lib\.sh$/;
/** Records its call, and fails if an argument contains FAILING. */
const STUB = `#!/bin/sh
echo "\${0##*/} $*\${ONLY+ ONLY=$ONLY}\${NAME+ NAME=$NAME}\${OPERATOR+ OPERATOR=$OPERATOR}" >>"$HOME/calls"
case "$*" in *"\${FAILING:-no argument}"*) exit 1 ;; esac
`;

const exclude = ['dist', '**/node_modules'];
const TEST_FILES = fs.globSync('**/*.test.*', { exclude });
const root = createCopy();
after(() => fs.rmSync(root, { recursive: true }));

function createCopy(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'suites-'));
  const write = (file: string, text: string) => {
    fs.mkdirSync(dirname(join(folder, file)), { recursive: true });
    fs.writeFileSync(join(folder, file), text, { mode: 0o755 });
  };
  for (const file of TEST_FILES) write(file, '');
  for (const file of fs.globSync('{hack,test}/**/*.sh', { exclude }))
    write(file, REAL_SCRIPTS.test(file) ? fs.readFileSync(file, 'utf8') : STUB);
  for (const tool of ['node', 'kubectl', 'helm', 'c8', 'git', 'timeout'])
    write(`bin/${tool}`, STUB);
  write('hack/make/setup.sh', 'packages() { :; }; binaries() { BIN=$ROOT/bin; }');
  write(
    'hack/make/progress.sh',
    'progress() { [ "$2" = build_older ] || "${@:2}"; }; start_clock() { :; }; stop_clock() { :; }; passed() { :; }',
  );
  return folder;
}

/** The scripts of the cluster need Linux and its bash. */
const ON_LINUX = { skip: process.platform !== 'linux' && 'these tests need Linux' };

function run(script: string, variables: Record<string, string> = {}) {
  fs.writeFileSync(join(root, 'calls'), '');
  const PATH = `${root}/bin:${process.env['PATH']}`;
  const env = { PATH, HOME: root, JOBS: '2', OLDER: 'HEAD', ...variables };
  const { status, stdout, stderr } = spawnSync(join(root, script), { env, encoding: 'utf8' });
  const calls = fs.readFileSync(join(root, 'calls'), 'utf8').split('\n');
  const patterns = calls.flatMap((call) => call.match(/\S+\.test\.ts/g) ?? []);
  const files = [...new Set(patterns)].flatMap((it) => fs.globSync(it, { cwd: root }));
  return { status, stdout, stderr, calls, files };
}

function listSuites(): string[] {
  return [...run(SUITE).stdout.matchAll(/^ {2}([a-z]+) /gm)].map(({ 1: name = '' }) => name);
}

test('every test file belongs to a tier or a suite', ON_LINUX, () => {
  const runs = [run('hack/make/all-tests.sh'), ...listSuites().map((NAME) => run(SUITE, { NAME }))];
  for (const { status, stderr } of runs) assert.equal(status, 0, stderr);
  const selected = new Set(runs.flatMap(({ files }) => files));
  assert.deepEqual([...new Set(TEST_FILES).difference(selected)], []);
});

test('the other parts of extended run what extended adds to make check', ON_LINUX, () => {
  const checked = run('hack/make/all-tests.sh').files;
  const parts = ['e2e', 'matrix', 'slow', 'integration', 'disruptive'];
  const inParts = parts.flatMap((ONLY) => run(SUITE, { NAME: 'extended', ONLY }).files);
  const whole = run(SUITE, { NAME: 'extended' }).files;
  assert.deepEqual(new Set([...checked, ...inParts]), new Set(whole));
});

test(
  'each disruptive file has its own limit for a hang, and runs after a failure',
  ON_LINUX,
  () => {
    const { status, calls } = run(SUITE, {
      NAME: 'extended',
      ONLY: 'disruptive killed chart',
      FAILING: 'killed',
    });
    assert.equal(status, 1);
    const runs = calls.flatMap(
      (it) => /^timeout .* (\d+m) node .* (test\/\S+)/.exec(it)?.slice(1) ?? [],
    );
    const folder = 'test/on-cluster/disruptive';
    assert.deepEqual(runs, ['60m', `${folder}/killed.test.ts`, '60m', `${folder}/chart.test.ts`]);
  },
);

test('ONLY picks a part, and the part gets its own filter', ON_LINUX, () => {
  for (const [NAME, ONLY, expected] of [
    ['apps', 'apps', /apps\/main.ts$/],
    ['apps', 'programs nginx envoy', /programs\/main.ts ONLY=nginx envoy$/],
    ['apps', 'vault nginx-3', /apps\/main.ts ONLY=vault nginx-3$/],
    ['extended', 'matrix kustomize', /matrix.test.ts ONLY=kustomize OPERATOR=shared$/],
    ['gitops', 'neighbours a\\.b|c *', /--test-name-pattern=a\\\.b\|c \* /],
    ['bench', 'upgrade', /bench\/main.ts upgrade ONLY=upgrade$/],
    ['twin', 'replicas=2 : edit 5', /twin\/main.ts ONLY=replicas=2 : edit 5$/],
  ] as const) {
    const { calls } = run(SUITE, { NAME, ONLY });
    assert.ok(
      calls.some((call) => expected.test(call)),
      calls.join('\n'),
    );
  }
});

test('a failed part fails its suite, and the other parts still run', ON_LINUX, () => {
  const { status, stderr, calls } = run(SUITE, { NAME: 'platforms', FAILING: 'matrix.test' });
  assert.equal(status, 1);
  assert.ok(calls.includes('node test/third-party/conformance/main.ts'));
  assert.equal(
    stderr,
    'The part compat failed. To repeat it: make suite NAME=platforms ONLY=compat\n',
  );
});

test('a wrong name starts no cluster, and the message says what to run', ON_LINUX, () => {
  for (const [NAME, ONLY, message] of [
    ['programs', 'envoy', /Run: make suite NAME=apps ONLY='programs envoy'/],
    ['extended', 'matirx', /Its parts are: extended e2e matrix/],
    ['extended', 'disruptive kiled', /There is no test\/on-cluster\/disruptive\/kiled/],
    ['twins', '', /There is no suite twins/],
  ] as const) {
    const { status, calls, stderr } = run(SUITE, { NAME, ONLY });
    assert.equal(status, 2);
    assert.doesNotMatch(calls.join('\n'), /up\.sh|--test/);
    assert.match(stderr, message);
  }
});

test('each job of the nightly workflow names a row of the table', () => {
  const table = fs.readFileSync('hack/make/suites.sh', 'utf8');
  const workflow = fs.readFileSync('.github/workflows/nightly.yaml', 'utf8');
  const jobs = [...workflow.matchAll(/suite: (\w+), part: (\w+)/g)];
  assert.ok(jobs.length > 0);
  for (const { 1: suite, 2: part } of jobs)
    assert.match(table, new RegExp(`^${suite} +${part} `, 'm'));
});
