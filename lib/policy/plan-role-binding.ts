/**
 * Decides when the operator creates and deletes a RoleBinding. See
 * docs/design/decisions/0030-rights-follow-the-label.md.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { RoleBinding } from '../access/role-bindings.ts';
import { hasLeft, isGenerated } from '../inject/claim.ts';
import type { Pod } from '../workloads/pods.ts';

type BindingInput = {
  readonly binding: Pick<RoleBinding, 'grantsRole'> | undefined;
  /** The namespace has opted in. Elsewhere the API server refuses a new RoleBinding. */
  readonly shouldBeBound: boolean;
  readonly isStillNeeded: boolean;
};

/**
 * `replace` deletes a RoleBinding that somebody has changed. `wait` keeps one until it can be
 * revoked.
 */
export function planRoleBinding({ binding, shouldBeBound, isStillNeeded }: BindingInput) {
  if (binding === undefined) return shouldBeBound ? 'create' : 'nothing';
  if (!binding.grantsRole) return 'replace';
  if (shouldBeBound) return 'nothing';
  return isStillNeeded ? 'wait' : 'revoke';
}

/**
 * Names an object for which a namespace without the label keeps its RoleBinding: a pod with a pin
 * or our sidecar, or a policy that is about to delete its copies. Null if there is none.
 */
export function findStillLeaving(
  policies: readonly ReloadPolicy[],
  pods: readonly Pick<Pod, 'name' | 'phase' | 'slot' | 'managed' | 'sidecars'>[],
): string | null {
  const pod = pods.find((it) => it.phase !== 'ended' && hasPinOrSidecar(it));
  if (pod !== undefined) return `pod/${pod.name}`;
  const policy = policies.find(
    (it) => (isGenerated(it) || it.spec.mode === 'Leave') && !hasLeft(it),
  );
  return policy === undefined ? null : `reloadpolicy/${policy.metadata.name}`;
}

export function hasPinOrSidecar(pod: Pick<Pod, 'slot' | 'managed' | 'sidecars'>): boolean {
  return pod.slot !== undefined || pod.managed || pod.sidecars !== undefined;
}
