/**
 * Decides which workloads get a generated policy. In a namespace with the label
 * `fleetreload.dev/protect=true`, each workload that reads config has one, unless it opts out or a
 * person wrote a policy for it. The operator and `kubectl reload status` share this file.
 */

import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy, WorkloadRef } from '../../crds/reload-policy.ts';
import { EMPTY_SHAPE, readConfigShape } from '../delivery/config-shape.ts';
import type { DeliveryFields } from '../delivery/delivery-fields.ts';
import type { KubeObject, Metadata } from '../kube/client.ts';
import { cut } from '../text/cut.ts';
import { readWorkloadMarks } from '../workloads/argo-cd-marks.ts';
import {
  BINDING_CLASS_LABEL,
  boundLabels,
  CLASS_ANNOTATION,
  GENERATED_LABEL,
  INJECT_LABEL,
  PROTECT_LABEL,
  shortHash,
} from '../workloads/pod-marks.ts';
import { isOtherOwner, qualifyKind } from '../workloads/pod-owner.ts';
import { isSpecTooLarge } from '../workloads/pod-size.ts';
import { configIn, hasInlineConfig, type PodTemplate } from '../workloads/pod-spec.ts';
import { listLabels, type Selectable, selects } from '../workloads/selector.ts';
import { workloadId } from '../workloads/workload-id.ts';
import { WORKLOADS } from '../workloads/workloads.ts';

const MAX_CLASS_NAME = 253;
const MAX_POLICY_NAME = 63;

/**
 * The facts about a workload that decide its protection. `labels` are those of its pod template.
 */
export type Protectable = Readonly<ReturnType<typeof readProtectable>>;

export type RawProtectable = KubeObject & { readonly spec?: { readonly template?: PodTemplate } };

export function readProtectable(
  kind: WorkloadRef['kind'],
  { metadata, spec }: RawProtectable,
  { shouldAnalyse = true } = {},
) {
  const podSpec = spec?.template?.spec ?? {};
  const labels = boundLabels(spec?.template?.metadata?.labels);
  return {
    owner: workloadId(kind, metadata.name),
    ref: { kind, name: metadata.name },
    apiVersion: String(WORKLOADS.find((it) => it.kind === kind)?.apiVersion),
    uid: metadata.uid,
    labels,
    readsConfig:
      isSpecTooLarge(podSpec) || configIn(podSpec).length > 0 || hasInlineConfig(podSpec),
    isOptedOut:
      metadata.annotations?.[PROTECT_LABEL] === 'false' || labels[INJECT_LABEL] === 'false',
    isDeleted: metadata.deletionTimestamp !== undefined,
    className: classIn(metadata),
    argoCd: readWorkloadMarks(kind, metadata),
    shape: shouldAnalyse ? readConfigShape(spec?.template, metadata.annotations) : EMPTY_SHAPE,
  };
}

/**
 * An Argo Rollout with `workloadRef` has the pod template of a Deployment. Its own annotations win.
 */
export function withTemplateOf<T extends Protectable>(rollout: T, deployment: Protectable): T {
  const { labels, readsConfig, shape } = deployment;
  return {
    ...rollout,
    labels,
    readsConfig,
    isOptedOut: rollout.isOptedOut || deployment.isOptedOut,
    className: rollout.className ?? deployment.className,
    shape: {
      ...shape,
      deliveryAnnotation: rollout.shape.deliveryAnnotation || shape.deliveryAnnotation,
      profileAnnotation: rollout.shape.profileAnnotation || shape.profileAnnotation,
    },
  };
}

/** What a Namespace says about classes. */
export type NamespaceClasses = {
  /** The class of workloads that name none. Null if the Namespace is not protected. */
  readonly className: string | null;
  /** The class of all workloads, even of those that name another one. Usually null. */
  readonly bindingClass: string | null;
};

/**
 * The class that protects a workload. Null if the workload or its Namespace wants no protection.
 */
