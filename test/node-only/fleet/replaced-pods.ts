/**
 * The in-memory fleet's driver for pods that the operator replaces. It builds the planner's input
 * from the fake pods of kubernetes.ts with the operator's real code, and applies each plan to them.
 *
 * A pod's config is a text such as `good 1, port 80`. The first part is app.conf, and the optional
 * second part is listen.conf. With `hasRestartOn`, the pods also have sidecars, which reload
 * app.conf: see sidecars.ts. Then only a change of listen.conf replaces pods.
 */

import assert from 'node:assert/strict';
import type {
  Assignment,
  Plan,
  Policy,
  Restarts,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { isRevoked } from '../../../lib/sources/revisions.ts';
import { isAvailable, type Pod } from '../../../lib/workloads/pods.ts';
import { TAKE_OVER_MS } from '../../../operator/act/detached-queue.ts';
import {
  findCanaryTemplates,
  leavingPod,
  type PodInput,
  podOfRelease,
  reloadedPod,
  removedPods,
  restartingPod,
  withOwner,
} from '../../../operator/observe/pods/restarting-pods.ts';
import {
  budgetsOver,
  isTargetPod,
  sidecarPod,
} from '../../../operator/observe/pods/selected-pods.ts';
import { isReplacedNow } from '../../../operator/observe/pods/startup-keys.ts';
import { findUnwantedPods } from '../../../operator/observe/pods/unwanted-pods.ts';
import {
  observeOwners,
  templateOfPod,
} from '../../../operator/observe/workloads/observe-workloads.ts';
import { fateOfDetached } from '../../../operator/plan/move/index.ts';
import { isReleased } from '../../../operator/plan/releases/index.ts';
import { plan } from '../../../operator/plan/steps/index.ts';
import { type Driver, Fleet } from './fleet.ts';
import { hasRoom, runControllers, runKubelet, writeSets } from './kubernetes.ts';
import { isSameData } from './same-data.ts';
import { aPolicy, aWorkload, REFUSAL, type WorkloadKind, type Write } from './settings.ts';
import { acknowledgedFiles, finishReloads, repeatProbes, swapFiles } from './sidecars.ts';

const RESTART_ON = { keys: ['listen.*'], variables: false, timeout: '1m' };
/** How long sidecars take to report to a new leader. */
const REPORT_MS = 15_000;

/** Creates a fleet that has no pods yet. */
export function createRestartingFleet(
  replicas: number,
  text = 'good 1',
  kind: WorkloadKind = 'Deployment',
  changes: Partial<Policy> = {},
) {
  const policy = aPolicy({ maxUnavailable: '25%', timeoutMs: 60_000, ...changes });
  const fleet = new Fleet({ observe, act, playSecond }, policy, aWorkload(kind, replicas));
  fleet.text = text;
  return fleet;
}

/** Creates a fleet, and runs it until its pods are Ready on stable. */
export async function aRestartingFleet(
  ...args: Parameters<typeof createRestartingFleet>
): Promise<Fleet> {
  const fleet = createRestartingFleet(...args);
  fleet.reconcile();
  await fleet.runs(3);
  return fleet;
}

async function playSecond(fleet: Fleet): Promise<void> {
  reconcileIfDue(fleet);
  runDetachedQueue(fleet);
  await runControllers(fleet);
  reconcileIfDue(fleet);
  finishReloads(fleet);
  runKubelet(fleet);
  repeatProbes(fleet);
}

/** As the operator does: only after a change, or when the last plan's timer is due. */
export function reconcileIfDue(fleet: Fleet): void {
  const inputs = watchedInputs(fleet);
  const isTimerDue = fleet.now >= (fleet.last?.wakeAt ?? Number.POSITIVE_INFINITY);
  if (!isTimerDue && isSameData(inputs, fleet.reconciledInputs)) {
    // Keep the newer objects, so that the next comparison can succeed quickly by identity.
    fleet.reconciledInputs = inputs;
    return;
  }
  const { news, restarts } = fleet.reconcile();
  // `news` are the assignments that were sent. Their acks would start another reconcile, so the
  // inputs count as reconciled only if there were none.
  if (news.length === 0) fleet.reconciledInputs = inputs;
  // The watch reports a delete within milliseconds, and the next pod is waiting for that.
  const isDeleted = (uid: string) => fleet.pods.some((pod) => pod.uid === uid && pod.terminating);
  if (restarts?.deleteDetached.some(isDeleted) && wouldDetach(fleet)) reconcileIfDue(fleet);
}

function wouldDetach(fleet: Fleet): boolean {
  return plan(fleet.situation()).restarts?.replace.some(({ way }) => way === 'detach') === true;
}

/** As operator/act/detached-queue.ts does at zero replicas, and while reconciles are failing. */
export function runDetachedQueue(fleet: Fleet): void {
  const { failingSince, now, workload } = fleet;
  if (workload.wanted > 0 && now < (failingSince ?? Infinity) + TAKE_OVER_MS) return;
  for (const { uid, templateHash } of fleet.pods.filter((it) => it.isDetached && !it.terminating)) {
    const attached = fleet.pods.filter(isTargetPod).map((pod) => ({
      isReady: isAvailable(pod, workload.minReadyMs, now),
      hasSameTemplate: pod.templateHash === templateHash,
    }));
    const fate = fateOfDetached(workload.wanted, attached);
    if (fate === 'delete' && admits(fleet, 'delete', uid)) removePod(fleet, 'end', uid);
    else if (fate !== 'wait' && admits(fleet, 'patch', uid)) reattach(fleet, uid);
  }
}

/** All that a situation is made of, except the time and the files of sidecars. */
function watchedInputs(fleet: Fleet): readonly unknown[] {
  const { cluster } = fleet;
  return [
    [fleet.measured, fleet.progress, fleet.pods, fleet.templates, fleet.workload],
    [fleet.policy, fleet.isLeaving, fleet.isPinning, fleet.isGenerated, fleet.harm],
    [fleet.hasRestartOn, fleet.onlyReloads, fleet.hasRestartOn && hasReports(fleet)],
    [fleet.leaderSince, fleet.isCaughtUp, fleet.isWebhookAway, fleet.blockedWebhookPort],
    [fleet.source, fleet.edited, fleet.bootable, ...fleet.expiries],
    [fleet.actions, fleet.requests, fleet.freeze, fleet.window],
    [cluster.quota, cluster.maxPods, cluster.minAvailable, ...cluster.unreplaced],
    [cluster.refused, ...fleet.refusedPods.keys()],
  ];
}

function observe(fleet: Fleet): ReturnType<Driver['observe']> {
  const { pods, templates, progress, cluster } = fleet;
  // The operator keeps only the revisions that are in use.
  const earlier = (progress?.earlier ?? []).map(({ revision }) => revision);
  const inUse = [
    progress?.stable,
    progress?.candidate,
    fleet.edited?.revision,
    ...earlier,
    ...pods.map(({ uid }) => fleet.files.get(uid)?.revision),
    ...fleet.reloads.values().map(({ from }) => from.revision),
  ];
  const contents = [...fleet.contents.values()].filter(({ name }) => inUse.includes(name));
  const lacksPods =
    templates.reduce((sum, { size = 0 }) => sum + size, 0) > pods.filter(isTargetPod).length;
  const podInput: PodInput = {
    contents,
    isLabelled: true,
    hasRevoked:
      fleet.contents
        .get(progress?.stable ?? '')
        ?.sources.some((it) => isRevoked(fleet.revoked, it)) === true,
    editedAt: new Map(),
    stable: progress?.stable ?? null,
    candidate: progress?.candidate ?? null,
    canaryTemplates: findCanaryTemplates(progress, pods),
    harm: fleet.harm ?? null,
    workloadOf: () => ({
      ...fleet.workload,
      stuck: cluster.quota || (!hasRoom(fleet) && lacksPods) ? 'exceeded quota' : null,
    }),
    newestTemplateOf: () => templates.at(-1)?.name,
    topologyOf: () => ({}),
    unreplaced: new Map([...cluster.unreplaced, ...fleet.refusedPods]),
    now: fleet.now,
  };
  const targetPods = pods.filter(isTargetPod);
  const running = () => targetPods.flatMap((pod) => reportedFiles(fleet, pod)?.revision ?? []);
  const isReplacing =
    !fleet.hasRestartOn ||
    isReplacedNow(RESTART_ON, { contents, progress, selected: pods, running: running() });
  const usesReplaceDriver = (pod: Pod) => isReplacing || isReleased(progress, templateOfPod(pod));
  const left = Math.max(0, fleet.ready.length - (cluster.minAvailable ?? 0));
  const budget = { name: 'web', namespace: 'shop', selector: { matchLabels: {} }, left };
  return {
    pods: targetPods.map((pod) =>
      withOwner(
        usesReplaceDriver(pod) ? asReplaced(fleet, pod, podInput) : asReloading(fleet, pod),
        pod,
      ),
    ),
    removed: removedPods(
      pods,
      (pod) => (fleet.hasRestartOn ? reportedFiles(fleet, pod)?.revision : undefined),
      podInput,
    ),
    driver: isReplacing ? 'replace' : 'reload',
    workloads: observeOwners(pods, templates, {
      ...podInput,
      isBounded: () => fleet.policy.releases !== 'None' && !fleet.isLeaving,
    }),
    unwanted: findUnwantedPods({ ...podInput, selected: pods, templates }, () => undefined),
    kept: contents.map(({ name }) => name),
    budgets: budgetsOver(targetPods, isReplacing && cluster.minAvailable !== null ? [budget] : []),
    isChanging: fleet.workload.isChanging === true,
  };
}

function asReplaced(fleet: Fleet, pod: Pod, podInput: PodInput): TargetPod {
  if (fleet.isLeaving) return leavingPod(pod, pod.slot !== undefined, podInput);
  if (!fleet.hasRestartOn) return restartingPod(pod, podInput);
  const startedAt = fleet.progress?.startedAt ?? null;
  return (fleet.onlyReloads ? podOfRelease : reloadedPod)(
    pod,
    { hasSidecar: true, running: reportedFiles(fleet, pod)?.revision, startedAt },
    podInput,
  );
}

function asReloading(fleet: Fleet, pod: Pod): TargetPod {
  const files = reportedFiles(fleet, pod);
  const asked = fleet.reloads.get(pod.uid)?.asked;
  const contentOf = (revision: string) => fleet.contents.get(revision)?.content ?? '';
  const report = {
    link: { kind: 'connected' },
    booted: pod.begunAt !== undefined,
    running: files ? { ...files, content: contentOf(files.revision) } : null,
    asked: asked ? { ...asked, content: contentOf(asked.revision) } : null,
    refused: null,
  } as const;
  return sidecarPod(
    pod,
    true,
    hasReports(fleet) ? report : undefined,
    {},
    ({ revision }) => revision ?? undefined,
    undefined,
  );
}

const hasReports = ({ now, leaderSince }: Fleet) => now >= leaderSince + REPORT_MS;
const reportedFiles = (fleet: Fleet, pod: Pod) =>
  hasReports(fleet) ? acknowledgedFiles(fleet, pod) : undefined;

function act(
  fleet: Fleet,
  situation: Situation,
  { progress, restarts, forSidecars, sets }: Plan,
): readonly Assignment[] {
  if (restarts !== null) offerSlots(fleet, { ...situation, progress }, restarts);
  assert.ok(
    sets.every(({ size }) => size >= 0),
    'the API server refuses negative replicas',
  );
  writeSets(fleet, sets);
  if (restarts !== null) writePods(fleet, restarts);
  if (!fleet.hasRestartOn) return [];
  const news = forSidecars.filter(
    ({ uid, revision }) => fleet.files.get(uid)?.revision !== revision,
  );
  for (const assignment of news) swapFiles(fleet, assignment);
  return news;
}

function writePods(fleet: Fleet, restarts: Restarts): void {
  const { replace, deleteDetached, deleteOrReattach, evictDetached } = restarts;
  const ended = [...deleteDetached, ...deleteOrReattach, ...evictDetached, ...restarts.reattach];
  assert.equal(new Set(ended).size, ended.length, 'each detached pod has one outcome');
  fleet.refusedPods = new Map();
  for (const { uid, way } of replace) {
    const isAdmitted = admits(fleet, way === 'detach' ? 'patch' : way, uid);
    if (isAdmitted && !fleet.cluster.unreplaced.has(uid)) removePod(fleet, way, uid);
  }
  for (const uid of deleteDetached) if (admits(fleet, 'delete', uid)) removePod(fleet, 'end', uid);
  for (const uid of deleteOrReattach) {
    if (admits(fleet, 'delete', uid)) removePod(fleet, 'end', uid);
    else if (admits(fleet, 'patch', uid)) reattach(fleet, uid);
  }
  for (const uid of evictDetached) if (admits(fleet, 'evict', uid)) removePod(fleet, 'end', uid);
  for (const uid of restarts.reattach) if (admits(fleet, 'patch', uid)) reattach(fleet, uid);
}

/** Whether the API server admits a write to the pod. The operator remembers a refusal. */
function admits(fleet: Fleet, write: Write, uid: string): boolean {
  if (!fleet.cluster.refused.includes(write)) return true;
  fleet.refusedPods = new Map(fleet.refusedPods).set(uid, REFUSAL);
  return false;
}

function reattach(fleet: Fleet, uid: string): void {
  fleet.log(`reattach ${uid}`);
  const attached = (pod: Pod): Pod => {
    const { isDetached: _, ...rest } = pod;
    return rest;
  };
  fleet.pods = fleet.pods.map((pod) => (pod.uid === uid ? attached(pod) : pod));
}

function removePod(fleet: Fleet, way: string, uid: string): void {
  // The pod may belong to the policy's other workload.
  if (!fleet.pods.some((pod) => pod.uid === uid)) return;
  fleet.log(`${way} ${uid}`);
  fleet.change(uid, way === 'detach' ? { isDetached: true } : { terminating: true });
}

export function offerSlots(
  { slots, contents, templates, pods }: Pick<Fleet, 'slots' | 'contents' | 'templates' | 'pods'>,
  snapshot: Situation & Pick<Plan, 'progress'>,
  { slots: freeSlots, startsOn }: Restarts,
): void {
  const [stable = null, candidate = null] = [
    snapshot.progress.stable,
    snapshot.progress.candidate,
  ].map((revision) => {
    const content = contents.get(revision ?? '');
    return content && { revision: content.name, sources: content.sources };
  });
  const rules = new Map(
    templates.map(({ name }) => [name, startsOn.get(name) ?? ('waves' as const)]),
  );
  const seen = new Set(pods.flatMap(({ slot }) => slot ?? []));
  slots.offer('web', {
    stable,
    candidate,
    freeSlots,
    known: null,
    templates: rules,
    seen,
  });
}
