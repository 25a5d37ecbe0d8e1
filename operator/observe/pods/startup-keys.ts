/**
 * `handle.restartOn` names the startup keys: the keys that an app reads only as it starts.
 * An edit of a startup key replaces the pods. Any other edit reloads them.
 */

import type { RestartOn } from '../../../crds/handles/handle.ts';
import { findArrivals } from '../../../lib/model/progress.ts';
import type { Progress, Revision } from '../../../lib/model/situation.ts';
import {
  pathOfSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import { compilePattern } from '../../../lib/sources/key-patterns.ts';
import { isPin, pinnedName, withoutDigest } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { replacesForAuto, replacesNow } from '../../plan/move/index.ts';
import { isAlive } from './selected-pods.ts';

type RestartInput = {
  readonly contents: readonly RevisionContent[];
  readonly progress: Progress | null;
  readonly selected: readonly Pod[];
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
  readonly hasOldPins?: boolean;
  /** See `Policy.auto`. */
  readonly auto?: string | undefined;
};

/** For `handle.restartOn`: true if pods are replaced now, false if they reload. */
export function isReplacedNow(
  restartOn: RestartOn,
  { contents, progress, selected, running, hasOldPins = false, auto }: RestartInput,
): boolean {
  const isAuto = auto !== undefined && progress !== null;
  if (isAuto && replacesForAuto(progress, running)) return true;
  const arrivals = isAuto ? findArrivals(progress, { auto }) : [];
  const unread = arrivals.filter(({ way }) => way === 'Unread').map(({ file }) => file);
  const startupKeysOf = startReader(restartOn, selected, unread);
  return replacesNow({
    startOf: (revision) => {
      const content = contents.find(({ name }) => name === revision);
      return content && startupKeysOf(content);
    },
    progress,
    running,
    hasDetached: selected.some((pod) => pod.isDetached && isAlive(pod)),
    hasOldPins,
  });
}

/**
 * Returns a function that reduces a revision's startup keys to one comparable value. The value has
 * digests of Secrets, so it must never be shown. `unreadFiles` are startup keys, too.
 */
export function startReader(
  { keys = [], variables, sources: wholeSources = [] }: RestartOn,
  pods: readonly Pod[],
  unreadFiles: readonly string[] = [],
): (content: RevisionContent) => string {
  const patterns = keys.map(compilePattern);
  const unread = new Set(unreadFiles);
  const variablesOf = createKeyTest(variables ? pods.map((pod) => pod.variables ?? []) : []);
  const keysReadOf = createKeyTest(pods.map((pod) => pod.keysRead ?? []));
  const readsAllKeys = pods.length === 0 || pods.some((pod) => pod.keysRead === undefined);
  return ({ sources, files }) => {
    const filesOf = Map.groupBy(files, ({ source }) => source);
    const startupFiles = sources.flatMap((source) => {
      const isVariable = variablesOf(source);
      const sourceFiles = filesOf.get(pathOfSource(source)) ?? [];
      if (wholeSources.includes(keyOfSource(source))) {
        const isRead = keysReadOf(source);
        return sourceFiles.filter(({ key }) => readsAllKeys || isRead(key));
      }
      return sourceFiles.filter(
        ({ source, key }) =>
          patterns.some((matchesKey) => matchesKey(key)) ||
          isVariable(key) ||
          unread.has(`${source}/${key}`),
      );
    });
    return startupFiles
      .map(({ source, key, sha256 }) => `${source}/${key} ${sha256}`)
      .toSorted()
      .join('\n');
  };
}

type KeyTest = (key: string) => boolean;

/**
 * Returns a test for the keys of a source that one of the lists names, as `ConfigMap/NAME/KEY` or
 * `ConfigMap/NAME/*`. It uses sets, because there may be thousands of variables and keys.
 */
export function createKeyTest(
  lists: readonly (readonly string[])[],
): (source: Pick<SourceContent, 'kind' | 'name'>) => KeyTest {
  const keysOf = new Map<string, Set<string>>();
  const add = (object: string, key: string) =>
    keysOf.set(object, (keysOf.get(object) ?? new Set()).add(key));
  // Pods of one workload share one list.
  for (const variable of new Set([...new Set(lists)].flat())) {
    const [kind = '', object = '', key = ''] = variable.split('/');
    add(`${kind}/${object}`, key);
    // A pinned pod refers to a copy, so the copy's prefix is indexed too. No source's name can
    // equal such a prefix.
    if (isPin(object)) add(`${kind}/${withoutDigest(object)}`, key);
  }
  return ({ kind, name }) => {
    const keySets = [name, withoutDigest(pinnedName(name, null))].flatMap(
      (object) => keysOf.get(`${kind}/${object}`) ?? [],
    );
    return (key) => keySets.some((usedKeys) => usedKeys.has('*') || usedKeys.has(key));
  };
}
