/**
 * Applies the examples of CONTRIBUTING.md to a copy of the project, to check that they are
 * complete.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const COPIED = [
  'crds',
  'operator',
  'sidecar',
  'external',
  'cli',
  'lib',
  'hack/demo/quick-policy.ts',
  'hack/generate',
  'hack/images',
  'hack/release/packages.ts',
  'docs',
  'charts',
  'test/node-only/fake-cluster',
  'test/support',
  'test/known-failures.ts',
  'package.json',
  'tsconfig.json',
];

type Change = { readonly path: string; readonly language: string; readonly text: string };

/** Each section has file paths in backticks, each followed by the file's content or a diff. */
const examples = readFileSync(join(ROOT, 'CONTRIBUTING.md'), 'utf8')
  .split(/^## /m)
  .slice(1)
  .map((section) =>
    [
      ...section.matchAll(
        /^`([^`\n]+)` [^`]*(?:`[^`\n]+`[^`]*)*:\n\n```(ts|diff)\n([\s\S]*?)^```$/gm,
      ),
    ].map(([, path = '', language = '', text = '']): Change => ({ path, language, text })),
  )
  .filter((changes) => changes.length > 0);

test('the example gate and handle take five files each, and pass the type check, API generation and their tests', (t) => {
  assert.deepEqual(
    examples.map((changes) => changes.length),
    [5, 5],
  );
  const copy = copyProject(t);
  for (const { path, language, text } of examples.flat()) {
    const file = join(copy, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, language === 'ts' ? text : applyDiff(readFileSync(file, 'utf8'), text));
  }
  // A nested `node --test` does not run while this variable is set.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const run = (...args: readonly string[]) =>
    execFileSync(process.execPath, args, { cwd: copy, env, encoding: 'utf8', stdio: 'pipe' });
  try {
    run('node_modules/typescript/bin/tsc', '--noEmit');
    run('hack/generate/crds.ts');
    const testFiles = examples
      .flat()
      .flatMap(({ path }) => (path.endsWith('.test.ts') ? [path] : []));
    assert.match(
      run('--test', ...testFiles, 'crds/reload-policy.test.ts'),
      /a canary that stops listening is named[^]*the app is sent the line/,
    );
  } catch (error) {
    assert.fail((error as { stdout?: string }).stdout || String(error));
  }
  const definition = readFileSync(
    join(copy, 'charts/fleet-reload/definitions/fleetreload.dev_reloadpolicies.yaml'),
    'utf8',
  );
  assert.match(definition, /^ +tcp:$/m);
  assert.match(definition, /exactly one of restart, signal, .*\bline\b/);
});

function copyProject(t: TestContext): string {
  const copy = mkdtempSync(join(tmpdir(), 'contributing-'));
  t.after(() => rmSync(copy, { recursive: true }));
  for (const name of COPIED) cpSync(join(ROOT, name), join(copy, name), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

/** Applies a diff. Lines with `+` are added, and the others are context. */
function applyDiff(before: string, diff: string): string {
  return diff.split(/^@@\n/m).reduce((text, hunk) => {
    const lines = hunk.trimEnd().split('\n');
    const old = lines.filter((line) => !line.startsWith('+')).map((line) => `${line.slice(1)}\n`);
    assert.ok(text.includes(old.join('')), `it has no ${old.join('')}`);
    return text.replace(old.join(''), lines.map((line) => `${line.slice(1)}\n`).join(''));
  }, before);
}
