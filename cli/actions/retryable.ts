import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';

/** A revision that failed, and the rollout whose Reload takes its retry. */
export type Retryable = { readonly revision: string; readonly rollout?: number | undefined; readonly message: string };

/** What can be retried, oldest first. Under `onFailure: Pause`, the failed revision is still the candidate, and is not in quarantine. */
export function retryable(status: ReloadPolicyStatus = {}): readonly Retryable[] {
  const { quarantined = [], failed: message, candidateRevision: revision, rollout } = status;
  return message === undefined || revision === undefined ? quarantined : [...quarantined, { revision, rollout, message }];
}
