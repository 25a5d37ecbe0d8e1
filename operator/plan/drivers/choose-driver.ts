/** Chooses between reloading and replacing, for an app that can reload only some of its keys. */

import type { Progress, Revision } from '../../../lib/model/situation.ts';

type RevisionsInUse = {
  /**
   * Returns one value for the keys of a revision that apps read only at startup. Undefined for an
   * unknown revision.
   */
  readonly startOf: (revision: Revision) => string | undefined;
  readonly progress: Pick<Progress, 'stable' | 'candidate'> | null;
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
  /** A detached pod waits for its successor. */
  readonly hasDetached: boolean;
};

/**
 * With `handle.restartOn`, pods are replaced while the revisions in use differ in a key that apps
 * read only at startup. Otherwise they reload.
 */
export function replacesNow({ startOf, progress, running, hasDetached }: RevisionsInUse): boolean {
  if (hasDetached) return true;
  const inUse = [...new Set([progress?.stable, progress?.candidate, ...running])];
  const startupValues = inUse.filter((it) => it != null).map((it) => startOf(it) ?? it);
  return new Set(startupValues).size > 1;
}
