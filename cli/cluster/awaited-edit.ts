/**
 * Remembers the edit that `kubectl reload wait` is waiting for. If someone edits the sources again
 * during the wait, the command must not report the result of that later edit as its own.
 */

import { hash } from 'node:crypto';
import { type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import type { Cluster } from './cluster.ts';
import type { SourceVersions } from './progress.ts';

/** By `kind/name`. Equal fingerprints mean equal content. */
type Fingerprints = ReadonlyMap<string, string>;

/** The sources as they were when the wait began. */
export type AwaitedEdit = {
  readonly versions: SourceVersions;
  readonly fingerprints: Fingerprints;
  /** Unknown until the operator has seen the edit. */
  readonly revision?: string | undefined;
};

export async function readEdit(cluster: Cluster, versions: SourceVersions): Promise<AwaitedEdit> {
  return { versions, fingerprints: await readFingerprints(cluster, versions) };
}

/**
 * Whether the sources still have the content of the awaited edit. A new resourceVersion alone does
 * not prove a later edit, because someone may have changed only an annotation.
 */
export async function isSameEdit(
  cluster: Cluster,
  edit: AwaitedEdit,
  { versions, revision }: Pick<AwaitedEdit, 'versions' | 'revision'>,
): Promise<boolean> {
  if (areUnchanged(edit.versions, versions) || revision === edit.revision) return true;
  return areUnchanged(edit.fingerprints, await readFingerprints(cluster, versions));
}

/** Compares only the sources that are in both maps. */
function areUnchanged(before: Fingerprints, after: Fingerprints): boolean {
  return [...before].every(([source, value]) => !after.has(source) || after.get(source) === value);
}

/**
 * A ConfigMap's fingerprint is a hash of its data. A Secret's is its resourceVersion, so that a
 * pipeline downloads no Secret data.
 */
async function readFingerprints(
  { kube, namespace }: Cluster,
  versions: SourceVersions,
): Promise<Fingerprints> {
  const fingerprints = new Map(versions);
  for (const [source, version] of versions) {
    const [kind, name] = source.split('/');
    if (kind !== 'ConfigMap') continue;
    const object = await kube.get<SourceData>(sourcePath(kind, namespace, name));
    // The object may have changed again since its version was read.
    if (object?.metadata.resourceVersion !== version) continue;
    fingerprints.set(source, hash('sha256', JSON.stringify([object.data, object.binaryData])));
  }
  return fingerprints;
}
