/**
 * Decides which workloads get a generated policy. In a namespace with the label `fleetreload.dev/protect=true`, each workload that reads config has one,
 * unless it opts out or a person wrote a policy for it. The operator and `kubectl reload status` share this file.
 */

import { isDeepStrictEqual } from 'node:util';
import { API_VERSION } from '../../crds/kind.ts';
import { type ReloadPolicy, ReloadPolicySpec, type WorkloadRef } from '../../crds/reload-policy.ts';
import { readConfigShape } from '../delivery/config-shape.ts';
import type { DeliveryFields } from '../delivery/delivery-fields.ts';
import {
  hasLeft,
  isGenerated,
  alwaysReplacesPods,
  mayReplacePods,
  takesNoPods,
} from '../inject/claim.ts';
import {
  BINDING_CLASS_LABEL,
  boundLabels,
  CLASS_ANNOTATION,
  GENERATED_LABEL,
  INJECT_LABEL,
  PROTECT_LABEL,
  shortHash,
} from '../kube/pod-marks.ts';
import { configIn, hasInlineConfig, type PodTemplate } from '../kube/pod-spec.ts';
import { type Selectable, selects } from '../kube/selector.ts';
import type { KubeObject, Metadata } from '../kube/client.ts';
import { cut } from '../text/cut.ts';
import { type WorkloadId, workloadId } from '../kube/workload-id.ts';
import { isObject } from '../text/json.ts';

const MAX_CLASS_NAME = 253;
const MAX_POLICY_NAME = 63;

/** The facts about a workload that decide its protection. `labels` are those of its pod template. */
export type Protectable = Readonly<ReturnType<typeof readProtectable>>;

export type RawProtectable = KubeObject & { readonly spec?: { readonly template?: PodTemplate } };

export function readProtectable(kind: WorkloadRef['kind'], { metadata, spec }: RawProtectable) {
  const podSpec = spec?.template?.spec ?? {};
  const labels = boundLabels(spec?.template?.metadata?.labels);
  return {
    owner: workloadId(kind, metadata.name),
    ref: { kind, name: metadata.name },
    uid: metadata.uid,
    labels,
    readsConfig: configIn(podSpec).length > 0 || hasInlineConfig(podSpec),
    isOptedOut:
      metadata.annotations?.[PROTECT_LABEL] === 'false' || labels[INJECT_LABEL] === 'false',
    isDeleted: metadata.deletionTimestamp !== undefined,
    className: classIn(metadata),
    shape: readConfigShape(spec?.template, metadata.annotations),
  };
}

/** The class of a protected Namespace. Null if the Namespace is not protected. */
export function classOfNamespace(metadata: Metadata): string | null {
  if (metadata.labels?.[PROTECT_LABEL] !== 'true') return null;
  return classNamedBy(metadata) ?? 'default';
}

/** The class that a Namespace names, whether or not it is protected. */
export function classNamedBy(metadata: Metadata): string | null {
  return bindingClassOf(metadata) ?? classIn(metadata);
}

/** The class that all policies of a Namespace must follow, or null. */
export function bindingClassOf({ labels }: Metadata): string | null {
  return labels?.[BINDING_CLASS_LABEL] || null;
}

function classIn({ annotations }: Metadata): string | null {
  return cut(annotations?.[CLASS_ANNOTATION] ?? '', MAX_CLASS_NAME) || null;
}

/** `deployment-web`. A policy's name has at most 63 characters, so a long name ends in a hash. */
export function generatedName({ kind, name }: WorkloadRef): string {
  const whole = `${kind.toLowerCase()}-${name}`;
  return whole.length <= MAX_POLICY_NAME
    ? whole
    : `${whole.slice(0, 53).replaceAll('.', '-')}-${shortHash(whole, 8)}`;
}

/** For a policy that is gone, only its name says that it was generated. */
export function isGeneratedName(name: string): boolean {
  return /^(deployment|statefulset|daemonset)-/.test(name);
}

/** Returns a function that finds the policies of a workload. A namespace may have thousands of policies that each name one workload. */
export function indexPolicies(
  policies: readonly ReloadPolicy[],
): (workload: Selectable) => readonly ReloadPolicy[] {
  const byOwner = Map.groupBy(
    policies,
    ({ spec: { targets } }) =>
      targets.workload && workloadId(targets.workload.kind, targets.workload.name).key,
  );
  const withSelector = byOwner.get(undefined) ?? [];
  return (workload) => [
    ...((workload.owner && byOwner.get(workload.owner.key)) ?? []),
    ...withSelector.filter(({ spec }) => selects(spec.targets, workload)),
  ];
}

export type PolicyWrite =
  | { readonly kind: 'create'; readonly body: { readonly metadata: { readonly name: string } } }
  | { readonly kind: 'patch'; readonly policy: ReloadPolicy; readonly spec: object }
  | { readonly kind: 'delete'; readonly policy: ReloadPolicy };

