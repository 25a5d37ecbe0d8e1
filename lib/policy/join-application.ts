/**
 * Makes a generated policy count for the health of its workload's Argo CD Application.
 *
 * Argo CD counts only objects that have the Application's marks and no owner. So a policy *joins*
 * the Application while pipelines should wait or fail: it gives up its owner reference, and takes
 * the marks. Afterwards it returns to its workload, and leaves nothing in `argocd app diff`.
 * See docs/design/decisions/0039-a-generated-policy-joins-its-application.md.
 */

import { isDeepStrictEqual } from 'node:util';
import { GROUP } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated } from '../inject/claim.ts';
import {
  type ArgoCdMarks,
  readMarks,
  TRACKING_ANNOTATIONS,
  TRACKING_ID,
  TRACKING_LABELS,
} from '../workloads/argo-cd-marks.ts';
import { WORKLOADS } from '../workloads/workloads.ts';

/** A policy that has joined keeps the uid of its workload in this annotation. */
const WORKLOAD_UID = 'fleetreload.dev/workload-uid';
const MAX_UID_LENGTH = 36;

/** The policy causes no drift, and neither a prune nor the Application's deletion removes it. */
const OPTIONS = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
};

type MarkedWorkload = {
  readonly uid: string;
  readonly isDeleted: boolean;
  readonly argoCd?: ArgoCdMarks | undefined;
};

/** `metadata` is a merge patch. */
export type JoinWrite = {
  readonly kind: 'join' | 'return';
  readonly policy: ReloadPolicy;
  readonly metadata: object;
};

/**
 * A policy whose workload is not among `workloads` gets its owner reference back. The garbage
 * collector then deletes the policy if the workload is really gone.
 */
export function planJoins(
  policies: readonly ReloadPolicy[],
  workloads: readonly MarkedWorkload[],
): readonly JoinWrite[] {
  const marksByUid = new Map(workloads.map((it) => [it.uid, it.isDeleted ? undefined : it.argoCd]));
  return policies.filter(isGenerated).flatMap((policy): readonly JoinWrite[] => {
    const { namespace, name, ownerReferences, annotations, deletionTimestamp } = policy.metadata;
    const uid = ownerReferences?.[0]?.uid;
    if (uid === undefined || deletionTimestamp !== undefined) return [];
    const present = annotations?.[WORKLOAD_UID] ? readMarks(policy.metadata) : undefined;
    const wanted = holdsPipelines(policy) ? marksByUid.get(uid) : undefined;
    if (isDeepStrictEqual(present, wanted)) return [];

    const noLabels = toNulls(TRACKING_LABELS);
    const noAnnotations = toNulls([...TRACKING_ANNOTATIONS, ...Object.keys(OPTIONS), WORKLOAD_UID]);
    if (wanted === undefined) {
      const metadata = { ownerReferences, labels: noLabels, annotations: noAnnotations };
      return [{ kind: 'return', policy, metadata }];
    }
    // The id must name the policy itself. With the workload's id, Argo CD would count the policy
    // as an object that stays, and no longer refuse a sync that empties the Application.
    const application = wanted.annotations[TRACKING_ID];
    const id = application && `${application}:${GROUP}/ReloadPolicy:${namespace}/${name}`;
    const metadata = {
      ownerReferences: null,
      labels: { ...noLabels, ...wanted.labels },
      annotations: {
        ...noAnnotations,
        ...wanted.annotations,
        ...OPTIONS,
        [TRACKING_ID]: id ?? null,
        [WORKLOAD_UID]: uid,
      },
    };
    return [{ kind: 'join', policy, metadata }];
  });
}

/** Helm and Flux read the same two conditions. */
export function holdsPipelines({ status }: ReloadPolicy): boolean {
  const isHolding = (type: string) => type === 'Reconciling' || type === 'Stalled';
  return status?.conditions?.some((it) => isHolding(it.type) && it.status === 'True') ?? false;
}

type Joined = ArgoCdMarks & Pick<ReloadPolicy['metadata'], 'ownerReferences'>;

/**
 * The metadata to cache of a policy that has joined, or undefined. It has the owner reference that
 * the policy gave up, so other code finds the workload as for any generated policy.
 */
export function readJoined({ metadata, spec }: ReloadPolicy): Joined | undefined {
  const uid = metadata.annotations?.[WORKLOAD_UID];
  if (!uid || uid.length > MAX_UID_LENGTH) return undefined;
  const { workload } = spec.targets;
  const type = WORKLOADS.find(({ kind }) => kind === workload?.kind);
  if (!workload || !type) return undefined;
  const { labels, annotations } = readMarks(metadata);
  return {
    labels,
    annotations: { ...annotations, [WORKLOAD_UID]: uid },
    ownerReferences: [{ apiVersion: type.apiVersion, kind: type.kind, name: workload.name, uid }],
  };
}

function toNulls(keys: readonly string[]): Readonly<Record<string, null>> {
  return Object.fromEntries(keys.map((key) => [key, null]));
}
