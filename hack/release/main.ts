/**
 * Writes a release into dist/release: images, chart and plugin, each with its SBOM and provenance,
 * and the plain manifests. `make release` runs it. Nothing is pushed or signed.
 * docs/design/publishing.md says how to do that.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { digestOfImages, layOut, tar } from '../../cli/install/archive.ts';
import {
  ARCHITECTURES,
  assembleImages,
  fetchPackage,
  type ImageName,
  readParts,
} from '../../cli/install/assemble.ts';
import { type Machine, runOnThisMachine } from '../../cli/install/machine.ts';
import { writeParts } from '../images/parts.ts';
import { buildDebianBase } from './debian-base.ts';
import { bundlePlugin, COMPLETE, krewManifest, packagedChart, plainManifests } from './packages.ts';
import { type Component, fetchedComponent, notesOf, provenance, sbom } from './sbom.ts';
import { listShippedPackages } from './shipped.ts';

const ROOT = join(import.meta.dirname, '../..');
const OUT = join(ROOT, 'dist/release');
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
/** Returns the program's stdout. Throws with its stderr. */
const run = (program: string, ...args: readonly string[]) =>
  execFileSync(program, args, {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: 64 * 1024 * 1024,
  }).trim();

const { version } = JSON.parse(read('package.json')) as { version: string };
const notes = notesOf(read('CHANGELOG.md'), version);
if (run('git', 'status', '--porcelain') !== '')
  throw new Error('there are changes that are in no commit: a release is made of one');
const commit = run('git', 'rev-parse', 'HEAD');
// npm lists all locked packages, with checksums. esbuild says which are in each bundle.
const npmSbom = run(
  'npm',
  'sbom',
  '--include=dev',
  '--package-lock-only',
  '--sbom-format=cyclonedx',
);
const shipped = new Set(listShippedPackages().values());
const components = (JSON.parse(npmSbom) as { components: readonly Component[] }).components
  .filter((component) => shipped.has(component['bom-ref']))
  // npm marks them as packages for development, which scanners skip.
  .map((component) => ({ ...component, scope: 'required', properties: undefined }));

rmSync(OUT, { recursive: true, force: true });
mkdirSync(OUT, { recursive: true });
const workFolder = mkdtempSync(join(ROOT, 'dist/.release-'));
try {
  const digests = await runOnThisMachine({ root: workFolder, say: console.log }, writeImages);
  writeArtifact(
    `fleet-reload-${version}.tgz`,
    await packagedChart(digests, process.env['REGISTRY']),
    [],
    [],
  );
  for (const [name, text] of Object.entries(plainManifests(digests, process.env['REGISTRY'])))
    writeFileSync(join(OUT, name), text);
  await writePlugins();
  writeFileSync(join(OUT, 'NOTES.md'), notes);
  const sums = readdirSync(OUT)
    .toSorted()
    .map((name) => `${hash('sha256', readFileSync(join(OUT, name)))}  ${name}\n`);
  writeFileSync(join(OUT, 'SHA256SUMS'), sums.join(''));
} finally {
  rmSync(workFolder, { recursive: true, force: true });
}

/** Writes both images, and returns the digests that they will have in a registry. */
async function writeImages(machine: Machine): Promise<Readonly<Record<ImageName, string>>> {
  const bundled = await writeParts(machine.root);
  const bases = ARCHITECTURES.map((it) => buildDebianBase(it, join(workFolder, it)));
  const fetched = ARCHITECTURES.flatMap((architecture) => {
    const { node } = readParts(machine, architecture);
    const nodeRow = [node.name, node.version, hash('sha256', fetchPackage(machine, node))];
    return [...readPackageRows(join(workFolder, architecture)), nodeRow].map(
      ([name = '', packageVersion = '', sha256 = '']) =>
        fetchedComponent(name, packageVersion, sha256, architecture),
    );
  });
  const images = await assembleImages(machine, bases);
  const writeImage = async (name: ImageName) => {
    // The name needs a registry. After an import, containerd would look for a bare name under
    // docker.io, and start no container from the image.
    const ref = `${process.env['REGISTRY'] || 'localhost'}/fleet-reload-${name}:${version}`;
    const digest = digestOfImages(images[name]);
    writeArtifact(
      `fleet-reload-${name}-${version}.oci.tar`,
      await tar(layOut(images[name], ref)),
      [...fetched, ...lookUpNpmComponents(bundled[name])],
      fetched,
      digest,
    );
    return digest;
  };
  return { operator: await writeImage('operator'), sidecar: await writeImage('sidecar') };
}

