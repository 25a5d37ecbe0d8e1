import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { buildBundle, imageFiles, PROGRAMS } from '../hack/images/programs.ts';
import { bundlePlugin } from '../hack/release/packages.ts';
import { listShippedPackages } from '../hack/release/shipped.ts';

/** The clients for AWS, Kafka and RabbitMQ. */
const EXTERNAL_PACKAGES = ['@aws-sdk/', '@smithy/', '@platformatic/', 'amqplib@'];

async function findExternalPackages(...entries: readonly string[]): Promise<readonly string[]> {
  const bundles = await Promise.all(entries.map((entry) => buildBundle(entry, 'esm')));
  const bundled = bundles.flatMap(({ packages }) => packages);
  return EXTERNAL_PACKAGES.filter((prefix) => bundled.some((name) => name.startsWith(prefix)));
}

test('the dependencies of external/ are in its own bundles, and not in those of the operator', async () => {
  assert.deepEqual(
    await findExternalPackages('external/main.ts', 'external/events/broker-thread.ts'),
    EXTERNAL_PACKAGES,
  );
  assert.deepEqual(
    await findExternalPackages(
      'operator/main.ts',
      'operator/webhook-main.ts',
      'lib/preflight/schema-program.ts',
    ),
    [],
  );
});

test('no development package enters a bundle', async () => {
  const images = await Promise.all(
    Object.values(PROGRAMS).map((it) => imageFiles(it, process.arch)),
  );
  const bundled = [...images.flat(), await bundlePlugin()].flatMap(({ packages }) => packages);
  const shipped = new Set(listShippedPackages().values());
  assert.deepEqual([...new Set(bundled).difference(shipped)], []);
});

test('an install of our npm package fetches no library, because the bundles have them', () => {
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    dependencies?: object;
  };
  assert.equal(dependencies, undefined, 'move them to devDependencies and shippedDependencies');
});

test('a library whose internals we use is pinned to one version', () => {
  const { devDependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    devDependencies: Record<string, string>;
  };
  // We import files of client-node's dist/, override prom-client's `get`, and patch Kafka's codecs.
  for (const name of ['@kubernetes/client-node', 'prom-client', '@platformatic/kafka'])
    assert.match(devDependencies[name] ?? '', /^[\d.]+$/, name);
});

type Lockfile = { readonly packages: Record<string, { integrity?: string; resolved?: string }> };

test('every locked package has a checksum, and names no registry', () => {
  const files = globSync('**/package-lock.json', { exclude: ['dist', '**/node_modules'] });
  assert.ok(files.length > 1);
  for (const file of files) {
    const { packages } = JSON.parse(readFileSync(file, 'utf8')) as Lockfile;
    for (const [path, { integrity, resolved }] of Object.entries(packages)) {
      if (path === '') continue;
      assert.ok(integrity, `${file}: ${path}`);
      assert.equal(resolved, undefined, `${file}: ${path}`);
    }
  }
});

test('every workflow action is pinned to a commit', () => {
  const actions = globSync('.github/workflows/*').flatMap(
    (file) => readFileSync(file, 'utf8').match(/(?<=uses: )\w\S+/g) ?? [],
  );
  assert.notDeepEqual(actions, []);
  for (const action of actions) assert.match(action, /@[0-9a-f]{40}$/);
});
