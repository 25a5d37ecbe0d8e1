/**
 * Benchmarks the isolation between namespaces. Rollouts in a quiet namespace are timed in three
 * phases: alone, while a noisy namespace edits its ConfigMaps, and while policies also watch those.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import {
  dialsFor,
  makeNamespace,
  makePods,
  makeTenant,
  mapConcurrently,
  sidecarPolicy,
} from './fake-pods.ts';
import { startFakeSidecar } from './fake-sidecar.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';
import { waitUntil } from './measure.ts';
import { startOperator } from './operator.ts';

const QUIET_NAMESPACE = 'tenants-quiet';
const NOISY_NAMESPACE = 'tenants-noisy';
const POLICIES = Number(process.env.POLICIES ?? 1_000);
const EDITS_PER_SECOND = Number(process.env.EDITS ?? 100);
/** Every 50th source has the maximum size of an object. */
const LARGE_EVERY = 50;
const LARGE_BYTES = 1024 * 1024;
const ROLLOUTS = Number(process.env.ROUNDS ?? 20);
const WAVES = [1, '100%'].map((upTo) => ({ upTo, bake: '0s' }));
const PROMISED_SLOWDOWN = 1.5;
/** The number of concurrent loops that make the noisy edits. */
const WORKERS = 20;
const WORKER_INTERVAL_MS = (WORKERS * 1000) / EDITS_PER_SECOND;
const WARM_UP_MS = 10_000;

/**
 * Measures the time until a rollout reaches its first pod, while another namespace causes heavy
 * load.
 */
export async function tenantsBench(cluster: BenchCluster): Promise<Findings> {
  const { kube, after } = cluster;
  const operator = await startOperator(kube);
  after(operator.stop);
  const measureQuietTenant = await createQuietTenant(cluster, operator.link);
  const alone = { editsPerSecond: 0, times: await measureQuietTenant() };
  await makeNamespace(kube, NOISY_NAMESPACE);
  after(() => kube.remove(`/api/v1/namespaces/${NOISY_NAMESPACE}`));
  const names = Array.from({ length: POLICIES }, (_, i) => `app-${i}`);
  await mapConcurrently(names, (name, i) =>
    kube.create(NOISY_SOURCES_PATH, sourceOf(name, i)).catch(nullIf('AlreadyExists')),
  );
  // The API server, etcd and this benchmark share the cores. This phase measures their load without
  // the operator's work.
  const withEdits = await whileEditing(kube, names, measureQuietTenant);
  const createPolicy = (name: string) =>
    kube.create(NOISY_POLICIES_PATH, sidecarPolicy(name, { waves: WAVES }));
  await mapConcurrently(names, (name) => createPolicy(name).catch(nullIf('AlreadyExists')));
  await waitUntil(
    'the policies have been looked at',
    async () => (await countUnreconciled(kube)) === 0,
  );
  const withPolicies = await whileEditing(kube, names, measureQuietTenant);

  const phases = {
    nothing: alone,
    'edits that no policy sees': withEdits,
    [`the same edits, and ${POLICIES} policies`]: withPolicies,
  };
  const rows = Object.entries(phases).map(([beside, { editsPerSecond, times }]) => {
    const ratios = [alone, withEdits].map(
      (baseline) => `${(median(times) / median(baseline.times)).toFixed(2)} ×`,
    );
    return [
      `beside ${beside}`,
      editsPerSecond.toFixed(0),
      median(times).toFixed(0),
      Math.max(...times).toFixed(0),
      ...ratios,
      times === withPolicies.times ? PROMISED_SLOWDOWN : '',
    ];
  });
  const description = `From the edit of a source until the first of three pods is told, median of ${ROLLOUTS} rollouts. In another namespace ${EDITS_PER_SECOND} edits a second are tried, every ${LARGE_EVERY}th of a source of 1 MiB. Promised: ${PROMISED_SLOWDOWN} × at most.`;
  const columns = [
    '',
    'edits a second',
    'median ms',
    'most ms',
    'of nothing',
    'of edits alone',
    'target',
  ];
  return {
    tables: [
      {
        title: 'A quiet tenant beside a noisy one',
        description,
        columns,
        judged: ['of nothing', 'of edits alone'],
        rows,
      },
    ],
    broken: [],
  };
}

const NOISY_SOURCES_PATH = `/api/v1/namespaces/${NOISY_NAMESPACE}/configmaps`;
const NOISY_POLICIES_PATH = `/apis/fleetreload.dev/v1alpha1/namespaces/${NOISY_NAMESPACE}/reloadpolicies`;

/**
 * Keeps editing the sources while `measure` runs. Returns its times, and the rate of edits that was
 * reached during the warm-up.
 */
async function whileEditing(
  kube: Kube,
  names: readonly string[],
  measure: () => Promise<readonly number[]>,
) {
  let isOver = false;
  let [next, edits] = [0, 0];
  const worker = async () => {
    while (!isOver) {
      const startedAt = performance.now();
      const name = names[next++ % names.length] ?? '';
      // A failed edit is ignored, because a slow API server is part of the load.
      const patched = await kube
        .patch(`${NOISY_SOURCES_PATH}/${name}`, { data: { app: `edit ${next}` } }, 'merge')
        .catch(() => null);
      if (patched) edits++;
      const elapsedMs = performance.now() - startedAt;
      await sleep(Math.max(0, WORKER_INTERVAL_MS - elapsedMs));
    }
  };
  const workers = Array.from({ length: WORKERS }, worker);
  await sleep(WARM_UP_MS);
  const phase = { editsPerSecond: (edits * 1000) / WARM_UP_MS, times: await measure() };
  isOver = true;
  await Promise.all(workers);
  return phase;
}

async function countUnreconciled(kube: Kube): Promise<number> {
  const { items } = await kube.list<ReloadPolicy>(NOISY_POLICIES_PATH);
  return items.filter(({ status }) => status?.phase === undefined).length;
}

/**
 * Returns a function that runs some rollouts. Its result has the ms from each edit until the first
 * pod has its assignment.
 */
async function createQuietTenant(cluster: BenchCluster, link: string) {
  const { status, edit } = await makeTenant(cluster, QUIET_NAMESPACE, WAVES);
  const pods = await makePods(QUIET_NAMESPACE, ['web-0', 'web-1', 'web-2'], { app: 'web' });
  let firstAssignment = Promise.withResolvers<void>();
  const watch = {
    connected() {},
    lost() {},
    acked() {},
    assigned: () => firstAssignment.resolve(),
  };
  const sessions = (await dialsFor(cluster.kube, pods, link)).map((dial) =>
    startFakeSidecar(dial, watch, { least: 5, most: 20 }),
  );
  cluster.after(() => sessions.forEach((session) => session.close()));
  await waitUntil(
    'its sidecars are connected, and counted',
    () => status().pods?.applied === pods.length,
  );
  return async () => {
    const times: number[] = [];
    while (times.length < ROLLOUTS) {
      const rollout = (status().rollout ?? 0) + 1;
      firstAssignment = Promise.withResolvers();
      const startedAt = performance.now();
      await edit({ app: `quiet ${rollout}` });
      await firstAssignment.promise;
      times.push(performance.now() - startedAt);
      await waitUntil(
        `rollout ${rollout} ends`,
        () => status().rollout === rollout && status().outcome !== undefined,
      );
    }
    return times;
  };
}

function sourceOf(name: string, index: number): object {
  const data = {
    app: 'first',
    ...(index % LARGE_EVERY === 0 && { more: 'x'.repeat(LARGE_BYTES - 1024) }),
  };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
}
