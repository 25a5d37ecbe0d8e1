/**
 * Writes container images as OCI archives, without a container engine. An image is a prebuilt base
 * plus one layer with our files. Equal input gives equal bytes, so an unchanged image is not
 * imported again.
 */

import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { extract, pack } from 'tar-stream';

/** A base image with one layer. */
export type Base = {
  /** The digest of the layer as it is transferred: a tar, with or without gzip. */
  readonly digest: string;
  readonly size: number;
  /** The digest of the uncompressed tar. Set only if the layer is compressed. */
  readonly unzipped?: string;
  readonly architecture: string;
  readonly env: readonly string[];
};

export type Image = {
  /** Such as `localhost/fleet-reload-sidecar:dev`. */
  readonly ref: string;
  readonly base: Base;
  readonly files: readonly Entry[];
  readonly entrypoint: readonly string[];
  readonly env: readonly string[];
  readonly user: string;
  readonly dir: string;
};

type Blob = { readonly descriptor: Descriptor; readonly bytes: Buffer };
type Descriptor = { readonly mediaType: string; readonly digest: string; readonly size: number };

const LAYER = 'application/vnd.oci.image.layer.v1.tar';
const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const INDEX = 'application/vnd.oci.image.index.v1+json';

/**
 * Returns the OCI archive of one image. Without `baseLayer`, the archive only refers to the base.
 * A containerd that already has the base then imports 50 KB instead of 115 MB.
 */
export async function archive(image: Image, baseLayer?: Buffer): Promise<Buffer> {
  const [manifest, ...parts] = await blobsOf(image, baseLayer);
  return await layout(image.ref, manifest, parts);
}

/**
 * Returns the OCI archive of a multi-platform image, and the digest that the image will have in a
 * registry.
 */
export async function archiveOfAll(images: readonly (readonly [Image, Buffer])[]): Promise<{
  readonly bytes: Buffer;
  readonly digest: string;
}> {
  const all = await Promise.all(
    images.map(async ([image, baseLayer]) => ({
      architecture: image.base.architecture,
      blobs: await blobsOf(image, baseLayer),
    })),
  );
  const manifests = all.map(({ architecture, blobs: [{ descriptor }] }) => ({
    ...descriptor,
    platform: { architecture, os: 'linux' },
  }));
  const index = blob(INDEX, json({ schemaVersion: 2, mediaType: INDEX, manifests }));
  const parts = new Map(
    all.flatMap(({ blobs }) => blobs).map((part) => [part.descriptor.digest, part]),
  );
  return {
    bytes: await layout(images[0]?.[0].ref ?? '', index, [...parts.values()]),
    digest: index.descriptor.digest,
  };
}

/** Returns the manifest first, then the blobs that it refers to. */
async function blobsOf(image: Image, baseLayer?: Buffer): Promise<readonly [Blob, ...Blob[]]> {
  const { base } = image;
  const layer = blob(LAYER, await tar(image.files));
  const config = blob(
    'application/vnd.oci.image.config.v1+json',
    json({
      architecture: base.architecture,
      os: 'linux',
      created: '1970-01-01T00:00:00Z',
      config: {
        User: image.user,
        WorkingDir: image.dir,
        Env: [...base.env, ...image.env],
        Entrypoint: image.entrypoint,
      },
      rootfs: { type: 'layers', diff_ids: [base.unzipped ?? base.digest, layer.descriptor.digest] },
    }),
  );
  const baseDescriptor = {
    mediaType: base.unzipped === undefined ? LAYER : `${LAYER}+gzip`,
    digest: base.digest,
    size: base.size,
  };
  const layers = [baseDescriptor, layer.descriptor];
  const manifest = blob(
    MANIFEST,
    json({ schemaVersion: 2, mediaType: MANIFEST, config: config.descriptor, layers }),
  );
  return [
    manifest,
    config,
    layer,
    ...(baseLayer ? [{ descriptor: baseDescriptor, bytes: baseLayer }] : []),
  ];
}

function layout(ref: string, main: Blob, parts: readonly Blob[]): Promise<Buffer> {
  const annotations = {
    'io.containerd.image.name': ref,
    'org.opencontainers.image.ref.name': ref.replace(/^.*:/, ''),
  };
  return tar([
    { path: 'oci-layout', bytes: json({ imageLayoutVersion: '1.0.0' }) },
    {
      path: 'index.json',
      bytes: json({ schemaVersion: 2, manifests: [{ ...main.descriptor, annotations }] }),
    },
    ...[main, ...parts].map(({ descriptor, bytes }) => ({
      path: `blobs/${descriptor.digest.replace(':', '/')}`,
      bytes,
    })),
  ]);
}

function blob(mediaType: string, bytes: Buffer): Blob {
  return { bytes, descriptor: { mediaType, digest: digestOf(bytes), size: bytes.length } };
}

export function digestOf(bytes: Buffer): string {
  return `sha256:${hash('sha256', bytes)}`;
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** One file in a tar. The file is owned by root and readable by all. */
export type Entry = {
  readonly path: string;
  readonly bytes: Buffer;
  readonly isExecutable?: boolean;
};

/** Returns a tar archive. Equal entries give equal bytes, because all files have the same time. */
export function tar(entries: readonly Entry[]): Promise<Buffer> {
  const packed = pack();
  for (const { path, bytes, isExecutable } of entries)
    packed.entry({ name: path, mode: isExecutable ? 0o755 : 0o644, mtime: new Date(0) }, bytes);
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
