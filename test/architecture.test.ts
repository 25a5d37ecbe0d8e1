/** Enforces the rules for imports and file names. ARCHITECTURE.md describes the layers. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { test } from 'node:test';

/**
 * A folder imports only folders that come before it. A file belongs to the longest entry that its
 * path begins with.
 */
const LAYERS = [
  'crds',
  'lib/text',
  'lib/model',
  ...subfolders('operator/plan', 'state pods releases sources holds waves move judge steps status'),
  ...subfolders(
    'lib',
    'process protocol limits kube workloads access pki http sources inject delivery gates preflight policy',
  ),
  ...subfolders('operator', 'link gates webhook observe report act runtime'),
  'operator',
  ...subfolders('sidecar', 'log state files reads handles decide link runtime'),
  'sidecar',
  'external',
  'cli/dashboard/page',
  ...subfolders(
    'cli',
    'terminal install cluster manifests preview show actions migrate doctor commands dashboard',
  ),
  'cli',
  'hack',
];

const ALL_FILES = globSync('{crds,lib,operator,sidecar,external,cli,hack}/**/*.ts');
const FILES = ALL_FILES.filter((file) => !/\.test\.ts$|\/test(ing)?\//.test(file));
const IMPORTS = FILES.flatMap(importsOf);

test('imports run one way between folders', () => {
  assertNone(({ file, target }) => FILES.includes(target) && layerOf(target) > layerOf(file));
  assertNone(({ file }) => layerOf(file) === -1);
});

test('a module of the planner is imported only through its entry file', () => {
  assertNone(
    ({ file, target }) =>
      target.startsWith('operator/plan/') &&
      dirname(target) !== dirname(file) &&
      basename(target) !== 'index.ts',
  );
});

test('each file of the planner is in a module whose entry file states its question', () => {
  const folders = new Set(FILES.filter((file) => file.startsWith('operator/plan/')).map(dirname));
  for (const folder of folders) {
    assert.ok(LAYERS.includes(folder), `${folder} is not in LAYERS`);
    assert.match(readFileSync(join(folder, 'index.ts'), 'utf8'), /^\/\*\*[^/]+\?/, folder);
  }
});

test('programs share only crds/, lib/ and the planner', () => {
  const isShared = (path: string) => /^(crds|lib|operator\/plan)\//.test(path);
  const programOf = (path: string) => path.split('/')[0];
  assertNone(
    ({ file, target }) =>
      ALL_FILES.includes(target) &&
      !isShared(target) &&
      ![programOf(target), 'hack'].includes(programOf(file)),
  );
});

test('lib/ imports nothing from operator/', () => {
  assertNone(({ file, target }) => file.startsWith('lib/') && target.startsWith('operator/'));
});

test('the planner imports nothing that has a clock, a network or a disk', () => {
  assertNone(
    ({ file, target }) =>
      /^(operator\/plan|lib\/model)\//.test(file) &&
      !/^(operator\/plan\/|lib\/model\/|lib\/text\/cut\.ts$|node:(crypto|util)$)/.test(target),
  );
});

test('an explanation matches no pattern against our own sentences', () => {
  for (const name of ['explain', 'statements', 'next-step'])
    assert.doesNotMatch(
      readFileSync(`lib/policy/${name}.ts`, 'utf8'),
      /\.(test|exec|match|matchAll|split|startsWith|endsWith)\(|\.includes\(['`]/,
      `${name}.ts has to ask for the kind of a clause`,
    );
});

test('only external/ knows ExternalConfigs, and it knows nothing of rollouts', () => {
  assertNone(
    ({ file, target }) =>
      target.startsWith('crds/external') && !/^(crds|external|hack)\//.test(file),
  );
  assertNone(
    ({ file, target }) =>
      file.startsWith('external/') &&
      /^(operator|lib\/(sources|inject|gates|preflight|policy))\//.test(target),
  );
});

test('the sidecar loads no package but ws at its start, also not through shared files', () => {
  const loaded = new Set(FILES.filter((file) => file.startsWith('sidecar/')));
  // Iterating a Set also visits the entries that are added meanwhile, so this follows all imports.
  for (const each of loaded)
    for (const { file, target, isType } of IMPORTS)
      if (file === each && !isType) loaded.add(target);
  assert.deepEqual(
    [...loaded].filter((name) => !FILES.includes(name) && !name.startsWith('node:')),
    ['ws'],
  );
});

test('there are no import cycles, even through type imports', () => {
  const imports = new Map(
    ALL_FILES.map((file) => [file, importsOf(file).map(({ target }) => target)]),
  );
  const done = new Set<string>();
  const findCycle = (file: string, importChain: readonly string[]): readonly string[] | null => {
    if (importChain.includes(file)) return [...importChain.slice(importChain.indexOf(file)), file];
    if (done.has(file)) return null;
    for (const target of imports.get(file) ?? []) {
      const cycle = findCycle(target, [...importChain, file]);
      if (cycle !== null) return cycle;
    }
    done.add(file);
    return null;
  };
  const cycles = new Set(ALL_FILES.flatMap((file) => findCycle(file, [])?.join(' → ') ?? []));
  assert.deepEqual([...cycles], []);
});

/**
 * File names that may repeat. Each program has its own main.ts and options.ts, and `http` is both a
 * kind of gate and a kind of handle.
 */
const SHARED_NAMES = ['main.ts', 'options.ts', 'index.ts', 'http.ts'];

test('file names are unique across the operator, the sidecar and lib/', () => {
  const shared = Map.groupBy(
    FILES.filter((file) => /^(operator|sidecar|lib)\//.test(file)),
    (file) => basename(file),
  );
  for (const name of SHARED_NAMES) shared.delete(name);
  assert.deepEqual(
    [...shared.values()].filter((sameName) => sameName.length > 1),
    [],
  );
});

test('a unit test is named after its source file: swap.test.ts, or swap.TOPIC.test.ts', () => {
  const sourceOf = (file: string) => file.replace(/\.[^/]*$/, '.ts');
  const orphans = ALL_FILES.filter((file) => file.endsWith('.test.ts')).filter(
    (file) => !ALL_FILES.includes(sourceOf(file)),
  );
  assert.deepEqual(orphans, []);
});

/**
 * These files write a policy's status, or report it. Other code that names a policy must read
 * codes.
 */
const SHOWS_STATUS = [
  'lib/policy/explain.ts',
  'lib/policy/next-step.ts',
  'lib/policy/statements.ts',
  'lib/policy/join-application.ts',
  'lib/policy/policy-status.ts',
  'lib/policy/protection.ts',
  'operator/act/record.ts',
  'operator/report/',
  'operator/runtime/unreadable-state.ts',
];

test("no decision reads the phase, the conditions or the message of a policy's status", () => {
  const field = String.raw`\b(phase|conditions|message)\b`;
  const read = new RegExp(String.raw`status\??\.${field}|${field}[\w\s,=[\]]*} = [\w.]*status\b`);
  const readers = FILES.filter((file) => /^(operator|lib)\//.test(file))
    .filter((file) => !SHOWS_STATUS.some((it) => file.startsWith(it)))
    .filter((file) => {
      const text = readFileSync(file, 'utf8');
      return /\bReloadPolicy|policy\.status/.test(text) && read.test(text);
    });
  assert.deepEqual(readers, []);
});

test('comments fit the line width, which the formatter does not check', () => {
  const isTooLong = (line: string) => line.length > 100 && /^\s*(\/\/|\/?\*+) \S/.test(line);
  const files = ALL_FILES.filter((file) => readFileSync(file, 'utf8').split('\n').some(isTooLong));
  assert.deepEqual(files, []);
});

type Import = { readonly file: string; readonly target: string; readonly isType: boolean };

function assertNone(isWrong: (it: Import) => boolean): void {
  assert.deepEqual(
    IMPORTS.filter(isWrong).map(({ file, target }) => `${file} imports ${target}`),
    [],
  );
}

function subfolders(parent: string, folders: string): readonly string[] {
  return folders.split(' ').map((folder) => `${parent}/${folder}`);
}

/**
 * The index in LAYERS, or -1. A folder is listed before its parent, so the first match is the
 * longest.
 */
function layerOf(file: string): number {
  return LAYERS.findIndex((layer) => file.startsWith(`${layer}/`));
}

function importsOf(file: string): readonly Import[] {
  const statements = readFileSync(file, 'utf8').matchAll(
    /^(?:import|export) (type )?(?:[^;']*? from )?'([^']+)'/gm,
  );
  return [...statements].map(([, type, target = '']) => ({
    file,
    target: target.startsWith('.') ? normalize(join(dirname(file), target)) : target,
    isType: type !== undefined,
  }));
}
