import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { bundle } from './programs.ts';

test("the log of a crash has its error, and only a short part of the program's code", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'bundle-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [source, program] = [join(folder, 'main.ts'), join(folder, 'main.mjs')];
  writeFileSync(source, `${'process.cwd();\n'.repeat(10_000)}process.missing();`);
  writeFileSync(program, await bundle(source, 'esm'));
  const { stderr } = spawnSync(process.execPath, [program], { encoding: 'utf8' });
  assert.ok(stderr.length < 4096, `the log has ${stderr.length} characters`);
  assert.match(stderr, /TypeError: process.missing is not a function/);
});
