/** Makes the row of a workload: its protected pods, its deliveries, and what is broken now. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type PolicyDelivery, readDeliveries } from '../../lib/delivery/policy-deliveries.ts';
import { hasReason, readsLive, takesNoPods } from '../../lib/inject/claim.ts';
import { sayDeliveryReason } from '../../lib/model/delivery.ts';
import { hasUnusableHandle, indexPolicies, readProtectable } from '../../lib/policy/protection.ts';
import { isPin } from '../../lib/sources/revisions.ts';
import { lacksReadinessProbe } from '../../lib/workloads/pod-config.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import {
  type RawWorkload,
  stripWorkload,
  type WorkloadKind,
} from '../../lib/workloads/workloads.ts';
import { findUnlistedSources, warnOfUnconfirmed } from '../cluster/objects.ts';
import { isReady } from '../cluster/pods.ts';
import { listArrivals } from '../cluster/reads.ts';
import { listSettledVerdicts } from '../cluster/verdicts.ts';
import { formatWorkload, type NamedWorkload } from '../cluster/workloads.ts';
import { collectInput, type Surroundings } from '../manifests/surroundings.ts';
import { previewLabel } from '../preview/label.ts';
import { findFleetPlace } from '../show/change-progress.ts';
import { createRemarks } from './delivery-remarks.ts';
import { findBlindness, listJudges } from './judges.ts';
import { explainUnexamined, nameOtherWorkload } from './other-workloads.ts';
import type { ProtectionRow, WorkloadState } from './protection-row.ts';
import { findApiReads, findGap, findGapOfOther, gapIn, protectedBy } from './workload-gaps.ts';

export type ListedWorkload = ReturnType<typeof readWorkload>;

export function readWorkload(kind: WorkloadKind, raw: RawWorkload) {
  const workload = readProtectable(kind, raw);
  const limits = stripWorkload(kind, raw);
  return {
    namespace: raw.metadata.namespace ?? '',
    workload,
    template: raw.spec?.template as PodManifest,
    limits,
    wanted: limits.wanted,
    inputIn: (className: string, surroundings: Surroundings) =>
      collectInput(kind, raw, className, surroundings),
    previewIn: (surroundings: Surroundings) =>
      workload.isOptedOut ? undefined : previewLabel(kind, raw, surroundings),
  };
}

export function describeWorkload(state: WorkloadState): ProtectionRow {
  const { namespace, workload, policies, pods, preview } = state;
  const enforcing = policies.filter(isEnforcing);
  const deliveries = describeDeliveries(state, createRemarks(state));
  const isAllLive =
    deliveries.length > 0 && deliveries.every(({ delivery }) => delivery === 'Live');
  const acting = preview?.policy ? [preview.policy].filter(isEnforcing) : enforcing;
  const judging = isAllLive ? [] : acting;
  const name = formatWorkload(workload.ref.kind, workload.ref.name);
  return {
    namespace,
    workload: name,
    policies: policies.map(({ metadata }) => metadata.name),
    pods: pods.length,
    protectedPods: countProtected(pods, enforcing),
    judgedBy: [
      ...new Set(judging.flatMap((policy) => listJudges(policy, state.template, state.wanted))),
    ],
    deliveries: [...deliveries, ...describeAdditions(pods, deliveries)],
    gap: findGap(state, name, enforcing),
    blindSpots: [
      ...sayUnprobed(judging, lacksReadinessProbe(state.template.spec)),
      ...new Set(enforcing.flatMap(warnOfUnconfirmed)),
      ...findApiReads(state),
      ...findUnlistedSources(state.template, enforcing),
      ...new Set(enforcing.flatMap(findBlindness)),
    ],
    isExamined: true,
    problem: findProblem(state, name),
    ...describeRecords(policies),
  };
}

/** What the policies have recorded of their edits and their fleet. Empty lists are left out. */
function describeRecords(policies: readonly ReloadPolicy[]) {
  const arrivals = policies.flatMap(listArrivals);
  const fleet = policies.flatMap((it) => findFleetPlace(it) ?? []);
  return { ...(arrivals.length > 0 && { arrivals }), ...(fleet.length > 0 && { fleet }) };
}

function sayUnprobed(judging: readonly ReloadPolicy[], isUnprobed: boolean): readonly string[] {
  return judging.length > 0 && isUnprobed ? ['no readiness probe'] : [];
}

/** The other policies only observe, are leaving, or leave edits to Kubernetes. */
function isEnforcing(policy: ReloadPolicy): boolean {
  return !takesNoPods(policy) && !readsLive(policy);
}

function countProtected(pods: readonly Pod[], enforcing: readonly ReloadPolicy[]): number {
  if (enforcing.length === 0) return 0;
  const isOwnedByEach = enforcing.map(protectedBy);
  const owned = pods.filter((pod) => isOwnedByEach.every((isOwned) => isOwned(pod)));
  // Only the operator knows in which pods the handle works.
  const usable = enforcing.filter(hasUnusableHandle).map((it) => it.status?.pods?.protected ?? 0);
  return Math.min(owned.length, ...usable);
}

