/**
 * Lets the webhook see, without a leader, that somebody has changed a refused edit. The leader
 * lists the ConfigMaps of that edit in the status, and the webhook compares them with the objects.
 * The webhook may not read Secrets. For those, see lib/workloads/checksums.ts.
 */

import type { RefusedConfigMap } from '../../crds/memory.ts';
import type { Source } from '../../crds/source.ts';
import {
  containsContent,
  deriveDigestKeys,
  digestOf,
  findSource,
  type SourceContent,
  type SourceFile,
} from './content.ts';
import { type Names, objectFor } from './names.ts';
import { selectFiles } from './read.ts';
import { configMap, type SourceData } from './source-kinds.ts';

/**
 * The key of the digests. It comes from the webhook's token, because with the key of the revisions
 * the webhook could test guesses of a Secret.
 */
type Keying = { readonly namespace: string; readonly token: string };

type RefusedEdit = {
  readonly sources: readonly Source[];
  readonly names: Names;
  readonly stable: readonly SourceContent[];
  readonly live: readonly SourceContent[];
  /** Sources that change all the time, such as `ConfigMap leader`. */
  readonly restless: readonly string[];
};

/** The ConfigMaps that differ from stable. A change that a machine makes is no sign of a fix. */
export function listRefusedConfigMaps(
  { sources, names, stable, live, restless }: RefusedEdit,
  keying: Keying,
): readonly RefusedConfigMap[] {
  return sources.flatMap((source) => {
    const content = findSource(live, source);
    if (content?.kind !== 'ConfigMap' || containsContent(stable, content)) return [];
    if (content.isRenewed || restless.includes(`ConfigMap ${source.name}`)) return [];
    return {
      source: source.name,
      object: objectFor(names, source),
      ...(source.keys !== null && { keys: source.keys }),
      digest: digestFiles(content.digest === null ? null : content.files, keying),
    };
  });
}

/** `object` is null if it does not exist. */
export function hasRefusedContent(
  { keys, digest }: RefusedConfigMap,
  object: SourceData | null,
  keying: Keying,
): boolean {
  const files = object && selectFiles(configMap.filesOf(object), keys ?? null);
  return digestFiles(files, keying) === digest;
}

function digestFiles(files: readonly SourceFile[] | null, { namespace, token }: Keying): string {
  if (files === null) return 'absent';
  return digestOf(files, deriveDigestKeys(Buffer.from(token))(namespace, 'ConfigMap'));
}