async function writePlugins(): Promise<void> {
  const { bytes: source, packages } = await bundlePlugin();
  const file = join(workFolder, 'plugin.mjs');
  writeFileSync(file, source);
  const folder = join(workFolder, 'plugin');
  runStep('the plugin', 'hack/release/plugin.sh', file, folder);
  const rows = readPackageRows(folder);
  const platforms = [];
  for (const [platform = '', name = '', packageVersion = '', sha256 = ''] of rows) {
    const program = {
      path: 'kubectl-reload',
      bytes: readFileSync(join(folder, platform)),
      mode: 0o755,
    };
    const license = { path: 'LICENSE', bytes: Buffer.from(read('LICENSE')) };
    const bytes = gzipSync(
      await tar([
        program,
        license,
        { path: COMPLETE.path, bytes: Buffer.from(COMPLETE.text), mode: 0o755 },
      ]),
    );
    const fetched = [fetchedComponent(name, packageVersion, sha256, platform)];
    const archive = `kubectl-reload-${version}-${platform}.tar.gz`;
    platforms.push({
      platform,
      archive,
      sha256: writeArtifact(
        archive,
        bytes,
        [...fetched, ...lookUpNpmComponents(packages)],
        fetched,
      ),
    });
  }
  writeFileSync(join(OUT, 'reload.yaml'), krewManifest(version, platforms));
}

/**
 * Writes a file with its SBOM, which lists `bundled`, and its provenance, which lists `fetched`.
 * Returns the file's SHA-256. For an image, both documents name `digest` instead of that hash.
 */
function writeArtifact(
  name: string,
  bytes: Buffer,
  bundled: readonly Component[],
  fetched: readonly Component[],
  digest?: string,
): string {
  const sha256 = hash('sha256', bytes);
  const subject = {
    name: digest === undefined ? name : name.replace(`-${version}.oci.tar`, ''),
    sha256: digest?.replace('sha256:', '') ?? sha256,
  };
  writeFileSync(join(OUT, name), bytes);
  writeFileSync(
    join(OUT, `${name}.sbom.json`),
    `${JSON.stringify(sbom(subject, version, bundled), null, 2)}\n`,
  );
  writeFileSync(
    join(OUT, `${name}.provenance.json`),
    `${JSON.stringify(provenance(subject, version, commit, fetched), null, 2)}\n`,
  );
  console.log(name);
  return sha256;
}

/** Returns npm's SBOM entry for each `name@version`. */
function lookUpNpmComponents(packages: readonly string[]): readonly Component[] {
  const find = (name: string) => components.findLast((component) => component['bom-ref'] === name);
  return packages.map(
    (name) =>
      find(name) ??
      assert.fail(`${name} is in a bundle, and not in shippedDependencies of package.json`),
  );
}

/** Prints `what` as progress, then runs the script. */
function runStep(what: string, program: string, ...args: readonly string[]): void {
  console.log(what);
  run(join(ROOT, program), ...args);
}

/**
 * base.sh and plugin.sh list the packages that they downloaded in packages.tsv. A row has the name,
 * version and SHA-256. plugin.sh puts the platform before them.
 */
function readPackageRows(folder: string): readonly (readonly string[])[] {
  const lines = readFileSync(join(folder, 'packages.tsv'), 'utf8').trim().split('\n');
  return lines.map((line) => line.split('\t'));
}
