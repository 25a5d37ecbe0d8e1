/**
 * The content of a policy's ConfigMaps and Secrets (its sources), and the digests that name it.
 * A revision is the content of all sources at one moment.
 */

import { createHash, createHmac, hash, randomBytes } from 'node:crypto';
import { getOrCreate, type Kube, pathOf, SECRETS } from '../kube/client.ts';
import type { Revision } from '../model/situation.ts';
import { type Assign, contentOf, type FileEntry, type SourcePath } from '../protocol/protocol.ts';
import { Problem } from '../text/problem.ts';
import { MANAGED_BY, shortHash } from '../workloads/pod-marks.ts';

export type SourceKind = 'ConfigMap' | 'Secret';

export type SourceFile = { readonly key: string; readonly bytes: Buffer };

/** The content of one source. An optional source that is absent has no digest and no files. */
export type SourceContent = {
  readonly kind: SourceKind;
  readonly name: string;
  /** 16 hex digits, from `digestOf`. */
  readonly digest: string | null;
  readonly files: readonly SourceFile[];
  /** A controller, such as cert-manager, renews this source. */
  readonly isRenewed?: boolean;
  /** The labels for the source's copies. They are not part of the content. */
  readonly labels?: Readonly<Record<string, string>>;
};

/** The content of all sources of a policy at one moment. */
export type RevisionContent = {
  readonly name: Revision;
  /** `contentOf(files)`, which sidecars compare. It is not keyed, so it is never shown. */
  readonly content: string;
  readonly sources: readonly SourceContent[];
  readonly files: readonly FileEntry[];
  readonly bytes: (file: FileEntry) => Buffer;
};

/**
 * Up to this many files, only their total size matters. With more files, timeouts and volumes grow
 * with the file count.
 */
export const FEW_FILES = 350;

/** The kubelet's default mode for files. */
const FILE_MODE = 0o644;

export function revisionOf(sources: readonly SourceContent[]): RevisionContent {
  const bytesOf = new Map<string, Buffer>();
  const files = sources.flatMap((source) =>
    source.files.map(({ key, bytes }): FileEntry => {
      const path = pathOfSource(source);
      bytesOf.set(`${path}/${key}`, bytes);
      return {
        source: path,
        key,
        sha256: hash('sha256', bytes),
        bytes: bytes.length,
        mode: FILE_MODE,
      };
    }),
  );
  return {
    name: revisionName(sources),
    content: contentOf(files),
    sources,
    files,
    bytes: ({ source, key }) => bytesOf.get(`${source}/${key}`) ?? Buffer.alloc(0),
  };
}

type Named = Pick<SourceContent, 'kind' | 'name'> & { readonly digest?: string | null | undefined };

/**
 * Returns a digest of the sources' digests. Their order does not matter, so equal content gives an
 * equal revision.
 */
export function revisionName(sources: readonly Named[]): Revision {
  const lines = sources
    .map(({ kind, name, digest }) => `${kind}/${name} ${digest ?? '-'}\n`)
    .toSorted();
  return shortHash(lines.join(''), 16);
}

export function sizeOf({ files }: RevisionContent): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the file count of the largest revision. */
export function maxFilesIn(contents: readonly RevisionContent[]): number {
  return Math.max(0, ...contents.map(({ files }) => files.length));
}

/** The entry for the same ConfigMap or Secret. */
export function findSource<T extends Named>(
  sources: readonly T[] | undefined,
  { kind, name }: Named,
): T | undefined {
  return sources?.find((it) => it.kind === kind && it.name === name);
}

/** Whether `sources` have the same ConfigMap or Secret, with the same content. */
export function containsContent(sources: readonly Named[] | undefined, source: Named): boolean {
  return findSource(sources, source)?.digest === source.digest;
}

export function pathOfSource({ kind, name }: Named): SourcePath {
  return kind === 'ConfigMap' ? `configmaps/${name}` : `secrets/${name}`;
}

/**
 * A revision up to this size is sent inside its assignment. That is cheaper than a `want` from each
 * of ten thousand pods.
 */
