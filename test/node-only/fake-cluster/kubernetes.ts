/**
 * The Kubernetes of the fake cluster: the workload's controller, our webhook and the
 * kubelet. It models only what the planner can observe. replaced-pods.ts runs it once in each
 * simulated second, and tests inject faults through `Cluster` and `App` in settings.ts.
 */

import type { Plan } from '../../../lib/model/situation.ts';
import { isRevoked, pinnedName } from '../../../lib/sources/revisions.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { type Template, templateName } from '../../../lib/workloads/templates.ts';
import { chooseStart } from '../../../operator/plan/sources/index.ts';
import { loadedText, startApp } from './app-reads.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { isAppReady, observeParts, runOtherPart } from './other-part.ts';
import { countFailures, isProbeDue, observeProbe } from './readiness-probe.ts';

/** Kubernetes writes times in whole seconds. */
const toWholeSeconds = (at: number) => Math.floor(at / 1000) * 1000;

/** Removes terminating pods, adds delayed ones, and runs the workload's controller once. */
export async function runControllers(fake: FakeCluster): Promise<void> {
  const { cluster, controller, workload, now } = fake;
  const appeared = controller.coming.filter(({ at }) => now >= at).map(({ pod }) => pod);
  controller.coming = controller.coming.filter(({ at }) => now < at);
  fake.pods = [
    ...fake.pods.filter(({ uid, terminating }) => !terminating || cluster.lingering.has(uid)),
    ...appeared,
  ];
  await (workload.owner.kind === 'StatefulSet' ? runStatefulSet(fake) : runDeployment(fake));
}

const hashOf = ({ name, owner }: Template) =>
  owner === null ? name : name.slice(templateName(owner, '').length);
const sizeOf = ({ size = 0 }: Template) => size;

export function hasRoom({ cluster, pods }: FakeCluster): boolean {
  return !cluster.quota && pods.length < cluster.maxPods;
}

/**
 * Scales by ordinal. When all pods are Ready, deletes the outdated pod with the highest ordinal,
 * unless our webhook refuses that.
 */
async function runStatefulSet(fake: FakeCluster): Promise<void> {
  const { workload, templates, last } = fake;
  const { firstOrdinal, wanted, keepsPods } = workload;
  const newest = hashOf(templates.at(-1) as Template);
  const isWanted = (pod: Pod) => ordinalOf(pod) < firstOrdinal + wanted;
  for (const pod of fake.pods) if (!isWanted(pod)) fake.change(pod.uid, { terminating: true });
  const own = fake.pods.filter(isWanted);
  completeRollingUpdate(fake, newest);
  await createMissingOrdinals(fake, newest);
  const [old] = own
    .filter((pod) => pod.templateHash !== newest && ordinalOf(pod) >= (keepsPods?.partition ?? 0))
    .toSorted((a, b) => ordinalOf(b) - ordinalOf(a));
  const isHeld = fake.isBounding && last?.deletions.get(old?.name ?? '') !== 'allowed';
  if (old !== undefined && !isHeld && fake.ready.length >= workload.wanted)
    fake.change(old.uid, { terminating: true });
}

const ordinalOf = ({ name }: Pod) => Number(name.slice(name.lastIndexOf('-') + 1));

/** The newest template becomes the current one when all pods have it, and are Ready. */
function completeRollingUpdate(fake: FakeCluster, newest: string): void {
  const { workload, pods, ready } = fake;
  if ((workload.currentRevision ?? newest) === newest) return;
  const updated = ready.filter(({ templateHash }) => templateHash === newest);
  if (updated.length === workload.wanted && pods.length === workload.wanted)
    fake.workload = { ...workload, currentRevision: newest };
}

/** Chooses each pod's template as Kubernetes does in `newVersionedStatefulSetPod`. */
async function createMissingOrdinals(fake: FakeCluster, newest: string): Promise<void> {
  const { owner, firstOrdinal, wanted, isOrdered, keepsPods, currentRevision } = fake.workload;
  const pods = [...fake.pods, ...fake.controller.coming.map(({ pod }) => pod)];
  const current = keepsPods?.currentRevision ?? currentRevision ?? newest;
  const currentReplicas = pods.filter((it) => it.templateHash === current && !it.terminating);
  const firstUpdated = keepsPods?.partition ?? firstOrdinal + currentReplicas.length;
  for (let ordinal = firstOrdinal; ordinal < firstOrdinal + wanted && hasRoom(fake); ordinal++) {
    const name = `${owner.name}-${ordinal}`;
    if (!pods.some((pod) => pod.name === name))
      await makePod(fake, ordinal < firstUpdated ? current : newest, name);
    if (isOrdered && !fake.ready.some((pod) => pod.name === name)) return;
  }
}

