/** The checks of `lint` that compare a policy with the ConfigMaps and Secrets in the files. */

import type { V1ConfigMap, V1Secret } from '@kubernetes/client-node';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source as PolicySource, sourcesOf, withoutHash } from '../../crds/source.ts';
import type { ApiFields } from '../../lib/kube/api-types.ts';
import {
  buildSchemaInput,
  faultsBySchema,
  type SchemaEntry,
} from '../../lib/preflight/schema-faults.ts';
import { sameNamespace } from './files.ts';
import { findSchemaDoubts } from './lint-schemas.ts';

/** The objects of the files, by their names without a hash. */
type SourcesByName = ReadonlyMap<string, readonly Source[]>;

export function indexSources(objects: readonly Source[]): SourcesByName {
  const sources = objects.filter(({ kind }) => kind === 'ConfigMap' || kind === 'Secret');
  return Map.groupBy(sources, ({ metadata }) => withoutHash(String(metadata?.name ?? '')));
}

function findSource(
  policy: ReloadPolicy,
  { kind, name, object = name }: Pick<PolicySource, 'kind' | 'name' | 'object'>,
  sources: SourcesByName,
): Source | undefined {
  const candidates = [withoutHash(object), name]
    .flatMap((it) => sources.get(it) ?? [])
    .filter((it) => it.kind === kind && sameNamespace(policy, it.metadata?.namespace));
  return (
    candidates.find((it) => it.metadata?.name === object) ??
    candidates.find((it) => withoutHash(it.metadata?.name ?? '') === name)
  );
}

export function sourceMistakes(policy: ReloadPolicy, sources: SourcesByName): readonly string[] {
  return sourcesOf(policy.spec.sources).flatMap((listed) => {
    const { kind, name, keys } = listed;
    const source = findSource(policy, listed, sources);
    if (source === undefined) return [];
    const existingKeys = new Set(
      [source.data, source.stringData, source.binaryData].flatMap((data) =>
        Object.keys(data ?? {}),
      ),
    );
    const missing = (keys ?? []).filter((key) => !existingKeys.has(key));
    // A source with a hash in its name, as from Kustomize, may be immutable: each edit is a new
    // object.
    const hasHash = source.metadata?.name !== withoutHash(name);
    const isImmutable = source.immutable === true && !hasHash;
    return [
      ...missing.map(
        (key) =>
          `${kind} ${name} has no key ${key}: it has ${[...existingKeys].join(', ') || 'none'}`,
      ),
      ...(isImmutable
        ? [`${kind} ${name} is immutable: no edit of it can ever be rolled out`]
        : []),
    ];
  });
}

/** Any object from a file. The fields are those of a ConfigMap or Secret. */
export type Source = ApiFields<
  V1ConfigMap & V1Secret,
  'metadata' | 'data' | 'stringData' | 'binaryData' | 'immutable',
  'kind'
>;

/** Preflight holds every edit if it does not find the key. */
export function schemaSourceMistakes(
  policy: ReloadPolicy,
  { source: name, key }: SchemaEntry,
  sources: SourcesByName,
): readonly string[] {
  const listed = sourcesOf(policy.spec.sources);
  // Without a list, the operator finds the sources in the pods.
  if (listed.length === 0) return [];
  const named = listed.filter((it) => it.name === name);
  if (named.length === 0)
    return [`spec.sources has no ${name}: it has ${listed.map((it) => it.name).join(', ')}`];
  // A ConfigMap and a Secret may have the same name, and one of them needs the key.
  const mistakes = named.flatMap((it) => {
    if (it.keys?.includes(key) === false)
      return `spec.sources does not list the key ${key} of ${name}`;
    const source = findSource(policy, it, sources);
    return source && !bytesAt(source, key) ? `${it.kind} ${name} has no key ${key}` : [];
  });
  return mistakes.length === named.length ? mistakes : [];
}

/** `written` is the schema as its author wrote it. */
export function schemaWarnings(
  policy: ReloadPolicy,
  entry: SchemaEntry,
  written: unknown,
  sources: SourcesByName,
): readonly string[] {
  const { source: name, key } = entry;
  const contents = (['ConfigMap', 'Secret'] as const).flatMap((kind) => {
    const source = findSource(policy, { kind, name }, sources);
    const bytes = source && bytesAt(source, key);
    return bytes ? [{ kind, name, files: [{ key, bytes }] }] : [];
  });
  const hasContent = contents.length > 0;
  const fault = hasContent
    ? (faultsBySchema(buildSchemaInput(contents, [entry]))?.message ?? null)
    : null;
  return [
    ...findSchemaDoubts(entry, written, hasContent),
    ...(fault === null ? [] : [`preflight would hold the content in the files: ${fault}`]),
  ];
}

function bytesAt({ kind, data, stringData, binaryData }: Source, key: string): Buffer | undefined {
  const [text, base64] = kind === 'Secret' ? [stringData, data] : [data, binaryData];
  if (typeof text?.[key] === 'string') return Buffer.from(text[key]);
  return typeof base64?.[key] === 'string' ? Buffer.from(base64[key], 'base64') : undefined;
}
