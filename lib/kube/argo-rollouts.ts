/** Reads what is special about an Argo Rollout. Like a Deployment, it has a ReplicaSet for each pod template. */

import type { Promotion } from '../model/situation.ts';
import { cut } from '../text/cut.ts';
import type { WorkloadId } from './workload-id.ts';
import { MAX_NAME_LENGTH } from './pod-marks.ts';

export const ARGO_ROLLOUTS = {
  kind: 'Rollout',
  apiVersion: 'argoproj.io/v1alpha1',
  plural: 'rollouts',
} as const;

/** Services select pods by this label, too. So a pod cannot be detached by changing it. */
export const ARGO_HASH_LABEL = 'rollouts-pod-template-hash';
export const ARGO_REVISION_ANNOTATION = 'rollout.argoproj.io/revision';

type Limits = { readonly maxUnavailable?: number | string };
export type ArgoStrategy = { readonly canary?: Limits; readonly blueGreen?: Limits };
export type ArgoSpec = {
  readonly workloadRef?: { readonly kind?: string; readonly name?: string };
};
export type ArgoStatus = {
  readonly stableRS?: string;
  readonly currentPodHash?: string;
  readonly abort?: boolean;
};

export type ArgoFields = {
  readonly promotion?: Promotion;
  /** The name of the Deployment that has the Rollout's pod template. */
  readonly templateFrom?: string;
};

export function readArgoFields(
  { kind, name }: WorkloadId,
  spec?: ArgoSpec,
  status?: ArgoStatus,
): ArgoFields & { readonly ownPace?: 'Argo' } {
  if (kind !== ARGO_ROLLOUTS.kind) return {};
  const { stableRS, currentPodHash, abort } = status ?? {};
  const nameSet = (hash?: string) => (hash ? cut(`${name}-${hash}`, MAX_NAME_LENGTH) : null);
  const templateFrom = findReferredDeployment(spec);
  return {
    ownPace: 'Argo',
    promotion: { stable: nameSet(stableRS), aborted: abort ? nameSet(currentPodHash) : null },
    ...(templateFrom !== undefined && { templateFrom }),
  };
}

export function findReferredDeployment(spec: ArgoSpec | undefined): string | undefined {
  const workloadRef = spec?.workloadRef;
  if (workloadRef?.kind !== 'Deployment') return undefined;
  return cut(workloadRef.name ?? '', MAX_NAME_LENGTH);
}

/** With Argo's defaults. */
export function readMaxUnavailable({ canary, blueGreen }: ArgoStrategy = {}): number | string {
  return canary ? (canary.maxUnavailable ?? '25%') : (blueGreen?.maxUnavailable ?? 0);
}

/**
 * Orders a workload's templates, with the one that it is moving to first. That is the newest one,
 * unless Argo has aborted it. So an abort looks like an undo, and a retry like a new release.
 */
export function orderTemplates<T extends { readonly name: string; readonly number: number }>(
  templates: readonly T[],
  promotion: Promotion | undefined,
): readonly T[] {
  const newestFirst = templates.toSorted((a, b) => b.number - a.number);
  if (promotion === undefined || newestFirst[0]?.name !== promotion.aborted) return newestFirst;
  const isStable = ({ name }: T) => name === promotion.stable;
  return [...newestFirst.filter(isStable), ...newestFirst.filter((it) => !isStable(it))];
}
