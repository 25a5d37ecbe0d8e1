/**
 * Writes container images in the OCI layout, without a container engine. Equal input gives equal
 * bytes, so an unchanged image is neither pushed nor imported again.
 */

import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { extract, pack } from 'tar-stream';

export type Descriptor = {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
};

/** Without `bytes`, an archive only refers to the blob. The importer must have it already. */
type Blob = { readonly descriptor: Descriptor; readonly bytes?: Buffer };

/** `diffId` is the digest of the uncompressed tar. */
export type Layer = Blob & { readonly diffId: string };

export type Base = {
  /** As Kubernetes names it, such as `amd64`. */
  readonly architecture: string;
  readonly env: readonly string[];
  readonly layers: readonly Layer[];
};

/** How an image starts its program. */
export type Process = {
  readonly entrypoint: readonly string[];
  readonly env: readonly string[];
  readonly user: string;
  readonly dir: string;
};

export type Image = Base & Process;

export const TAR_LAYER = 'application/vnd.oci.image.layer.v1.tar';
export const GZIP_LAYER = `${TAR_LAYER}+gzip`;
const CONFIG = 'application/vnd.oci.image.config.v1+json';
const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const INDEX = 'application/vnd.oci.image.index.v1+json';

/** Runtimes disagree on the mode of a folder that a layer does not list, so it lists them all. */
export async function createLayer(files: readonly Entry[]): Promise<Layer & Required<Blob>> {
  const listParents = (path: string): string[] =>
    path.includes('/') ? [...listParents(posix.dirname(path)), posix.dirname(path)] : [];
  const plain = await tar(files, [...new Set(files.flatMap(({ path }) => listParents(path)))]);
  return { ...toBlob(GZIP_LAYER, await promisify(gzip)(plain)), diffId: digestOf(plain) };
}

/** `bytes` is a tar with gzip. */
export function readLayer(bytes: Buffer): Layer {
  return { ...toBlob(GZIP_LAYER, bytes), diffId: digestOf(gunzipSync(bytes)) };
}

/** Puts a program's layer on a base. A variable of the program replaces that of the base. */
export function addProgram(base: Base, layer: Layer, process: Process): Image {
  const env = new Map([...base.env, ...process.env].map((it) => [it.split('=')[0], it]));
  return { ...base, ...process, env: [...env.values()], layers: [...base.layers, layer] };
}

/** The digest that a registry gives these images, which differ in their architecture. */
export function digestOfImages(images: readonly Image[]): string {
  return listBlobs(images).top.descriptor.digest;
}

/**
 * The files of a folder for `crane push`, or of an archive. `ref` is a name such as
 * `localhost/fleet-reload-sidecar:dev`.
 */
export function layOut(images: readonly Image[], ref: string): readonly Entry[] {
  const { top, blobs } = listBlobs(images);
  const annotations = {
    'io.containerd.image.name': ref,
    'org.opencontainers.image.ref.name': ref.replace(/^.*:/, ''),
  };
  const index = { schemaVersion: 2, manifests: [{ ...top.descriptor, annotations }] };
  // Docker, which minikube may run, reads only this list. It cannot name an architecture.
  const forDocker = images.map((image) => ({
    Config: blobPath(describeConfig(image).descriptor),
    RepoTags: [ref],
    Layers: image.layers.map(({ descriptor }) => blobPath(descriptor)),
  }));
  const byPath = new Map(blobs.map(({ descriptor, bytes }) => [blobPath(descriptor), bytes]));
  return [
    { path: 'oci-layout', bytes: json({ imageLayoutVersion: '1.0.0' }) },
    { path: 'index.json', bytes: json(index) },
    ...(images.length === 1 ? [{ path: 'manifest.json', bytes: json(forDocker) }] : []),
    ...[...byPath].flatMap(([path, bytes]) => (bytes ? { path, bytes } : [])),
  ];
}

export function blobPath({ digest }: Descriptor): string {
  return `blobs/${digest.replace(':', '/')}`;
}

/** `top` is the manifest of a single image, or the index of several. */
function listBlobs(images: readonly Image[]): { top: Blob; blobs: readonly Blob[] } {
  const described = images.map((image) => {
    const config = describeConfig(image);
    const layers = image.layers.map(({ descriptor }) => descriptor);
    const content = { schemaVersion: 2, mediaType: MANIFEST, config: config.descriptor, layers };
    return { image, config, manifest: toBlob(MANIFEST, json(content)) };
  });
  const manifests = described.map(({ image: { architecture }, manifest }) => ({
    ...manifest.descriptor,
    platform: { architecture, os: 'linux' },
  }));
  const top =
    described.length === 1 && described[0]
      ? described[0].manifest
      : toBlob(INDEX, json({ schemaVersion: 2, mediaType: INDEX, manifests }));
  const parts = described.flatMap((it) => [it.manifest, it.config, ...it.image.layers]);
  return { top, blobs: [top, ...parts] };
}

function describeConfig({ architecture, user, dir, env, entrypoint, layers }: Image): Blob {
  const config = {
    architecture,
    os: 'linux',
    created: '1970-01-01T00:00:00Z',
    config: { User: user, WorkingDir: dir, Env: env, Entrypoint: entrypoint },
    rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
  };
  return toBlob(CONFIG, json(config));
}

function toBlob(mediaType: string, bytes: Buffer): Required<Blob> {
  return { bytes, descriptor: { mediaType, digest: digestOf(bytes), size: bytes.length } };
}

function digestOf(bytes: Buffer): string {
  return `sha256:${hash('sha256', bytes)}`;
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** One file in a tar. It is owned by root. By default all may read it. */
export type Entry = { readonly path: string; readonly bytes: Buffer; readonly mode?: number };

export function writeFiles(folder: string, files: readonly Entry[]): void {
  for (const { path, bytes } of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
}

/** Returns a tar archive. Equal entries give equal bytes, because all files have the same time. */
export function tar(entries: readonly Entry[], folders: readonly string[] = []): Promise<Buffer> {
  const packed = pack();
  const mtime = new Date(0);
  for (const name of folders) packed.entry({ name, type: 'directory', mode: 0o755, mtime });
  for (const { path, bytes, mode = 0o644 } of entries)
    packed.entry({ name: path, mode, mtime }, bytes);
  packed.finalize();
  return buffer(packed);
}

/** Returns the regular files of a tar, by path. Links and folders are skipped. */
export async function untar(archive: Buffer): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map<string, Buffer>();
  const entries = extract();
  entries.end(archive);
  for await (const entry of entries) {
    const bytes = await buffer(entry);
    if (entry.header.type === 'file') files.set(entry.header.name, bytes);
  }
  return files;
}
