/**
 * Builds the parts from which cli/install/assemble.ts makes the images: the layers of our programs,
 * and the names of Node.js' packages. As a program, it writes them into this checkout.
 */

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createLayer } from '../../cli/install/archive.ts';
import {
  ARCHITECTURES,
  type ImageName,
  type LockedPackage,
  PARTS_FILE,
  type Parts,
} from '../../cli/install/assemble.ts';
import { readKoffi } from './koffi.ts';
import { bundledFiles, PROGRAMS, processOf } from './programs.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Returns the npm packages that each image has, as `name@version`. */
export async function writeParts(root: string): Promise<Record<ImageName, readonly string[]>> {
  const folder = dirname(join(root, PARTS_FILE));
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const packages = { operator: [] as string[], sidecar: [] as string[] };
  const writeLayer = async (name: ImageName, layer: string, files: typeof sidecarFiles) => {
    writeFileSync(join(folder, layer), (await createLayer(files)).bytes);
    packages[name].push(...files.flatMap((file) => file.packages));
    return { layer, process: processOf(PROGRAMS[name]) };
  };
  const sidecarFiles = await bundledFiles(PROGRAMS.sidecar);
  const operatorFiles = await bundledFiles(PROGRAMS.operator);
  const operator = await writeLayer('operator', 'operator.tar.gz', operatorFiles);
  const parts: Record<string, Parts> = {};
  for (const architecture of ARCHITECTURES) {
    const files = [...sidecarFiles, readKoffi(architecture)];
    const sidecar = await writeLayer('sidecar', `sidecar-${architecture}.tar.gz`, files);
    parts[architecture] = { node: findNode(architecture), operator, sidecar };
  }
  writeFileSync(join(root, PARTS_FILE), JSON.stringify(parts, null, 2));
  return packages;
}

function findNode(architecture: string): LockedPackage {
  const name = `node-linux-${architecture === 'amd64' ? 'x64' : architecture}`;
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, LockedPackage>;
  };
  const { version, integrity } = packages[`node_modules/${name}`] ?? assert.fail(name);
  return { name, version, integrity };
}

if (import.meta.main) await writeParts(ROOT);
