/**
 * A chart puts a checksum of its config into the pod template, such as `checksum/config`. The
 * webhook cannot read a Secret, but a new checksum shows that a refused edit has been replaced.
 */

import type { Memory } from '../../crds/memory.ts';
import type { Labels } from '../kube/client.ts';
import { shortHash } from './pod-marks.ts';
import { DIGEST } from './template-digests.ts';

/** A commit id is a digest, too, so the annotation's name counts. */
const CHECKSUM_NAME = /checksum|config.?hash/i;
const MAX_PER_TEMPLATE = 8;
const MAX_KNOWN = 100;
const NAME_LENGTH = 8;

type Checksummed = { readonly checksums?: readonly string[] };

/** The names and values of the annotations that are checksums. */
export function findChecksums(annotations: Labels | undefined): readonly [string, string][] {
  return Object.entries(annotations ?? {}).filter(
    ([name, value]) => CHECKSUM_NAME.test(name) && DIGEST.test(value),
  );
}

/** Each entry is a short hash of the annotation's name, followed by one of its value. */
export function listChecksums(annotations: Labels = {}): readonly string[] {
  const found = findChecksums(annotations);
  if (found.length > MAX_PER_TEMPLATE) return [];
  return found.map(([name, value]) => shortHash(name, NAME_LENGTH) + shortHash(value, 8));
}

const nameOf = (checksum: string) => checksum.slice(0, NAME_LENGTH);

/**
 * The known values of the checksums that may cover a refused edit. If the edit came with a
 * template, those are the checksums that differ from the serving template.
 */
export function listRefusedChecksums(
  workloads: readonly {
    readonly newest: Checksummed;
    readonly serving?: Checksummed | undefined;
  }[],
  all: readonly Checksummed[],
): readonly string[] {
  const covering = workloads.flatMap(({ newest: { checksums = [] }, serving }) => {
    const changed = checksums.filter((it) => !serving?.checksums?.includes(it));
    return changed.length > 0 ? changed : checksums;
  });
  const names = new Set(covering.map(nameOf));
  const known = new Set(all.flatMap(({ checksums = [] }) => checksums));
  const refused = [...known].filter((it) => names.has(nameOf(it)));
  return refused.length <= MAX_KNOWN ? refused.toSorted() : [];
}

/**
 * Whether each of those checksums has a value that no earlier template had. An old value may come
 * from `kubectl rollout undo`, which leaves the edit in the sources.
 */
export function hasNewChecksums(
  annotations: Labels | undefined,
  { refusedChecksums = [] }: Memory = {},
): boolean {
  if (refusedChecksums.length === 0) return false;
  const names = new Set(refusedChecksums.map(nameOf));
  const covering = listChecksums(annotations).filter((it) => names.has(nameOf(it)));
  return covering.length > 0 && covering.every((it) => !refusedChecksums.includes(it));
}
