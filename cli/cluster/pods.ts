// Finds the pods of a policy, and the revision that each pod runs. A pod with a sidecar reports the
// revision in its log. Under `handle.restart`, a pod has a pin in place of a sidecar: it refers to
// immutable copies of one revision's sources.

import { text } from 'node:stream/consumers';
import { confirmsEdits } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { alwaysReplacesPods, sidecarOf } from '../../lib/inject/claim.ts';
import { type Kube, PODS, pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { isPin, isPinOf, pinnedName } from '../../lib/sources/revisions.ts';
import { Problem } from '../../lib/text/problem.ts';
import { openLog } from '../../lib/workloads/pod-log.ts';
import { SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import { type Pod, stripPod } from '../../lib/workloads/pods.ts';
import { listLabels, selects } from '../../lib/workloads/selector.ts';
import { templateName } from '../../lib/workloads/templates.ts';
import { toProblem } from '../terminal/outcome.ts';
import { type Cluster, listAll } from './cluster.ts';
import { DEPLOYMENTS } from './operators.ts';
import { EMPTY_REPORT, type PodReport, parseSidecarLog } from './sidecar-log.ts';

export type ObservedPod = {
  readonly name: string;
  readonly ready: boolean;
  readonly managed: boolean;
  /**
   * Why a container crashes or cannot start. Absent if the cause is not the config, such as a
   * missing image.
   */
  readonly failure?: string | undefined;
  /**
   * The report from the sidecar's log, or from the pin. A Problem says why the log cannot be read.
   * Null means that the log was not read.
   */
  readonly report: PodReport | Problem | null;
  /**
   * Whether the pod is one that the current or last rollout brings, as a pod of its new template
   * is. Absent if the pod's revision says it all.
   */
  readonly isOfRollout?: boolean | undefined;
};

/**
 * Each log costs one request, so only this many are read. If a pod beyond the limit has refused an
 * edit, the policy's status still names it.
 */
const MAX_LOGS = 50;
const MAX_LOG_LINES = 200;
const MAX_LOG_BYTES = 256 * 1024;

/** Lists the policy's pods, as `selectPods` filters and sorts them. */
export async function listPods(
  { kube }: Cluster,
  { metadata: { namespace }, spec }: ReloadPolicy,
): Promise<readonly Pod[]> {
  const query = { labelSelector: listLabels(spec.targets.selector?.matchLabels).join(',') };
  const pods = await listAll(kube, pathOf(PODS, { namespace }), stripPod, { query });
  return selectPods(pods, spec);
}

/**
 * The pods that the policy selects, sorted by name. Ended, terminating and Job pods are left out.
 */
export function selectPods(
  pods: readonly Pod[],
  { targets }: ReloadPolicy['spec'],
): readonly Pod[] {
  return pods
    .filter(
      (pod) => selects(targets, pod) && pod.phase !== 'ended' && !pod.terminating && !pod.isJob,
    )
    .toSorted((a, b) => a.name.localeCompare(b.name));
}

/**
 * Returns {@link selectPods} for many policies. A policy is compared only with the pods that have
 * the name of its workload, or its rarest label.
 */
export function indexPods(pods: readonly Pod[]): (policy: ReloadPolicy) => readonly Pod[] {
  const entries = pods.flatMap((pod) =>
    ['', (pod.controller ?? pod.owner)?.name, ...listLabels(pod.labels)].flatMap((mark) =>
      mark === undefined ? [] : { key: `${pod.namespace} ${mark}`, pod },
    ),
  );
  const index = Map.groupBy(entries, ({ key }) => key);
  return ({ metadata: { namespace }, spec }) => {
    const { workload, selector } = spec.targets;
    const marks = workload ? [workload.name] : ['', ...listLabels(selector?.matchLabels)];
    const [fewest = []] = marks
      .map((mark) => index.get(`${namespace} ${mark}`) ?? [])
      .toSorted((a, b) => a.length - b.length);
    return selectPods(
      fewest.map(({ pod }) => pod),
      spec,
    );
  };
}

/**
 * Leaves out the pods that a workload has only while it replaces pods: detached pods, and the
 * oldest pods beyond a Deployment's replicas.
 */
export async function withoutSurge(
  { kube, namespace }: Cluster,
  pods: readonly Pod[],
): Promise<readonly Pod[]> {
  const attached = pods.filter(({ isDetached }) => !isDetached);
  const kept = [...Map.groupBy(attached, ({ owner }) => owner?.key).values()].map(async (owned) => {
    const owner = owned[0]?.owner;
    const hasOneTemplate = new Set(owned.map(({ templateHash }) => templateHash)).size === 1;
    if (owner?.kind !== 'Deployment' || hasOneTemplate) return owned;
    const path = pathOf(DEPLOYMENTS, { namespace, name: owner.name });
    const deployment = await kube
      .get<{ readonly spec: { readonly replicas: number } }>(path)
      .catch(nullIf('Forbidden'));
    return owned.toSorted((a, b) => b.bornAt - a.bornAt).slice(0, deployment?.spec.replicas);
  });
  return (await Promise.all(kept)).flat();
}

/** Lists the policy's pods, each with its report. */
export async function observePods(
  cluster: Cluster,
  policy: ReloadPolicy,
): Promise<readonly ObservedPod[]> {
  return await readReports(cluster.kube, policy, await listPods(cluster, policy));
}

/** Gives each of the policy's pods its report. */
export async function readReports(
  kube: Kube,
  policy: ReloadPolicy,
  pods: readonly Pod[],
): Promise<readonly ObservedPod[]> {
  const sidecarName = sidecarOf(policy);
  const podsToRead = alwaysReplacesPods(policy)
    ? []
    : pods.filter((pod) => sidecarName(pod) !== null).slice(0, MAX_LOGS);
  const reports = await Promise.all(
    podsToRead.map((pod) => readSidecarReport(kube, pod, sidecarName(pod))),
  );
  return withReports(policy, pods, (pod) => reports[podsToRead.indexOf(pod)]);
}

/**
 * Gives each pod the report from its pin or its log. `loggedBy` returns undefined for a log that
 * was not read.
 */
export function withReports(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  loggedBy: (pod: Pod) => PodReport | Problem | undefined,
): readonly ObservedPod[] {
  const isManaged = managedBy(policy);
  const isOfRollout = matchRollout(policy);
  const confirms = confirmsEdits(policy.spec.handle);
  // A sidecar does not know its command, and logs `Confirmed` even for `kill -HUP 1`.
  const checkProof = (report: ObservedPod['report']): ObservedPod['report'] => {
    if (confirms || report instanceof Problem || report?.running?.proof !== 'Confirmed')
      return report;
    return { ...report, running: { ...report.running, proof: 'Delivered' } };
  };
  return pods.map((pod) => ({
    name: pod.name,
    managed: isManaged(pod),
    ready: isReady(pod),
    failure: pod.trouble?.cause === 'outside' ? undefined : pod.trouble?.message,
    report: alwaysReplacesPods(policy)
      ? reportFromPin(pod, policy, isOfRollout(pod))
      : checkProof(loggedBy(pod) ?? null),
    isOfRollout: isOfRollout(pod),
  }));
}

/** Returns the function that gives {@link ObservedPod.isOfRollout}. */
function matchRollout({ status = {} }: ReloadPolicy): (pod: Pod) => boolean | undefined {
  const { candidateRevision, stableRevision, rollout, startTime = '' } = status;
  const releases = rememberedIn(status).releases.filter(
    (it) => it.rollout === rollout && !it.isPassed,
  );
  return ({ owner, templateHash, bornAt }) => {
    const release = owner && releases.find((it) => it.owner === owner.key);
    if (release) return release.template === templateName(owner, templateHash ?? '');
    if (candidateRevision === undefined || candidateRevision !== stableRevision) return undefined;
    // The rollout changes neither content nor template, so only the creation time tells the pods
    // apart. That time is rounded down to seconds, hence the 1000 ms.
    return releases.length === 0 && bornAt + 1000 > Date.parse(startTime);
  };
}

/**
 * A pod is managed if it has the sidecar or, under `handle.restart`, a pin. A pod that gets its pin
 * in the next rollout also counts.
 */
export function managedBy(policy: ReloadPolicy): (pod: Pod) => boolean {
  const sidecarName = sidecarOf(policy);
  if (!alwaysReplacesPods(policy)) return (pod) => sidecarName(pod) !== null;
  // Pods get pins only if their Namespace has our label. We do not read that label here: if the
  // operator counts no managed pods, we assume that the label is missing.
  const mayHaveOptedIn = policy.status?.pods?.managed !== 0;
  // Only a pinned pod has a `slot`. A pod gets a pin later if a workload owns it and nothing
  // prevents the pin.
  return ({ slot, owner, unpinnable }) =>
    slot !== undefined || (mayHaveOptedIn && owner !== null && unpinnable === undefined);
}

/**
 * The report of a pod without a sidecar. The pod runs the revision whose copies it refers to. A pod
 * without `slot` has no pin.
 */
function reportFromPin(
  { slot, refersTo = [], bornAt, managed }: Pod,
  { status = {} }: ReloadPolicy,
  isOfRollout = true,
): PodReport {
  const { candidateRevision, stableRevision, revisions = [], rollout = 0 } = status;
  // The pod runs a revision if each of its references to a copy of a source names the copy of that
  // revision.
  const refersOnlyTo = ({ kind, name, digest }: (typeof revisions)[number]['sources'][number]) =>
    refersTo.every((ref) => {
      const object = ref.slice(kind.length + 1);
      const isCopyOfSource = ref.startsWith(`${kind}/`) && isPinOf(name, object);
      return !isCopyOfSource || object === pinnedName(name, digest);
    });
  // A leftover pin does not fit the revision of a policy that no longer follows any source.
  const fits = (sources: (typeof revisions)[number]['sources']) =>
    sources.length === 0 ? !refersTo.some(isPin) : sources.every(refersOnlyTo);
  const runsRevision = (revision: string | undefined) =>
    revisions.some(({ name, sources }) => name === revision && fits(sources));
  const revision = [candidateRevision, stableRevision].find(runsRevision) ?? '';
  const running =
    slot === undefined
      ? { revision: '', proof: managed ? 'has a leftover sidecar' : 'reads the live objects' }
      : { revision, proof: 'Booted' };
  const runsCandidate =
    slot !== undefined && revision !== '' && revision === candidateRevision && isOfRollout;
  return {
    ...EMPTY_REPORT,
    running,
    // A pinned pod gets no real assignment. This one lets `get` show the pod under its wave.
    assignment: runsCandidate ? { attempt: `${rollout}.1`, revision, at: bornAt } : null,
  };
}

export function isReady({ unreadySince, containers }: Pod): boolean {
  return unreadySince === null && containers.length > 0 && containers.every(({ ready }) => ready);
}

/** Reads the end of a sidecar's log. Returns a Problem if the log cannot be read. */
export async function readSidecarReport(
  kube: Kube,
  pod: Pick<Pod, 'namespace' | 'name'>,
  sidecar: string | null,
): Promise<PodReport | Problem> {
  const container = sidecar ?? SIDECAR_CONTAINER;
  const query = { container, tailLines: MAX_LOG_LINES, limitBytes: MAX_LOG_BYTES };
  try {
    const log = await openLog(kube, pod, query, AbortSignal.timeout(10_000));
    return parseSidecarLog(await text(log));
  } catch (error) {
    return toProblem(error);
  }
}

/** The revision that a pod runs. Null if its log was not read, and '' if the report names none. */
export function runningRevision({ report }: ObservedPod): string | null {
  return report === null || report instanceof Problem ? null : (report.running?.revision ?? '');
}
