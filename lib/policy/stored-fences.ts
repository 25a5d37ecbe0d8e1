/**
 * Each reconcile stores which pod templates the policy fences. The webhook goes by that list
 * while the leader is down or failing. See docs/design/decisions/0025-a-hold-is-a-lease.md.
 */

import type { Memory } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Millis } from '../model/situation.ts';

export type Fence = NonNullable<Memory['holds']>[number];

/** The fence of a moving rollout ends this long after a reconcile has renewed it. */
export const FENCE_LEASE_MS: Millis = 600_000;

/** A leader change or a failed reconcile is normal. After this time, it counts as an outage. */
export const OUTAGE_AFTER_MS: Millis = 30_000;

/** `workload` is a key such as `Deployment web`. */
export function findFence(policy: ReloadPolicy, workload: string): Fence | undefined {
  const fence = policy.status?.memory?.holds?.find((it) => it.workload === workload);
  // A person can pause the policy while no reconcile is able to record that.
  return fence && policy.spec.paused ? { ...fence, expiresAt: null } : fence;
}

export function hasExpired(fence: Fence | undefined, now: Millis): boolean {
  return now >= (fence?.expiresAt ?? Infinity);
}

/** `template` is the digest of the workload's present pod template. */
export function fencesTemplate(fence: Fence | undefined, template: string, now: Millis): boolean {
  return fence?.template === template && !hasExpired(fence, now);
}

/** A restored workload's policy has a status within this time. */
const RESTORE_MS = 60_000;

/**
 * A restore from a backup brings back the shielded pods and the failed template, but no status. So
 * the shields of a new workload count without a policy.
 */
export function mayBeRestored(
  { createdAt = 0 }: { readonly createdAt?: number },
  now: number,
): boolean {
  return now < createdAt + RESTORE_MS;
}
