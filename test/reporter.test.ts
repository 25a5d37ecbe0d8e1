/**
 * Tests reporter.ts. `make test` runs `node --test` several times, and then prints one summary of
 * all runs, the "closing lines". They must be short, because CI often shows only the last 100
 * lines.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type TestContext, test } from 'node:test';

/**
 * Runs each text as a test file in a `node --test` of its own. Returns the closing lines, and their
 * exit code.
 */
function runAndSummarize(t: TestContext, texts: readonly string[], env = {}) {
  const folder = createFolder(t);
  const options = {
    env: { ...env, TEST_RESULTS: join(folder, 'results') },
    encoding: 'utf8',
  } as const;
  for (const [i, text] of texts.entries()) {
    const file = join(folder, `${i}.test.mjs`);
    writeFileSync(file, `import { test } from 'node:test';\n${text}`);
    spawnSync(
      process.execPath,
      ['--test', '--test-isolation=none', '--test-reporter=./test/reporter.ts', file],
      options,
    );
  }
  const { stdout, status } = spawnSync(process.execPath, ['test/reporter.ts'], options);
  return { stdout, status };
}

test('the closing lines count the tests of all runs, and have the start and the end of a long failure within 100 lines', (t) => {
  const message = [
    'the assertion',
    ...Array.from({ length: 500 }, (_, n) => `line ${n}`),
    'the last line of the operator',
  ].join('\n');
  const failing = Array.from(
    { length: 20 },
    (_, n) => `test('bad ${n}', () => { throw new Error(${JSON.stringify(message)}); });`,
  );
  const { stdout, status } = runAndSummarize(t, [`test('good', () => {});`, failing.join('\n')]);
  assert.equal(status, 1);
  assert.ok(stdout.split('\n').length < 100);
  assert.match(
    stdout,
    /The first one: bad 0 \(.*1\.test\.mjs\)\n.*the assertion\n[^]*the last line of the operator\n/,
  );
  assert.match(stdout, /^ℹ tests 21\nℹ suites 0\nℹ pass 1\nℹ fail 20$/m);
});

test('the closing lines name a skipped test, and with NO_SKIPS it fails the run', (t) => {
  const texts = [`test('mounts', { skip: 'needs root' }); test('runs', { skip: false });`];
  const { stdout, status } = runAndSummarize(t, texts);
  assert.equal(status, 0);
  assert.match(stdout, /^\nLeft out \(needs root\):\n  mounts\nℹ tests 2/);
  assert.equal(runAndSummarize(t, texts, { NO_SKIPS: '1' }).status, 1);
});

test('each tier prints one line, later tiers run after a failure, and the log has every test', (t) => {
  const folder = createFolder(t);
  symlinkSync(resolve('test'), join(folder, 'test'));
  for (const [name, text] of Object.entries({
    red: `test('is green', () => {}); test('is red', () => { throw new Error('the cause'); });`,
    green: `test('is quiet', () => console.log('chatter'));`,
  }))
    writeFileSync(join(folder, `${name}.mjs`), `import { test } from 'node:test';\n${text}`);
  const script = `. hack/make/lib.sh; cd "$1"; . "$ROOT/hack/make/tiers.sh"; begin_tiers sample
    tier_red() { node_test red.mjs; }; tier_green() { node_test green.mjs; }
    tier red || tier green`;
  const { status, stdout } = spawnSync('bash', ['-c', script, 'bash', folder], {
    env: { PATH: `${dirname(process.execPath)}:${process.env['PATH']}`, HOME: folder },
    encoding: 'utf8',
  });
  assert.equal(status, 1);
  assert.match(stdout, /^✖ red: 1 passed, 1 failed \(.*\)\n[^]*^✔ green: 1 passed \(/m);
  assert.match(stdout, /^Failures: 1\n[^]*the cause[^]*in dist\/sample\.log\.\nℹ tests 3\n/m);
  assert.doesNotMatch(stdout, /is green|is quiet|chatter/);
  assert.match(readFileSync(join(folder, 'dist/sample.log'), 'utf8'), /is green[^]*chatter/);
});

for (const isolation of ['none', 'process'])
  test(`a test that ends its process with code 0 fails the run, with the isolation ${isolation}`, (t) => {
    const file = join(createFolder(t), 'leaves.test.mjs');
    writeFileSync(
      file,
      `import { test } from 'node:test'; test('good', () => {}); test('leaves', () => process.exit(0));`,
    );
    const args = ['--test', `--test-isolation=${isolation}`, '--import=./test/setup.ts', file];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      env: {},
      encoding: 'utf8',
    });
    assert.equal(status, 1);
    assert.match(stdout + stderr, /ended before its last test/);
  });

function createFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'reporter-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}
