import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';

/** The revision that the pods ran before the current stable one. Null if no Reload records it. `reloads` is oldest first. */
export function previousStable({ metadata, status }: ReloadPolicy, reloads: readonly Reload[]): string | null {
  const rolloutOfStable = reloads.findLast(
    ({ spec, status: reloadStatus }) =>
      spec.policy === metadata.name &&
      spec.revision === status?.stableRevision &&
      spec.rollout !== undefined &&
      reloadStatus?.outcome === 'Succeeded',
  );
  return rolloutOfStable?.spec.from ?? null;
}

/** A failed revision. A retry is written into the Reload of `rollout`. */
export type Retryable = { readonly revision: string; readonly rollout?: number | undefined; readonly message: string };

/**
 * The revisions that can be retried, oldest first. Under `onFailure: Pause`, the failed revision is still the candidate, and is not in
 * quarantine.
 */
export function retryableRevisions(status: ReloadPolicyStatus = {}): readonly Retryable[] {
  const { quarantined = [], failed: message, candidateRevision: revision, rollout } = status;
  return message === undefined || revision === undefined ? quarantined : [...quarantined, { revision, rollout, message }];
}
