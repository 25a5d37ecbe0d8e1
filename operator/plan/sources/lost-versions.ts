/**
 * Stable is what pods serve. In an outage they may get content that we never see. For example:
 * 1. A release gives all pods v2, while the status still says v1.
 * 2. The ConfigMap is edited to v3, so v2 is left only in the pods.
 *
 * v1 is then "lost", and counts as revoked: no pod starts on it, and nothing is rolled back to it.
 * The pods keep v2 until a newer edit has passed its canary.
 */

import type { Millis } from '../../../lib/model/situation.ts';

export type SourceReader = {
  readonly isServing: boolean;
  readonly isFailing: boolean;
  /** When the pod got its content. Null if its sidecar has copied that while it was cut off. */
  readonly gotAt: Millis | null;
  /** The sources that it has read from the user's objects, such as `ConfigMap/web`. */
  readonly readsLive: (source: string) => boolean;
  /** No leader has seen its template, or the files that its sidecar has copied. */
  readonly isUnknown: boolean;
};

/**
 * The sources whose stable version no serving pod is known to have. `editedAt` has those that
 * differ from stable. Since `seenAt`, a leader has seen these edits, or each that was made.
 */
export function listLostSources(
  pods: readonly SourceReader[],
  editedAt: ReadonlyMap<string, Millis>,
  seenAt: Millis,
): readonly string[] {
  const serving = pods.filter(({ isServing }) => isServing);
  // A pod that came after `seenAt` has only missed the webhook, and waves can still judge its edit.
  if (serving.length === 0 || serving.some(({ gotAt }) => (gotAt ?? 0) >= seenAt)) return [];
  // All pods may have the present content, and some fail on it. Stable may be their cure.
  const lastEditAt = Math.max(...editedAt.values());
  const haveAllPresent = serving.every(({ gotAt }) => (gotAt ?? Infinity) >= lastEditAt);
  if (haveAllPresent && pods.some(({ isFailing }) => isFailing)) return [];

  const hasLeftStable = ([source, at]: readonly [string, Millis]) =>
    serving.every(
      (pod) => pod.readsLive(source) && (pod.isUnknown || (pod.gotAt ?? Infinity) >= at),
    );
  return [...editedAt].filter(hasLeftStable).map(([source]) => source);
}