/** A ReplicaSet deletes pods that are not Ready first, and then the youngest. */
async function runDeployment(fake: FakeCluster): Promise<void> {
  syncDeployment(fake);
  for (const set of fake.templates) {
    const own = fake.pods.filter(
      (pod) => !pod.isDetached && !pod.terminating && pod.templateHash === hashOf(set),
    );
    const keptFirst = own.toSorted(
      (a, b) => Number(a.readySince === undefined) - Number(b.readySince === undefined),
    );
    for (const { uid } of keptFirst.slice(sizeOf(set))) fake.change(uid, { terminating: true });
    const coming = fake.controller.coming.filter(({ pod }) => pod.templateHash === hashOf(set));
    for (let i = own.length + coming.length; i < sizeOf(set) && hasRoom(fake); i++)
      await makePod(fake, hashOf(set));
  }
}

/**
 * Resizes a ReplicaSet, and clamps the size to the set's bound as our webhook would. The operator
 * passes `changes` to replace the bound in the same write, or `{}` to remove it.
 */
function writeSet(
  fake: FakeCluster,
  name: string,
  requestedSize: number,
  changes: Pick<Template, 'bound'> | null = null,
): void {
  const { wanted } = fake.workload;
  fake.templates = fake.templates.map((before) => {
    if (before.name !== name) return before;
    const { bound: _, ...unbounded } = before;
    const set = changes === null ? before : { ...unbounded, ...changes };
    const bound = fake.cluster.webhook === 'answers' && !fake.isLeaderAway ? set.bound : undefined;
    let size = requestedSize;
    if (bound !== undefined) {
      // A cap stops growth, but does not shrink the set. Any other bound is a floor.
      const isCap = bound.role === 'candidate' || bound.role === 'refused';
      size = isCap
        ? Math.min(requestedSize, Math.max(bound.pods, sizeOf(before)))
        : Math.max(requestedSize, wanted - bound.pods);
    }
    return { ...set, size, desired: wanted };
  });
}

/** The operator's writes of ReplicaSets. */
export function writeSets(fake: FakeCluster, sets: Plan['sets']): void {
  for (const { template, bound, size } of fake.cluster.refused.includes('sets') ? [] : sets)
    writeSet(fake, template, size, bound === null ? {} : { bound });
}

/**
 * One sync of the Deployment controller, in the order of Kubernetes' pkg/controller/deployment.
 * Like the real controller, it treats a resize as done even if the webhook has clamped it.
 */
function syncDeployment(fake: FakeCluster): void {
  const { templates, workload } = fake;
  const { wanted, surge, unavailable, ownPace } = workload;
  const newest = templates.at(-1) as Template;
  const active = templates.filter((set) => sizeOf(set) > 0);
  const total = active.reduce((sum, set) => sum + sizeOf(set), 0);
  // The Deployment was scaled: its sets are resized in proportion.
  if (active.some(({ desired }) => desired !== wanted)) {
    const shareOf = (set: Template) =>
      active.length === 1 ? wanted : Math.round((sizeOf(set) * (wanted && wanted + surge)) / total);
    for (const set of active) writeSet(fake, set.name, shareOf(set));
    return;
  }
  const oldSets = active.filter((set) => set !== newest);
  // While it is paused, the largest of several sets gets what is left of the surge.
  const [largest] = active.toSorted((a, b) => sizeOf(b) - sizeOf(a));
  if (workload.isPaused && largest)
    return writeSet(
      fake,
      largest.name,
      active.length > 1 ? sizeOf(largest) + wanted + surge - total : wanted,
    );
  if (ownPace === 'Recreate') {
    for (const set of oldSets) writeSet(fake, set.name, 0);
    if (oldSets.length === 0 && fake.pods.every((pod) => pod.templateHash === hashOf(newest)))
      writeSet(fake, newest.name, wanted);
    return;
  }
  // A rolling update first grows the new set, as far as maxSurge allows.
  const raised = Math.min(wanted, sizeOf(newest) + Math.max(0, wanted + surge - total));
  if (raised !== sizeOf(newest)) return writeSet(fake, newest.name, raised);
  const countReady = (set: Template) =>
    Math.min(
      sizeOf(set),
      fake.ready.filter((pod) => !pod.isDetached && pod.templateHash === hashOf(set)).length,
    );
  // Then it shrinks the old sets as far as maxUnavailable allows, unready pods first.
  let removable = total - (wanted - unavailable) - (sizeOf(newest) - countReady(newest));
  let spare = active.reduce((sum, set) => sum + countReady(set), 0) - (wanted - unavailable);
  if (removable <= 0) return;
  for (const set of oldSets) {
    const unready = Math.min(removable, sizeOf(set) - countReady(set));
    const ready = Math.max(0, Math.min(spare, countReady(set)));
    [removable, spare] = [removable - unready, spare - ready];
    writeSet(fake, set.name, sizeOf(set) - unready - ready);
  }
}

