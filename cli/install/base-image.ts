/** Pulls the base of our images, which has the libraries that Node.js loads, and no shell. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Base, blobPath, type Descriptor, GZIP_LAYER } from './archive.ts';
import { type Machine, withAdvice } from './machine.ts';
import { SetupError } from './setup-error.ts';

/** The digest is that of the index of all architectures. See docs/design/publishing.md. */
const DEFAULT_BASE =
  'gcr.io/distroless/cc-debian13:nonroot@sha256:e792ab3d241a468a4fd7519ddbbebe66b49b5f365771716ea688ad40b6c6f1c2';

/** An OCI manifest must not use Docker's name for the same format. */
const DOCKER_LAYER = 'application/vnd.docker.image.rootfs.diff.tar.gzip';

type Manifest = { readonly config: Descriptor; readonly layers: readonly Descriptor[] };
type Config = {
  readonly architecture: string;
  readonly config?: { readonly Env?: readonly string[] | null };
  readonly rootfs: { readonly diff_ids: readonly string[] };
};

export function pullBase(machine: Machine, architecture: string): Base {
  const { BASE_IMAGE: mirror, INSECURE: insecure } = machine.env;
  const ref = mirror || DEFAULT_BASE;
  const folder = join(machine.folder, `base-${architecture}`);
  const flags = [`--platform=linux/${architecture}`, '--format=oci'];
  if (mirror && insecure === '1') flags.push('--insecure');
  const advice = `To use a mirror, copy the base with all its architectures, and name the copy in --base-image (for make: BASE_IMAGE=…):
    crane copy ${DEFAULT_BASE} registry.example.com/team/base:1
If all nodes will always have one architecture, --arch builds only for it (for make: ARCH=…).`;
  return withAdvice(advice, () => {
    machine.runQuietly('crane', 'pull', ...flags, ref, folder);
    const base = readBase(folder);
    // crane ignores --platform if the name has only one image.
    if (base.architecture !== architecture)
      throw new SetupError(`The base ${ref} is for ${base.architecture}, not ${architecture}.`);
    return base;
  });
}

/** `folder` has one image in the OCI layout. */
function readBase(folder: string): Base {
  const read = (blob: Descriptor) => readFileSync(join(folder, blobPath(blob)));
  const index = readFileSync(join(folder, 'index.json'), 'utf8');
  const [top] = (JSON.parse(index) as { manifests: [Descriptor] }).manifests;
  const manifest = JSON.parse(read(top).toString()) as Manifest;
  const { architecture, config, rootfs } = JSON.parse(read(manifest.config).toString()) as Config;
  const layers = manifest.layers.map(({ mediaType, digest, size }, i) => {
    const type = mediaType === DOCKER_LAYER ? GZIP_LAYER : mediaType;
    const descriptor = { mediaType: type, digest, size };
    return { descriptor, diffId: rootfs.diff_ids[i] ?? '', bytes: read(descriptor) };
  });
  return { architecture, env: config?.Env ?? [], layers };
}
