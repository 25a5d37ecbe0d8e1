/** The rule for operator/act/detached-queue.ts. The pods of a policy follow detached.ts. */

/**
 * Decides about a detached pod that no policy handles. It is deleted when its Deployment has the
 * `wanted` pods Ready without it. Otherwise it goes back to its ReplicaSet if that is safe.
 * `attached`: the Deployment's other pods.
 */
export function fateOfDetached(
  wanted: number,
  attached: readonly { readonly isReady: boolean; readonly hasSameTemplate: boolean }[],
) {
  if (attached.filter(({ isReady }) => isReady).length >= wanted) return 'delete';
  // The ReplicaSet of an older template may want no pods any more: it would delete this one at
  // once.
  const isItsSetInUse =
    attached.length === 0 || attached.some(({ hasSameTemplate }) => hasSameTemplate);
  return isItsSetInUse ? 'give back' : 'wait';
}