export function classOfWorkload(workload: Protectable, namespace: NamespaceClasses): string | null {
  // Under a binding class, admission checks who excludes a workload. It does not check pods.
  const mayOptOut = namespace.bindingClass === null || !isOtherOwner(workload.ref);
  if (namespace.className === null || (workload.isOptedOut && mayOptOut)) return null;
  return namespace.bindingClass ?? workload.className ?? namespace.className;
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
  const prefix = isOtherOwner({ kind }) ? 'pods-of-' : '';
  const whole = `${prefix}${withoutGroup(kind).toLowerCase()}-${name}`;
  return whole.length <= MAX_POLICY_NAME
    ? whole
    : `${whole.slice(0, 53).replaceAll('.', '-')}-${shortHash(whole, 8)}`;
}

function withoutGroup(kind: string): string {
  return kind.replace(/\..*/, '');
}

/** For a policy that is gone, only its name says that it was generated. */
export function isGeneratedName(name: string): boolean {
  return /^(deployment|statefulset|daemonset|rollout|pods-of)-/.test(name);
}

/**
 * Returns a function that finds the policies of a workload. A namespace may have thousands of
 * policies that each name one workload.
 */
export function indexPolicies(
  policies: readonly ReloadPolicy[],
): (workload: Selectable) => readonly ReloadPolicy[] {
  const byOwner = Map.groupBy(
    policies,
    ({ spec: { targets } }) =>
      targets.workload && workloadId(targets.workload.kind, targets.workload.name).key,
  );
  const findBySelector = indexSelectors(byOwner.get(undefined) ?? []);
  const findByOwner = ({ owner, controller }: Selectable) => {
    const id = controller ? workloadId(qualifyKind(controller), controller.name) : owner;
    return (id && byOwner.get(id.key)) ?? [];
  };
  return (workload) => [...findByOwner(workload), ...findBySelector(workload)];
}

/** Each selector is filed under its rarest label, so a workload is compared with few of them. */
function indexSelectors(policies: readonly ReloadPolicy[]) {
  const entries = policies.map((policy, position) => {
    return { policy, position, labels: listLabels(policy.spec.targets.selector?.matchLabels) };
  });
  const uses = Map.groupBy(
    entries.flatMap(({ labels }) => labels),
    (label) => label,
  );
  const count = (label: string) => uses.get(label)?.length ?? 0;
  const index = Map.groupBy(
    entries,
    ({ labels }) => labels.toSorted((a, b) => count(a) - count(b))[0],
  );
  return (workload: Selectable) =>
    [undefined, ...listLabels(workload.labels)]
      .flatMap((label) => index.get(label) ?? [])
      .filter(({ policy }) => selects(policy.spec.targets, workload))
      .toSorted((a, b) => a.position - b.position)
      .map(({ policy }) => policy);
}

/** Pods are moving to a candidate, or back from it. */
export function isInRollout({ status: { rollout = 0, outcome } = {} }: ReloadPolicy): boolean {
  return rollout > 0 && outcome === undefined;
}

/**
 * Without `fields`, the policy names no sources: it follows all that its pods refer to, also when
 * their names change.
 */
export function generatePolicy(
  { apiVersion, ref, uid }: Protectable,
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
      ownerReferences: [{ apiVersion, kind: withoutGroup(ref.kind), name: ref.name, uid }],
    },
    spec: { targets: { workload: ref }, className, ...fields },
  };
}

/**
 * A workload at zero replicas has nothing to protect. Pods without a probe still get waves. A
 * selector may find no workload at zero replicas, so a caller that has seen one says so.
 */
export function isAcceptedGap(reason: string, { hasWorkload = false } = {}): boolean {
  if (reason === 'WorkloadMissing') return hasWorkload;
  return reason === 'NoPods' || reason === 'NoReadinessProbe';
}

/** The message of the policy's condition `Protected`, or null if edits reach all pods in waves. */
export function whyUnprotected({ status }: ReloadPolicy): string | null {
  const condition = status?.conditions?.find(({ type }) => type === 'Protected');
  if (condition === undefined) return 'the operator has not seen its policy';
  return condition.status === 'True' || isAcceptedGap(condition.reason, { hasWorkload: true })
    ? null
    : condition.message;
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

/** The sidecars of some pods have found that they could not fire the policy's handle. */
export function hasUnusableHandle(policy: ReloadPolicy): boolean {
  const reasons = ['HandleUnusable', 'CommandOutdated'];
  return policy.status?.conditions?.some(({ reason }) => reasons.includes(reason)) ?? false;
}