/** One namespace. `className` is null if it is not protected. */
export type NamespaceState = {
  readonly className: string | null;
  readonly workloads: readonly Protectable[];
  readonly policies: readonly ReloadPolicy[];
  /** Whether the class has `mode: Observe`. */
  readonly isObserving: (className: string) => boolean;
  /** Whether a pod of the workload has a pin or our sidecar. */
  readonly hasPinnedPods: (owner: WorkloadId) => boolean;
  /** The fields that carry out the workload's deliveries. */
  readonly fieldsOf: (workload: Protectable) => DeliveryFields;
};

/** Returns the writes that bring the generated policies of a namespace up to date. At rest there are none. */
export function planGeneratedPolicies(state: NamespaceState): readonly PolicyWrite[] {
  const policies = state.policies.filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined,
  );
  const policiesOf = indexPolicies(policies);
  // Kubernetes deletes a policy with its workload, unless `kubectl delete --cascade=orphan` took the owner away.
  const orphans = policies.filter(
    (policy) => isGenerated(policy) && workloadUidOf(policy) === undefined,
  );
  return [
    ...orphans.map((policy) => ({ kind: 'delete' as const, policy })),
    ...state.workloads.flatMap((workload) =>
      workload.isDeleted ? [] : (planFor(workload, policiesOf(workload), state) ?? []),
    ),
  ];
}

/** Returns the next write for one workload's generated policy, or null if none is needed. */
function planFor(
  workload: Protectable,
  policies: readonly ReloadPolicy[],
  state: NamespaceState,
): PolicyWrite | null {
  const policy = policies.find(isGenerated);
  const handWritten = policies.filter((it) => it !== policy);
  const isWanted = state.className !== null && !workload.isOptedOut && handWritten.length === 0;
  const className = workload.className ?? state.className ?? '';
  if (policy === undefined)
    return isWanted && workload.readsConfig
      ? { kind: 'create', body: generatePolicy(workload, className, state.fieldsOf(workload)) }
      : null;
  // The caller deletes orphans.
  if (workloadUidOf(policy) === undefined) return null;

  // A hand-written policy that replaces pods takes over the pinned pods as they are.
  const isTakenOver = handWritten.some((it) => mayReplacePods(it) && !takesNoPods(it));
  // The config of an earlier workload of this name must not reach the new one.
  const isForEarlierWorkload = workloadUidOf(policy) !== workload.uid;
  if (isTakenOver || isForEarlierWorkload || hasLeft(policy)) return { kind: 'delete', policy };

  // A pinned pod reads an immutable copy of its config, so it gets no edit unless a policy replaces
  // it. `mode: Leave` unpins the pods before the policy is deleted or starts to only observe.
  const isLeaving = policy.spec.mode === 'Leave';
  const mustUnpin = isLeaving
    ? state.isObserving(className)
    : policy.spec.mode === 'Observe' && state.hasPinnedPods(workload.owner);
  if (!isWanted || mustUnpin) return planLeave(policy);
  if (isLeaving) return { kind: 'patch', policy, spec: { className, mode: null } };
  return planUpdate(policy, className, state.fieldsOf(workload));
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

  // Sidecars may have the candidate's files, so they stay under control until the rollout has ended.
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
  if (!isObject(before) || !isObject(after) || Array.isArray(after)) return after ?? null;
  const keys = Object.keys({ ...before, ...after });
  return Object.fromEntries(keys.map((key) => [key, replacingPatch(before[key], after[key])]));
}

/** Pods are moving to a candidate, or back from it. */
export function isInRollout({ status: { rollout = 0, outcome } = {} }: ReloadPolicy): boolean {
  return rollout > 0 && outcome === undefined;
}

function workloadUidOf({ metadata }: ReloadPolicy): string | undefined {
  return metadata.ownerReferences?.[0]?.uid;
}

/** Without `fields`, the policy names no sources: it follows all that its pods refer to, also when their names change. */
export function generatePolicy(
  { ref, uid }: Protectable,
  className: string,
  fields: DeliveryFields,
) {
  const name = generatedName(ref);
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: {
      name,
      labels: { [GENERATED_LABEL]: name },
      ownerReferences: [{ apiVersion: 'apps/v1', ...ref, uid }],
    },
    spec: { targets: { workload: ref }, className, ...fields },
  };
}

/** The message of the policy's condition `Protected`, or null if that is true. A workload without pods has nothing to protect. */
export function whyUnprotected({ status }: ReloadPolicy): string | null {
  const condition = status?.conditions?.find(({ type }) => type === 'Protected');
  if (condition === undefined) return 'the operator has not seen its policy';
  return condition.status === 'True' || condition.reason === 'NoPods' ? null : condition.message;
}

/** Counts the workloads of one namespace whose pods a bad edit would reach all at once. */
export function countUnprotected(
  workloads: readonly Protectable[],
  policies: readonly ReloadPolicy[],
) {
  const policiesOf = indexPolicies(policies);
  const policiesPerWorkload = workloads
    .filter(({ readsConfig, isOptedOut }) => readsConfig && !isOptedOut)
    .map(policiesOf);
  return {
    NoPolicy: policiesPerWorkload.filter(({ length }) => length === 0).length,
    NotProtected: policiesPerWorkload.filter((found) =>
      found.some((policy) => whyUnprotected(policy) !== null),
    ).length,
  };
}
