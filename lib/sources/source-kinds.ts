import { isUtf8 } from 'node:buffer';
import { MAX_REVISION_FILES } from '../protocol/protocol.ts';
import type { SourceFile, SourceKind } from './content.ts';
import type { Marked } from './writers.ts';

/** One kind of source: how its object is read, and how its content is kept in an object of the same kind. */
type SourceObject = {
  readonly plural: 'configmaps' | 'secrets';
  readonly filesOf: (object: SourceData) => readonly SourceFile[];
  readonly bodyOf: (files: readonly SourceFile[]) => object;
};

export type SourceData = {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: NonNullable<Marked['ownerReferences']>;
    readonly managedFields?: readonly { readonly manager?: string; readonly time?: string }[];
  };
  readonly immutable?: boolean;
  readonly data?: Readonly<Record<string, string>>;
  readonly binaryData?: Readonly<Record<string, string>>;
};

/** The API server lets in an object with 150,000 keys, which would take 100 MB here. */
export const MAX_KEYS = MAX_REVISION_FILES;

/** Of an object that has more keys, one more than that: so it is told apart, and no two of its contents are taken for one that is kept. */
function filesIn(data: Readonly<Record<string, string>>, encoding: 'utf8' | 'base64', before = 0): readonly SourceFile[] {
  const files: SourceFile[] = [];
  for (const key in data) {
    if (before + files.length > MAX_KEYS) break;
    files.push({ key, bytes: ownBytes(data[key] ?? '', encoding) });
  }
  return files;
}

export const configMap: SourceObject = {
  plural: 'configmaps',
  filesOf: ({ data = {}, binaryData = {} }) => {
    const files = filesIn(data, 'utf8');
    return [...files, ...filesIn(binaryData, 'base64', files.length)];
  },
  /** Text where the bytes are text, so that people can read what is kept. */
  bodyOf: (files) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    data: Object.fromEntries(files.filter(({ bytes }) => isUtf8(bytes)).map(({ key, bytes }) => [key, bytes.toString('utf8')])),
    binaryData: Object.fromEntries(files.filter(({ bytes }) => !isUtf8(bytes)).map(({ key, bytes }) => [key, bytes.toString('base64')])),
  }),
};

export const secret: SourceObject = {
  plural: 'secrets',
  filesOf: ({ data = {} }) => filesIn(data, 'base64'),
  /** Opaque: a kept kubernetes.io/tls would have to have keys that the policy may have left out. */
  bodyOf: (files) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'Opaque',
    data: Object.fromEntries(files.map(({ key, bytes }) => [key, bytes.toString('base64')])),
  }),
};

/** A file a kind. */
export const kinds: Readonly<Record<SourceKind, SourceObject>> = { ConfigMap: configMap, Secret: secret };

/**
 * Bytes that are kept, in memory of their own: small ones of `Buffer.from` lie in a slab of some KiB with whatever was made beside them, and hold all of
 * it for as long as they live.
 */
export function ownBytes(text: string, encoding: 'utf8' | 'base64'): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text, encoding));
  return bytes.subarray(0, bytes.write(text, encoding));
}
