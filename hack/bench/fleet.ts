/**
 * Benchmarks one good edit to many namespaces, with and without a fleet. Each side gets a new
 * cluster.
 */

import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { FLEET_LABEL, STAGE_LABEL } from '../../crds/fleet.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { POLICIES } from '../../lib/kube/client.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { apply, manifest } from '../../test/on-cluster/twin/stage/api.ts';
import { createWorkspace } from '../local/workspace.ts';
import { mapConcurrently } from './fake-pods.ts';
import { type Findings, median } from './findings.ts';
import { CONFIG_NAME, type FleetCluster, REPLICAS, startFleetCluster } from './fleet-cluster.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import type { ApiRequest } from './operator.ts';

/** The number of namespaces in each stage. */
const STAGES = (process.env.FLEET_STAGES ?? '25 175').split(' ').map(Number);
const LIMIT = Number(process.env.FLEET_LIMIT ?? 25);
const BAKE_SECONDS = Number(process.env.FLEET_BAKE ?? 8);
/** Without the fleet, the edit is written to LIMIT namespaces at a time, as a script would do. */
const IS_PACED = process.env.FLEET_PACED === '1';
/** A write this close to a change of the policy's reasons belongs to that change. */
const STEP_MS = 3_000;

/** A policy takes a step when its reasons or its wave change. `wave` is null without a rollout. */
type Step = {
  readonly at: number;
  readonly reasons: string;
  readonly wave: number | null;
  readonly isWaiting: boolean;
};
type Side = Awaited<ReturnType<typeof measure>>;

export async function fleetBench(): Promise<Findings> {
  const fleet = await measureOnNewCluster(true, 0);
  const plain = await measureOnNewCluster(false, fleet.seconds);
  const both = (what: string, key: keyof Side) => [what, '', round(plain[key]), round(fleet[key])];
  const one = (what: string, target: number | '', value: number) => [
    what,
    target,
    '-',
    round(value),
  ];
  const table = {
    title: 'A fleet',
    description: `Stages of ${STAGES.join(' and ')} namespaces with ${REPLICAS} pods each, and two bakes of ${BAKE_SECONDS} s.`,
    columns: ['', 'target', 'no fleet', 'fleet'],
    rows: [
      both('one rollout alone, s', 'loneSeconds'),
      both('median rollout, s', 'medianSeconds'),
      both('until all have the edit, s', 'seconds'),
      one('demanded by the limit, the order and the waves, s', '', fleet.demandedSeconds),
      one('time against that demand', 1.2, fleet.seconds / fleet.demandedSeconds),
      both(`most rollouts at once (the limit is ${LIMIT})`, 'mostAtOnce'),
      both('CPU, s', 'cpuSeconds'),
      one('CPU against no fleet', 1.2, fleet.cpuSeconds / plain.cpuSeconds),
      both("CPU in the fleet's time, s", 'windowCpuSeconds'),
      one('that CPU against no fleet', 1.2, fleet.windowCpuSeconds / plain.windowCpuSeconds),
      both('highest RSS, MB', 'peakMb'),
      one('RSS against no fleet', 1.2, fleet.peakMb / plain.peakMb),
      both('writes for each namespace', 'writesEach'),
      one('reasons to wait for each namespace', '', fleet.waitsEach),
      one('writes while the reason to wait stays', 0, fleet.waitingWrites),
      both('median load average', 'load'),
    ],
  };
  const broken = fleet.mostAtOnce > LIMIT ? ['a fleet exceeded maxConcurrent'] : [];
  return { tables: [table], broken };
}

/**
 * The operator also works between rollouts. So a quicker side is watched for `windowSeconds`, too.
 */
async function measureOnNewCluster(hasFleet: boolean, windowSeconds: number): Promise<Side> {
  const workspace = createWorkspace();
  try {
    return await measure(await startFleetCluster(workspace), hasFleet, windowSeconds);
  } finally {
    await workspace.close();
  }
}

