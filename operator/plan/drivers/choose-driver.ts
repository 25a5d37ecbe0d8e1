/**
 * Chooses between reloading and replacing, for an app that can reload only some of its keys.
 *
 * For example, `handle.restartOn` lists a key with the app's port. An edit of that "startup key"
 * replaces the pods, and an edit of any other key reloads them. operator/observe/startup-keys.ts
 * calls this before the plan is made.
 */

import type { Progress, Revision } from '../../../lib/model/situation.ts';

type RevisionsInUse = {
  /**
   * Reduces a revision's startup keys to one value. Two revisions have the same value if they
   * differ only in keys that the app can reload. Undefined for an unknown revision.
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
  // A replacement is under way, and only the replace driver can finish it.
  if (hasDetached) return true;
  const inUse = [...new Set([progress?.stable, progress?.candidate, ...running])];
  // An unknown revision has its own name as its value, so it differs from all others.
  const startupValues = inUse
    .filter((revision) => revision != null)
    .map((revision) => startOf(revision) ?? revision);
  return new Set(startupValues).size > 1;
}
