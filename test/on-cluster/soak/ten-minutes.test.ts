/**
 * Runs random actions: good and bad edits and releases, undos, scaling, kills, drains, restarts and
 * short database outages. MINUTES=2 shortens the run, and SEED=… repeats the same sequence.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { KubeObject } from '../../../lib/kube/client.ts';
import { seeded } from '../../node-only/simulation/random.ts';
import { createCluster } from '../../support/cluster.ts';
import { isReady, linesOf, type Pod } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { installOperator } from '../../support/operator.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { apply, editOf, policyOf, workloadOf } from './apps.ts';

const NAMESPACE = 'soak-minutes';
const MINUTES = Number(process.env['MINUTES'] ?? 10);
const SEED = Number(process.env['SEED'] ?? Date.now() % 100_000);
/** `replicas` is the app's smallest size, and `maxUnavailable` is its disruption budget. */
const APPS = {
  web: { kind: 'Deployment', replicas: 6, maxUnavailable: 1 },
  set: { kind: 'StatefulSet', replicas: 3, maxUnavailable: 1 },
} as const;
type Name = keyof typeof APPS;
const NAMES = Object.keys(APPS) as readonly Name[];
/** The longest time that the operator may need to see a change. */
const WATCH_LAG_MS = 1_000;
/** Events that are closer together than this count as simultaneous. */
const SAME_MOMENT_MS = 2_000;

/** The Ready pods after one change. The watch delivers changes in the order of their writes. */
type ReadySnapshot = { readonly at: number; readonly ready: ReadonlySet<string> };
/**
 * The deletion of a Ready pod. `others` is the number of the app's other Ready pods at that time.
 */
type Termination = { readonly at: number; readonly pod: string; readonly others: number };
type PodWithVolumes = Pod & {
  readonly spec: {
    readonly volumes?: readonly { readonly configMap?: { readonly name: string } }[];
  };
};
type Deployment = KubeObject & {
  readonly metadata: { readonly generation: number };
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly metadata: { readonly annotations?: { checksum?: string } } };
  };
  readonly status: Readonly<
    Partial<
      Record<'observedGeneration' | 'replicas' | 'updatedReplicas' | 'availableReplicas', number>
    >
  >;
};
type ConfigMap = KubeObject & { readonly data?: { readonly text?: string } };

