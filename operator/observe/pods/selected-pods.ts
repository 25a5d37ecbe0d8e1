/**
 * Finds the pods that a policy selects, and reads what the planner needs about them: their
 * sidecars' reports, node labels and PodDisruptionBudgets.
 */

import { MESSAGE_MAX } from '../../../crds/kind.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sidecarOf } from '../../../lib/inject/claim.ts';
import type { Labels } from '../../../lib/kube/client.ts';
import type { Budget, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { firstLine } from '../../../lib/text/one-line.ts';
import type { Container } from '../../../lib/workloads/containers.ts';
import { covers, type DisruptionBudget } from '../../../lib/workloads/namespace-limits.ts';
import { SIDECAR_CONTAINER } from '../../../lib/workloads/pod-marks.ts';
import { POD_TOO_LARGE_MESSAGE, TOO_LARGE_MESSAGE } from '../../../lib/workloads/pod-size.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Scales } from '../../../lib/workloads/scales.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { linkAddress } from '../../link/authenticate.ts';
import type { Report } from '../../link/report.ts';

/**
 * The pods that the policy selects, including terminating and ended ones. `pods` must be from the
 * policy's namespace.
 */
export function selectedPods({ spec }: ReloadPolicy, pods: readonly Pod[]): readonly Pod[] {
  return pods.filter((pod) => selects(spec.targets, pod));
}

/**
 * Sets the owner of pods of CloneSets and similar kinds, if that owner recreates pods. Pods without
 * an owner are never replaced.
 */
export async function withOtherWorkloads(pods: readonly Pod[], { workloadFor }: Scales) {
  /** The workloads of custom kinds, by key. */
  const workloads = new Map<string, Workload>();
  // A promise for each pod is costly, and most policies have no workload of a custom kind.
  if (pods.every(({ controller }) => controller === undefined)) return { pods, workloads };
  const found = await Promise.all(
    pods.map(async (pod) => {
      if (pod.controller === undefined || pod.isJob) return pod;
      const workload = await workloadFor(pod, pod.controller);
      if (workload === null) return pod;
      workloads.set(workload.owner.key, workload);
      return { ...pod, owner: workload.owner };
    }),
  );
  return { pods: found, workloads };
}

/**
 * The pod counts in rollouts: it has not ended, and is not terminating or detached from its
 * ReplicaSet. A Job's pod has nothing to reload.
 */
export function isTargetPod(pod: Pod): boolean {
  return isAlive(pod) && pod.isDetached !== true && pod.isJob !== true;
}

/** Counts the active pods of Jobs. The operator does not change them. */
export function countJobPods(pods: readonly Pod[]): number {
  return pods.filter((pod) => isAlive(pod) && pod.isJob).length;
}

/**
 * The reason that the webhook wrote on the pod. Null for pods that are older than the policy, and
 * for pods with the sidecar.
 */
export function whyWithoutSidecar(
  { metadata }: ReloadPolicy,
  { leftOut, isTooLarge }: Pod,
): string | null {
  if (isTooLarge && leftOut !== undefined) return TOO_LARGE_MESSAGE;
  if (leftOut === POD_TOO_LARGE_MESSAGE) return leftOut;
  const start = `${metadata.name}: `;
  const line = leftOut?.split('\n').find((it) => it.startsWith(start));
  return line ? firstLine(line.slice(start.length), MESSAGE_MAX) : null;
}

/** Why the webhook left a pod out. */
export function whyLeftOut(
  { uid, pin }: TargetPod,
  { policy, pods }: { readonly policy: ReloadPolicy; readonly pods: ReadonlyMap<string, Pod> },
): string | null {
  const pod = pods.get(uid);
  const fromWebhook = pin?.unpinnable ?? (pod && whyWithoutSidecar(policy, pod));
  // Only a pod that is replaced for an edit has a `pin`, and needs a controller that we know.
  return fromWebhook ?? (pin && pod ? sayUnknownController(pod) : null);
}

function sayUnknownController({ owner, controller }: Pod): string | null {
  if (owner !== null || controller === undefined) return null;
  const name = firstLine(`${controller.kind} ${controller.name}`, MESSAGE_MAX);
  return `the operator does not know whether ${name} recreates its pods`;
}

/** The pod has one of our sidecars, for any policy. */
export function hasOurSidecar({ managed, sidecars }: Pod): boolean {
  return managed || sidecars !== undefined;
}

/** The pod has not ended, and is not terminating. */
export function isAlive({ terminating, phase }: Pod): boolean {
  return !terminating && phase !== 'ended';
}

/**
 * Returns the revision name for the files that a sidecar reports, if the reconcile knows them.
 * `content` is their digest.
 */
export type Naming = (files: {
  readonly content: string;
  readonly revision: string | null;
}) => Revision | undefined;

/**
 * Converts a pod that gets its config from a sidecar. This runs for every pod in every reconcile,
 * so equal values are shared. `managed`: the pod has the policy's sidecar. `signalled`: the
 * container that the policy's handle names.
 */
export function sidecarPod(
  pod: Pod,
  managed: boolean,
  report: Report | undefined,
  topology: TargetPod['topology'],
  revisionNameOf: Naming,
  signalled: string | undefined,
): TargetPod {
  const containers = appContainers(pod, signalled);
  const isAppReady = containers.length > 0 && containers.every(isReady);
  const unreadyPart = isAppReady ? findUnreadyPart(pod) : null;
  return {
    uid: pod.uid,
    name: pod.name,
    bornAt: pod.bornAt,
    managed,
    phase: pod.phase === 'Running' ? 'running' : 'booting',
    ready: isAppReady && unreadyPart === null,
    ...(unreadyPart !== null && { unreadyPart }),
    ...(pod.readinessGates && { hasReadinessGate: true }),
    unreadySince: pod.unreadySince,
    readySince: pod.readySince,
    startedAt: startTimes(containers),
    ...(containers.length > 1 && { firstStarts: containers.filter(hasStarted).length }),
    endedAt: containers.some(hasEnded) ? containers.flatMap(({ endedAt }) => endedAt ?? []) : NONE,
    ...(pod.probes && { probes: pod.probes }),
    ...(pod.startupMs !== undefined && { startupMs: pod.startupMs }),
    ...(pod.isUnprobed && { isUnprobed: true }),
    topology,
    link: report?.link ?? UNREPORTED,
    ...(isAwaySinceLoss(pod, report) && { isLost: true }),
    running: report ? readRunning(report, revisionNameOf, containers) : null,
    asked: report?.asked ? readAsked(report.asked, revisionNameOf) : null,
    refused: report?.refused ? readRefused(report.refused, revisionNameOf) : null,
  };
}

/**
 * What keeps the pod from being Ready, apart from its app. Our own sidecars are left out, because
 * their restart says nothing about an edit.
 */
function findUnreadyPart({ unreadySince, nativeSidecars, readinessGates }: Pod): string | null {
  if (unreadySince === null) return null;
  const container = nativeSidecars?.find(({ ready }) => !ready);
  if (container !== undefined) return `container ${container.name}`;
  return readinessGates?.failing ? `readiness gate ${readinessGates.failing}` : null;
}

/** The operator may notice a silent sidecar this long after Kubernetes has noticed its node. */
const LINK_LAG_MS = 60_000;

/** Whether the sidecar disconnected when its node was lost, and has not reconnected since. */
function isAwaySinceLoss({ wasLostAt }: Pod, report: Report | undefined): boolean {
  if (wasLostAt === undefined || report?.link.kind !== 'away') return false;
  return report.link.since <= wasLostAt + LINK_LAG_MS;
}

/**
 * A native sidecar that the policy signals counts as an app container, because a reload may break
 * it.
 */
function appContainers(
  { containers, nativeSidecars }: Pod,
  signalled: string | undefined,
): readonly Container[] {
  const native = nativeSidecars?.find(({ name }) => name === signalled);
  return native ? [...containers, native] : containers;
}

const NONE: readonly never[] = [];
const UNREPORTED: TargetPod['link'] = { kind: 'unreported' };

function isReady({ ready }: Container): boolean {
  return ready;
}

function hasStarted({ starts }: Container): boolean {
  return starts.length > 0;
}

function hasEnded({ endedAt }: Container): boolean {
  return endedAt !== null;
}

/** Most pods have one container, whose list is shared and not copied. */
function startTimes(containers: readonly Container[]): readonly number[] {
  const only = containers.length === 1 ? containers[0] : undefined;
  return only?.starts ?? containers.flatMap(({ starts }) => starts);
}

function readRunning(
  { running }: Report,
  revisionNameOf: Naming,
  containers: readonly Container[],
): TargetPod['running'] {
  if (running === null) return { revision: null, at: 0, proof: 'Booted' };
  const { at, isServing } = running;
  // A sidecar cannot see whether an app that watches its files is running.
  const wasAppDown = running.proof === 'Delivered' && containers.every((it) => wasDownAt(it, at));
  const proof = wasAppDown && containers.length > 0 ? 'Booted' : running.proof;
  const revision = revisionNameOf(running) ?? 'other';
  // The app starts on these files again, so it gets the time of a start.
  const resizedAt = containers.reduce((last, it) => Math.max(last, it.resizedAt ?? 0), 0);
  if (resizedAt > at) return { revision, at: resizedAt, proof: 'Booted' };
  return isServing ? { revision, at, proof, isServing } : { revision, at, proof };
}

/** Kubernetes reports whole seconds, so an exit in the second of `at` may have come after it. */
function wasDownAt({ lastExit, endedAt, starts }: Container, at: number): boolean {
  if (lastExit === undefined || lastExit.at + 1000 > at) return false;
  return endedAt !== null || (starts.at(-1) ?? 0) > at;
}

function readAsked(
  asked: NonNullable<Report['asked']>,
  revisionNameOf: Naming,
): TargetPod['asked'] {
  const revision = revisionNameOf(asked) ?? asked.revision;
  const { attempt, at, openAt } = asked;
  return { revision, attempt, at, ...(openAt !== undefined && { openAt }) };
}

function readRefused(refused: NonNullable<Report['refused']>, revisionNameOf: Naming) {
  return { ...refused, revision: revisionNameOf(refused) ?? refused.revision };
}

export const HOSTNAME = 'kubernetes.io/hostname';

/**
 * The values of the `spreads` labels on the pod's node. A value is '' if the label or the node is
 * missing.
 */
export function topologyOf(
  { node }: Pod,
  spreads: readonly string[],
  labelsOf: (node: string) => Labels | undefined,
): Labels {
  if (spreads.length === 0) return NO_TOPOLOGY;
  const valueOf = (key: string) => {
    if (node === null) return undefined;
    return key === HOSTNAME ? node : labelsOf(node)?.[key];
  };
  return Object.fromEntries(spreads.map((key) => [key, valueOf(key) ?? '']));
}

/** All pods of a policy without `spread` share this object. */
const NO_TOPOLOGY: Labels = {};

/**
 * A namespace normally has few PodDisruptionBudgets, because the API server evicts no pod that two
 * of them cover.
 */
const MAX_BUDGETS = 200;

/**
 * The PodDisruptionBudgets that cover one of the pods. Above `MAX_BUDGETS`, none is checked, and no
 * pod may be disrupted.
 */
export function budgetsOver(
  pods: readonly Pod[],
  budgets: readonly DisruptionBudget[],
): readonly Budget[] {
  if (budgets.length > MAX_BUDGETS && pods.length > 0) {
    const name = `(not checked: the namespace has ${budgets.length} budgets, and the limit is ${MAX_BUDGETS})`;
    return [{ name, left: 0, uids: new Set(pods.map(({ uid }) => uid)) }];
  }
  return budgets.flatMap((budget) => {
    const uids = new Set(pods.filter((pod) => covers(budget, pod.labels)).map(({ uid }) => uid));
    return uids.size === 0 ? [] : [{ name: budget.name, left: budget.left, uids }];
  });
}

/** The link address of the policy's sidecar, by pod uid. Pods without that sidecar are left out. */
export function addressesIn(
  pods: readonly Pod[],
  policy: ReloadPolicy,
): ReadonlyMap<string, string> {
  const findSidecar = sidecarOf(policy);
  const addresses = new Map<string, string>();
  for (const pod of pods) {
    const container = findSidecar(pod);
    if (container !== null) addresses.set(pod.uid, addressIn(pod, container));
  }
  return addresses;
}

/**
 * All addresses that may connect for a pod. The default address is always included, because a pod
 * without our sidecar has a token too.
 */
export function sidecarsIn(
  pod: Pod,
): readonly { readonly container: string; readonly address: string }[] {
  const containers = [SIDECAR_CONTAINER, ...(pod.sidecars ?? [])];
  return containers.map((container) => ({ container, address: addressIn(pod, container) }));
}

/** A sidecar with the default container name uses the pod's uid as its address. */
export function addressIn({ uid }: Pick<Pod, 'uid'>, container: string): string {
  return container === SIDECAR_CONTAINER ? uid : linkAddress(uid, container);
}
