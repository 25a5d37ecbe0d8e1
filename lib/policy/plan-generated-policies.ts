/**
 * Decides when a generated policy is created, changed and deleted. The first matching row wins.
 *
 * | Situation                                                      | Write                    |
 * | -------------------------------------------------------------- | ------------------------ |
 * | the policy has lost its owner reference                        | delete                   |
 * | the label is gone, and another owner has no pods               | delete                   |
 * | a protected workload reads config, and has no policy           | create                   |
 * | the policy is of an earlier workload, taken over, or has left  | delete: see `isObsolete` |
 * | the policy is no longer wanted, or only observes pinned pods   | leave: see `planLeave`   |
 * | the policy is leaving, and is wanted again                     | stop leaving             |
 * | the class or the deliveries have changed                       | patch: see `planUpdate`  |
 *
 * To "leave" is to replace the pinned pods with plain ones. So removing the label takes two writes:
 * `mode: Leave`, and later the delete. If a workload is deleted, Kubernetes deletes its policy.
 */

import { isDeepStrictEqual } from 'node:util';
import { type ReloadPolicy, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { DeliveryFields } from '../delivery/delivery-fields.ts';
import {
  alwaysReplacesPods,
  hasChosenHandle,
  hasLeft,
  isForOtherOwner,
  isGenerated,
  mayReplacePods,
  takesNoPods,
} from '../inject/claim.ts';
import { isMap, isObject } from '../text/json.ts';
import { isOtherOwner } from '../workloads/pod-owner.ts';
import type { WorkloadId } from '../workloads/workload-id.ts';
import {
  classOfWorkload,
  generatePolicy,
  indexPolicies,
  isInRollout,
  type NamespaceClasses,
  type Protectable,
} from './protection.ts';

export type PolicyWrite =
  | { readonly kind: 'create'; readonly body: { readonly metadata: { readonly name: string } } }
  | { readonly kind: 'patch'; readonly policy: ReloadPolicy; readonly spec: object }
  | { readonly kind: 'delete'; readonly policy: ReloadPolicy };

export type NamespaceState = NamespaceClasses & {
  readonly workloads: readonly Protectable[];
  readonly policies: readonly ReloadPolicy[];
  /** Whether the class has `mode: Observe`. */
  readonly isObserving: (className: string) => boolean;
  /** Whether a pod of the workload has a pin or our sidecar. */
  readonly hasPinnedPods: (owner: WorkloadId) => boolean;
  /** The fields that carry out the workload's deliveries. */
  readonly fieldsOf: (workload: Protectable) => DeliveryFields;
};

/**
 * Returns the writes that bring the generated policies of a namespace up to date. At rest there are
 * none.
 */
export function planGeneratedPolicies(state: NamespaceState): readonly PolicyWrite[] {
  const policies = state.policies.filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined,
  );
  const policiesOf = indexPolicies(policies);
  // Kubernetes deletes a policy with its workload, unless `kubectl delete --cascade=orphan` took
  // the owner away.
  const orphans = policies.filter(
    (policy) =>
      (isGenerated(policy) && workloadUidOf(policy) === undefined) || isLeftBehind(policy, state),
  );
  return [
    ...orphans.map((policy) => ({ kind: 'delete' as const, policy })),
    ...state.workloads.flatMap((workload) =>
      workload.isDeleted ? [] : (planFor(workload, policiesOf(workload), state) ?? []),
    ),
  ];
}

/** Another owner without pods is not among the workloads, so `planFor` never sees its policy. */
function isLeftBehind(policy: ReloadPolicy, { className, workloads }: NamespaceState): boolean {
  if (className !== null || !isForOtherOwner(policy)) return false;
  return !workloads.some(({ uid, isDeleted }) => uid === workloadUidOf(policy) && !isDeleted);
}

