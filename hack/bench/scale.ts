// Benchmarks one operator in a large cluster: protected namespaces whose Deployments have a
// generated policy each, and pinned fake pods.

import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { PROBE_LABEL } from '../../lib/access/webhook-probe.ts';
import { type Kube, type KubeObject, PODS, pathIn, policiesAt } from '../../lib/kube/client.ts';
import { deriveDigestKeys, digestKeyOf, digestOf } from '../../lib/sources/content.ts';
import { DETACHED_PREFIX, PROTECT_LABEL, TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { apply, manifest } from '../../test/on-cluster/twin/stage/api.ts';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { makeNamespace, makePods, mapConcurrently, store } from './fake-pods.ts';
import { aConfigMap, aCopy, aPinnedDeployment, HASH } from './fake-workloads.ts';
import { bySize, type Figure, type Findings, median, p99 } from './findings.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import { METRICS_TOKEN, operatorsWrites, startOperator } from './operator.ts';
import { measureNamespaces } from './scale-namespaces.ts';

const SIZES = (process.env.WORKLOADS ?? '500 5000').split(' ').map(Number).filter(Boolean);
const NAMESPACES = Number(process.env.NAMESPACES ?? 500);
const WORKLOADS_PER_NAMESPACE = 50;
const REPLICAS = 10;
const EDITS = 100;
/**
 * The edits overlap, because the operator holds each for 2 s in case a new pod template follows.
 */
const BETWEEN_EDITS_MS = 200;
/** In the first minute, the operator is still finishing its start. */
const SETTLE_MS = 60_000;
const IDLE_MS = 60_000;
const SYSTEM = 'fleet-reload-system';
/** About 1 KB of config, like that of a small app. */
const CONTENT = 'key: value\n'.repeat(90);

export async function scaleBench(): Promise<Findings> {
  const cluster = await createCluster();
  const measured = new Map<string, readonly Figure[]>();
  let ofNamespaces: Findings = { tables: [], broken: [] };
  try {
    if (NAMESPACES > 0) ofNamespaces = await measureNamespaces(cluster.kube, NAMESPACES);
    if (SIZES.length === 0) return ofNamespaces;
    await fakeWebhook(cluster.kube);
    for (const size of SIZES) {
      await grow(cluster.kube, size);
      measured.set(`${size} workloads`, await measure(cluster, size));
    }
  } finally {
    await cluster.close();
  }
  const table = {
    title: 'Scale',
    description: `Deployments of ${REPLICAS} pods, ${WORKLOADS_PER_NAMESPACE} in a namespace. The first action of an edit is the detached canary pod.`,
    ...bySize(measured),
  };
  const hasWritten = [...measured.values()]
    .flat()
    .some(([what, , value]) => what === 'writes at rest' && value > 0);
  return {
    tables: [...ofNamespaces.tables, table],
    broken: hasWritten ? ['the operator writes at rest'] : ofNamespaces.broken,
  };
}

/**
 * The operator replaces no pods while the webhook has no Ready pod, or does not answer the probe.
 * No webhook runs here. So this fakes a pod, and rejects the probe: a rejected probe holds nothing.
 */
async function fakeWebhook(kube: Kube): Promise<void> {
  await makePods(SYSTEM, ['webhook'], { 'app.kubernetes.io/name': 'fleet-reload-webhook' });
  const name = 'reject-probe';
  const create = (kind: string, spec: object) =>
    apply(kube, manifest('admissionregistration.k8s.io/v1', kind, name, { spec }));
  const leases = { apiGroups: ['coordination.k8s.io'], apiVersions: ['v1'], resources: ['leases'] };
  await create('ValidatingAdmissionPolicy', {
    matchConstraints: {
      resourceRules: [{ ...leases, operations: ['CREATE'] }],
      objectSelector: { matchExpressions: [{ key: PROBE_LABEL, operator: 'Exists' }] },
    },
    validations: [{ expression: 'false' }],
  });
  await create('ValidatingAdmissionPolicyBinding', {
    policyName: name,
    validationActions: ['Deny'],
  });
}

/**
 * Measures three phases: the operator at rest, a burst of edits, and a change of the leader. An
 * edit is timed until the operator detaches the canary, that is, takes it out of its ReplicaSet.
 */
async function measure({ kube, follow }: Cluster, size: number): Promise<readonly Figure[]> {
  const leader = await startOperator(kube);
  await untilIdle(leader.pid);
  const startCpuMs = cpuMsOf(leader.pid);
  const countWrites = () =>
    operatorsWrites().filter(({ resource }) => resource !== 'leases').length;
  const writesBefore = countWrites();
  await sleep(SETTLE_MS);
  const settledCpuMs = cpuMsOf(leader.pid);
  await sleep(IDLE_MS);
  const restCpuMs = cpuMsOf(leader.pid);
  const restMb = memoryOf(leader.pid).rssMb;
  const writes = countWrites() - writesBefore;
  const metricsPage = await (
    await fetch(`http://127.0.0.1:${leader.ports.metrics}/metrics`, {
      headers: { authorization: `Bearer ${METRICS_TOKEN}` },
    })
  ).text();
  await untilIdle(leader.pid);
  const scrapedCpuMs = cpuMsOf(leader.pid);

  /** When the canary of each workload was detached. */
  const detachedAt = new Map<string | undefined, number>();
  const onDetached = ({ metadata: { labels = {} } }: KubeObject) => {
    if (!detachedAt.has(labels['app'])) detachedAt.set(labels['app'], performance.now());
  };
  const query = { labelSelector: `${TEMPLATE_HASH}=${DETACHED_PREFIX}${HASH}` };
  const detached = await follow<KubeObject>(pathIn(PODS, null), onDetached, query);
  const edited: string[] = [];
  /** Returns the ms from the API server's answer to the edit until the canary is detached. */
  const edit = async (workload: number) => {
    const path = `/api/v1/namespaces/${namespaceOf(workload)}/configmaps/${nameOf(workload)}`;
    edited.push(path);
    await kube.patch(path, { data: { edited: `${Date.now()}` } }, 'merge');
    const editedAt = performance.now();
    await waitUntil(`${path} has a canary`, () => detachedAt.has(nameOf(workload)));
    return (detachedAt.get(nameOf(workload)) ?? Number.NaN) - editedAt;
  };
  const editMs = await Promise.all(
    Array.from({ length: EDITS }, async (_, i) => {
      await sleep(i * BETWEEN_EDITS_MS);
      return await edit(Math.floor((i * size) / EDITS));
    }),
  );
  const editCpuMs = cpuMsOf(leader.pid) - scrapedCpuMs;
  const { peakMb } = memoryOf(leader.pid);

  const standby = await startOperator(kube, { podName: `standby-${size}` });
  await untilIdle(standby.pid);
  const stoppedAt = performance.now();
  const standbyCpuMs = cpuMsOf(standby.pid);
  await leader.stop();
  // A new leader that went through the policies in order would come to this one last.
  await edit(size - 1);
  const takeoverMs = performance.now() - stoppedAt;
  const takeoverCpuMs = cpuMsOf(standby.pid) - standbyCpuMs;
  await untilIdle(standby.pid);
  const untilIdleMs = performance.now() - stoppedAt;
  const untilIdleCpuMs = cpuMsOf(standby.pid) - standbyCpuMs;

  // No controller creates replacement pods here, so the rollouts cannot finish. Revert the edits
  // and reattach the pods for the next size.
  await mapConcurrently(edited, (path) => kube.patch(path, { data: { edited: null } }, 'merge'));
  await untilIdle(standby.pid);
  await mapConcurrently(detached.list(), ({ metadata: { namespace, name } }) =>
    kube.patch(
      `/api/v1/namespaces/${namespace}/pods/${name}`,
      { metadata: { labels: { [TEMPLATE_HASH]: HASH } } },
      'merge',
    ),
  );
  await untilIdle(standby.pid);
  await standby.stop();
  return [
    // Each row has a label, a target, and the measured value.
    ['from the start until ready, s', '', leader.syncMs / 1000],
    ['CPU from the start until idle, s', '', startCpuMs / 1000],
    ['RSS at rest, MB', '500', restMb],
    ['highest RSS, MB', '500', peakMb],
    ['CPU at rest, % of a core', '2', ((restCpuMs - settledCpuMs) * 100) / IDLE_MS],
    ['writes at rest', '0', writes],
    [
      'a scrape of /metrics, series',
      '',
      metricsPage.split('\n').filter((line) => /^\w/.test(line)).length,
    ],
    ['… CPU, s', '', (scrapedCpuMs - restCpuMs) / 1000],
    ['edit to first action, median, ms', '', median(editMs)],
    ['… p99, ms', '1000', p99(editMs)],
    ['… CPU for each edit, ms', '', editCpuMs / EDITS],
    ['from the end of the leader until the next one acts, s', '10', takeoverMs / 1000],
    ['… its CPU, s', '', takeoverCpuMs / 1000],
    ['… until it is idle, s', '', untilIdleMs / 1000],
    ['… its CPU, s', '', untilIdleCpuMs / 1000],
    ['load average', '', loadavg()[1] ?? 0],
  ];
}

const namespaceOf = (workload: number) =>
  `scale-${`${Math.floor(workload / WORKLOADS_PER_NAMESPACE)}`.padStart(3, '0')}`;
const nameOf = (workload: number) => `app-${`${workload}`.padStart(5, '0')}`;

/** Adds workloads until there are `size`. The operator generates their policies. */
async function grow(kube: Kube, size: number): Promise<void> {
  const workloadExists = async (workload: number) =>
    (await kube.get(
      `/api/v1/namespaces/${namespaceOf(workload)}/pods/${nameOf(workload)}-${HASH}-0`,
    )) !== null;
  let first = 0;
  while (first < size && (await workloadExists(first))) first += WORKLOADS_PER_NAMESPACE;
  const workloads = Array.from({ length: Math.max(0, size - first) }, (_, i) => first + i);
  if (workloads.length === 0) return;
  await mapConcurrently([...new Set(workloads.map(namespaceOf))], async (namespace) => {
    await makeNamespace(kube, namespace);
    await kube.patch(
      `/api/v1/namespaces/${namespace}`,
      { metadata: { labels: { [PROTECT_LABEL]: 'true' } } },
      'merge',
    );
  });
  const digestKey = await digestKeyOf(kube, SYSTEM);
  await store(
    workloads.flatMap((workload) => objectsOf(namespaceOf(workload), nameOf(workload), digestKey)),
  );
  const operator = await startOperator(kube);
  for (const workload of workloads) {
    const path = policiesAt(namespaceOf(workload), `deployment-${nameOf(workload)}`);
    await waitUntil(
      `${path} protects its pods`,
      async () => (await kube.get<ReloadPolicy>(path))?.status?.pods?.applied === REPLICAS,
    );
  }
  await untilIdle(operator.pid);
  await operator.stop();
}

function objectsOf(namespace: string, name: string, digestKey: Buffer) {
  const content = `# ${name}\n${CONTENT}`;
  const files = [{ key: 'app', bytes: Buffer.from(content) }];
  const digest = digestOf(files, deriveDigestKeys(digestKey)(namespace, 'ConfigMap'));
  return [
    aConfigMap(namespace, name, content),
    aCopy(namespace, name, content, digest),
    ...aPinnedDeployment(namespace, name, digest, REPLICAS),
  ];
}
