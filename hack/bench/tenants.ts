import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { dialsFor, ignoreAlreadyExists, makeNamespace, makePods, mapConcurrently, sidecarPolicy } from './fake-pods.ts';
import { type Findings, median } from './findings.ts';
import { startOperator } from './operator.ts';
import { waitUntil } from './measure.ts';
import { startFakeSidecar } from './fake-sidecar.ts';

const QUIET_NAMESPACE = 'tenants-quiet';
const NOISY_NAMESPACE = 'tenants-noisy';
const POLICIES = Number(process.env.POLICIES ?? 1_000);
const EDITS_PER_SECOND = Number(process.env.EDITS ?? 100);
/** Request options for a busy API server. */
const LONG_TIMEOUT = { timeoutMs: 120_000 };
/** Every 50th source has the maximum size of an object. */
const LARGE_EVERY = 50;
const LARGE_BYTES = 1024 * 1024;
const ROLLOUTS = Number(process.env.ROUNDS ?? 20);
const WAVES = [1, '100%'].map((upTo) => ({ upTo, bake: '0s' }));
const PROMISED_SLOWDOWN = 1.5;

/** Measures the time until a rollout reaches its first pod, while another namespace causes heavy load. */
export async function tenantsBench(): Promise<Findings> {
  const cluster = await createCluster();
  const operator = await startOperator(cluster.kube);
  const { kube } = cluster;
  try {
    const quiet = await createQuietTenant(cluster, operator.link);
    const phases: Phase[] = [];
    const measure = async (beside: string, editsASecond = 0) => {
      const times: number[] = [];
      for (let i = 0; i < ROLLOUTS; i++) times.push(await quiet.reach());
      phases.push({ beside, times, editsASecond });
    };
    await measure('nothing');
    await makeNamespace(kube, NOISY_NAMESPACE);
    const names = Array.from({ length: POLICIES }, (_, i) => `app-${i}`);
    await mapConcurrently(names, (name, i) => ignoreAlreadyExists(kube.create(NOISY_SOURCES_PATH, sourceOf(name, i % LARGE_EVERY === 0))));
    // The API server, etcd and this benchmark share the cores. This phase measures their load without the operator's work.
    await whileEditing(kube, names, (rate) => measure('edits that no policy sees', rate));
    await mapConcurrently(names, (name) => ignoreAlreadyExists(kube.create(NOISY_POLICIES_PATH, sidecarPolicy(name, { waves: WAVES }))));
    await waitUntil('the policies have been looked at', async () => (await countUnreconciled(kube)) === 0);
    await whileEditing(kube, names, (rate) => measure(`the same edits, and ${POLICIES.toLocaleString('en')} policies`, rate));
    quiet.close();
    return findings(phases);
  } finally {
    for (const name of [QUIET_NAMESPACE, NOISY_NAMESPACE]) await kube.remove(`/api/v1/namespaces/${name}`);
    await operator.stop();
    await cluster.close();
  }
}

/** `beside` describes the load in the other namespace. `times` are in ms. */
type Phase = { readonly beside: string; readonly times: readonly number[]; readonly editsASecond: number };

function findings(phases: readonly Phase[]): Findings {
  const [aloneMs, withEditsMs] = phases.map(({ times }) => median(times));
  const ratio = (ms: number, baselineMs = Number.NaN) => `${(ms / baselineMs).toFixed(2)} ×`;
  const rows = phases.map(({ beside, times, editsASecond }) => {
    const ms = median(times);
    return [beside, editsASecond.toFixed(0), ms.toFixed(0), Math.max(...times).toFixed(0), ratio(ms, aloneMs), ratio(ms, withEditsMs)];
  });
  return {
    tables: [
      {
        title: 'A quiet tenant beside a noisy one',
        description: `From the edit of a source until the first of three pods is told, median of ${ROLLOUTS} rollouts. In another namespace ${EDITS_PER_SECOND} edits a second are tried, every ${LARGE_EVERY}th of a source of 1 MiB. Promised: ${PROMISED_SLOWDOWN} × at most.`,
        columns: ['beside', 'edits a second', 'median ms', 'most ms', 'of nothing', 'of edits alone'],
        rows,
      },
    ],
    broken: [],
  };
}

