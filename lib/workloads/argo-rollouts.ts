/**
 * Reads what is special about an Argo Rollout. Like a Deployment, it has a ReplicaSet for each pod
 * template.
 */

import type { Promotion } from '../model/situation.ts';
import { cut } from '../text/cut.ts';
import { MAX_NAME_LENGTH } from './pod-marks.ts';
import type { WorkloadId } from './workload-id.ts';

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
  /** Its author has written `maxUnavailable: 0`. */
  readonly needsAllPods?: true;
};

export function readArgoFields(
  { kind, name }: WorkloadId,
  spec?: ArgoSpec & { readonly strategy?: ArgoStrategy },
  status?: ArgoStatus,
): ArgoFields & { readonly ownPace?: 'Argo' } {
  if (kind !== ARGO_ROLLOUTS.kind) return {};
  const { stableRS, currentPodHash, abort } = status ?? {};
  const nameSet = (hash?: string) => (hash ? cut(`${name}-${hash}`, MAX_NAME_LENGTH) : null);
  const templateFrom = findReferredDeployment(spec);
  const limits = spec?.strategy?.canary ?? spec?.strategy?.blueGreen;
  const needsAllPods = Number.parseFloat(String(limits?.maxUnavailable)) === 0;
  return {
    ownPace: 'Argo',
    promotion: { stable: nameSet(stableRS), aborted: abort ? nameSet(currentPodHash) : null },
    ...(templateFrom !== undefined && { templateFrom }),
    ...(needsAllPods && { needsAllPods }),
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
 * If Argo has aborted a Rollout's newest template, the stable one gets the next number. So an abort
 * looks like a Deployment's undo, and a retry like a new release.
 */
export function renumberAfterAbort<T extends { readonly name: string; readonly number: number }>(
  templates: readonly T[],
  promotion: Promotion | undefined,
): readonly T[] {
  const aborted = templates.find(({ name }) => name === promotion?.aborted);
  if (aborted === undefined || templates.some((it) => it.number > aborted.number)) return templates;
  const number = aborted.number + 1;
  return templates.map((it) => (it.name === promotion?.stable ? { ...it, number } : it));
}
