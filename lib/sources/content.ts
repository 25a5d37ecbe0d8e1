import { createHash, createHmac, randomBytes } from 'node:crypto';
import { type Assign, contentOf, type FileEntry, type SourcePath } from '../protocol/protocol.ts';
import type { Revision } from '../../operator/plan/situation.ts';
import type { Kube } from '../kube/client.ts';
import { isKube } from '../kube/errors.ts';
import { pathOf } from '../kube/paths.ts';

export type SourceKind = 'ConfigMap' | 'Secret';

export type SourceFile = { readonly key: string; readonly bytes: Buffer };

/** What one source said when it was read. An optional source that is not there has no digest and no files. */
export type SourceContent = {
  readonly kind: SourceKind;
  readonly name: string;
  /** 16 hex digits; a Secret's is keyed. */
  readonly digest: string | null;
  readonly files: readonly SourceFile[];
  /** A machine renews it, as its object says now. */
  readonly isRenewed?: boolean;
};

/** The content of all sources of a policy at one moment. */
export type RevisionContent = {
  readonly name: Revision;
  /** What sidecars compare: `contentOf(files)`. Not keyed, and so never shown. */
  readonly content: string;
  readonly sources: readonly SourceContent[];
  readonly files: readonly FileEntry[];
  readonly bytes: (file: FileEntry) => Buffer;
};

/** Up to so many files it is their bytes that count. Of more, each one takes room and time, however small it is. */
export const FEW_FILES = 350;

/** As the kubelet gives files that name no mode of their own. */
const FILE_MODE = 0o644;

export function revisionOf(sources: readonly SourceContent[]): RevisionContent {
  const bytesOf = new Map<string, Buffer>();
  const files = sources.flatMap((source) =>
    source.files.map(({ key, bytes }): FileEntry => {
      const path = pathOfSource(source);
      bytesOf.set(`${path}/${key}`, bytes);
      return { source: path, key, sha256: sha256(bytes), bytes: bytes.length, mode: FILE_MODE };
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

/** Made of the sources' digests, in no order: equal content is an equal revision. */
export function revisionName(sources: readonly Named[]): Revision {
  const lines = sources.map(({ kind, name, digest }) => `${kind}/${name} ${digest ?? '-'}\n`).toSorted();
  return sha256(lines.join('')).slice(0, 16);
}

export function sizeOf({ files }: RevisionContent): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Of the largest one. */
export function maxFilesIn(contents: readonly RevisionContent[]): number {
  return Math.max(0, ...contents.map(({ files }) => files.length));
}

export function pathOfSource({ kind, name }: { readonly kind: SourceKind; readonly name: string }): SourcePath {
  return kind === 'ConfigMap' ? `configmaps/${name}` : `secrets/${name}`;
}

function sha256(bytes: Buffer | string): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Up to this size a revision goes out in its assignment: to be asked for it would cost ten thousand pods more than to tell them at once. */
export const ENCLOSED_BYTES = 16 * 1024;

/** The bytes of all its files, for `Assign.enclosed`; null where they are too many, and travel in frames of their own. */
export function enclosedOf(content: RevisionContent): Assign['enclosed'] | null {
  if (sizeOf(content) > ENCLOSED_BYTES) return null;
  return Object.fromEntries(content.files.map((file) => [file.sha256, content.bytes(file).toString('base64')]));
}

/**
 * 16 hex digits that name the content of one source. Keyed: names are shown in status and logs, and an unkeyed digest would let anybody try
 * passwords against it, or look for two contents of one name.
 */
export function digestOf(files: readonly SourceFile[], key: Buffer): string {
  const hash = createHmac('sha256', key);
  // Lengths before the bytes: no two different sets of files are fed alike.
  for (const file of files.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    hash.update(`${file.key.length}:${file.key}${file.bytes.length}:`).update(file.bytes);
  }
  return hash.digest('hex').slice(0, 16);
}

/** Tells which key named an object, and nothing of the key. */
export function keyPrint(key: Buffer): string {
  return createHash('sha256').update('fleet-reload digest key').update(key).digest('hex').slice(0, 8);
}

const NAME = 'fleet-reload-digest-key';

/** The key of Secrets' digests: made once in the operator's namespace, and never rotated by itself, since every revision's name would change. */
export async function digestKeyOf(kube: Pick<Kube, 'get' | 'create'>, namespace: string): Promise<Buffer> {
  const secrets = { apiVersion: 'v1', plural: 'secrets' };
  const read = async () => {
    const secret = await kube.get<{ data?: { key?: string } }>(pathOf(secrets, { namespace, name: NAME }));
    return secret === null ? null : Buffer.from(secret.data?.key ?? '', 'base64');
  };
  const present = await read();
  if (present !== null) return checked(present);
  try {
    const key = randomBytes(32);
    await kube.create(pathOf(secrets, { namespace }), {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: NAME, labels: { 'app.kubernetes.io/managed-by': 'fleet-reload' } },
      immutable: true,
      data: { key: key.toString('base64') },
    });
    return key;
  } catch (error) {
    // Two operators start at once: the first one's key is everybody's.
    if (!isKube(error, 'AlreadyExists')) throw error;
    return checked((await read()) ?? Buffer.alloc(0));
  }
}

function checked(key: Buffer): Buffer {
  if (key.length < 32) throw new Error(`Secret ${NAME} has no usable key: delete it, and the next start makes one`);
  return key;
}

/** What several have alike, made once: for as long as one of them has it, and while it is being made. */
export type Shared<T extends object> = (key: string, make: () => Promise<T | string>) => Promise<T | string>;

/** A sentence in place of the thing is not kept: the next one asks anew. */
export function createShared<T extends object>(): Shared<T> {
  const known = new Map<string, WeakRef<T>>();
  const making = new Map<string, Promise<T | string>>();
  const gone = new FinalizationRegistry<string>((key) => {
    if (known.get(key)?.deref() === undefined) known.delete(key);
  });

  return async (key, make) => {
    const there = known.get(key)?.deref();
    if (there !== undefined) return there;
    const begun = making.get(key) ?? make().finally(() => making.delete(key));
    making.set(key, begun);
    const made = await begun;
    if (typeof made === 'string' || known.get(key)?.deref() === made) return made;
    known.set(key, new WeakRef(made));
    gone.register(made, key);
    return made;
  };
}
