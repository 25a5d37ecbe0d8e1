import type { RestartOn } from '../../crds/handles/handle.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { replacesNow } from '../plan/replace/replace.ts';
import type { Progress, Revision } from '../plan/situation.ts';
import { pathOfSource, type RevisionContent, type SourceContent } from '../../lib/sources/content.ts';
import { isPin, pinnedName, withoutDigest } from '../../lib/sources/revisions.ts';

type About = {
  readonly contents: readonly RevisionContent[];
  readonly progress: Progress | null;
  readonly selected: readonly Pod[];
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
};

/** Whether the pods of a policy with `handle.restartOn` are replaced now. Else they reload. */
export function isReplacedNow(restartOn: RestartOn, { contents, progress, selected, running }: About): boolean {
  const startIn = startReader(restartOn, selected);
  const present = selected.filter(({ terminating, phase }) => !terminating && phase !== 'ended');
  return replacesNow({
    startOf: (revision) => {
      const content = contents.find(({ name }) => name === revision);
      return content && startIn(content);
    },
    progress,
    running,
    hasReleased: present.some(({ isDetached }) => isDetached),
  });
}

/** The keys of a revision that apps read only as they start, as one value to compare. It has digests of Secrets, so it is never shown. */
export function startReader({ keys = [], variables }: RestartOn, pods: readonly Pod[]): (content: RevisionContent) => string {
  const patterns = keys.map(testOf);
  const variablesOf = createVariables(variables ? pods : []);
  return ({ sources, files }) => {
    const filesOf = Map.groupBy(files, ({ source }) => source);
    const starts = sources.flatMap((source) => {
      const isVariable = variablesOf(source);
      const its = filesOf.get(pathOfSource(source)) ?? [];
      return its.filter(({ key }) => patterns.some((isLike) => isLike(key)) || isVariable(key));
    });
    return starts
      .map(({ source, key, sha256 }) => `${source}/${key} ${sha256}`)
      .toSorted()
      .join('\n');
  };
}

type KeyTest = (key: string) => boolean;

/** Which keys of a source the pods take variables from. A pod may have thousands of variables, and a source thousands of keys: none is looked for in a list. */
function createVariables(pods: readonly Pod[]): (source: SourceContent) => KeyTest {
  const keysOf = new Map<string, Set<string>>();
  const add = (object: string, key: string) => keysOf.set(object, (keysOf.get(object) ?? new Set()).add(key));
  // Pods of one workload share one list.
  for (const variable of new Set([...new Set(pods.map((pod) => pod.variables ?? []))].flat())) {
    const [kind = '', object = '', key = ''] = variable.split('/');
    add(`${kind}/${object}`, key);
    // A pinned pod refers to the objects of a revision. No source has a name that ends as this does.
    if (isPin(object)) add(`${kind}/${withoutDigest(object)}`, key);
  }
  return ({ kind, name }) => {
    const its = [name, withoutDigest(pinnedName(name, null))].flatMap((object) => keysOf.get(`${kind}/${object}`) ?? []);
    return (key) => its.some((taken) => taken.has('*') || taken.has(key));
  };
}

/** `listen.*`: with one `*` at most. */
function testOf(pattern: string): KeyTest {
  const [before = '', after] = pattern.split('*');
  if (after === undefined) return (key) => key === pattern;
  return (key) => key.length >= before.length + after.length && key.startsWith(before) && key.endsWith(after);
}
