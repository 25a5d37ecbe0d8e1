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
import { archive, type Base, untar } from './archive.ts';
import { imageFiles, imageOf, PROGRAMS } from './programs.ts';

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
  const image = imageOf(
    PROGRAMS[name],
    await imageFiles(PROGRAMS[name], base.architecture),
    `${repository}:${tag}`,
    base,
  );
  const file = join(ROOT, 'dist/images', `${name}.tar`);
  const bytes = await archive(image);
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
  return { digest: rootfs.diff_ids[0], size: layer.length, architecture, env: config.Env };
}