export const ENCLOSED_BYTES = 16 * 1024;

/**
 * Returns the content of all files for `Assign.enclosed`. Returns null if it is too large, and must
 * be sent in binary frames.
 */
export function enclosedOf(content: RevisionContent): Assign['enclosed'] | null {
  if (sizeOf(content) > ENCLOSED_BYTES) return null;
  return Object.fromEntries(
    content.files.map((file) => [file.sha256, content.bytes(file).toString('base64')]),
  );
}

/**
 * Returns the key for the digests of one kind in one namespace, or for its signatures or its
 * fingerprint.
 */
export type DigestKeys = (
  namespace: string,
  use: SourceKind | 'signature' | 'fingerprint',
) => Buffer;

/**
 * Derives the keys from the installation's digest key. The operator shows a tenant the digest of
 * any content. With one key for all, the tenant could compare guesses with a Secret that the tenant
 * may not read.
 */
export function deriveDigestKeys(digestKey: Buffer): DigestKeys {
  return (namespace, use) => createHmac('sha256', digestKey).update(`${namespace}/${use}`).digest();
}

/**
 * Returns 16 hex digits that name the content of one source. The digest is keyed, because it is
 * shown in status and logs. Without a key, anybody could test passwords against it, or search for
 * two contents with the same digest.
 */
export function digestOf(files: readonly SourceFile[], key: Buffer): string {
  const hmac = createHmac('sha256', key);
  // The lengths come first, so that two different sets of files never give the same input.
  for (const file of files.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    hmac.update(`${file.key.length}:${file.key}${file.bytes.length}:`).update(file.bytes);
  }
  return hmac.digest('hex').slice(0, 16);
}

/**
 * Identifies a namespace's keys without revealing them. A restore into another namespace or
 * installation changes the fingerprint.
 */
export function keyPrint(keys: DigestKeys, namespace: string): string {
  return createHash('sha256')
    .update('fleet-reload digest key')
    .update(keys(namespace, 'fingerprint'))
    .digest('hex')
    .slice(0, 8);
}

const DIGEST_KEY_SECRET = 'fleet-reload-digest-key';

/**
 * Reads the digest key from the operator's namespace, or creates it. It is never rotated: every
 * revision's name would change.
 */
export async function digestKeyOf(
  kube: Pick<Kube, 'get' | 'create'>,
  namespace: string,
): Promise<Buffer> {
  const secret = await getOrCreate<{ data?: { key?: string } }>(
    kube,
    pathOf(SECRETS, { namespace }),
    DIGEST_KEY_SECRET,
    async () => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: DIGEST_KEY_SECRET, labels: { [MANAGED_BY]: 'fleet-reload' } },
      immutable: true,
      data: { key: randomBytes(32).toString('base64') },
    }),
  );
  const key = Buffer.from(secret.data?.key ?? '', 'base64');
  if (key.length < 32)
    throw new Error(
      `Secret ${DIGEST_KEY_SECRET} has no usable key: delete it, and the next start creates one`,
    );
  return key;
}

/**
 * A cache that holds its values weakly. Callers with the same key share one value, and one call of
 * `make`.
 */
export type WeakCache<T extends object> = (
  key: string,
  make: () => Promise<T | Problem>,
) => Promise<T | Problem>;

/** A Problem that `make` returns is not cached. */
export function createWeakCache<T extends object>(): WeakCache<T> {
  const values = new Map<string, WeakRef<T>>();
  const inFlight = new Map<string, Promise<T | Problem>>();
  const finalizer = new FinalizationRegistry<string>((key) => {
    if (values.get(key)?.deref() === undefined) values.delete(key);
  });

  return async (key, make) => {
    const cached = values.get(key)?.deref();
    if (cached !== undefined) return cached;
    const pending = inFlight.get(key) ?? make().finally(() => inFlight.delete(key));
    inFlight.set(key, pending);
    const value = await pending;
    if (value instanceof Problem || values.get(key)?.deref() === value) return value;
    values.set(key, new WeakRef(value));
    finalizer.register(value, key);
    return value;
  };
}
