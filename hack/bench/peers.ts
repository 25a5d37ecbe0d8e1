/**
 * Benchmarks Stakater Reloader, a plain mount and Fleet Reload side by side, each with its
 * defaults. Each contender has one install of the app for each edit, so no edit follows another.
 */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { PROTECT_LABEL, SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import { apply } from '../../test/on-cluster/twin/stage/api.ts';
import { isReady, type Pod, pidOf } from '../../test/support/containers.ts';
import { HANG_TIMEOUT, kubectl } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { makeUnlabelled } from '../../test/support/test-app.ts';
import { until } from '../../test/support/until.ts';
import { type Client, requestFromAllPods } from '../../test/third-party/apps/clients/client.ts';
import { createWebClient } from '../../test/third-party/apps/clients/http.ts';
import {
  countFailed,
  isStillFailing,
  REQUESTS_PER_SECOND,
  startTraffic,
} from '../../test/third-party/apps/traffic.ts';
import type { BenchCluster, Findings } from './findings.ts';
import { listOurPids } from './idle.ts';
import { privateMb } from './measure.ts';
import { type AppOptions, appManifests, configManifest, PORT, REPLICAS } from './peers-app.ts';

const WINDOW_SECONDS = 180;
const REQUESTS = WINDOW_SECONDS * REQUESTS_PER_SECOND;
const POLL_MS = 250;
const EDITED_VERSION = 2;

type Contender = AppOptions & {
  readonly name: string;
  readonly controller: 'none' | 'reloader' | 'ours';
};

/**
 * The app rereads its file only where no pod is restarted. Otherwise the kubelet would give a bad
 * edit to the old pods of Reloader, which is made for apps that do not reread.
 */
const CONTENDERS: readonly Contender[] = [
  {
    name: 'Reloader',
    controller: 'reloader',
    rereads: false,
    annotations: { 'reloader.stakater.com/auto': 'true' },
  },
  { name: 'our label', controller: 'ours', rereads: false, annotations: {} },
  { name: 'plain mount', controller: 'none', rereads: true, annotations: {} },
  {
    name: 'our Watch',
    controller: 'ours',
    rereads: true,
    annotations: { 'fleetreload.dev/delivery': 'Watch' },
  },
];

/**
 * `delayMs` keeps the edits from competing for the CPU. The kubelet syncs a pod every 60 to 90 s,
 * so an edit right after the pod's start would be the worst case for a plain mount.
 */
const EDITS = [
  { name: 'a good edit', failingPaths: [], delayMs: 30_000 },
  { name: 'a bad edit that fails the probe', failingPaths: ['/', '/healthz'], delayMs: 45_000 },
  { name: 'a bad edit that passes the probe', failingPaths: ['/'], delayMs: 55_000 },
] as const;

type Edit = (typeof EDITS)[number];
type Install = {
  readonly namespace: string;
  readonly edit: Edit;
  readonly client: Client;
  /** The pods that are not terminating. */
  readonly pods: () => readonly Pod[];
};
type Cell = readonly [what: string, value: string | number];

export async function peersBench(cluster: BenchCluster): Promise<Findings> {
  const reloaderPid = await startReloader(cluster);
  const operator = await installOperator(cluster, USUAL_LEASE);
  const sides = await Promise.all(
    CONTENDERS.map(async (contender) => ({
      controller: contender.controller,
      installs: await Promise.all(EDITS.map((edit) => installApp(cluster, contender, edit))),
    })),
  );
  const controllerPids = { none: [], reloader: [reloaderPid], ours: listOurPids(operator) };
  const measured = await Promise.all(
    sides.map(async ({ controller, installs }) => [
      ...(await Promise.all(installs.map((it) => measureEdit(cluster, it)))).flat(),
      ...measureMemory(
        controllerPids[controller],
        installs.flatMap((it) => it.pods()),
      ),
    ]),
  );
  const rows = (measured[0] ?? []).map(([what], i) => [
    what,
    ...measured.map((cells) => cells[i]?.[1] ?? ''),
  ]);
  const description = `${REPLICAS} pods, and ${REQUESTS_PER_SECOND} requests a second to their Service for ${WINDOW_SECONDS} s after the edit. Nobody reverts a bad edit. The app rereads its file in the last two columns. Infinity means not in that time. Our controllers are all replicas of the operator and the webhook. Reloader is built without optimisation. The load average was ${loadavg()[1]}.`;
  const columns = ['', ...CONTENDERS.map(({ name }) => name)];
  return { tables: [{ title: 'Beside the peers', description, columns, rows }], broken: [] };
}

/** Runs Reloader on the node, with the admin's rights. Returns its pid. */
async function startReloader({ after }: BenchCluster): Promise<number> {
  const output = execFileSync('test/third-party/neighbours/build.sh', ['tool'], {
    encoding: 'utf8',
  });
  const program = `${output.trim().split('\n').at(-1)}/Reloader`;
  const child = spawn('test/cluster/cluster', ['in', program], { stdio: 'ignore' });
  after(() => child.kill('SIGKILL'));
  process.once('exit', () => child.kill('SIGKILL'));
  await until('the script has become Reloader', () =>
    readlinkSync(`/proc/${child.pid}/exe`).endsWith('/Reloader'),
  );
  return child.pid ?? 0;
}

async function installApp(
  { kube, follow, after }: BenchCluster,
  contender: Contender,
  edit: Edit,
): Promise<Install> {
  const namespace = `peers-${CONTENDERS.indexOf(contender)}-${EDITS.indexOf(edit)}`;
  const run = (...args: readonly string[]) => kubectl([...args, '-n', namespace]);
  const isProtected = contender.controller === 'ours';
  await makeUnlabelled(namespace);
  after(() => kube.remove(`/api/v1/namespaces/${namespace}`));
  if (isProtected) await run('label', 'namespace', namespace, `${PROTECT_LABEL}=true`);
  for (const object of appManifests(contender)) await apply(kube, object, namespace);

  const all = await follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
  const pods = () => all.list().filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  await until(`${namespace} is Ready`, () => pods().filter(isReady).length === REPLICAS);
  const allApplied = `--for=jsonpath={.status.pods.applied}=${REPLICAS}`;
  if (isProtected) await run('wait', 'rp/deployment-web', allApplied, `--timeout=${HANG_TIMEOUT}`);
  const serviceIp = await run('get', 'service/web', '-o', 'jsonpath={.spec.clusterIP}');
  return { namespace, edit, pods, client: createWebClient(serviceIp, PORT) };
}

async function measureEdit({ kube }: BenchCluster, install: Install): Promise<readonly Cell[]> {
  const { namespace, client } = install;
  const { name, failingPaths, delayMs } = install.edit;
  const stopWarmUp = startTraffic(client, () => 0);
  await sleep(delayMs);
  await stopWarmUp();
  // This throws if the app fails without an edit.
  await requestFromAllPods(client.request);

  await apply(kube, configManifest({ version: EDITED_VERSION, failingPaths }), namespace);
  const stopTraffic = startTraffic(client, () => 0);
  const { firstSeconds, allSeconds, reached } = await watchPods(install);
  const samples = (await stopTraffic()).slice(0, REQUESTS);
  // A contender that does nothing would fail no request.
  assert.ok(reached > 0, `${name} reached no pod in ${namespace}`);

  const failed = `${countFailed(samples)}${isStillFailing(samples) ? ' and still failing' : ''}`;
  const failures: Cell = [`${name}: failed requests of ${REQUESTS}`, failed];
  if (failingPaths.length > 0) return [failures, ['… pods that got it', reached]];
  return [
    failures,
    ['… until the first pod serves it, s', firstSeconds.toFixed(1)],
    ['… until all pods do, s', allSeconds.toFixed(1)],
  ];
}

/**
 * Asks the pods for their version during the window. A pod serves the edit once it is also Ready.
 */
async function watchPods({ client, pods }: Install) {
  const startedAt = performance.now();
  const elapsedSeconds = () => (performance.now() - startedAt) / 1000;
  const reached = new Set<string>();
  const ask = async ({ metadata: { name }, status }: Pod) => {
    if (reached.has(name) || status?.podIP === undefined) return;
    const version = await client.readVersion({ name, ip: status.podIP }).catch(() => null);
    if (version === EDITED_VERSION) reached.add(name);
  };
  const servesEdit = (pod: Pod) => isReady(pod) && reached.has(pod.metadata.name);
  let [firstSeconds, allSeconds] = [Infinity, Infinity];
  while (elapsedSeconds() < WINDOW_SECONDS) {
    await Promise.all(pods().map(ask));
    const isComplete = pods().length >= REPLICAS && pods().every(servesEdit);
    if (pods().some(servesEdit)) firstSeconds = Math.min(firstSeconds, elapsedSeconds());
    if (isComplete) allSeconds = Math.min(allSeconds, elapsedSeconds());
    await sleep(POLL_MS);
  }
  return { firstSeconds, allSeconds, reached: reached.size };
}

function measureMemory(controllerPids: readonly number[], pods: readonly Pod[]): readonly Cell[] {
  // A sum of RSS would count Node's binary for each process.
  const sumMb = (pids: readonly number[]) => pids.reduce((sum, pid) => sum + privateMb(pid), 0);
  const sidecarPids = pods
    .filter(({ status }) =>
      status?.initContainerStatuses?.some(({ name }) => name === SIDECAR_CONTAINER),
    )
    .map((pod) => pidOf(pod, SIDECAR_CONTAINER));
  return [
    ['private memory of all controllers afterwards, MB', Math.round(sumMb(controllerPids))],
    ['… and of the sidecar in each pod, MB', Math.round(sumMb(sidecarPids) / pods.length)],
  ];
}
