/** The workload's controller, our webhook and the kubelet, as far as the planner can notice them. */

import type { Pod } from '../../lib/kube/pods.ts';
import { templateName } from '../../lib/kube/workloads.ts';
import { pinnedName } from '../../lib/sources/revisions.ts';
import type { Fleet } from './fleet.ts';

/** Kubernetes writes times in whole seconds. */
const toStamp = (at: number) => Math.floor(at / 1000) * 1000;

/** Terminating pods go, and the controller makes as many pods as it wants. */
export async function runControllers(fleet: Fleet): Promise<void> {
  const { cluster, controller, workload, now } = fleet;
  const appeared = controller.coming.filter(({ at }) => now >= at).map(({ pod }) => pod);
  controller.coming = controller.coming.filter(({ at }) => now < at);
  fleet.pods = [...fleet.pods.filter(({ uid, terminating }) => !terminating || cluster.lingering.has(uid)), ...appeared];
  scaleTemplates(fleet);
  // A StatefulSet deletes pods by their numbers.
  const isCondemned = ({ name }: Pod) => workload.owner.startsWith('StatefulSet') && Number(name.slice(4)) >= workload.wanted;
  for (const { spec } of fleet.templates) {
    const size = controller.sizes.get(spec) ?? 0;
    const own = fleet.pods.filter((pod) => !pod.isDetached && pod.templateHash === spec && !isCondemned(pod));
    for (const { uid } of [...fleet.pods.filter(isCondemned), ...own.slice(size)]) fleet.change(uid, { terminating: true });
    const coming = controller.coming.filter(({ pod }) => pod.templateHash === spec);
    for (let i = own.length + coming.length; i < size && !cluster.quota; i++) await makePod(fleet, spec);
  }
}

/** A Deployment's rolling update: some extra pods, and one old pod less for each new one that is Ready. */
function scaleTemplates(fleet: Fleet): void {
  const { sizes } = fleet.controller;
  const { wanted } = fleet.workload;
  const sizeOf = (spec: string) => sizes.get(spec) ?? 0;
  const newest = fleet.templates.at(-1)?.spec ?? '';
  const olds = fleet.templates.slice(0, -1).filter(({ spec }) => sizeOf(spec) > 0);
  const old = olds.reduce((sum, { spec }) => sum + sizeOf(spec), 0);
  if (old === 0) return void sizes.set(newest, wanted);
  const [oldest] = olds;
  const serving = fleet.serving.filter(({ isDetached }) => !isDetached).length;
  if (oldest !== undefined && serving > wanted) sizes.set(oldest.spec, sizeOf(oldest.spec) - 1);
  else if (sizeOf(newest) < wanted && old + sizeOf(newest) < wanted + fleet.cluster.surge) sizes.set(newest, sizeOf(newest) + 1);
}

/** The webhook pins the new pod to the revision that the real `slots` gives it. */
async function makePod(fleet: Fleet, spec: string): Promise<void> {
  const { cluster, controller, workload, slots, secret, now } = fleet;
  const uid = `web-${++controller.made}`;
  const taken = new Set([...fleet.pods, ...controller.coming.map(({ pod }) => pod)].map(({ name }) => name));
  const ordinal = Array.from({ length: workload.wanted }, (_, i) => `web-${i}`).find((it) => !taken.has(it));
  const template = templateName(workload.owner, spec);
  const pin = cluster.webhook === 'answers' ? await slots.take('web', { template }) : null;
  const renewed = pin?.renewed?.map((it) => `${it.source}=${it.digest}`).join(',');
  fleet.startedWith.set(uid, secret);
  if (pin !== null && !fleet.hasRestartOn) fleet.files.set(uid, { revision: pin.revision, at: now, proof: 'Booted' });
  const pod: Pod = {
    uid,
    name: workload.owner.startsWith('StatefulSet') ? (ordinal ?? uid) : uid,
    namespace: 'shop',
    labels: { app: 'web', 'fleetreload.dev/inject': 'true' },
    phase: 'Pending',
    terminating: false,
    bornAt: toStamp(now + cluster.serverAheadMs),
    unreadySince: toStamp(now + cluster.nodesAheadMs),
    node: null,
    ip: null,
    owner: workload.owner,
    templateHash: spec,
    managed: false,
    containers: [],
    refersTo: [`ConfigMap/${pin === null ? 'web' : pinnedName('web', pin.sources[0]?.digest)}`, ...(secret === null ? [] : ['Secret/db'])],
    ...(pin !== null && { slot: pin.slot }),
    ...(renewed && { renewed }),
    ...(cluster.webhook === 'refuses' && { unpinnable: 'it reads other keys' }),
  };
  if (cluster.lateMs > 0) controller.coming.push({ pod, at: now + cluster.lateMs });
  else fleet.pods = [...fleet.pods, pod];
}

/** Containers start. They end or become Ready, depending on the config that they read. */
export function runKubelet(fleet: Fleet): void {
  fleet.pods = fleet.pods.map((before) => {
    const pod = runPod(fleet, before, toStamp(fleet.now + fleet.cluster.nodesAheadMs));
    const { uid, begunAt, readySince, containers } = pod;
    if (begunAt === undefined) return pod;
    if (before.begunAt === undefined) fleet.startedOn.set(uid, fleet.textOf(pod));
    if (!fleet.hasRestartOn || containers.length > 0) return pod;
    return { ...pod, containers: [{ name: 'app', ready: readySince !== undefined, id: uid, starts: [begunAt], endedAt: null }] };
  });
}

function runPod(fleet: Fleet, pod: Pod, now: number): Pod {
  const { cluster, app } = fleet;
  // A sidecar lets the app start when it has the files.
  if (fleet.hasRestartOn && !fleet.files.has(pod.uid)) return pod;
  if (pod.begunAt === undefined && (!cluster.node || cluster.unschedulable.has(pod.name)))
    return { ...pod, trouble: { cause: 'outside', message: 'no node takes it (Unschedulable)', words: null } };
  const pinned = fleet.textOf(pod);
  if (!pinned.includes(/ needs (.*)$/.exec(pod.templateHash ?? '')?.[1] ?? '')) return pod;
  const text = pinned === 'live' ? fleet.text : pinned;
  const { trouble: _, readySince, ...rest } = pod;
  const started = { ...rest, phase: 'Running' as const, begunAt: pod.begunAt ?? now };
  const unready = readySince === undefined ? started : { ...started, unreadySince: now };
  const isRefused = text.includes('bad') || !app.fits(text, fleet.startedWith.get(pod.uid) ?? null);
  if (isRefused || (app.endsAlone && !app.dependency) || (pod.containers[0]?.starts.length ?? 0) < app.failedStarts)
    return crash(unready, now);
  const isBooting = readySince === undefined && now < started.begunAt + app.startsInMs;
  if (text.includes('slow') || !app.dependency || isBooting || app.stuck.has(pod.uid) || pinned === app.poison) return unready;
  return { ...started, unreadySince: null, readySince: readySince ?? now, firstReadyAt: pod.firstReadyAt ?? now };
}

/** The kubelet starts the container again, and waits longer each time. */
function crash(pod: Pod, now: number): Pod {
  const before = pod.containers[0]?.starts ?? [pod.begunAt ?? now];
  const starts = now > (before.at(-1) ?? 0) + 5_000 * (before.length - 1) ? [...before, now] : before;
  const trouble = { cause: 'ended', message: 'container app ended with exit code 1', words: 'bad' } as const;
  return { ...pod, containers: [{ name: 'app', ready: false, id: null, endedAt: now, starts }], trouble };
}
