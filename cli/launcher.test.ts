import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';

/** Both words have three letters, so V8 would take the code of one program for the other. */
type Word = 'old' | 'new';

function createHome(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'launcher-'));
  t.after(() => rmSync(home, { recursive: true }));
  const run = (word: Word, digest: string) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['cli/launcher.ts', 'get'], {
      encoding: 'utf8',
      env: {
        HOME: home,
        FLEETRELOAD_PLUGIN: `(function () { console.log('${word}'); })`,
        FLEETRELOAD_PLUGIN_DIGEST: digest,
      },
    });
    assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
    return stdout.trim();
  };
  return { home, run, cache: join(home, '.cache/fleet-reload/plugin-code') };
}

test('the second run of a plugin uses the cached code, and another build does not', (t) => {
  const { run } = createHome(t);
  assert.equal(run('old', 'a'), 'old');
  assert.equal(run('new', 'a'), 'old');
  assert.equal(run('new', 'b'), 'new');
});

test('cached code that others could have written is not run', (t) => {
  const { run, cache } = createHome(t);
  run('old', 'a');
  chmodSync(cache, 0o666);
  assert.equal(run('new', 'a'), 'new');
  assert.equal(statSync(cache).mode & 0o777, 0o600);
});

test('a cache that was cut off is written again', (t) => {
  const { run, cache } = createHome(t);
  run('old', 'a');
  writeFileSync(cache, readFileSync(cache).subarray(0, -100));
  assert.equal(run('new', 'a'), 'new');
  assert.equal(run('old', 'a'), 'new');
});

test('a cache with damaged bytes is written again', (t) => {
  const { run, cache } = createHome(t);
  run('old', 'a');
  const bytes = readFileSync(cache);
  writeFileSync(cache, bytes.fill('bad', bytes.indexOf('old'), bytes.indexOf('old') + 3));
  assert.equal(run('new', 'a'), 'new');
  assert.equal(run('old', 'a'), 'new');
});

test('the plugin runs if the cache cannot be written', (t) => {
  const { home, run } = createHome(t);
  writeFileSync(join(home, '.cache'), '');
  assert.equal(run('old', 'a'), 'old');
  assert.equal(run('new', 'a'), 'new');
});
