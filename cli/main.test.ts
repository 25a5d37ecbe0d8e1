/** Runs the plugin as a process, to test its input, output and exit codes. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { test } from 'node:test';

const GOLDEN = 'cli/manifests/golden/web.in.yaml';
/** The test's own time limit cannot end a `spawnSync`. */
const SPAWN = { encoding: 'utf8', timeout: 120_000, killSignal: 'SIGKILL' } as const;

function reload(args: readonly string[], input = '') {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['cli/main.ts', ...args], {
    ...SPAWN,
    input,
  });
  return { status, stdout, stderr };
}

test('inject reads a file or stdin, and writes the given image and operator address', () => {
  const { status, stdout, stderr } = reload([
    'inject',
    '-f',
    GOLDEN,
    '--image',
    'registry.example.com/sidecar:1',
    '--operator',
    '10.0.0.1:8443',
  ]);
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
  assert.match(stdout, /image: registry.example.com\/sidecar:1\n/);
  assert.match(stdout, /value: 10.0.0.1:8443\n/);
  assert.equal(reload(['inject', '-f', '-'], stdout).stdout, stdout);
});

test('inject accepts several files, and a policy in a separate file', () => {
  const { status, stdout } = reload(
    ['inject', '-f', '-', '-f', GOLDEN, '--policy', 'examples/nginx/3-policy.yaml'],
    'a: 1\n',
  );
  assert.equal(status, 0);
  assert.match(stdout, /^a: 1\n---\n# My web/);
});

const POD_WITHOUT_CONFIG =
  'kind: Pod\nmetadata: { name: web, labels: { app: web } }\nspec: { containers: [{ name: nginx }] }\n';

for (const [title, args, input, status, expectedStderr] of [
  [
    'a refused pod',
    ['inject', '-f', '-', '--policy', 'examples/nginx/3-policy.yaml'],
    POD_WITHOUT_CONFIG,
    1,
    /^-, document 1: Pod web is refused by policy web: no volume/,
  ],
  [
    'inject without a policy',
    ['inject', '-f', '-'],
    POD_WITHOUT_CONFIG,
    2,
    /^there is no ReloadPolicy/,
  ],
  [
    'inject without a file',
    ['inject'],
    '',
    2,
    /^error: required option '-f, --filename <file>' not specified/,
  ],
  [
    'a missing file',
    ['inject', '-f', 'nowhere.yaml'],
    '',
    2,
    /no such file or directory, open 'nowhere.yaml'/,
  ],
  [
    'an unknown command',
    ['injct'],
    '',
    2,
    /^error: unknown command 'injct'\n\(Did you mean inject\?\)/,
  ],
  [
    'an unknown option',
    ['inject', '-f', '-', '--imag', 'x'],
    '',
    2,
    /^error: unknown option '--imag'\n\(Did you mean --image\?\)/,
  ],
  ['an empty command line', [], '', 2, /^Usage: kubectl reload COMMAND/],
] as const) {
  test(`${title} exits with ${status} and writes nothing`, () => {
    const result = reload(args, input);
    assert.deepEqual({ status: result.status, stdout: result.stdout }, { status, stdout: '' });
    assert.match(result.stderr, expectedStderr);
  });
}

test('asking for help is not an error', () => {
  const { status, stdout } = reload(['inject', '--help']);
  assert.equal(status, 0);
  assert.match(stdout, /--policy <file> +a file with a ReloadPolicy/);
});

test('a failure to write the output is reported', () => {
  const full = openSync('/dev/full', 'w');
  const { status, stderr } = spawnSync(process.execPath, ['cli/main.ts', 'inject', '-f', GOLDEN], {
    ...SPAWN,
    stdio: ['ignore', full, 'pipe'],
  });
  closeSync(full);
  assert.equal(status, 1);
  assert.match(stderr, /^could not write the output: ENOSPC/);
});
