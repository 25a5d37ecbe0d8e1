import { isPin, ownStablePrefix, pinnedName, type SourceRef, stableName, withoutDigest } from './revisions.ts';

type Named = Pick<SourceRef, 'kind' | 'name'>;

/** How pods read a source. Each answer takes one lookup: a pod may have 256 references, and a policy 64 sources. */
export type ReferenceIndex = {
  /** The references name the source itself. */
  readonly isLive: (source: Named) => boolean;
  /** The references to copies of the source, such as `ConfigMap/web-0123456789abcdef`, in their order. */
  readonly pinsOf: (source: Named) => readonly string[];
  /** The references name an object that pods start on in place of the source, such as `ConfigMap/web-stable`. */
  readonly hasStable: (source: Named) => boolean;
};

/** `references`: such as `ConfigMap/web`. Each part of the index is made when it is first asked. */
export function indexReferences(references: readonly string[]): ReferenceIndex {
  let all: ReadonlySet<string> | undefined;
  let pins: ReadonlyMap<string, readonly string[]> | undefined;
  let stables: readonly string[] | undefined;
  const has = (reference: string) => (all ??= new Set(references)).has(reference);
  return {
    isLive: ({ kind, name }) => has(`${kind}/${name}`),
    pinsOf: (source) => (pins ??= Map.groupBy(references.filter(isPin), withoutDigest)).get(pinPrefixOf(source)) ?? [],
    hasStable: ({ kind, name }) => {
      stables ??= references.filter((reference) => reference.endsWith('-stable')).toSorted();
      return stables.length > 0 && (has(`${kind}/${stableName(name)}`) || hasPrefix(stables, `${kind}/${ownStablePrefix(name)}`));
    },
  };
}

/** `ConfigMap/web-`: the references to all copies of the source begin with it, and end with a digest. */
export function pinPrefixOf({ kind, name }: Named): string {
  return `${kind}/${withoutDigest(pinnedName(name, null))}`;
}

/** Whether one of the sorted texts begins with the prefix, by binary search. */
function hasPrefix(sorted: readonly string[], prefix: string): boolean {
  let [from, to] = [0, sorted.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if ((sorted[middle] ?? '') < prefix) from = middle + 1;
    else to = middle;
  }
  return sorted[from]?.startsWith(prefix) === true;
}
