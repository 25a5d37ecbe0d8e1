/**
 * The fake cluster's driver for pods that the operator replaces. It builds the planner's input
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
import { revisionOfDetached, withLoads } from '../../../operator/plan/pods/index.ts';
import { isReleased } from '../../../operator/plan/releases/index.ts';
import { plan } from '../../../operator/plan/steps/index.ts';
import { readFiles, withReads } from './app-reads.ts';
import { type Driver, FakeCluster } from './fake-cluster.ts';
import { hasRoom, runControllers, runKubelet, writeSets } from './kubernetes.ts';
import { isSameData } from './same-data.ts';
import { aPolicy, aWorkload, REFUSAL, type WorkloadKind, type Write } from './settings.ts';
import { acknowledgedFiles, finishReloads, repeatProbes, swapFiles } from './sidecars.ts';

const RESTART_ON = { keys: ['listen.*'], variables: false, timeout: '1m' };
/** How long sidecars take to report to a new leader. */
const REPORT_MS = 15_000;

/** Creates a fake cluster that has no pods yet. */
export function createRestartingCluster(
  replicas: number,
  text = 'good 1',
  kind: WorkloadKind = 'Deployment',
  changes: Partial<Policy> = {},
) {
  const policy = aPolicy({ maxUnavailable: '25%', timeoutMs: 60_000, ...changes });
  const fake = new FakeCluster({ observe, act, playSecond }, policy, aWorkload(kind, replicas));
  fake.text = text;
  return fake;
}

/** Creates a fake cluster, and runs it until its pods are Ready on stable. */
export async function aRestartingCluster(
  ...args: Parameters<typeof createRestartingCluster>
): Promise<FakeCluster> {
  const fake = createRestartingCluster(...args);
  fake.reconcile();
  await fake.runs(3);
  return fake;
}

async function playSecond(fake: FakeCluster): Promise<void> {
  reconcileIfDue(fake);
  runDetachedQueue(fake);
  await runControllers(fake);
  reconcileIfDue(fake);
  finishReloads(fake);
  readFiles(fake);
  runKubelet(fake);
  repeatProbes(fake);
}

/** As the operator does: only after a change, or when the last plan's timer is due. */
export function reconcileIfDue(fake: FakeCluster): void {
  if (fake.isLeaderAway) return;
  const inputs = watchedInputs(fake);
  const isTimerDue = fake.now >= (fake.last?.wakeAt ?? Number.POSITIVE_INFINITY);
  if (!isTimerDue && isSameData(inputs, fake.reconciledInputs)) {
    // Keep the newer objects, so that the next comparison can succeed quickly by identity.
    fake.reconciledInputs = inputs;
    return;
  }
  const { news, restarts } = fake.reconcile();
  // `news` are the assignments that were sent. Their acks would start another reconcile, so the
  // inputs count as reconciled only if there were none.
  if (news.length === 0) fake.reconciledInputs = inputs;
  // The watch reports a delete within milliseconds, and the next pod is waiting for that.
  const isDeleted = (uid: string) => fake.pods.some((pod) => pod.uid === uid && pod.terminating);
  if (restarts?.deleteDetached.some(isDeleted) && wouldDetach(fake)) reconcileIfDue(fake);
}

function wouldDetach(fake: FakeCluster): boolean {
  return plan(fake.situation()).restarts?.replace.some(({ way }) => way === 'detach') === true;
}

/** As operator/act/detached-queue.ts does at zero replicas, and while reconciles are failing. */
export function runDetachedQueue(fake: FakeCluster): void {
  const { failingSince, now, workload } = fake;
  if (workload.wanted > 0 && now < (failingSince ?? Infinity) + TAKE_OVER_MS) return;
  for (const { uid, templateHash } of fake.pods.filter((it) => it.isDetached && !it.terminating)) {
    const attached = fake.pods.filter(isTargetPod).map((pod) => ({
      isReady: isAvailable(pod, workload.minReadyMs, now),
      hasSameTemplate: pod.templateHash === templateHash,
    }));
    const fate = fateOfDetached(workload.wanted, attached);
    if (fate === 'delete' && admits(fake, 'delete', uid)) removePod(fake, 'end', uid);
    else if (fate !== 'wait' && admits(fake, 'patch', uid)) reattach(fake, uid);
  }
}

