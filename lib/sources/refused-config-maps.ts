/**
 * Lets the webhook see, without a leader, that somebody has changed a refused edit. The leader
 * lists the ConfigMaps of that edit in the status, and the webhook compares them with the objects.
 * The webhook may not read Secrets. For those, see lib/workloads/checksums.ts.
 */

import type { Source } from '../../crds/source.ts';
import { type PartialRecord, type RefusedContent } from '../model/source-table.ts';
import {
  containsContent,
  deriveDigestKeys,
  digestOf,
  findSource,
  keyPrint,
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
  /** Undefined if the copies of stable cannot be loaded. */
  readonly stable: readonly SourceContent[] | undefined;
  readonly live: readonly SourceContent[];
  /** Sources that change all the time, such as `ConfigMap leader`. */
  readonly restless: readonly string[];
};

/**
 * The ConfigMaps that differ from stable. The list is empty if their fix would take another edit
 * along, whose state the webhook cannot see. Without a leader, pods read renewed sources anyway.
 */
export function listRefusedConfigMaps(
  { sources, names, stable, live, restless }: RefusedEdit,
  keying: Keying,
): readonly PartialRecord[] {
  const edited = live.filter((it) => !containsContent(stable, it) && !it.isRenewed);
  const isComparable = ({ kind, name }: SourceContent) =>
    kind === 'ConfigMap' && !restless.includes(`ConfigMap ${name}`);
  if (stable === undefined || !edited.every(isComparable)) return [];
  return edited.map((content) => {
    const source = findSource(sources, content);
    const refused = {
      object: objectFor(names, source ?? content),
      ...(source?.keys && { keys: source.keys }),
      digest: digestFiles(content.digest === null ? null : content.files, keying),
    };
    return [`ConfigMap/${content.name}`, { refused }];
  });
}

/** A missing object has not changed: tools delete an object to create it again. */
export function hasChanged(
  { keys, digest }: RefusedContent,
  object: SourceData | null,
  keying: Keying,
): boolean {
  const hasSameKey = digest.startsWith(digestFiles(null, keying));
  if (object === null || !hasSameKey) return false;
  return digestFiles(selectFiles(configMap.filesOf(object), keys ?? null), keying) !== digest;
}

/** A fingerprint of the key, followed by the digest if the ConfigMap exists. */
function digestFiles(files: readonly SourceFile[] | null, { namespace, token }: Keying): string {
  const keys = deriveDigestKeys(Buffer.from(token));
  const digest = files === null ? '' : digestOf(files, keys(namespace, 'ConfigMap'));
  return keyPrint(keys, namespace) + digest;
}
