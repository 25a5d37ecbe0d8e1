/**
 * Builds images with a container engine: the apps of the demo, and ours for `DOCKERFILE=1 make
 * test`. As a program, it writes ours into dist/images.
 */

import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { IMAGE_NAMES } from '../../cli/install/assemble.ts';
import type { Machine } from '../../cli/install/machine.ts';
import { runScript } from './run-script.ts';

export type Engine = 'docker' | 'podman' | 'buildah';

/** The Dockerfile and the build context of each image. */
const SOURCES = {
  operator: { file: 'Dockerfile', context: '.' },
  sidecar: { file: 'Dockerfile', context: '.' },
  demo: { file: 'hack/demo/Dockerfile', context: 'test/cluster/src' },
};

/** If no engine works, the error has the script's advice. */
export function findEngine(machine: Machine, ...purpose: readonly 'kind'[]): Engine {
  return machine.read(join(machine.root, 'hack/make/engine.sh'), ...purpose) as Engine;
}

/** Returns the ID of the image. */
export function buildWithEngine(
  machine: Machine,
  engine: Engine,
  name: keyof typeof SOURCES,
  architecture: string,
): string {
  machine.say(`Building the ${name} image with ${engine}. A first build can take minutes.`);
  const idFile = join(machine.folder, `${name}.id`);
  const bases = ['NODE_IMAGE', 'BASE_IMAGE'].filter((key) => machine.env[key]);
  machine.runQuietly(
    engine,
    // Docker's provenance has the time of the build, so it would change the ID each time.
    ...(engine === 'docker'
      ? ['buildx', 'build', '--load', '--provenance=false']
      : ['build', '--layers']),
    `--platform=linux/${architecture}`,
    `--target=${name}`,
    `--tag=${localRef(name)}`,
    `--iidfile=${idFile}`,
    ...bases.map((key) => `--build-arg=${key}=${machine.env[key]}`),
    `--file=${join(machine.root, SOURCES[name].file)}`,
    join(machine.root, SOURCES[name].context),
  );
  return readFileSync(idFile, 'utf8').trim();
}

/** Writes the image that was built as `name` into an archive, with the name `ref`. */
export function saveImage(
  machine: Machine,
  engine: Engine,
  name: keyof typeof SOURCES,
  ref: string,
  file: string,
): void {
  rmSync(file, { force: true });
  machine.runQuietly(engine, 'tag', localRef(name), ref);
  if (engine === 'buildah')
    machine.runQuietly(engine, 'push', ref, `docker-archive:${file}:${ref}`);
  else machine.runQuietly(engine, 'save', `--output=${file}`, ref);
}

/** The name in the chart's default values. */
export function localRef(name: string): string {
  return `localhost/fleet-reload-${name}:dev`;
}

if (import.meta.main)
  await runScript((machine) => {
    const engine = findEngine(machine);
    const folder = join(machine.root, 'dist/images');
    mkdirSync(folder, { recursive: true });
    for (const name of IMAGE_NAMES) {
      buildWithEngine(machine, engine, name, machine.architecture);
      saveImage(machine, engine, name, localRef(name), join(folder, `${name}.tar`));
    }
  });
