import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';

/** What the fleet ran before the present stable, by the record of the last rollout that brought it; null where there is none. Oldest Reload first. */
export function previousStable({ metadata, status }: ReloadPolicy, reloads: readonly Reload[]): string | null {
  const brought = reloads.findLast(
    ({ spec, status: of }) =>
      spec.policy === metadata.name &&
      spec.revision === status?.stableRevision &&
      spec.rollout !== undefined &&
      of?.outcome === 'Succeeded',
  );
  return brought?.spec.from ?? null;
}

/** A revision that failed, and the rollout whose Reload takes its retry. */
export type Retryable = { readonly revision: string; readonly rollout?: number | undefined; readonly message: string };

/** What can be retried, oldest first. Under `onFailure: Pause`, the failed revision is still the candidate, and is not in quarantine. */
export function retryableRevisions(status: ReloadPolicyStatus = {}): readonly Retryable[] {
  const { quarantined = [], failed: message, candidateRevision: revision, rollout } = status;
  return message === undefined || revision === undefined ? quarantined : [...quarantined, { revision, rollout, message }];
}