test(`${MINUTES} minutes of random actions (SEED=${SEED}): no bad edit runs in two pods at once, and the operator stays within the disruption budget`, async (t) => {
  const cluster = await createCluster();
  t.after(() => cluster.close());
  const operator = await installOperator(cluster);
  await makeAnew(NAMESPACE);
  const random = seeded(SEED);
  const timeline: string[] = [];
  const record = (what: string) => void timeline.push(`${new Date().toISOString()} ${what}`);
  const recentTimeline = () => timeline.slice(-60).join('\n');

  const configMaps = await cluster.follow<ConfigMap>(`/api/v1/namespaces/${NAMESPACE}/configmaps`);
  const violations = new Set<string>();
  const snapshots: ReadySnapshot[] = [];
  const terminations: Termination[] = [];
  /** The times at which the test itself may have disrupted pods. */
  const disruptionTimes: number[] = [];
  const pods = await cluster.follow<PodWithVolumes>(
    `/api/v1/namespaces/${NAMESPACE}/pods`,
    recordPodChange,
  );
  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${NAMESPACE}/reloadpolicies`,
  );
  const statuses = () =>
    policies
      .list()
      .map(({ metadata, status }) => `${metadata.name}: ${status?.phase}, ${status?.message}`)
      .join('\n');

  await apply(
    NAMESPACE,
    editOf('good 0'),
    editOf('good', 'database'),
    workloadOf({ name: 'database', replicas: 1, config: 'database' }),
    SERVICE,
    ...NAMES.map(policyOf),
    ...NAMES.map(budgetOf),
  );
  await apply(
    NAMESPACE,
    ...NAMES.map((name) => workloadOf({ name, ...APPS[name], database: 'http://database:8080/' })),
  );
  const sizes: Record<Name, number> = { web: APPS.web.replicas, set: APPS.set.replicas };
  const areAllReady = () => NAMES.every((name) => readyOf(name).length === sizes[name]);
  await until('all pods are Ready', areAllReady, 180_000);
  await until(
    'each policy is Healthy',
    () => policies.list().every(({ status }) => status?.phase === 'Healthy'),
    60_000,
  );

  const [node = ''] = (await kubectl(['get', 'nodes', '-o', 'name'])).trim().split('\n');
  let edits = 0;
  const edit = async (quality: string) => await apply(NAMESPACE, editOf(`${quality} ${++edits}`));
  const onWorkload = (name: Name, ...args: readonly string[]) =>
    kubectl([...args, '-n', NAMESPACE, `${APPS[name].kind}/${name}`]);
  const release = async (quality: string) => {
    await edit(quality);
    const template = { metadata: { annotations: { checksum: `${quality} ${edits}` } } };
    for (const name of NAMES)
      await onWorkload(name, 'patch', '-p', JSON.stringify({ spec: { template } }));
  };
  // A pipeline must never see a bad release as finished.
  await cluster.follow<Deployment>(
    `/apis/apps/v1/namespaces/${NAMESPACE}/deployments`,
    ({ metadata, spec, status }) => {
      const { checksum = '' } = spec.template.metadata.annotations ?? {};
      const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
      const isFinished =
        status.observedGeneration === metadata.generation &&
        counts.every((count) => count === spec.replicas);
      if (
        isFinished &&
        checksum.startsWith('bad') &&
        checksum === configMaps.get(`${NAMESPACE}/shared`)?.data?.text
      )
        violations.add(`the Deployment looks finished on ${checksum}`);
    },
  );
  const actions: Readonly<Record<string, () => Promise<unknown>>> = {
    'a good edit': () => edit('good'),
    'an edit that ends the app': () => edit('bad'),
    'an edit with which no pod is Ready': () => edit('unhealthy'),
    'a good release': () => release('good'),
    'a bad release': () => release('bad'),
    'a rollout undo': () =>
      onWorkload('web', 'rollout', 'undo').catch(() => record('there is nothing to undo')),
    'a workload is scaled': async () => {
      const name = random.pick<Name>(NAMES);
      sizes[name] = APPS[name].replicas + random.below(3);
      await onWorkload(name, 'scale', `--replicas=${sizes[name]}`);
    },
    'a pod is killed': async () => {
      const pod = random.pick(pods.list().filter(isReady));
      await kubectl(['delete', 'pod', '-n', NAMESPACE, '--wait=false', pod.metadata.name]);
    },
    'the leader is killed': async () => operator.killLeader(),
    'the node is drained': async () => {
      await kubectl([
        'drain',
        node,
        '--pod-selector=app in (web,set)',
        '--ignore-daemonsets',
        '--timeout=8s',
      ]).catch(() => {});
      await kubectl(['uncordon', node]);
    },
    'a rollout restart': () => onWorkload(random.pick<Name>(NAMES), 'rollout', 'restart'),
    'the database is away': async () => {
      await kubectl(['scale', 'deployment/database', '-n', NAMESPACE, '--replicas=0']);
      await sleep(5_000 + random.below(15_000));
      await kubectl(['scale', 'deployment/database', '-n', NAMESPACE, '--replicas=1']);
    },
  };
  // The logs are read before each action, because the kubelet deletes the logs of old containers.
  const replacementLines = new Set<string>();
  const collectReplacements = () => {
    for (const line of operator.pods().flatMap((pod) => linesOf(pod, 'operator')))
      if (line.includes('"pod is being replaced"') && line.includes(`"${NAMESPACE}"`))
        replacementLines.add(line);
  };
  const end = Date.now() + MINUTES * 60_000;
  while (Date.now() < end) {
    collectReplacements();
    const what = random.pick(Object.keys(actions));
    record(what);
    const mayDisruptPods = !/edit|release/.test(what);
    if (mayDisruptPods) disruptionTimes.push(Date.now());
    await actions[what]?.();
    if (mayDisruptPods) disruptionTimes.push(Date.now());
    await sleep(random.below(20_000));
  }

  record('all is well again');
  await edit('good');
  const last = `good ${edits}`;
  const isOver = () =>
    areAllReady() && pods.list().every((pod) => !isApp(pod) || textOf(pod) === last);
  await until('all pods have the last edit', isOver, 600_000).catch((error: unknown) =>
    assert.fail(`${String(error)}\n${statuses()}\n${recentTimeline()}`),
  );
  for (const name of NAMES) await onWorkload(name, 'rollout', 'status', '--timeout=2m');
  assert.deepEqual([...violations], [], recentTimeline());
  collectReplacements();
  assert.ok(replacementLines.size > 0, 'the operator logged no pod replacement to check');
  assert.deepEqual([...replacementLines].flatMap(findBudgetViolations), [], recentTimeline());

  function isApp({ metadata }: Pod): boolean {
    return NAMES.includes(metadata.labels?.['app'] as Name);
  }

  function readyOf(name: Name): readonly Pod[] {
    return pods.list().filter((pod) => pod.metadata.labels?.['app'] === name && isReady(pod));
  }

  /** The content of the ConfigMap that the pod mounts: its pinned copy, or the live object. */
  function textOf({ spec }: PodWithVolumes): string {
    const mounted =
      spec.volumes?.find(({ configMap }) => configMap !== undefined)?.configMap?.name ?? '';
    return configMaps.get(`${NAMESPACE}/${mounted}`)?.data?.text ?? '';
  }

  /** Records which pods are Ready, and a violation if two pods have the same bad config. */
  function recordPodChange({ metadata: { name: changed, deletionTimestamp } }: Pod): void {
    const now = Date.now();
    if (deletionTimestamp !== undefined && snapshots.at(-1)?.ready.has(changed))
      terminations.push({ at: now, pod: changed, others: countOtherReadyPods(changed, now) });
    const present = pods
      .list()
      .filter((pod) => isApp(pod) && pod.metadata.deletionTimestamp === undefined);
    snapshots.push({
      at: now,
      ready: new Set(present.filter(isReady).map(({ metadata }) => metadata.name)),
    });
    const podsByBadConfig = Map.groupBy(
      present.filter((pod) => /^(bad|unhealthy)/.test(textOf(pod))),
      textOf,
    );
    for (const [text, matching] of podsByBadConfig) {
      if (matching.length < 2) continue;
      const names = matching.map(({ metadata }) => metadata.name).toSorted();
      if (!violations.has(`${text}: ${names.join(' ')}`))
        record(`${text} runs in ${names.join(' and ')}`);
      violations.add(`${text}: ${names.join(' ')}`);
    }
  }

  /**
   * Includes pods that were Ready within WATCH_LAG_MS, because the operator may not have seen them
   * change.
   */
  function countOtherReadyPods(pod: string, now: number): number {
    const [app] = pod.split('-');
    const recentSnapshots = snapshots.slice(
      Math.max(
        0,
        snapshots.findLastIndex(({ at }) => at < now - WATCH_LAG_MS),
      ),
    );
    const ready = new Set(recentSnapshots.flatMap((snapshot) => [...snapshot.ready]));
    return [...ready].filter((name) => name.startsWith(`${app}-`) && name !== pod).length;
  }

  /**
   * Reports an operator log line that replaces a Ready pod while too few others are Ready. Ignores
   * replacements within 2 s of the test's own disruptions, whose cause is ambiguous.
   */
  function findBudgetViolations(line: string): readonly string[] {
    const { ts, namespace, pod } = JSON.parse(line) as Readonly<
      Record<'ts' | 'namespace' | 'pod', string>
    >;
    const name = NAMES.find((each) => pod.startsWith(`${each}-`));
    const at = Date.parse(ts);
    if (
      namespace !== NAMESPACE ||
      name === undefined ||
      disruptionTimes.some((time) => Math.abs(time - at) < SAME_MOMENT_MS)
    )
      return [];
    // Match the time as well, because a StatefulSet reuses pod names.
    const matching = terminations.find(
      (each) => each.pod === pod && Math.abs(each.at - at) < SAME_MOMENT_MS,
    );
    const { replicas, maxUnavailable } = APPS[name];
    return matching === undefined || matching.others >= replicas - maxUnavailable
      ? []
      : [`${ts} ${pod}: ${matching.others} others of ${replicas} are Ready`];
  }
});

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'database' },
  spec: { selector: { app: 'database' }, ports: [{ port: 8080 }] },
};

function budgetOf(name: Name): object {
  const spec = {
    maxUnavailable: APPS[name].maxUnavailable,
    selector: { matchLabels: { app: name } },
  };
  return { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name }, spec };
}
