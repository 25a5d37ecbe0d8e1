/**
 * Builds the images of the operator and the sidecar into dist/images/*.tar. The local cluster
 * already has their base, so it is left out. A file is written only if its bytes change.
 *
 *     test/cluster/images.sh --make node && node hack/images/build.ts
 */

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import {
  addProgram,
  type Base,
  createLayer,
  layOut,
  TAR_LAYER,
  tar,
  untar,
} from '../../cli/install/archive.ts';
import { imageFiles, PROGRAMS, processOf } from './programs.ts';

const ROOT = join(import.meta.dirname, '../..');
const base = await readBase(
  join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'fleet-reload/images/node.tar'),
);

// The images are named as in the chart's default values.
type WithImage = { readonly image: { readonly repository: string; readonly tag: string } };
const values = parse(
  readFileSync(join(ROOT, 'charts/fleet-reload/values.yaml'), 'utf8'),
) as WithImage & { readonly sidecar: WithImage };
await writeImage('operator', values);
await writeImage('sidecar', values.sidecar);

async function writeImage(
  name: keyof typeof PROGRAMS,
  { image: { repository, tag } }: WithImage,
): Promise<void> {
  const layer = await createLayer(await imageFiles(PROGRAMS[name], base.architecture));
  const image = addProgram(base, layer, processOf(PROGRAMS[name]));
  const file = join(ROOT, 'dist/images', `${name}.tar`);
  const bytes = await tar(layOut([image], `${repository}:${tag}`));
  if (existsSync(file) && readFileSync(file).equals(bytes)) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, bytes);
  renameSync(`${file}.${process.pid}`, file);
  console.log(`${file}: ${Math.round(bytes.length / 1000)} kB`);
}

type Config = { architecture: string; config: { Env: string[] }; rootfs: { diff_ids: [string] } };

/**
 * The base is a docker archive of one uncompressed layer, so that the layer's digest is also its
 * diff ID.
 */
async function readBase(file: string): Promise<Base> {
  const files = await untar(readFileSync(file));
  const read = (path: string) => files.get(path) ?? assert.fail(`${file} has no ${path}`);
  const [manifest] = JSON.parse(read('manifest.json').toString()) as [
    { Config: string; Layers: [string] },
  ];
  const { architecture, config, rootfs } = JSON.parse(read(manifest.Config).toString()) as Config;
  const layer = read(manifest.Layers[0]);
  const [digest] = rootfs.diff_ids;
  const descriptor = { mediaType: TAR_LAYER, digest, size: layer.length };
  return { architecture, env: config.Env, layers: [{ descriptor, diffId: digest }] };
}