/** These rows follow from the pods and their policies alone. */
export function describeOtherWorkloads(
  allPods: readonly Pod[],
  allPolicies: readonly ReloadPolicy[],
): ProtectionRow[] {
  const policiesIn = Map.groupBy(allPolicies, ({ metadata }) => metadata.namespace);
  return [...Map.groupBy(allPods, (pod) => pod.namespace)].flatMap(([namespace, inNamespace]) => {
    const policiesOf = indexPolicies(policiesIn.get(namespace) ?? []);
    return [...Map.groupBy(inNamespace, nameOtherWorkload)].map(([workload, pods]) => {
      const policies = [...new Set(pods.flatMap(policiesOf))];
      const enforcing = policies.filter(isEnforcing);
      const hasUnprobedPod = pods.some(({ isUnprobed }) => isUnprobed);
      return {
        ...describeUnexamined(namespace, workload),
        policies: policies.map(({ metadata }) => metadata.name),
        pods: pods.length,
        protectedPods: countProtected(pods, enforcing),
        blindSpots: [
          ...sayUnprobed(enforcing, hasUnprobedPod),
          ...new Set(enforcing.flatMap(warnOfUnconfirmed)),
          ...new Set(enforcing.flatMap(findBlindness)),
        ],
        deliveries: describeDeliveries({ policies }),
        gap: findGapOfOther(namespace, pods, enforcing),
        ...describeRecords(policies),
      };
    });
  });
}

/** A Rollout has none if it refers to an object that we have not read, or is that of Kruise. */
export function hasTemplate({ kind, spec }: NamedWorkload): boolean {
  return kind !== 'Rollout' || spec?.template?.spec?.containers?.[0] !== undefined;
}

export function describeUnexamined(
  namespace: string,
  workload: string,
  object?: NamedWorkload,
): ProtectionRow {
  const message = `not examined: ${explainUnexamined(object ?? {})}`;
  return {
    namespace,
    workload,
    policies: [],
    pods: 0,
    protectedPods: 0,
    judgedBy: [],
    deliveries: [],
    problem: null,
    gap: { message, command: '' },
    blindSpots: [],
    isExamined: false,
  };
}

/**
 * The pods are read directly, because a policy reports failing pods only after a while, and may not
 * exist.
 */
export function findProblem(
  { namespace, policies, pods, wanted }: Omit<WorkloadState, 'namespaceLabels'>,
  name: string,
): ProtectionRow['problem'] {
  const ready = pods.filter(isReady).length;
  const isDown = wanted > 0 && ready === 0;
  const degraded = policies.find(({ status }) => status?.phase === 'Degraded');
  // After a rollback that proved nothing, the policy is Progressing until its second try.
  const failed = degraded ?? policies.find((it) => hasReason(it, 'AwaitingStablePods'));
  const reporting =
    failed ?? policies.find((it) => hasReason(it, 'SourceMissing', 'SecretRevoked'));
  const cause = reporting?.status?.message ?? pods.find((it) => it.trouble)?.trouble?.message;
  // A few unready pods are normal during a rolling update.
  const areMostUnready = ready < wanted / 2;
  if (!areMostUnready && cause === undefined) return findLackingPods(namespace, policies);
  const isOnlyAtRisk = failed === undefined && reporting !== undefined && ready >= wanted;
  const health = isOnlyAtRisk ? 'at risk' : 'degraded';
  const state = `is ${isDown ? 'down' : health} (${ready} of ${wanted} pods are Ready)`;
  const pod = pods.find((it) => !isReady(it));
  const object = pod ? `pod/${pod.name}` : name;
  const command = reporting ? `reload get ${reporting.metadata.name}` : `describe ${object}`;
  return { isDown, ...gapIn(namespace)(cause ? `${state}: ${cause}` : state, command) };
}

function findLackingPods(
  namespace: string,
  policies: readonly ReloadPolicy[],
): ProtectionRow['problem'] {
  const [first] = policies.flatMap((policy) =>
    listSettledVerdicts(policy, 'RestartNeeded').map(({ message }) =>
      gapIn(namespace)(`needs a restart: ${message}`, `reload get ${policy.metadata.name}`),
    ),
  );
  return first === undefined ? null : { isDown: false, ...first };
}

function describeDeliveries(
  {
    preview,
    policies,
    written,
    workload,
  }: Pick<WorkloadState, 'preview' | 'policies' | 'written'> &
    Partial<Pick<WorkloadState, 'workload'>>,
  remarkOn: ReturnType<typeof createRemarks> = () => [],
): ProtectionRow['deliveries'] {
  const describe = (it: PolicyDelivery, why: string) => ({
    source: it.source,
    delivery: it.delivery,
    why: [why, ...remarkOn(it)].join('; '),
  });
  if (preview !== undefined)
    return preview.deliveries.sources.map((it) =>
      preview.sidecarRefusal
        ? { source: it.source, delivery: 'Live', why: preview.sidecarRefusal }
        : describe(it, sayDeliveryReason(it.reason)),
    );
  return policies.flatMap((policy) =>
    (written?.get(policy)?.sources ?? readDeliveries(policy, workload?.shape.uses)).map((it) =>
      describe(
        it,
        it.reason ? sayDeliveryReason(it.reason) : `policy ${policy.metadata.name} says so`,
      ),
    ),
  );
}

/**
 * Lists what other webhooks have added to the pods. `listed` has the sources that the table has
 * already, because a policy may name an added one.
 */
function describeAdditions(pods: readonly Pod[], listed: ProtectionRow['deliveries']) {
  const why = 'another webhook adds it';
  const isUnlisted = (source: string) =>
    !isPin(source) && !listed.some((it) => it.source === source);
  const sources = new Set(pods.flatMap(({ addedSources = [] }) => addedSources));
  const containers = new Set(pods.flatMap(({ addedContainers = [] }) => addedContainers));
  return [
    ...[...sources].filter(isUnlisted).map((source) => ({ source, delivery: 'Live', why })),
    ...[...containers].map((name) => ({ source: `container/${name}`, delivery: 'None', why })),
  ];
}
