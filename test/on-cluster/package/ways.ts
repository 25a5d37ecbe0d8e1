/** The ways in which a user gets Fleet Reload without a checkout. Each installs into `folder`. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { untar } from '../../../cli/install/archive.ts';
import { onCluster } from '../../support/kubectl.ts';

/**
 * Puts the plugin into `folder/bin`. Returns the flags that name a release's chart, or none if the
 * plugin builds the images.
 */
type Way = (folder: string) => Promise<readonly string[]>;

const ROOT = join(import.meta.dirname, '../../..');
const MAX_PACKAGE_BYTES = 15e6;

export const WAYS: Readonly<Record<string, Way>> = {
  pack: async (folder) => {
    const file = await run(ROOT, 'npm', 'pack', '--silent', `--pack-destination=${folder}`);
    return await installPackage(folder, join(folder, file));
  },
  // This installs the last commit, and not the files that have changed since.
  git: (folder) => installPackage(folder, `git+file://${ROOT}`),
  release: installRelease,
};

async function run(cwd: string, program: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { cwd })).stdout.trim();
}

async function installPackage(folder: string, source: string): Promise<readonly string[]> {
  await run(folder, 'npm', 'install', '--global', `--prefix=${folder}`, '--prefer-offline', source);
  const installed = join(folder, 'lib/node_modules/fleet-reload');
  const paths = fs
    .readdirSync(installed, { recursive: true, encoding: 'utf8' })
    .filter((path) => !/^node_modules\/(node-linux-|\.bin)/.test(path));
  assert.deepEqual(
    paths.filter((path) => /\.test\.|(^|\/)(hack|test|testing|fixtures|golden)$/.test(path)),
    [],
  );
  const bytes = paths.reduce((sum, path) => sum + fs.statSync(join(installed, path)).size, 0);
  assert.ok(bytes < MAX_PACKAGE_BYTES, `the package has ${bytes} bytes`);
  return [];
}

/** Uses only the files that `make release` has written. */
async function installRelease(folder: string): Promise<readonly string[]> {
  const release = join(ROOT, 'dist/release');
  const find = (pattern: string) => fs.globSync(join(release, pattern))[0] ?? assert.fail(pattern);
  await run(release, 'sha256sum', '--check', '--strict', 'SHA256SUMS');
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  fs.mkdirSync(join(folder, 'bin'));
  await run(
    join(folder, 'bin'),
    'tar',
    '-xzf',
    find(`kubectl-reload-*-linux-${architecture}.tar.gz`),
  );
  for (const name of ['fleet-reload-operator', 'fleet-reload-sidecar'])
    await importByDigest(find(`${name}-*.oci.tar`), `localhost/${name}`);
  return [`--chart=${find('fleet-reload-*.tgz')}`];
}

/** Gives the node the image under the name that it would have after a pull from a registry. */
async function importByDigest(archive: string, repository: string): Promise<void> {
  const index = String((await untar(fs.readFileSync(archive))).get('index.json'));
  const [{ digest, annotations }] = (
    JSON.parse(index) as { manifests: [{ digest: string; annotations: Record<string, string> }] }
  ).manifests;
  const [name = '', ref] = [annotations['io.containerd.image.name'], `${repository}@${digest}`];
  await onCluster('ctr', 'images', 'import', archive);
  await onCluster('ctr', 'images', 'tag', name, ref);
}