/**
 * Creates a pod of the template with the hash `spec`. Like the webhook, it pins the pod to the
 * revision that the operator's real slot code chooses.
 */
async function makePod(fake: FakeCluster, spec: string, name?: string): Promise<void> {
  const { cluster, controller, workload, secret, now } = fake;
  const uid = `${workload.owner.name}-${++controller.made}`;
  const template = templateName(workload.owner, spec);
  // No reconcile runs while this pod is being made, so the webhook does not wait for one.
  const pin =
    cluster.webhook === 'answers' && !fake.onlyReloads
      ? await choosePin(fake, template, uid)
      : null;
  const isLive = (kind: string) =>
    pin === null || pin.sources.some((it) => it.kind === kind && isRevoked(fake.allRevoked, it));
  const [readsTextLive, readsSecretLive] = [isLive('ConfigMap'), isLive('Secret')];
  const pinnedSecret = readsSecretLive ? null : fake.contents.get(pin?.revision ?? '')?.secret;
  fake.startedWith.set(uid, pinnedSecret ?? secret);
  if (pin !== null && !readsTextLive && !fake.hasRestartOn)
    fake.files.set(uid, { revision: pin.revision, at: now, proof: 'Booted' });
  const pod: Pod = {
    uid,
    name: name ?? uid,
    namespace: 'shop',
    labels: { app: 'web' },
    phase: 'Pending',
    terminating: false,
    bornAt: toWholeSeconds(now + cluster.serverAheadMs),
    unreadySince: toWholeSeconds(now + cluster.nodesAheadMs),
    node: null,
    ip: null,
    owner: workload.owner,
    templateHash: spec,
    managed: false,
    containers: [],
    refersTo: [
      `ConfigMap/${readsTextLive ? 'web' : pinnedName('web', pin?.sources[0]?.digest)}`,
      ...(secret === null
        ? []
        : [`Secret/${readsSecretLive ? 'db' : pinnedName('db', pin?.sources[1]?.digest)}`]),
    ],
    ...(fake.hasRestartOn && fake.app.probe !== null && observeProbe(fake.app.probe)),
    ...(pin !== null && { slot: pin.slot }),
    ...(pin !== null && (readsTextLive || readsSecretLive) && { hasLiveSecret: true }),
    ...(cluster.webhook === 'refuses' && { unpinnable: 'it reads other keys' }),
  };
  if (cluster.lateMs > 0) controller.coming.push({ pod, at: now + cluster.lateMs });
  else fake.pods = [...fake.pods, pod];
}

/** Without a leader, or if none of its reconciles has succeeded, the status decides. */
async function choosePin(fake: FakeCluster, template: string, slot: string) {
  const { isLeaderAway, failingSince, contents, progress, knownTemplates: templates } = fake;
  const grant = isLeaderAway ? null : await fake.slots.take('web', { template, isHurried: true });
  if (grant !== null || progress === null || (!isLeaderAway && failingSince === null)) return grant;
  const isLiveKeptOut = (progress.edit?.verdict ?? 'free') !== 'free';
  const start = isLeaderAway
    ? chooseStart({ progress, isLiveKeptOut, templates }, template, 'pinned')
    : 'stable';
  const content = start === 'live' ? undefined : contents.get(progress[start] ?? '');
  return content === undefined ? null : { revision: content.name, sources: content.sources, slot };
}

/** Containers start. They end or become Ready, depending on the config that they read. */
export function runKubelet(fake: FakeCluster): void {
  fake.pods = fake.pods.map((before) => {
    if (before.lostAt !== undefined) return before;
    const pod = runPod(fake, before, toWholeSeconds(fake.now + fake.cluster.nodesAheadMs));
    const { uid, begunAt, containers } = pod;
    if (begunAt === undefined) return pod;
    if (before.begunAt === undefined) {
      fake.startedOn.set(uid, fake.textOf(pod));
      if (fake.app.reader !== null) startApp(fake, pod);
    }
    if (!fake.hasRestartOn || pod.trouble !== undefined) return pod;
    const ready = isAppReady(fake, pod);
    if (pod === before && containers[0]?.ready === ready) return pod;
    const starts = containers[0]?.starts ?? [begunAt];
    const app = { name: 'app', ready, id: uid, starts, endedAt: null };
    return { ...pod, containers: [app], ...observeParts(fake, pod) };
  });
}

