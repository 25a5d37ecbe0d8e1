import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { mapConcurrently, makeNamespace, makePod, ignoreAlreadyExists } from './fake-pods.ts';
import { type Findings, median } from './findings.ts';
import { nodeFlags, startOperator } from './operator.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';

const NAMESPACES = 100;
const POLICIES_PER_NAMESPACE = 10;
const PODS = 10_000;
/** Every fourth policy has pods, 40 each. */
const POPULATED_POLICY_STEP = 4;
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const IDLE_MS = 30_000;
const PROMISED_MB = 150;

type PolicyRef = { readonly namespace: string; readonly name: string };

/** Measures the operator's memory and idle CPU in a large cluster of fake pods. No sidecar connects: link.ts measures the streams. */
export async function memoryBench(): Promise<Findings> {
  const cluster = await createCluster();
  try {
    const refs = await createObjects(cluster.kube);
    const rounds: Round[] = [];
    for (let round = 1; round <= ROUNDS; round++) rounds.push(await measure(cluster, refs, round));
    return findings(rounds);
  } finally {
    await cluster.close();
  }
}

type Round = {
  readonly syncMs: number;
  /** RSS when the operator is idle, after it has listed all objects and reconciled each policy. */
  readonly syncedMb: number;
  readonly idleCpuMs: number;
  readonly editsMs: number;
  /** RSS when the operator is idle again, after all sources were edited. */
  readonly editedMb: number;
  readonly peakMb: number;
};

async function measure({ kube, follow }: Cluster, refs: readonly PolicyRef[], round: number): Promise<Round> {
  const operator = await startOperator(kube);
  const { pid, syncMs } = operator;
  try {
    const policies = await follow<ReloadPolicy>('/apis/fleetreload.dev/v1alpha1/reloadpolicies');
    const benchPolicies = () => policies.list().filter(({ metadata }) => metadata.namespace?.startsWith('memory-'));
    // The operator adopts a source only after the pods have had time to report.
    await waitUntil('all sources are adopted', () => benchPolicies().every(({ status }) => status?.stableRevision !== undefined));
    await untilIdle(pid);
    const syncedMb = memoryOf(pid).rssMb;
    const before = cpuMsOf(pid);
    await sleep(IDLE_MS);
    const idleCpuMs = cpuMsOf(pid) - before;

    const start = performance.now();
    const versions = new Map<string, string>();
    await mapConcurrently(refs, async ({ namespace, name }) => {
      const path = `/api/v1/namespaces/${namespace}/configmaps/${name}`;
      const { metadata } = await kube.patch<Edited>(path, { data: { app: contentOf(name, `edit ${round} at ${Date.now()}`) } }, 'merge');
      versions.set(`${namespace}/${name}`, metadata.resourceVersion);
    });
    const isSeen = ({ metadata: { namespace, name }, status }: ReloadPolicy) =>
      status?.observedSources?.[0]?.resourceVersion === versions.get(`${namespace}/${name}`);
    await waitUntil('all edits are seen', () => benchPolicies().every(isSeen));
    const editsMs = performance.now() - start;
    await untilIdle(pid);
    const { rssMb: editedMb, peakMb } = memoryOf(pid);
    return { syncMs, syncedMb, idleCpuMs, editsMs, editedMb, peakMb };
  } finally {
    await operator.stop();
  }
}

type Edited = { readonly metadata: { readonly resourceVersion: string } };

function findings(rounds: readonly Round[]): Findings {
  const row = (label: string, pick: (round: Round) => number, digits = 0) => {
    const values = rounds.map(pick);
    return [label, ...[median(values), Math.min(...values), Math.max(...values)].map((value) => value.toFixed(digits))];
  };
  return {
    tables: [
      {
        title: 'Memory of the operator',
        description: `${PODS} pods, ${NAMESPACES * POLICIES_PER_NAMESPACE} policies, a ConfigMap each; ${ROUNDS} processes one after another, node flags ${nodeFlags().join(' ')}; a first rollout of every policy is under way after the edits. Promised: ${PROMISED_MB} MB.`,
        columns: ['', 'median', 'least', 'most'],
        rows: [
          row('from start to the first sync, s', ({ syncMs }) => syncMs / 1000, 1),
          row('RSS after sync, MB', ({ syncedMb }) => syncedMb),
          row(`RSS after ${NAMESPACES * POLICIES_PER_NAMESPACE} edits, MB`, ({ editedMb }) => editedMb),
          row('highest RSS, MB', ({ peakMb }) => peakMb),
          row('CPU at rest, ms a second', ({ idleCpuMs }) => (idleCpuMs * 1000) / IDLE_MS, 1),
          row('from the first edit until all are recorded, s', ({ editsMs }) => editsMs / 1000, 1),
        ],
      },
    ],
    broken: [],
  };
}

/** Creates the namespaces, policies and pods. Objects from an earlier run are kept. */
async function createObjects(kube: Kube): Promise<readonly PolicyRef[]> {
  const namespaces = Array.from({ length: NAMESPACES }, (_, i) => `memory-${i}`);
  const refs = namespaces.flatMap((namespace) =>
    Array.from({ length: POLICIES_PER_NAMESPACE }, (_, i) => ({ namespace, name: `app-${i}` })),
  );
  const populated = refs.filter((_ref, i) => i % POPULATED_POLICY_STEP === 0);
  await mapConcurrently(namespaces, (namespace) => makeNamespace(kube, namespace));
  await mapConcurrently(refs, async ({ namespace, name }) => {
    const source = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { app: contentOf(name, 'first') } };
    await ignoreAlreadyExists(kube.create(`/api/v1/namespaces/${namespace}/configmaps`, source));
    await ignoreAlreadyExists(kube.create(`/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`, policyOf(name)));
  });
  await mapConcurrently(Array.from({ length: PODS }), async (_, i) => {
    const ref = populated[i % populated.length];
    if (ref === undefined) return;
    const labels = { app: ref.name, 'app.kubernetes.io/managed-by': 'Helm', 'pod-template-hash': '7d4b9c6f58' };
    await ignoreAlreadyExists(makePod(kube, ref.namespace, `${ref.name}-7d4b9c6f58-${i}`, labels));
  });
  return refs;
}

/** Returns about 1 KB of config, like that of a small app. */
function contentOf(name: string, version: string): string {
  return `# ${name}\nversion: ${version}\n${'key: value\n'.repeat(90)}`;
}

function policyOf(name: string): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec: {
      sources: [{ configMap: { name } }],
      targets: { selector: { matchLabels: { app: name } } },
      handle: { signal: { signal: 'SIGHUP', process: 'nginx' } },
    },
  };
}
