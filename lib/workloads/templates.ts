/**
 * Reduces a ReplicaSet or ControllerRevision to the fields that the operator caches. Each holds one
 * version of a workload's pod template: a ReplicaSet for a Deployment, and a ControllerRevision for
 * a StatefulSet or DaemonSet.
 */

import type { KubeObject, Metadata } from '../kube/client.ts';
import type { Bound, Template as PlannedTemplate } from '../model/situation.ts';
import { cut } from '../text/cut.ts';
import { ARGO_REVISION_ANNOTATION } from './argo-rollouts.ts';
import { listChecksums } from './checksums.ts';
import { boundLabels, controllerIn, controllerUid } from './pod-marks.ts';
import { isSpecTooLarge } from './pod-size.ts';
import { type PodTemplate, usagesIn } from './pod-spec.ts';
import { BOUND_LABEL, parseBound, SET_ANNOTATIONS } from './replica-sets.ts';
import { digestContainers, digestSpec, digestTemplate } from './template-digests.ts';
import { ownsPodsDirectly, type WorkloadId, workloadId } from './workload-id.ts';

/**
 * What the operator keeps of a ReplicaSet or ControllerRevision: the template that pods are made
 * from.
 */
export type Template = Pick<
  PlannedTemplate,
  'name' | 'spec' | 'since' | 'restartedAt' | 'withoutRestart' | 'images' | 'inlineConfig' | 'size'
> & {
  readonly namespace: string;
  /** Null if no workload controls it. */
  readonly owner: WorkloadId | null;
  readonly ownerUid?: string;
  /** The uid that its pods name as their controller: a ReplicaSet's own, or else `ownerUid`. */
  readonly podControllerUid?: string;
  readonly createdAt?: number;
  /** The labels of the template's pods. */
  readonly labels: Readonly<Record<string, string>>;
  /**
   * The owner's newest template has the highest number. One that it goes back to gets a new number.
   */
  readonly number: number;
  /**
   * By ConfigMap or Secret, such as `ConfigMap/web`: an id of the first volume or variable that
   * uses it.
   */
  readonly usages?: Readonly<Record<string, string>>;
  /** Of a ReplicaSet: the replicas that its Deployment wanted at the last write of `size`. */
  readonly desired?: number;
  /** The spec exceeds the limit of pod-size.ts. */
  readonly isTooLarge?: true;
  /** The checksums of config in its annotations: see checksums.ts. */
  readonly checksums?: readonly string[];
  /** A digest of its whole pod template. */
  readonly digest?: string;
  /** Of a ReplicaSet: the limit on its size, by which a rollout holds it to the open wave. */
  readonly bound?: Bound;
};

const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';

export const TEMPLATES = [
  { kind: 'ReplicaSet', plural: 'replicasets' },
  { kind: 'ControllerRevision', plural: 'controllerrevisions' },
] as const;

export type RawTemplate = KubeObject & {
  /** A ReplicaSet has its template here. */
  readonly spec?: { readonly template?: PodTemplate; readonly replicas?: number };
  /** A ControllerRevision has its template here. */
  readonly data?: { readonly spec?: { readonly template?: PodTemplate } };
  readonly revision?: number;
};

/** `before` is the cached result for the same object, whose digests are reused. */
export function stripTemplate(
  { metadata, spec, data, revision }: RawTemplate,
  before?: Template,
  now: () => number = Date.now,
): Template {
  const { annotations = {}, ownerReferences = [] } = metadata;
  const controller = controllerIn(ownerReferences);
  const isReplicaSet = spec !== undefined;
  const template = spec?.template ?? data?.spec?.template;
  const number = revision ?? readSetNumber(metadata);
  const bound = parseBound(metadata.labels?.[BOUND_LABEL]);
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    owner: controller === undefined ? null : workloadId(controller.kind, controller.name),
    number,
    ...readUids(metadata, isReplicaSet),
    ...readCreation(metadata),
    ...describePods(template, before),
    ...(isSpecTooLarge(template?.spec) && { isTooLarge: true }),
    ...readHistory(metadata, number, before, now),
    ...(isReplicaSet && {
      size: spec.replicas ?? 1,
      desired: Number(annotations[SET_ANNOTATIONS.desired]) || 0,
    }),
    ...digestWhole(template, before),
    ...(bound !== null && { bound }),
  };
}

