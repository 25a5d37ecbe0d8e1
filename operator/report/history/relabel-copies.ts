/**
 * Keeps the backup labels of copies equal to those of their sources. A copy outlives its creation
 * by months, and somebody may exclude the source from backups at any time.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Labels } from '../../../lib/kube/client.ts';
import { isRefused } from '../../../lib/kube/errors.ts';
import { readNames } from '../../../lib/model/source-table.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { pickBackupLabels } from '../../../lib/sources/backup-labels.ts';
import type { SourceKind } from '../../../lib/sources/content.ts';
import { objectFor } from '../../../lib/sources/names.ts';
import { SOURCE_ANNOTATION } from '../../../lib/sources/revisions.ts';
import { labelsForCopy, type SourceData, sourcePath } from '../../../lib/sources/source-kinds.ts';
import type { ReportContext } from '../report-context.ts';
import type { StoredCopy } from './copy-references.ts';

export async function relabelCopies(
  namespace: string,
  kind: SourceKind,
  copies: readonly StoredCopy[],
  context: ReportContext,
): Promise<void> {
  for (const { name, wanted } of findOutdatedLabels(namespace, kind, copies, context))
    if (context.lead.isLeading())
      await writeLabels(sourcePath(kind, namespace, name), wanted, context);
}

/** A copy whose source is gone keeps its labels. That of a Secret still gets the exclusions. */
export function findOutdatedLabels(
  namespace: string,
  kind: SourceKind,
  copies: readonly StoredCopy[],
  context: ReportContext,
): readonly { readonly name: string; readonly wanted: Labels }[] {
  const bySource = Map.groupBy(copies, ({ metadata }) => metadata.annotations?.[SOURCE_ANNOTATION]);
  const findSourceLabels = indexSourceLabels(namespace, kind, context);
  return [...bySource].flatMap(([source, ofSource]) => {
    if (source === undefined) return [];
    const live = findSourceLabels(source);
    if (live === null && kind !== 'Secret') return [];
    return ofSource.flatMap(({ metadata: { name, labels = {}, annotations } }) => {
      const wanted = pickBackupLabels(labelsForCopy(kind, live ?? labels, context.copyLabels));
      const isOutdated = (marks?: Labels) => !isDeepStrictEqual(pickBackupLabels(marks), wanted);
      return isOutdated(labels) || isOutdated(annotations) ? { name, wanted } : [];
    });
  });
}

/** Reads each policy once, because a namespace may have 1,000 policies and as many sources. */
function indexSourceLabels(
  namespace: string,
  kind: SourceKind,
  { policies, backupLabelsOf }: ReportContext,
): (name: string) => Labels | null {
  // With kustomize's hash, the object has another name than the source.
  const renamings = policiesIn(policies.list(namespace))
    .map(({ status }) => readNames(status))
    .flatMap((names) => Object.keys(names).map((source) => ({ source, names })));
  const bySource = Map.groupBy(renamings, ({ source }) => source);
  return (name) => {
    const ofSource = bySource.get(`${kind}/${name}`) ?? [];
    const objects = ofSource.map(({ names }) => objectFor(names, { kind, name }));
    const found = [...new Set([name, ...objects])]
      .map((object) => backupLabelsOf(kind, namespace, object))
      .filter((labels) => labels !== null);
    if (found.length === 0) return null;
    return Object.fromEntries(found.flatMap((it) => Object.entries(it)));
  };
}

async function writeLabels(path: string, wanted: Labels, { kube, log }: ReportContext) {
  const copy = await kube.get<SourceData>(path);
  if (copy === null) return;
  const update = (marks: Labels = {}) => {
    const outdated = pickBackupLabels(marks);
    const others = Object.entries(marks).filter(([key]) => !(key in outdated));
    return { ...Object.fromEntries(others), ...wanted };
  };
  const { labels, annotations } = copy.metadata;
  const metadata = { ...copy.metadata, labels: update(labels), annotations: update(annotations) };
  try {
    await kube.replace(path, { ...copy, metadata });
  } catch (error) {
    // One refused write must not stop the others, or the deletion of unused copies.
    if (!isRefused(error)) throw error;
    const { namespace, name } = metadata;
    const message = error.message;
    log.warn({ namespace, name, message }, 'a copy lacks the backup labels of its source');
  }
}
