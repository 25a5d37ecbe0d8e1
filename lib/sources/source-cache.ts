import type { Source } from '../../crds/source.ts';
import type { Kube } from '../kube/client.ts';
import type { SourceFile } from './content.ts';
import { editorOf, isRenewed, kinds, type SourceData } from './source-kinds.ts';
import { pathOf } from '../kube/paths.ts';

/** What is kept of a source's object: its text is in its files, and need not be kept twice. */
export type ReadObject = {
  readonly resourceVersion: string;
  readonly files: readonly SourceFile[];
  readonly lastEdit: Edit | null;
  /** Its files were not kept: there was no room for them. */
  readonly isLeftOut: boolean;
  readonly isRenewed: boolean;
};
type Edit = { readonly manager?: string; readonly time?: string };

type Objects = {
  /** What the policy of that key, `NAMESPACE/NAME`, names now; null where it is not there. Each object is read once for each resourceVersion, if it need not be fresh. */
  readonly read: (policy: string, sources: readonly Source[], isFresh: boolean) => Promise<readonly (ReadObject | null)[]>;
  /** The policy is gone. */
  readonly forget: (policy: string) => void;
};

/** Of all sources of a namespace, in memory: a revision has at most 4 MB, and what is stable or rolls out besides takes as much again. */
export const MAX_NAMESPACE_BYTES = 64 * 1024 * 1024;

/** Of a namespace. */
type Home = {
  /** By kind and name. */
  readonly objects: Map<string, ReadObject>;
  /** By policy: the sources that it names. */
  readonly named: Map<string, readonly string[]>;
  /** By kind and name: how many policies name the source. */
  readonly readers: Map<string, number>;
};

/** ConfigMaps and Secrets that policies name: kept once however many name them, and no longer than one of them does. */
export function createObjects(
  kube: Pick<Kube, 'get'>,
  versionOf: (kind: Source['kind'], namespace: string, name: string) => string | null,
): Objects {
  const homes = new Map<string, Home>();
  const reading = new Map<string, Promise<ReadObject | null>>();

  return {
    read: async (policy, sources, isFresh) => {
      const namespace = namespaceOf(policy);
      const home: Home = homes.get(namespace) ?? { objects: new Map(), named: new Map(), readers: new Map() };
      homes.set(namespace, home);
      const places = sources.map(placeOf);
      const before = home.named.get(policy) ?? [];
      home.named.set(policy, places);
      countReaders(home, places, 1);
      countReaders(home, before, -1);
      if (before.some((place) => !places.includes(place))) tidy(home);
      return await Promise.all(sources.map((source) => readOnce(namespace, home, source, isFresh)));
    },
    forget: (policy) => {
      const namespace = namespaceOf(policy);
      const home = homes.get(namespace);
      const places = home?.named.get(policy);
      if (home === undefined || places === undefined) return;
      home.named.delete(policy);
      countReaders(home, places, -1);
      if (home.named.size === 0) homes.delete(namespace);
      else tidy(home);
    },
  };

  async function readOnce(namespace: string, home: Home, source: Source, isFresh: boolean): Promise<ReadObject | null> {
    const place = placeOf(source);
    const version = versionOf(source.kind, namespace, source.name);
    const last = home.objects.get(place);
    if (version === null) {
      home.objects.delete(place);
      return null;
    }
    if (isFresh) return await fetched(namespace, home, source);
    if (last?.resourceVersion === version) return last;
    // Many policies may name it, and a new leader looks at all of them at once.
    const key = `${namespace}/${place} ${version}`;
    const begun = reading.get(key) ?? fetched(namespace, home, source).finally(() => reading.delete(key));
    reading.set(key, begun);
    return await begun;
  }

  /** The watch tells of a change, with no content. */
  async function fetched(namespace: string, { objects }: Home, { kind, name }: Source): Promise<ReadObject | null> {
    const { plural, filesOf } = kinds[kind];
    const raw = await kube.get<SourceData>(pathOf({ apiVersion: 'v1', plural }, { namespace, name }));
    if (raw === null) return null;
    const { resourceVersion, managedFields = [] } = raw.metadata;
    const place = placeOf({ kind, name });
    objects.delete(place);
    const files = filesOf(raw);
    const isLeftOut = [...objects.values()].reduce((sum, object) => sum + bytesOf(object.files), bytesOf(files)) > MAX_NAMESPACE_BYTES;
    const object = {
      resourceVersion,
      files: isLeftOut ? [] : files,
      lastEdit: lastOf(
        managedFields.map((edit) => (edit.manager === undefined ? edit : { ...edit, manager: editorOf(edit.manager, raw.metadata) })),
      ),
      isLeftOut,
      isRenewed: isRenewed(raw.metadata),
    };
    objects.set(place, object);
    return object;
  }
}

function countReaders({ readers }: Home, places: readonly string[], change: 1 | -1): void {
  for (const place of places) {
    const count = (readers.get(place) ?? 0) + change;
    if (count > 0) readers.set(place, count);
    else readers.delete(place);
  }
}

/** What no policy names any more goes, and what was left out has another chance. */
function tidy({ objects, readers }: Home): void {
  for (const [place, { isLeftOut }] of objects) if (isLeftOut || !readers.has(place)) objects.delete(place);
}

/** Who edited last, as the API server has it. */
export function lastOf(edits: readonly Edit[]): Edit | null {
  const [last] = edits.toSorted((a, b) => ((a.time ?? '') < (b.time ?? '') ? 1 : -1));
  return last === undefined
    ? null
    : { ...(last.manager !== undefined && { manager: last.manager }), ...(last.time !== undefined && { time: last.time }) };
}

/** In memory. Many small values take less than what is kept of their keys. */
function bytesOf(files: readonly SourceFile[]): number {
  return Math.max(sizeOfValues(files), files.length * KEY_BYTES);
}

export function sizeOfValues(files: readonly SourceFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

/** The memory that a key takes besides its value. */
export const KEY_BYTES = 512;

export function placeOf({ kind, name }: Pick<Source, 'kind' | 'name'>): string {
  return `${kind}/${name}`;
}

export function namespaceOf(policy: string): string {
  return policy.slice(0, policy.indexOf('/'));
}
