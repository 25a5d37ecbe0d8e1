import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { test } from 'node:test';

// Who may import whom: a folder and all below it. What is not listed may import anything.
// The sidecar may take types from anywhere: they are not in its image.
const mayImport: Record<string, readonly string[]> = {
  'operator/plan': ['operator/plan', 'operator/text/cut.ts', 'node:crypto', 'node:util'],
  'operator/kube': [
    'operator/kube',
    'operator/process.ts',
    'operator/text',
    'crds',
    'node:',
    '@kubernetes/client-node',
    'undici',
    'prom-client',
  ],
  'operator/link': [
    'operator/link',
    'operator/slots.ts',
    'operator/process.ts',
    'operator/text',
    'operator/kube/errors.ts',
    'sidecar/protocol.ts',
    'node:',
    'ws',
    'zod',
    '@peculiar/x509',
    'reflect-metadata',
  ],
  'operator/text': ['operator/text', 'crds', 'zod'],
  'operator/sources': ['operator/sources', 'operator/kube', 'operator/plan', 'operator/text', 'crds', 'sidecar/protocol.ts', 'node:'],
  // The webhook needs no leader: what it imports is there in every program of ours.
  'operator/inject': [
    'operator/inject',
    'operator/text',
    'operator/process.ts',
    'operator/kube',
    'operator/sources',
    'operator/restart/places.ts',
    'operator/link/certificates.ts',
    'operator/process.ts',
    'operator/link/entrance.ts',
    'operator/link/rate-limits.ts',
    'crds',
    'sidecar/protocol.ts',
    'node:',
    'fast-json-patch',
    'undici',
    'zod',
  ],
  'operator/gates': [
    'operator/gates',
    'operator/slots.ts',
    'operator/text',
    'operator/kube',
    'operator/plan',
    'operator/process.ts',
    'crds',
    'sidecar/protocol.ts',
    'sidecar/handles/login.ts',
    'sidecar/handles/expect.ts',
    'node:',
    'p-limit',
    'undici',
    're2js',
    'zod',
  ],
  // And re2js, where a policy has an expression: it is imported as it is needed.
  sidecar: ['sidecar', 'crds/access.ts', 'crds/handles/enums.ts', 'operator/text/cut.ts', 'node:', 'ws'],
  // A program of its own. It shares with the operator how the API server and strangers are asked, and nothing of rollouts.
  external: [
    'external',
    'operator/messages/receiver-secret.ts',
    'operator/kube',
    'operator/text',
    'operator/process.ts',
    'operator/flags.ts',
    'operator/pages.ts',
    'operator/gates/ask.ts',
    'operator/gates/secret-keys.ts',
    'operator/gates/trust.ts',
    'operator/link/entrance.ts',
    'operator/link/rate-limits.ts',
    'operator/link/stop-reading.ts',
    'operator/slots.ts',
    'operator/watches/reflectors.ts',
    'sidecar/handles/login.ts',
    'sidecar/handles/json-path.ts',
    'sidecar/handles/model/aws-signature.ts',
    'crds',
    'node:',
    '@platformatic/kafka',
    'amqplib',
    'prom-client',
    'zod',
  ],
  crds: ['crds', 'node:', 'zod', 'yaml', 're2js'],
};

for (const [folder, allowed] of Object.entries(mayImport)) {
  test(`${folder} imports only ${allowed.join(', ')}`, () => {
    const files = globSync(`${folder}/**/*.ts`).filter((name) => !name.endsWith('.test.ts') && !/\/(test|testing)\//.test(name));
    assert.notEqual(files.length, 0);
    for (const file of files) {
      for (const { target } of importsOf(file).filter(({ isType }) => folder !== 'sidecar' || !isType))
        assert.ok(
          allowed.some((it) => target === it || target.startsWith(it)),
          `${file} imports ${target}`,
        );
    }
  });
}

const SHARED = ['sidecar/protocol.ts', 'sidecar/handles/login.ts', 'sidecar/handles/expect.ts'];

test('the operator imports nothing of the sidecar but its protocol, and how an app is asked', () => {
  for (const file of globSync('operator/**/*.ts').filter((name) => !name.endsWith('.test.ts'))) {
    for (const { target } of importsOf(file))
      assert.ok(!target.startsWith('sidecar/') || SHARED.includes(target), `${file} imports ${target}`);
  }
});

test('the operator imports nothing of the program for ExternalConfigs', () => {
  for (const file of globSync('{operator,sidecar,cli}/**/*.ts'))
    for (const { target } of importsOf(file)) assert.ok(!/^external\/|^crds\/external-config/.test(target), `${file} imports ${target}`);
});

test('no files import each other in a circle, not by their types either', () => {
  const files = globSync('{crds,operator,sidecar,external,cli,images,demo,bench}/**/*.ts');
  const imports = new Map(files.map((file) => [file, importsOf(file).map(({ target }) => target)]));
  const done = new Set<string>();
  const circleFrom = (file: string, way: readonly string[]): readonly string[] | null => {
    if (way.includes(file)) return [...way.slice(way.indexOf(file)), file];
    if (done.has(file)) return null;
    for (const target of imports.get(file) ?? []) {
      const circle = circleFrom(target, [...way, file]);
      if (circle !== null) return circle;
    }
    done.add(file);
    return null;
  };
  const circles = new Set(files.flatMap((file) => circleFrom(file, [])?.join(' → ') ?? []));
  assert.deepEqual([...circles], []);
});

/** Each program has a main file and options; a gate and a handle of one kind have the name that the policy gives them. */
const SHARED_NAMES = ['main.ts', 'options.ts', 'index.ts', 'http.ts'];

test('a file of the operator or the sidecar is found by its name alone', () => {
  const files = globSync('{operator,sidecar}/**/*.ts').filter((name) => !/\.test\.ts$|\/test(ing)?\//.test(name));
  const shared = Map.groupBy(files, (file) => basename(file));
  for (const name of SHARED_NAMES) shared.delete(name);
  assert.deepEqual(
    [...shared.values()].filter((alike) => alike.length > 1),
    [],
  );
});

function importsOf(file: string): readonly { readonly target: string; readonly isType: boolean }[] {
  const statements = readFileSync(file, 'utf8').matchAll(/^(?:import|export) (type )?(?:[^;']*? from )?'([^']+)'/gm);
  return [...statements].map(([, type, target = '']) => ({
    target: target.startsWith('.') ? normalize(join(dirname(file), target)) : target,
    isType: type !== undefined,
  }));
}
