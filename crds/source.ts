// The schema of `spec.sources`: the ConfigMaps and Secrets that a policy watches.

import { z } from 'zod';
import { dataKey, objectName } from './names.ts';
import { eitherOr, isUnique, type Rule, ruled, setOf } from './rule.ts';

const keys = setOf(z.array(dataKey('each key')).min(1).max(64))
  .optional()
  .describe(
    'The keys to include in the revision, such as [tls.crt, tls.key]. Defaults to all keys.',
  );
const optional = z
  .boolean()
  .default(false)
  .describe(
    'Whether the source can be missing. A missing optional source contributes no files. A missing required source pauses the policy.',
  );

const live = z
  .boolean()
  .optional()
  .describe(
    'Whether the app rereads the source itself. If true, the source is never pinned and its edits do not replace pods. Applies to the restart handle.',
  );

const together = z
  .boolean()
  .optional()
  .describe(
    'Whether all pods must have the same content, such as a token that they use to authenticate each other. If true, edits to this source skip the waves.',
  );

function sourceOfKind(kind: 'ConfigMap' | 'Secret') {
  const name = objectName('name').describe(
    `The ${kind}'s name. It also matches this name with a kustomize hash suffix.`,
  );
  return z.object({ name, keys, optional, live, together });
}

type SourceEntry = z.output<typeof SourceEntry>;
const SourceEntry = z.object({
  configMap: sourceOfKind('ConfigMap').optional().describe('A ConfigMap to watch.'),
  secret: sourceOfKind('Secret')
    .optional()
    .describe('A Secret to watch. Its content never appears in a status, log, event or metric.'),
});

/** One ConfigMap or Secret that a policy watches. */
export type Source = {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  /** The name as written in the policy. Only set if kustomize's hash was removed from `name`. */
  readonly object?: string | undefined;
  /** Null means all keys. */
  readonly keys: readonly string[] | null;
  readonly optional: boolean;
  /**
   * The app rereads this source by itself, so pods keep reading the object itself, and not an
   * immutable copy.
   */
  readonly live?: boolean | undefined;
  /** All pods need the same content, so an edit of this source has no waves. */
  readonly together?: boolean | undefined;
};

/** The maximum number of sources in a policy or a revision. */
export const SOURCES_MAX = 64;

export const Sources = ruled(
  z.array(ruled(SourceEntry, eitherOr('each source', 'configMap', 'secret'))).max(SOURCES_MAX),
  uniqueNameRule('configMap'),
  uniqueNameRule('secret'),
);

/** Removes the hash that kustomize appends to a name: `web-7c8d9bk4t2` becomes `web`. */
export function withoutHash(name: string): string {
  return name.replace(/-[24-9b-df-hkmt]{10}$/, '');
}

/**
 * Converts the entries of `spec.sources`, in order. Removes kustomize's hash from each name, unless
 * two sources would then have the same name.
 */
export function sourcesOf(entries: z.output<typeof Sources>): readonly Source[] {
  const sources = entries.flatMap(({ configMap, secret }) => [
    ...(configMap
      ? [{ kind: 'ConfigMap' as const, ...configMap, keys: configMap.keys ?? null }]
      : []),
    ...(secret ? [{ kind: 'Secret' as const, ...secret, keys: secret.keys ?? null }] : []),
  ]);
  return sources.map((source) => {
    const name = withoutHash(source.name);
    const keepsName =
      name === source.name ||
      sources.some(
        (it) => it !== source && it.kind === source.kind && withoutHash(it.name) === name,
      );
    return keepsName ? source : { ...source, name, object: source.name };
  });
}

/** The fields of a policy that `sourcesOfPolicy` reads. */
export type Sourced = {
  readonly spec: { readonly sources: z.output<typeof Sources> };
  readonly status?:
    | {
        readonly revisions?: readonly Revision[] | undefined;
      }
    | undefined;
};
type Revision = { readonly name?: string; readonly sources: readonly RevisionSource[] };
type RevisionSource = Pick<Source, 'kind' | 'name'> & { readonly digest?: string | undefined };

/**
 * Returns `spec.sources`. If that list is empty, returns the sources in the status, which the
 * operator discovered in the pods.
 */
export function sourcesOfPolicy({ spec, status }: Sourced): readonly Source[] {
  if (spec.sources.length > 0) return sourcesOf(spec.sources);
  const sourcesByRef = new Map<string, Source>();
  for (const { kind, name, digest } of (status?.revisions ?? []).flatMap(
    ({ sources }) => sources,
  )) {
    // A source without a digest was absent. The source is optional only if it was absent in every
    // revision.
    const optional =
      digest === undefined && (sourcesByRef.get(`${kind}/${name}`)?.optional ?? true);
    sourcesByRef.set(`${kind}/${name}`, { kind, name, keys: null, optional });
  }
  return [...sourcesByRef.values()];
}

/** Converts sources back into entries of `spec.sources`. The `live` field is dropped. */
export function entriesOf(sources: readonly Source[]): z.output<typeof Sources> {
  return sources.map(({ kind, name, object = name, keys, optional, together }) => {
    const source = {
      name: object,
      optional,
      ...(together && { together }),
      ...(keys !== null && { keys: [...keys] }),
    };
    return kind === 'Secret' ? { secret: source } : { configMap: source };
  });
}

function uniqueNameRule(kind: 'configMap' | 'secret'): Rule<readonly SourceEntry[]> {
  return {
    cel: `self.filter(s, has(s.${kind})).all(a, self.exists_one(b, has(b.${kind}) && a.${kind}.name == b.${kind}.name))`,
    message: `sources must not list the same ${kind} twice; combine its keys in one entry`,
    holds: (entries) => isUnique(entries.flatMap((entry) => entry[kind]?.name ?? [])),
  };
}

/** The entry of `spec.sources` for a source such as `ConfigMap/web`, without defaults. */
export function toSourceSpec(source: string, isOptional = false): object {
  const { kind, name } = parseSourceKey(source);
  const entry = { name, ...(isOptional && { optional: true }) };
  return kind === 'Secret' ? { secret: entry } : { configMap: entry };
}

/** Splits a key such as `ConfigMap/web`. */
export function parseSourceKey(key: string): Pick<Source, 'kind' | 'name'> {
  const [kind, name = ''] = key.split('/');
  return { kind: kind === 'Secret' ? kind : 'ConfigMap', name };
}
