/**
 * Builds the images of the operator and the sidecar into dist/images/*.tar. The local cluster already has their base, so it is left out.
 * `--whole` writes archives with the base in dist/images/whole, for any other cluster. A file is written only if its bytes change.
 *
 *     test/cluster/images.sh --make node && node hack/images/build.ts [--whole]
 */

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { type Base, type Image, archive, untar } from './archive.ts';
import { bundledFiles, imageOf, PROGRAMS } from './programs.ts';

const ROOT = join(import.meta.dirname, '../..');
const includesBase = process.argv.includes('--whole');
const { base, layer } = readBase(join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'fleet-reload/images/node.tar'));

const refs = chartRefs();
for (const name of ['operator', 'sidecar'] as const)
  await writeImage(name, imageOf(PROGRAMS[name], await bundledFiles(PROGRAMS[name]), refs[name], base));

/** Returns the image names from the chart's default values. */
function chartRefs(): Readonly<Record<keyof typeof PROGRAMS, string>> {
  type ImageValues = { readonly repository: string; readonly tag: string };
  const { image, sidecar } = parse(readFileSync(join(ROOT, 'charts/fleet-reload/values.yaml'), 'utf8')) as {
    readonly image: ImageValues;
    readonly sidecar: { readonly image: ImageValues };
  };
  const refOf = ({ repository, tag }: ImageValues) => `${repository}:${tag}`;
  return { operator: refOf(image), sidecar: refOf(sidecar.image) };
}

async function writeImage(name: string, image: Image): Promise<void> {
  const file = join(ROOT, 'dist/images', includesBase ? 'whole' : '', `${name}.tar`);
  const bytes = archive(image, includesBase ? layer : undefined);
  if (existsSync(file) && readFileSync(file).equals(bytes)) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, bytes);
  renameSync(`${file}.${process.pid}`, file);
  console.log(`${file}: ${Math.round(bytes.length / 1000)} kB`);
}

/** The base is a docker archive of one uncompressed layer, so that the layer's digest is also its diff ID. */
function readBase(file: string): { readonly base: Base; readonly layer: Buffer } {
  const files = untar(readFileSync(file));
  const [manifest] = JSON.parse(text(files, 'manifest.json')) as [{ Config: string; Layers: [string] }];
  const config = JSON.parse(text(files, manifest.Config)) as {
    architecture: string;
    config: { Env: string[] };
    rootfs: { diff_ids: [string] };
  };
  const layer = files.get(manifest.Layers[0]);
  if (!layer) throw new Error(`${file} has no layer ${manifest.Layers[0]}`);
  return {
    base: { digest: config.rootfs.diff_ids[0], size: layer.length, architecture: config.architecture, env: config.config.Env },
    layer,
  };
}

function text(files: ReadonlyMap<string, Buffer>, path: string): string {
  const bytes = files.get(path);
  if (!bytes) throw new Error(`the base image's archive has no ${path}`);
  return bytes.toString('utf8');
}
