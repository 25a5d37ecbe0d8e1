/**
 * Builds images with a container engine, and brings them to a cluster. Also the program of
 * `make images`.
 */

import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Machine, runOnThisMachine, withAdvice } from './machine.ts';
import { writeNpmSecrets } from './npm-secrets.ts';
import { type Destination, registryOf, type Target } from './target.ts';
import { type Engine, findEngine } from './tools.ts';

export type ImageRef = { readonly repository: string; readonly tag: string };

/** The Dockerfile and the build context of each image. */
const SOURCES = {
  operator: ['--file=Dockerfile', '.'],
  sidecar: ['--file=Dockerfile', '.'],
  demo: ['--file=hack/demo/Dockerfile', 'test/cluster/src'],
};
type ImageName = keyof typeof SOURCES;
/** `tag` is the short ID of the image. */
export type BuiltImage = { readonly name: ImageName; readonly tag: string };

const LOAD_ARGS = {
  kind: ['load', 'image-archive', '--name'],
  k3d: ['image', 'import', '--cluster'],
  minikube: ['image', 'load', '--profile'],
};

/**
 * Builds an image, and pushes or loads it. The tag is the image's ID, so no node runs an older
 * build that it has cached.
 */
export function deliverImage(
  machine: Machine,
  engine: Engine,
  name: ImageName,
  { architecture, destination }: Pick<Target, 'architecture' | 'destination'>,
): ImageRef {
  return sendImage(machine, engine, buildImage(machine, engine, name, architecture), destination);
}

/** Pushes or loads an image. */
export function sendImage(
  machine: Machine,
  engine: Engine,
  { name, tag }: BuiltImage,
  destination: Destination,
): ImageRef {
  const registry = destination.kind === 'registry' ? destination.name : 'localhost';
  const repository = `${registry}/fleet-reload-${name}`;
  const ref = `${repository}:${tag}`;
  machine.say(`Sending the ${name} image to ${destination.name}`);
  machine.runQuietly(engine, 'tag', localRef(name), ref);
  if (destination.kind === 'registry') {
    // Docker has no --tls-verify flag for a push: insecure registries are set in its daemon.
    const skipsTls = machine.env['INSECURE'] === '1' && engine !== 'docker';
    const advice = `Check REGISTRY, and log in: ${engine} login ${registry.split('/')[0]}\nFor a registry without TLS, Podman and Buildah need INSECURE=1.`;
    const flags = skipsTls ? ['--tls-verify=false'] : [];
    withAdvice(advice, () => machine.runQuietly(engine, 'push', ...flags, ref));
  } else {
    const file = join(machine.folder, `${name}.tar`);
    saveImage(machine, engine, ref, file);
    machine.runQuietly(destination.kind, ...LOAD_ARGS[destination.kind], destination.name, file);
  }
  return { repository, tag };
}

/**
 * Helm's arguments for these images. The digest is cleared, because one from an earlier install
 * would override the tag.
 */
export function imageValues(operator: ImageRef, sidecar: ImageRef): readonly string[] {
  return Object.entries({ image: operator, 'sidecar.image': sidecar }).map(
    ([key, { repository, tag }]) =>
      `--set-string=${key}.repository=${repository},${key}.tag=${tag},${key}.digest=`,
  );
}

export function buildImage(
  machine: Machine,
  engine: Engine,
  name: ImageName,
  architecture: string,
): BuiltImage {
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
    ...(name === 'demo' ? [] : writeNpmSecrets(machine)),
    ...SOURCES[name],
  );
  return { name, tag: readFileSync(idFile, 'utf8').replace('sha256:', '').slice(0, 12) };
}

function saveImage(machine: Machine, engine: Engine, ref: string, file: string): void {
  rmSync(file, { force: true });
  if (engine === 'buildah')
    machine.runQuietly(engine, 'push', ref, `docker-archive:${file}:${ref}`);
  else machine.runQuietly(engine, 'save', `--output=${file}`, ref);
}

/** The name in the chart's default values. */
function localRef(name: ImageName): string {
  return `localhost/fleet-reload-${name}:dev`;
}

function makeImages(machine: Machine): void {
  const destination = registryOf(machine);
  const engine = findEngine(machine);
  const architecture = machine.env['ARCH'] || machine.architecture;
  const results = (['operator', 'sidecar'] as const).map((name) => {
    if (destination) {
      const image = deliverImage(machine, engine, name, { architecture, destination });
      return `Pushed ${image.repository}:${image.tag}`;
    }
    const file = `dist/images/whole/${name}.tar`;
    buildImage(machine, engine, name, architecture);
    mkdirSync('dist/images/whole', { recursive: true });
    saveImage(machine, engine, localRef(name), file);
    return `Saved ${localRef(name)} in ${file}`;
  });
  machine.say(results.join('\n'));
}

if (import.meta.main) await runOnThisMachine(makeImages);