/** All that a situation is made of, except the time and the files of sidecars. */
function watchedInputs(fake: FakeCluster): readonly unknown[] {
  const { cluster } = fake;
  return [
    [fake.measured, fake.progress, fake.pods, fake.templates, fake.workload],
    [fake.policy, fake.isLeaving, fake.isPinning, fake.isGenerated, fake.harm],
    [fake.hasRestartOn, fake.onlyReloads, fake.hasRestartOn && hasReports(fake)],
    [fake.leaderSince, fake.isCaughtUp, fake.isWebhookAway, fake.blockedWebhookPort],
    [fake.source, fake.edited, fake.bootable, ...fake.expiries],
    [fake.actions, fake.requests, fake.freeze, fake.window],
    [cluster.quota, cluster.maxPods, cluster.minAvailable, ...cluster.unreplaced],
    [cluster.refused, ...fake.refusedPods.keys()],
  ];
}

function observe(fake: FakeCluster): ReturnType<Driver['observe']> {
  const { pods, templates, progress, cluster } = fake;
  // The operator keeps only the revisions that are in use.
  const earlier = (progress?.earlier ?? []).map(({ revision }) => revision);
  const inUse = [
    progress?.stable,
    progress?.candidate,
    fake.edited?.revision,
    ...earlier,
    ...pods.map(({ uid }) => fake.files.get(uid)?.revision),
    ...fake.reloads.values().map(({ from }) => from.revision),
  ];
  const contents = [...fake.contents.values()].filter(({ name }) => inUse.includes(name));
  const lacksPods =
    templates.reduce((sum, { size = 0 }) => sum + size, 0) > pods.filter(isTargetPod).length;
  const podInput: PodInput = {
    contents,
    isLabelled: true,
    hasRevoked:
      fake.contents
        .get(progress?.stable ?? '')
        ?.sources.some((it) => isRevoked(fake.allRevoked, it)) === true,
    editedAt: fake.readSources()?.editedAt ?? new Map(),
    table: fake.table,
    stable: progress?.stable ?? null,
    candidate: progress?.candidate ?? null,
    canaryTemplates: findCanaryTemplates(progress, pods),
    harm: fake.harm ?? null,
    workloadOf: () => ({
      ...fake.workload,
      stuck: cluster.quota || (!hasRoom(fake) && lacksPods) ? 'exceeded quota' : null,
    }),
    newestTemplateOf: () => templates.at(-1)?.name,
    topologyOf: () => ({}),
    unreplaced: new Map([...cluster.unreplaced, ...fake.refusedPods]),
    now: fake.now,
  };
  const { auto } = fake.policy;
  const targetPods = pods.filter(isTargetPod);
  const running = () => targetPods.flatMap((pod) => reportedFiles(fake, pod)?.revision ?? []);
  const isReplacing =
    !fake.hasRestartOn ||
    isReplacedNow(auto ? { ...RESTART_ON, keys: [] } : RESTART_ON, {
      contents,
      progress,
      selected: pods,
      running: running(),
      auto,
    });
  const usesReplaceDriver = (pod: Pod) => isReplacing || isReleased(progress, templateOfPod(pod));
  const left = Math.max(0, fake.ready.length - (cluster.minAvailable ?? 0));
  const budget = { name: 'web', namespace: 'shop', selector: { matchLabels: {} }, left };
  const asSeen = targetPods.map((pod) =>
    usesReplaceDriver(pod) ? asReplaced(fake, pod, podInput) : asReloading(fake, pod),
  );
  const converted =
    auto && isReplacing && progress?.candidate
      ? withLoads(
          asSeen,
          targetPods.map((pod) => asReloading(fake, pod)),
          progress,
          fake,
        )
      : asSeen;
  return {
    pods: targetPods.map((pod, i) => withOwner(converted[i] as TargetPod, pod)),
    removed: removedPods(
      pods,
      (pod) => {
        const files = fake.hasRestartOn ? reportedFiles(fake, pod) : undefined;
        return files && auto ? revisionOfDetached(files, progress) : files?.revision;
      },
      podInput,
    ),
    driver: isReplacing ? 'replace' : 'reload',
    workloads: observeOwners(pods, templates, {
      ...podInput,
      isBounded: () => fake.policy.releases !== 'None' && !fake.isLeaving,
    }),
    unwanted: findUnwantedPods({ ...podInput, selected: pods, templates }, () => undefined),
    kept: contents.map(({ name }) => name),
    budgets: budgetsOver(targetPods, isReplacing && cluster.minAvailable !== null ? [budget] : []),
    isChanging: fake.workload.isChanging === true,
  };
}

