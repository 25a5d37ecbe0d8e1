/**
 * Benchmarks many workloads in one namespace that read the same ConfigMap. The cost per workload
 * should not grow with their number, and a bad edit should reach only one canary in total, not one
 * in each workload.
 */

import { loadavg } from 'node:os';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason, hasRefusedEdit } from '../../lib/inject/claim.ts';
import { POLICIES, pathIn } from '../../lib/kube/client.ts';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { apply, type Manifest, manifest, pathTo } from '../../test/on-cluster/twin/stage/api.ts';
import { followApps } from '../../test/on-cluster/twin/stage/apps.ts';
import { createImageLoader } from '../../test/on-cluster/twin/stage/images.ts';
import { podSpec, RUN_LABEL } from '../../test/on-cluster/twin/stage/manifests.ts';
import { beginHistory, CONFIG_NAME } from '../../test/on-cluster/twin/story/commits.ts';
import { parseStory } from '../../test/on-cluster/twin/story/story.ts';
import { pidOf } from '../../test/support/containers.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { type BenchCluster, bySize, type Figure, type Findings } from './findings.ts';
import { cpuMsOf, untilIdle, waitUntil } from './measure.ts';
import { operatorsRequests } from './operator.ts';

const SIZES = (process.env.SHARED_SIZES ?? '1 25 100').split(' ').map(Number);
const REPLICAS = 3;
const RUN = 'shared';
const BAD_PODS = 'pods that got a bad edit';

type BenchContext = BenchCluster & {
  readonly leaderPid: number;
  readonly listPods: Awaited<ReturnType<typeof followApps>>;
};

/**
 * The controllers, the webhook and the operator are real. The pods are simulated: see "Sham pods"
 * in test/on-cluster/twin/README.md.
 */
export async function sharedBench(cluster: BenchCluster): Promise<Findings> {
  const operator = await installOperator(cluster, USUAL_LEASE);
  await operator.settle();
  await createImageLoader()('v0');
  await createNamespace(cluster, RUN, {});
  const listPods = await followApps(cluster, RUN, [], () => performance.now() / 1000);
  const context = { ...cluster, listPods, leaderPid: pidOf(operator.leader(), 'operator') };

  const measured = new Map<string, readonly Figure[]>();
  for (const size of SIZES) measured.set(`${size} workloads`, await measure(context, size));
  const description = `Deployments of ${REPLICAS} pods with the default class, a good edit, and an edit that crashes the app.`;
  const hasSpread = [...measured.values()]
    .flat()
    .some(([what, , value]) => what === BAD_PODS && value > 1);
  return {
    tables: [{ title: 'A shared ConfigMap', description, ...bySize(measured) }],
    broken: hasSpread ? ['a bad edit reached more than one canary'] : [],
  };
}

async function measure(context: BenchContext, size: number): Promise<readonly Figure[]> {
  const { kube, follow, listPods, leaderPid } = context;
  const namespace = `${RUN}-${size}`;
  await createNamespace(context, namespace, { [PROTECT_LABEL]: 'true' });
  const policies = await follow<ReloadPolicy>(pathIn(POLICIES, namespace));
  const write = (value: string) =>
    apply(kube, manifest('v1', 'ConfigMap', CONFIG_NAME, { data: { value } }), namespace);
  const isStable = (value: string) => {
    const serving = listPods(namespace).filter((pod) => pod.isReady && pod.value === value);
    const healthy = policies.list().filter(({ status }) => status?.phase === 'Healthy');
    return serving.length === size * REPLICAS && healthy.length === size;
  };
  const countRequests = () => operatorsRequests().filter((it) => it.namespace === namespace).length;

  await write('v0');
  for (let i = 0; i < size; i++) await apply(kube, deployment(namespace, `app-${i}`), namespace);
  await waitUntil(`${namespace} has started`, () => isStable('v0'));
  await untilIdle(leaderPid);

  const before = { requests: countRequests(), cpuMs: cpuMsOf(leaderPid), at: performance.now() };
  await write('v1');
  await waitUntil(`${namespace} has the edit`, () => isStable('v1'));
  const figures: Figure[] = [
    ['until all have the edit, s', 'twice that of one', (performance.now() - before.at) / 1000],
    ['CPU for each workload, ms', 'no growth', (cpuMsOf(leaderPid) - before.cpuMs) / size],
    ['requests for each workload', 'no growth', (countRequests() - before.requests) / size],
    ['load average', '', loadavg()[0] ?? 0],
  ];

  const badPods = new Set<string>();
  await write('bad');
  await waitUntil(`${namespace} has refused the bad edit`, () => {
    for (const { uid, value } of listPods(namespace)) if (value === 'bad') badPods.add(uid);
    return policies.list().every((it) => hasRefusedEdit(it) || hasReason(it, 'RefusedElsewhere'));
  });
  return [...figures, [BAD_PODS, '1', badPods.size]];
}

async function createNamespace(
  { kube, after }: BenchCluster,
  name: string,
  labels: Record<string, string>,
): Promise<void> {
  const namespace = manifest('v1', 'Namespace', name, { metadata: { labels } });
  await apply(kube, namespace);
  after(() => kube.remove(pathTo(namespace)));
}

/** An app that reads the ConfigMap into its environment, and crashes on a bad value. */
function deployment(namespace: string, name: string): Manifest {
  // The pod spec comes from the twin suite, which describes an app in a one-line "story".
  const [commit] = beginHistory(parseStory('reads=env bad=crash :'));
  const labels = { app: name, [RUN_LABEL]: RUN };
  const spec = podSpec(commit, { run: RUN, namespace, isSham: true });
  const template = { metadata: { labels }, spec };
  return manifest('apps/v1', 'Deployment', name, {
    spec: { replicas: REPLICAS, selector: { matchLabels: labels }, template },
  });
}
