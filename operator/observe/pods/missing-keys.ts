/**
 * A pod never starts if a volume's `items` name a key that its pinned copy lacks. The pod's status
 * says only `ContainerCreating`, so the keys are compared here.
 */

import type { RevisionContent } from '../../../lib/sources/content.ts';
import { pinnedName } from '../../../lib/sources/revisions.ts';
import { firstLine } from '../../../lib/text/one-line.ts';
import { MAX_NAME_LENGTH } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';

/**
 * Sets the `trouble` of each such pod. A live source is not judged, because it can still get the
 * key.
 */
export function withMissingKeys(
  pods: readonly Pod[],
  contents: readonly RevisionContent[],
): readonly Pod[] {
  let copies: Copies | undefined;
  return pods.map((pod) => {
    if (pod.awaitedKeys === undefined || pod.trouble !== undefined) return pod;
    const message = describeMissingKey(pod.awaitedKeys, (copies ??= indexCopies(contents)));
    return message === null ? pod : { ...pod, trouble: { cause: 'config', message, words: null } };
  });
}

/** By reference, such as `ConfigMap/web-0123456789abcdef`. */
type Copies = ReadonlyMap<string, { readonly source: string; readonly keys: ReadonlySet<string> }>;

function indexCopies(contents: readonly RevisionContent[]): Copies {
  const sources = contents.flatMap((it) => it.sources);
  return new Map(
    sources.map(({ kind, name, digest, files }) => [
      `${kind}/${pinnedName(name, digest)}`,
      { source: `${kind} ${name}`, keys: new Set(files.map(({ key }) => key)) },
    ]),
  );
}

function describeMissingKey(awaitedKeys: readonly string[], copies: Copies): string | null {
  for (const awaited of awaitedKeys) {
    const [kind, name, ...rest] = awaited.split('/');
    const key = rest.join('/');
    const copy = copies.get(`${kind}/${name}`);
    if (copy?.keys.has(key) === false)
      return `a volume needs the key ${firstLine(key, MAX_NAME_LENGTH)}, which is missing from ${copy.source}`;
  }
  return null;
}