function asReplaced(fake: FakeCluster, pod: Pod, podInput: PodInput): TargetPod {
  if (fake.isLeaving) return leavingPod(pod, pod.slot !== undefined, podInput);
  if (!fake.hasRestartOn) return restartingPod(pod, podInput);
  const startedAt = fake.progress?.startedAt ?? null;
  return (fake.onlyReloads ? podOfRelease : reloadedPod)(
    pod,
    { hasSidecar: true, running: reportedFiles(fake, pod)?.revision, startedAt },
    podInput,
  );
}

function asReloading(fake: FakeCluster, pod: Pod): TargetPod {
  const files = reportedFiles(fake, pod);
  const asked = fake.reloads.get(pod.uid)?.asked;
  const contentOf = (revision: string) => fake.contents.get(revision)?.content ?? '';
  const report = {
    link: { kind: 'connected' },
    booted: pod.begunAt !== undefined,
    running: files ? { ...files, content: contentOf(files.revision) } : null,
    asked: asked ? { ...asked, content: contentOf(asked.revision) } : null,
    refused: null,
  } as const;
  const converted = sidecarPod(
    pod,
    true,
    hasReports(fake) ? report : undefined,
    {},
    ({ revision }) => revision ?? undefined,
    undefined,
  );
  return withReads(fake, converted, pod);
}

const hasReports = ({ now, leaderSince }: FakeCluster) => now >= leaderSince + REPORT_MS;
const reportedFiles = (fake: FakeCluster, pod: Pod) =>
  hasReports(fake) ? acknowledgedFiles(fake, pod) : undefined;

function act(
  fake: FakeCluster,
  situation: Situation,
  { progress, restarts, forSidecars, sets }: Plan,
): readonly Assignment[] {
  if (restarts !== null) offerSlots(fake, { ...situation, progress }, restarts);
  assert.ok(
    sets.every(({ size }) => size >= 0),
    'the API server refuses negative replicas',
  );
  writeSets(fake, sets);
  if (restarts !== null) writePods(fake, restarts);
  if (!fake.hasRestartOn) return [];
  const news = forSidecars.filter(
    ({ uid, revision }) => fake.files.get(uid)?.revision !== revision,
  );
  for (const assignment of news) swapFiles(fake, assignment);
  return news;
}

function writePods(fake: FakeCluster, restarts: Restarts): void {
  const { replace, deleteDetached, deleteOrReattach, evictDetached } = restarts;
  const ended = [...deleteDetached, ...deleteOrReattach, ...evictDetached, ...restarts.reattach];
  assert.equal(new Set(ended).size, ended.length, 'each detached pod has one outcome');
  fake.refusedPods = new Map();
  for (const { uid, way } of replace) {
    const isAdmitted = admits(fake, way === 'detach' ? 'patch' : way, uid);
    if (isAdmitted && !fake.cluster.unreplaced.has(uid)) removePod(fake, way, uid);
  }
  for (const uid of deleteDetached) if (admits(fake, 'delete', uid)) removePod(fake, 'end', uid);
  for (const uid of deleteOrReattach) {
    if (admits(fake, 'delete', uid)) removePod(fake, 'end', uid);
    else if (admits(fake, 'patch', uid)) reattach(fake, uid);
  }
  for (const uid of evictDetached) if (admits(fake, 'evict', uid)) removePod(fake, 'end', uid);
  for (const uid of restarts.reattach) if (admits(fake, 'patch', uid)) reattach(fake, uid);
}

/** Whether the API server admits a write to the pod. The operator remembers a refusal. */
function admits(fake: FakeCluster, write: Write, uid: string): boolean {
  if (!fake.cluster.refused.includes(write)) return true;
  fake.refusedPods = new Map(fake.refusedPods).set(uid, REFUSAL);
  return false;
}

function reattach(fake: FakeCluster, uid: string): void {
  fake.log(`reattach ${uid}`);
  const attached = (pod: Pod): Pod => {
    const { isDetached: _, ...rest } = pod;
    return rest;
  };
  fake.pods = fake.pods.map((pod) => (pod.uid === uid ? attached(pod) : pod));
}

function removePod(fake: FakeCluster, way: string, uid: string): void {
  // The pod may belong to the policy's other workload.
  if (!fake.pods.some((pod) => pod.uid === uid)) return;
  fake.log(`${way} ${uid}`);
  fake.change(uid, way === 'detach' ? { isDetached: true } : { terminating: true });
}

export function offerSlots(
  {
    slots,
    contents,
    templates,
    pods,
  }: Pick<FakeCluster, 'slots' | 'contents' | 'templates' | 'pods'>,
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