const NOISY_SOURCES_PATH = `/api/v1/namespaces/${NOISY_NAMESPACE}/configmaps`;
const NOISY_POLICIES_PATH = `/apis/fleetreload.dev/v1alpha1/namespaces/${NOISY_NAMESPACE}/reloadpolicies`;

/** Keeps editing the sources while `work` runs. `work` gets the rate of edits that was reached during the warm-up. */
async function whileEditing(kube: Kube, names: readonly string[], work: (editsASecond: number) => Promise<void>): Promise<void> {
  let isOver = false;
  let [next, edits] = [0, 0];
  const worker = async () => {
    while (!isOver) {
      const startedAt = performance.now();
      const name = names[next++ % names.length] ?? '';
      // A failed edit is ignored, because a slow API server is part of the load.
      const isEdited = await kube.patch(`${NOISY_SOURCES_PATH}/${name}`, { data: { app: `edit ${next}` } }, 'merge').then(
        () => true,
        () => false,
      );
      if (isEdited) edits++;
      await sleep(Math.max(0, (WORKERS * 1000) / EDITS_PER_SECOND - (performance.now() - startedAt)));
    }
  };
  const workers = Array.from({ length: WORKERS }, worker);
  await sleep(WARM_UP_MS);
  await work((edits * 1000) / WARM_UP_MS);
  isOver = true;
  await Promise.all(workers);
}

const WORKERS = 20;
const WARM_UP_MS = 10_000;

async function countUnreconciled(kube: Kube): Promise<number> {
  const { items } = await kube.list<ReloadPolicy>(NOISY_POLICIES_PATH);
  return items.filter(({ status }) => status?.phase === undefined).length;
}

async function createQuietTenant({ kube, follow }: Cluster, link: string) {
  await makeNamespace(kube, QUIET_NAMESPACE);
  const sources = `/api/v1/namespaces/${QUIET_NAMESPACE}/configmaps`;
  const policies = `/apis/fleetreload.dev/v1alpha1/namespaces/${QUIET_NAMESPACE}/reloadpolicies`;
  await kube.create(sources, sourceOf('web', false));
  await kube.create(policies, sidecarPolicy('web', { waves: WAVES }));
  const store = await follow<ReloadPolicy>(policies);
  const status = () => store.get(`${QUIET_NAMESPACE}/web`)?.status ?? {};
  await waitUntil('the source is adopted', () => status().stableRevision !== undefined);
  const pods = await makePods(QUIET_NAMESPACE, ['web-0', 'web-1', 'web-2'], { app: 'web' });
  let firstAssignment = Promise.withResolvers<void>();
  const watch = { connected() {}, lost() {}, acked() {}, assigned: () => firstAssignment.resolve() };
  const sessions = (await dialsFor(kube, pods, link)).map((dial) => startFakeSidecar(dial, watch, { least: 5, most: 20 }));
  await waitUntil('its sidecars are connected, and counted', () => status().pods?.applied === pods.length);
  let edits = 0;
  return {
    /** Edits the source, and returns the ms until the first pod has its assignment. */
    reach: async (): Promise<number> => {
      const rollout = (status().rollout ?? 0) + 1;
      firstAssignment = Promise.withResolvers();
      const startedAt = performance.now();
      await kube.patch(`${sources}/web`, { data: { app: `quiet ${++edits}` } }, 'merge', LONG_TIMEOUT);
      await firstAssignment.promise;
      const ms = performance.now() - startedAt;
      await waitUntil(`rollout ${rollout} ends`, () => status().rollout === rollout && status().outcome !== undefined);
      return ms;
    },
    close: () => sessions.forEach((session) => session.close()),
  };
}

function sourceOf(name: string, isLarge: boolean): object {
  const data = { app: 'first', ...(isLarge && { more: 'x'.repeat(LARGE_BYTES - 1024) }) };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
}