/** Returns the next write for one workload's generated policy, or null if none is needed. */
function planFor(
  workload: Protectable,
  policies: readonly ReloadPolicy[],
  state: NamespaceState,
): PolicyWrite | null {
  const policy = policies.find(isGenerated);
  const handWritten = policies.filter((it) => it !== policy);
  const className = classOfWorkload(workload, state);
  // A policy without a handle replaces pods, which we never do to those of other owners.
  const canDeliver = !isOtherOwner(workload.ref) || state.fieldsOf(workload).handle !== undefined;
  const isWanted = className !== null && handWritten.length === 0 && canDeliver;
  if (policy === undefined)
    return isWanted && workload.readsConfig
      ? { kind: 'create', body: generatePolicy(workload, className, state.fieldsOf(workload)) }
      : null;
  // The caller deletes orphans.
  if (workloadUidOf(policy) === undefined) return null;
  if (isObsolete(policy, workload, handWritten)) return { kind: 'delete', policy };
  if (!isWanted) return planLeave(policy);

  // A pinned pod reads an immutable copy of its config, so it gets no edit unless a policy replaces
  // it. `mode: Leave` unpins the pods before the policy starts to only observe.
  const isLeaving = policy.spec.mode === 'Leave';
  const mustUnpin = isLeaving
    ? state.isObserving(className)
    : policy.spec.mode === 'Observe' && state.hasPinnedPods(workload.owner);
  if (mustUnpin) return planLeave(policy);
  if (isLeaving) return { kind: 'patch', policy, spec: { className, mode: null } };
  return planUpdate(policy, className, state.fieldsOf(workload));
}

/** No pod needs the policy any more. */
function isObsolete(
  policy: ReloadPolicy,
  workload: Protectable,
  handWritten: readonly ReloadPolicy[],
): boolean {
  // A hand-written policy that replaces pods takes over the pinned pods as they are.
  // One without a handle takes over the sidecars, too.
  const isTakenOver = handWritten.some(
    (it) => (mayReplacePods(it) || hasChosenHandle(it)) && !takesNoPods(it),
  );
  // The config of an earlier workload of this name must not reach the new one.
  const isForEarlierWorkload = workloadUidOf(policy) !== workload.uid;
  return isTakenOver || isForEarlierWorkload || hasLeft(policy);
}

/** Returns the next write for a policy that has to stop managing its pods. */
function planLeave(policy: ReloadPolicy): PolicyWrite | null {
  const { spec, status = {} } = policy;
  // `harm` says that the pods must not be replaced, which `mode: Leave` would do. So they keep
  // their sidecars, which follow the live sources once the policy is deleted.
  const keepsSidecars = !mayReplacePods(policy) && status.memory?.harm !== undefined;
  if (keepsSidecars) {
    const isUpToDate = status.sourceRevision === status.stableRevision && !isInRollout(policy);
    if (spec.mode === 'Leave') return { kind: 'patch', policy, spec: { mode: null } };
    return isUpToDate || spec.mode === 'Observe' ? { kind: 'delete', policy } : null;
  }
  return spec.mode === 'Leave' ? null : { kind: 'patch', policy, spec: { mode: 'Leave' } };
}

function planUpdate(
  policy: ReloadPolicy,
  className: string,
  fields: DeliveryFields,
): PolicyWrite | null {
  if (policy.spec.className !== className) return { kind: 'patch', policy, spec: { className } };

  // Sidecars may have the candidate's files, so they stay under control until the rollout has
  // ended.
  const dropsSidecar = fields.handle === undefined;
  if (dropsSidecar && (alwaysReplacesPods(policy) || isInRollout(policy))) return null;

  const { targets, sources, handle, gates } = policy.spec;
  const wanted = ReloadPolicySpec.safeParse({ targets, ...fields }).data;
  if (wanted === undefined) return null;
  const isSame = isDeepStrictEqual(
    [sources, handle, gates.refusal],
    [wanted.sources, wanted.handle, wanted.gates.refusal],
  );
  if (isSame) return null;

  const spec = {
    sources: wanted.sources,
    handle: dropsSidecar ? null : replacingPatch(handle, wanted.handle),
    gates: { refusal: wanted.gates.refusal ?? null },
  };
  return { kind: 'patch', policy, spec };
}

/** A merge patch that turns `before` into `after`. It has a null for each field that goes. */
function replacingPatch(before: unknown, after: unknown): unknown {
  if (!isObject(before) || !isMap(after)) return after ?? null;
  const keys = Object.keys({ ...before, ...after });
  return Object.fromEntries(keys.map((key) => [key, replacingPatch(before[key], after[key])]));
}

function workloadUidOf({ metadata }: ReloadPolicy): string | undefined {
  return metadata.ownerReferences?.[0]?.uid;
}
