/**
 * Writes container images as OCI archives, without a container engine. An image is a prebuilt base
 * plus one layer with our files. Equal input gives equal bytes, so an unchanged image is not
 * imported again.
 */

import { hash } from 'node:crypto';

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
export function archive(image: Image, baseLayer?: Buffer): Buffer {
  const [manifest, ...parts] = blobsOf(image, baseLayer);
  return layout(image.ref, manifest, parts);
}

/**
 * Returns the OCI archive of a multi-platform image, and the digest that the image will have in a
 * registry.
 */
export function archiveOfAll(images: readonly (readonly [Image, Buffer])[]): {
  readonly bytes: Buffer;
  readonly digest: string;
} {
  const all = images.map(([image, baseLayer]) => ({
    architecture: image.base.architecture,
    blobs: blobsOf(image, baseLayer),
  }));
  const manifests = all.map(({ architecture, blobs: [{ descriptor }] }) => ({
    ...descriptor,
    platform: { architecture, os: 'linux' },
  }));
  const index = blob(INDEX, json({ schemaVersion: 2, mediaType: INDEX, manifests }));
  const parts = new Map(
    all.flatMap(({ blobs }) => blobs).map((part) => [part.descriptor.digest, part]),
  );
  return {
    bytes: layout(images[0]?.[0].ref ?? '', index, [...parts.values()]),
    digest: index.descriptor.digest,
  };
}

/** Returns the manifest first, then the blobs that it refers to. */
function blobsOf(image: Image, baseLayer?: Buffer): readonly [Blob, ...Blob[]] {
  const { base } = image;
  const layer = blob(LAYER, tar(image.files));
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

function layout(ref: string, main: Blob, parts: readonly Blob[]): Buffer {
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

/**
 * One file in a tar. The path has at most 100 bytes. The file is owned by root and readable by all.
 */
export type Entry = {
  readonly path: string;
  readonly bytes: Buffer;
  readonly isExecutable?: boolean;
};

const BLOCK = 512;
/** Where each field of a ustar header begins. Numbers are written as octal text. */
const OFFSET = {
  path: 0,
  mode: 100,
  uid: 108,
  gid: 116,
  size: 124,
  mtime: 136,
  checksum: 148,
  type: 156,
  magic: 257,
};
const MAX_PATH_BYTES = 100;
const REGULAR_FILE = '0';

/** Returns a ustar archive. Equal entries give equal bytes. */
export function tar(entries: readonly Entry[]): Buffer {
  const blocks = entries.flatMap((entry) => [
    header(entry),
    entry.bytes,
    padding(entry.bytes.length),
  ]);
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK)]);
}

function header({ path, bytes, isExecutable }: Entry): Buffer {
  if (Buffer.byteLength(path) > MAX_PATH_BYTES)
    throw new Error(`a path in a tar is at most 100 bytes: ${path}`);
  const block = Buffer.alloc(BLOCK);
  const octal = (value: number, at: number, digits: number) =>
    block.write(value.toString(8).padStart(digits, '0'), at);
  block.write(path, OFFSET.path);
  octal(isExecutable ? 0o755 : 0o644, OFFSET.mode, 7);
  octal(0, OFFSET.uid, 7);
  octal(0, OFFSET.gid, 7);
  octal(bytes.length, OFFSET.size, 11);
  octal(0, OFFSET.mtime, 11);
  block.write('        ', OFFSET.checksum); // The checksum is computed with spaces in its field.
  block.write(REGULAR_FILE, OFFSET.type);
  block.write('ustar\x0000', OFFSET.magic, 'latin1');
  const checksum = block.reduce((sum, byte) => sum + byte, 0);
  octal(checksum, OFFSET.checksum, 6);
  block.write('\0 ', OFFSET.checksum + 6, 'latin1');
  return block;
}

function padding(size: number): Buffer {
  return Buffer.alloc((BLOCK - (size % BLOCK)) % BLOCK);
}

/** Returns the regular files of a tar, by path. Links and folders are skipped. */
export function untar(archive: Buffer): ReadonlyMap<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (let at = 0; at + BLOCK <= archive.length && archive[at] !== 0; ) {
    const text = (from: number, length: number) =>
      archive.toString('utf8', at + from, at + from + length).replace(/\0.*$/s, '');
    const size = Number.parseInt(text(OFFSET.size, 12), 8);
    if (text(OFFSET.type, 1) === REGULAR_FILE)
      files.set(text(OFFSET.path, MAX_PATH_BYTES), archive.subarray(at + BLOCK, at + BLOCK + size));
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
  }
  return files;
}