async function measure(cluster: FleetCluster, hasFleet: boolean, windowSeconds: number) {
  const { operatorPid } = cluster;
  const policies = followPolicies(cluster);
  const untilStable = (value: string, apps: number) =>
    waitUntil(
      `${apps} apps have the value ${value}`,
      () => cluster.countPods(value) === apps * REPLICAS && policies.areHealthy(apps),
    ).catch((cause: unknown) => {
      const message = `${cluster.countPods(value)} pods have the value ${value}`;
      throw new Error([message, ...policies.listUnhealthy()].join('\n'), { cause });
    });
  const edit = async (names: readonly string[], value: string) => {
    await untilStable('first', names.length);
    await untilIdle(operatorPid);
    const before = { at: Date.now(), cpuMs: cpuMsOf(operatorPid) };
    const loads: number[] = [];
    const timer = setInterval(() => loads.push(loadavg()[0] ?? 0), 1000).unref();
    const editOne = async (name: string) => {
      await cluster.writeConfig(name, value);
      const hasEnded = () => timeRollout(policies.listSteps(name), before.at).whole > 0;
      await waitUntil(`the rollout in ${name} has ended`, hasEnded);
    };
    if (IS_PACED && !hasFleet) await pLimit(LIMIT).map(names, editOne);
    else await mapConcurrently(names, (name) => cluster.writeConfig(name, value));
    await untilStable(value, names.length);
    clearInterval(timer);
    const seconds = (Date.now() - before.at) / 1000;
    await untilIdle(operatorPid);
    const cpuSeconds = (cpuMsOf(operatorPid) - before.cpuMs) / 1000;
    return { editedAt: before.at, seconds, cpuSeconds, load: median(loads) };
  };

  await writeClass(cluster);
  await cluster.createApp('alone', {});
  const loneEdit = await edit(['alone'], 'alone');
  const lone = timeRollout(policies.listSteps('alone'), loneEdit.editedAt);

  const stages = STAGES.flatMap((size, stage) => Array<string>(size).fill(String(stage + 1)));
  const names = await mapConcurrently(stages, async (stage, i) => {
    const labels = hasFleet ? { [FLEET_LABEL]: 'default', [STAGE_LABEL]: stage } : {};
    await cluster.createApp(`shop-${i}`, labels);
    return `shop-${i}`;
  });
  const { editedAt, ...costs } = await edit(names, 'shared');
  const cpuMsAtEnd = cpuMsOf(operatorPid);
  await sleep(Math.max(0, editedAt + 1000 * windowSeconds - Date.now()));
  const histories = names.map(policies.listSteps);
  const writes = cluster.listWrites().filter((it) => it.at >= editedAt && it.resource !== 'leases');
  return {
    ...costs,
    windowCpuSeconds: costs.cpuSeconds + (cpuMsOf(operatorPid) - cpuMsAtEnd) / 1000,
    loneSeconds: lone.whole,
    medianSeconds: median(histories.map((steps) => timeRollout(steps, editedAt).whole)),
    demandedSeconds: findDemandedSeconds(lone),
    mostAtOnce: policies.mostAtOnce(),
    peakMb: memoryOf(operatorPid).peakMb,
    writesEach: writes.length / names.length,
    waitsEach: histories.flat().filter((it) => it.isWaiting).length / names.length,
    waitingWrites: writes.filter((it) => isDuringWait(it, policies.listSteps(it.namespace))).length,
  };
}

async function writeClass({ kube }: FleetCluster): Promise<void> {
  const spec = {
    waves: [1, '100%'].map((upTo) => ({ upTo, bake: `${BAKE_SECONDS}s` })),
    fleet: { maxConcurrent: LIMIT, sources: [`ConfigMap/${CONFIG_NAME}`] },
  };
  await apply(kube, manifest(POLICIES.apiVersion, 'ReloadClass', 'default', { spec }));
}

/** One watch sees all statuses in the order of their writes, so it misses no peak. */
function followPolicies({ watch }: FleetCluster) {
  const steps = new Map<string, readonly Step[]>();
  const statuses = new Map<string, ReloadPolicy['status']>();
  const listUnhealthy = () =>
    [...statuses].flatMap(([namespace, status]) =>
      status?.phase === 'Healthy' ? [] : `${namespace}: ${status?.message}`,
    );
  const listSteps = (namespace: string) => steps.get(namespace) ?? [];
  let mostAtOnce = 0;
  watch<ReloadPolicy>(`/apis/${POLICIES.apiVersion}/${POLICIES.plural}`, ({ object }) => {
    const { namespace } = object.metadata;
    statuses.set(namespace, object.status);
    const step = readStep(object);
    const last = listSteps(namespace).at(-1);
    if (last?.reasons === step.reasons && last.wave === step.wave) return;
    steps.set(namespace, [...listSteps(namespace), step]);
    const running = [...steps.values()].filter((it) => it.at(-1)?.wave !== null);
    mostAtOnce = Math.max(mostAtOnce, running.length);
  });
  return {
    listSteps,
    mostAtOnce: () => mostAtOnce,
    listUnhealthy,
    areHealthy: (atLeast: number) => statuses.size >= atLeast && listUnhealthy().length === 0,
  };
}

function readStep({ status }: ReloadPolicy): Step {
  const progress = progressOf(status);
  return {
    at: Date.now(),
    reasons: progress?.reasons.map(({ reason }) => reason).join() ?? '',
    wave: progress?.candidate == null ? null : progress.wave,
    isWaiting: status?.memory?.fleet?.waits != null,
  };
}

/** All times are in seconds. `delay` lasts from the edit to the start of the rollout. */
function timeRollout(steps: readonly Step[], editedAt: number) {
  const reach = (wave: number | null, since: number) =>
    steps.find((it) => it.at >= since && it.wave === wave)?.at ?? Number.NaN;
  const startedAt = reach(0, editedAt);
  const passedAt = reach(1, startedAt);
  return {
    delay: (startedAt - editedAt) / 1000,
    whole: (reach(null, passedAt) - startedAt) / 1000,
  };
}

/**
 * The time of a perfect scheduler, if each rollout is as fast as one alone. In each stage, one
 * rollout finishes before the others start.
 */
function findDemandedSeconds({ delay, whole }: ReturnType<typeof timeRollout>): number {
  const timeStage = (size: number) => (1 + Math.ceil((size - 1) / LIMIT)) * whole;
  return STAGES.reduce((sum, size) => sum + timeStage(size), delay);
}

function isDuringWait({ at }: ApiRequest, steps: readonly Step[]): boolean {
  const isWaiting = steps.findLast((step) => step.at <= at)?.isWaiting === true;
  return isWaiting && steps.every((step) => Math.abs(step.at - at) > STEP_MS);
}

function round(value: number): number {
  return +value.toFixed(2);
}
