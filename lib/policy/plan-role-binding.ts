/** Decides when the operator creates and deletes a RoleBinding. See docs/design/decisions/0105-reading-follows-the-label.md. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasLeft, isGenerated } from '../inject/claim.ts';
import type { Pod } from '../kube/pods.ts';
import type { RoleBinding } from '../kube/role-bindings.ts';

type BindingInput = {
  readonly binding: Pick<RoleBinding, 'grantsRole'> | undefined;
  /** The namespace has opted in. Elsewhere the API server refuses a new RoleBinding. */
  readonly shouldBeBound: boolean;
  readonly isStillNeeded: () => boolean;
};

/** `replace` deletes a RoleBinding that somebody has changed. `wait` keeps one until it can be revoked. */
export function planRoleBinding({ binding, shouldBeBound, isStillNeeded }: BindingInput) {
  if (binding === undefined) return shouldBeBound ? 'create' : 'nothing';
  if (!binding.grantsRole) return 'replace';
  if (shouldBeBound) return 'nothing';
  return isStillNeeded() ? 'wait' : 'revoke';
}

/** Whether a namespace without the label still has a pod with a pin or our sidecar, or a policy that is about to delete its copies. */
export function isStillLeaving(
  policies: readonly ReloadPolicy[],
  pods: readonly Pick<Pod, 'phase' | 'slot' | 'managed' | 'sidecars'>[],
): boolean {
  const isCleaningUp = (policy: ReloadPolicy) =>
    (isGenerated(policy) || policy.spec.mode === 'Leave') && !hasLeft(policy);
  const hasManagedPod = pods
    .filter(({ phase }) => phase !== 'ended')
    .some(({ slot, managed, sidecars }) => slot !== undefined || managed || sidecars !== undefined);
  return hasManagedPod || policies.some(isCleaningUp);
}