function runPod(fake: FakeCluster, pod: Pod, now: number): Pod {
  const { cluster, app } = fake;
  // A sidecar lets the app start when it has the files.
  if (fake.hasRestartOn && !fake.files.has(pod.uid)) return pod;
  if (pod.begunAt === undefined && (!cluster.node || cluster.unschedulable.has(pod.name)))
    return {
      ...pod,
      trouble: { cause: 'outside', message: 'it cannot be scheduled (Unschedulable)', words: null },
    };
  if (pod.begunAt === undefined && fake.pods.filter((it) => it.begunAt).length >= cluster.places)
    return {
      ...pod,
      trouble: {
        cause: 'outside',
        message: 'it cannot be scheduled',
        words: null,
        isUnschedulable: true,
      },
    };
  if (pod.templateHash?.includes('no image'))
    return {
      ...pod,
      trouble: { cause: 'outside', message: 'its image is not there', words: null },
    };
  const reload = fake.reloads.get(pod.uid);
  const pinned =
    fake.contents.get(reload?.from.revision ?? '')?.text ??
    loadedText(fake, pod) ??
    fake.textOf(pod);
  if (pinned === 'live' && (!app.readsOnce || pod.readySince === undefined))
    fake.liveTexts.set(pod.uid, fake.text);
  const text = pinned === 'live' ? (fake.liveTexts.get(pod.uid) ?? fake.text) : pinned;
  // The template `v2 needs 2` starts only on config that contains a 2.
  const requiredText = / needs ([^#]*)/.exec(pod.templateHash ?? '')?.[1] ?? '';
  if (!text.includes(requiredText)) return pod;
  // A container that starts again reads a Secret without a pin again.
  const hasLiveSecret = pod.slot !== undefined && pod.refersTo?.includes('Secret/db');
  if (hasLiveSecret && pod.trouble?.cause === 'ended') fake.startedWith.set(pod.uid, fake.secret);
  const isRefused = text.includes('bad') || !app.fits(text, fake.startedWith.get(pod.uid) ?? null);
  const crashes =
    isRefused ||
    (app.newPodsExit && pod.firstReadyAt === undefined) ||
    (app.endsAlone && !app.dependency) ||
    (pod.containers[0]?.starts.length ?? 0) < app.failedStarts;
  const failsProbe =
    text.includes('slow') ||
    (reload !== undefined && !app.servesWhileReloading) ||
    !app.passesProbe(text) ||
    !app.dependency ||
    app.stuck.has(pod.uid) ||
    pinned === app.poison ||
    !text.includes(app.needs.get(pod.name) ?? '');
  const isBooting = pod.readySince === undefined && now < (pod.begunAt ?? now) + app.startsInMs;
  const passesProbe = runProbe(fake, pod, !crashes && !failsProbe && !isBooting);
  const isReady = runOtherPart(fake, pod, text, passesProbe && !crashes);
  // Most pods just stay Ready, and the same object is quick to compare.
  const wasHealthy = pod.readySince !== undefined && pod.firstReadyAt !== undefined && !pod.trouble;
  if (wasHealthy && !crashes && isReady) return pod;

  const { trouble: _, readySince, ...rest } = pod;
  const started = { ...rest, phase: 'Running' as const, begunAt: pod.begunAt ?? now };
  const unready = readySince === undefined ? started : { ...started, unreadySince: now };
  if (crashes) return crash(unready, now);
  if (!isReady) return unready;
  return {
    ...started,
    unreadySince: null,
    readySince: readySince ?? now,
    firstReadyAt: pod.firstReadyAt ?? now,
  };
}

/**
 * Runs the readiness probe if it is due. Returns whether the kubelet believes that the app answers.
 */
function runProbe(fake: FakeCluster, pod: Pod, answers: boolean): boolean {
  const { app, down, failedProbes, now } = fake;
  const { probe } = app;
  if (probe === null) return answers;
  const { uid } = pod;
  if (answers) down.delete(uid);
  else down.add(uid);
  const wasReady = isAppReady(fake, pod);
  if (!isProbeDue(probe, uid, now)) return wasReady;
  const before = wasReady ? (failedProbes.get(uid) ?? 0) : probe.failureThreshold;
  const failures = countFailures(probe, before, answers);
  failedProbes.set(uid, failures);
  return failures < probe.failureThreshold;
}

/** The kubelet starts the container again, and waits longer each time. */
function crash(pod: Pod, now: number): Pod {
  const before = pod.containers[0]?.starts ?? [pod.begunAt ?? now];
  const backoffMs = 5_000 * (before.length - 1);
  const starts = now > (before.at(-1) ?? 0) + backoffMs ? [...before, now] : before;
  const trouble = {
    cause: 'ended',
    message: 'container app ended with exit code 1',
    words: 'bad',
  } as const;
  return {
    ...pod,
    containers: [{ name: 'app', ready: false, id: null, endedAt: starts.at(-1) ?? now, starts }],
    trouble,
  };
}
