/** Brings our images to a registry or to a local cluster, and names them for Helm. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { digestOfImages, type Image, layOut, tar, writeFiles } from './archive.ts';
import { assembleImages, type ImageName, readParts } from './assemble.ts';
import { pullBase } from './base-image.ts';
import { type Machine, pathOf, withAdvice } from './machine.ts';
import type { Destination } from './target.ts';
import { provideTool } from './tools.ts';

export type ImageRef = {
  readonly repository: string;
  readonly tag: string;
  readonly digest?: string;
};

export type BuiltImages = Readonly<Record<ImageName, readonly Image[]>>;

const LOAD_ARGS = {
  kind: ['load', 'image-archive', '--name'],
  // In its default mode, k3d exits with 0 after a failed import.
  k3d: ['image', 'import', '--mode=direct', '--cluster'],
  minikube: ['image', 'load', '--profile'],
};

export async function buildImages(
  machine: Machine,
  architectures: readonly string[],
): Promise<BuiltImages> {
  // A plugin without the parts stops before it downloads anything.
  for (const architecture of architectures) readParts(machine, architecture);
  await provideTool(machine, 'crane');
  machine.say(`Building the images for ${architectures.join(' and ')}.`);
  const bases = architectures.map((architecture) => pullBase(machine, architecture));
  return await assembleImages(machine, bases);
}

/** The tags come from the digests, so no node runs an older build that it has cached. */
export async function sendImages(
  machine: Machine,
  built: BuiltImages,
  destination: Destination,
): Promise<readonly [operator: ImageRef, sidecar: ImageRef]> {
  const send = async (name: ImageName) => {
    const image = nameImage(name, digestOfImages(built[name]), destination);
    const files = layOut(built[name], formatImageRef(image));
    const isPushed = destination.kind === 'registry';
    // crane reads several architectures only from a folder.
    const path = join(machine.folder, isPushed ? name : `${name}.tar`);
    if (isPushed) writeFiles(path, files);
    else writeFileSync(path, await tar(files));
    sendImage(machine, path, image, destination);
    return image;
  };
  return [await send('operator'), await send('sidecar')];
}

export function nameImage(name: string, digest: string, destination: Destination): ImageRef {
  const registry = destination.kind === 'registry' ? destination.name : 'localhost';
  const tag = digest.replace('sha256:', '').slice(0, 12);
  return { repository: `${registry}/fleet-reload-${name}`, tag };
}

/** `path` is an archive that has the image's name, or a folder for a push. */
export function sendImage(
  machine: Machine,
  path: string,
  image: ImageRef,
  { kind, name }: Destination,
): void {
  const ref = formatImageRef(image);
  if (kind !== 'registry') {
    machine.say(`Loading ${ref}`);
    return machine.runQuietly(kind, ...LOAD_ARGS[kind], name, path);
  }
  machine.say(`Pushing ${ref}`);
  const advice = `Check the registry's name, and log in with docker login, or with:
    ${pathOf('crane', machine.env)} auth login ${name.split('/')[0]} --username USER --password-stdin
A registry without TLS needs --insecure (for make: INSECURE=1).`;
  const flags = machine.env['INSECURE'] === '1' ? ['--insecure'] : [];
  withAdvice(advice, () => machine.runQuietly('crane', 'push', ...flags, path, ref));
}

/**
 * Helm's arguments for these images. A missing digest is cleared, because one from an earlier
 * install would override the tag.
 */
export function imageValues(operator: ImageRef, sidecar: ImageRef): readonly string[] {
  return Object.entries({ image: operator, 'sidecar.image': sidecar }).map(
    ([key, { repository, tag, digest = '' }]) =>
      `--set-string=${key}.repository=${repository},${key}.tag=${tag},${key}.digest=${digest}`,
  );
}

export function formatImageRef({ repository, tag }: ImageRef): string {
  return `${repository}:${tag}`;
}

/** Parses a name such as `registry.example.com:5000/team/operator:1.2`, or one with `@sha256:…`. */
export function parseImageRef(text: string): ImageRef | null {
  const [, repository, tag = '', digest = ''] =
    /^((?:[\w.-]+:\d+\/)?[\w./-]+)(?::([\w.-]+))?(?:@(sha256:[0-9a-f]{64}))?$/.exec(text) ?? [];
  return repository === undefined || tag + digest === '' ? null : { repository, tag, digest };
}