function readSetNumber({ annotations = {}, ownerReferences = [] }: Metadata): number {
  const isOfRollout = controllerIn(ownerReferences)?.kind === 'Rollout';
  return (
    Number(annotations[isOfRollout ? ARGO_REVISION_ANNOTATION : SET_ANNOTATIONS.revision]) || 0
  );
}

function readUids({ uid, ownerReferences }: KubeObject['metadata'], isReplicaSet: boolean) {
  const ownerUid = controllerUid(ownerReferences);
  const podControllerUid = isReplicaSet ? uid : ownerUid;
  return { ...(ownerUid && { ownerUid }), ...(podControllerUid && { podControllerUid }) };
}

export function readCreation({
  creationTimestamp,
}: KubeObject['metadata']): Pick<Template, 'createdAt'> {
  return creationTimestamp ? { createdAt: Date.parse(creationTimestamp) } : {};
}

function digestWhole(template: PodTemplate | undefined, before: Template | undefined) {
  const digest = before?.digest ?? digestTemplate(template);
  const { annotations = {}, labels = {} } = template?.metadata ?? {};
  const { [RESTARTED_AT]: restartedAt, ...others } = annotations;
  if (restartedAt === undefined) return { digest, withoutRestart: digest };
  // The API server leaves an empty map out.
  const metadata = { labels, ...(Object.keys(others).length > 0 && { annotations: others }) };
  const withoutRestart = before?.withoutRestart ?? digestTemplate({ ...template, metadata });
  return { digest, withoutRestart };
}

/** What a template says about its pods. A template never changes, so `before` is reused. */
function describePods(template: PodTemplate | undefined, before: Template | undefined) {
  const annotations = template?.metadata?.annotations ?? {};
  const checksums = listChecksums(annotations);
  const restartedAt = annotations[RESTARTED_AT];
  return {
    labels: before?.labels ?? boundLabels(template?.metadata?.labels),
    spec: before?.spec ?? digestSpec(template?.spec ?? {}),
    ...digestContainers(before, template?.spec),
    usages: before?.usages ?? usagesIn(template?.spec ?? {}),
    ...(checksums.length > 0 && { checksums }),
    ...(restartedAt !== undefined && { restartedAt: cut(restartedAt, 40) }),
  };
}

/**
 * When the template became its workload's newest. Kubernetes gives a template a new revision number
 * when the workload returns to it.
 */
function readHistory(
  metadata: RawTemplate['metadata'],
  number: number,
  before: Template | undefined,
  now: () => number,
): Pick<Template, 'since'> {
  const createdAt = Date.parse(metadata.creationTimestamp ?? '') || 0;
  const isRenumbered = before !== undefined && before.number !== number;
  return { since: isRenumbered ? now() : (before?.since ?? createdAt) };
}

/** `web-5d9c7b`: the ReplicaSet or ControllerRevision from which a pod of that owner was made. */
export function templateName(
  { kind, name }: Pick<WorkloadId, 'kind' | 'name'>,
  hash: string,
): string {
  // A StatefulSet labels its pods with the whole name.
  return kind === 'StatefulSet' ? hash : `${name}-${hash}`;
}

/** Like `templateName`, for a pod that is being created. Returns null if no workload creates it. */
export function templateOf({ labels = {}, ownerReferences = [] }: Metadata): string | null {
  const controller = ownerReferences.find((it) => it.controller === true);
  if (controller?.kind === 'ReplicaSet') return controller.name;
  const { 'controller-revision-hash': hash } = labels;
  if (controller === undefined || hash === undefined) return null;
  return ownsPodsDirectly(controller) ? templateName(controller, hash) : null;
}
