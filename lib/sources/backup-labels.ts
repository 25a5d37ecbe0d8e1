/**
 * The labels that decide whether a backup takes an object. A copy has those of its source. Some
 * tools read an annotation instead, so a copy has each of them as a label and as an annotation.
 */

import { LABEL_KEY, LABEL_VALUE } from '../../crds/names.ts';
import type { Labels, Metadata } from '../kube/client.ts';

/**
 * Velero has a fixed label. With Kasten, Trilio, KubeStash and most other tools, users choose one,
 * so this matches the usual names: `velero.io/exclude-from-backup`, `k10.kasten.io/ignore`,
 * `skip-backup` and `backup`. The tools' other labels stay out, because a tool may load an object
 * that has them. The chart's admission policy has the same pattern.
 */
export const BACKUP_LABEL =
  /(^|\/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)/i;

/**
 * Each copy of a Secret has these. The Secret itself may be excluded by its name, or by a label
 * that we do not know.
 */
export const BACKUP_EXCLUSIONS: Labels = {
  'velero.io/exclude-from-backup': 'true',
  'stork.libopenstorage.org/skip-resource': 'true',
};

const MAX_BACKUP_LABELS = 8;

export function pickBackupLabels(labels: Labels = {}): Labels {
  const found = Object.entries(labels).filter(([key]) => BACKUP_LABEL.test(key));
  // The known labels must not be crowded out.
  const rank = ([key]: readonly [string, string]) => (key in BACKUP_EXCLUSIONS ? 0 : 1);
  return Object.fromEntries(
    found.toSorted((a, b) => rank(a) - rank(b)).slice(0, MAX_BACKUP_LABELS),
  );
}

/** An object's labels, and its annotations such as `stork.libopenstorage.org/skip-resource`. */
export function withBackupAnnotations(object: Pick<Metadata, 'labels' | 'annotations'>): Labels {
  // An annotation allows more than a label, and the API server would refuse the whole copy.
  const marks = Object.entries(pickBackupLabels(object.annotations)).filter(
    ([key, value]) => LABEL_KEY.test(key) && value.length <= 63 && LABEL_VALUE.test(value),
  );
  return { ...Object.fromEntries(marks), ...object.labels };
}
