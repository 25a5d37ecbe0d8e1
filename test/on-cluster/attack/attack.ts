/**
 * The harness of the attack tests. A tenant attacks the operator from its own namespace, while a
 * neighbour in another namespace keeps editing its config and measures how long each edit takes.
 */

import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { policiesAt } from '../../../lib/kube/client.ts';
import { ATTACKS } from '../../known-failures.ts';
import { type Cluster, createCluster } from '../../support/cluster.ts';
import { type Pod, restartsOf } from '../../support/containers.ts';
import { compareWithKnown } from '../../support/expected-failures.ts';
import { kubectl } from '../../support/kubectl.ts';
import { installOperator, type Operator, SYSTEM, USUAL_LEASE } from '../../support/operator.ts';
import { scrape } from '../../support/scrape.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { judgeDelay, type Round } from './delay.ts';
import { findNeighbour, type Neighbour } from './neighbour.ts';

export type Scene = {
  readonly cluster: Cluster;
  readonly operator: Operator;
  readonly tenant: Tenant;
  /** How many edits of the neighbour have been measured so far. */
  readonly measured: () => number;
  /** Resolves when so many further edits of the neighbour have been measured. */
  readonly measure: (edits: number) => Promise<void>;
  /** Adds a figure to the report. */
  readonly say: (figure: string) => void;
};

/** Somebody with the role `edit` in one namespace, and no other right. */
export type Tenant = {
  readonly namespace: string;
  /** Runs `kubectl ARGS` as the tenant, in its namespace. Throws with stderr. */
  readonly kubectl: (args: readonly string[], input?: string) => Promise<string>;
  readonly apply: (...objects: readonly object[]) => Promise<void>;
  /**
   * Uses `kubectl create`, because a large object does not fit in the annotation that `apply` adds.
   */
  readonly create: (...objects: readonly object[]) => Promise<void>;
  /** Writes to the data of a ConfigMap, quicker than by kubectl. */
  readonly edit: (source: string, data: Readonly<Record<string, string>>) => Promise<void>;
  readonly policy: (name: string) => Promise<ReloadPolicy | null>;
};

/**
 * Registers an attack as a test, one per file. The title names the attack and its expected result.
 *
 *     attack('windows that never open are refused', async ({ tenant }) => { … });
 *
 * Afterwards the operator must be unharmed: no process has restarted, and the same replica leads.
 * A neighbour's edits may take at most twice as long as those of the control. The control is the
 * same neighbour in a second cluster, which shares the machine's load and is not attacked.
 * Only a delay can be a known failure. Its name is that of the attack's file, such as `windows`.
 */
export function attack(title: string, act: (scene: Scene) => Promise<void>): void {
  const name = basename(process.argv[1] ?? '').replace('.test.ts', '');
  let cluster: Cluster;
  let scene: Pick<Scene, 'cluster' | 'operator' | 'tenant'>;
  let neighbour: Neighbour;
  let control: Neighbour;
  before(async () => {
    cluster = await createCluster();
    const operator = await installOperator(cluster, USUAL_LEASE);
    scene = { cluster, operator, tenant: await aTenant(`attack-${name}`, cluster) };
    neighbour = await findNeighbour('KUBECONFIG');
    control = await findNeighbour('CONTROL_KUBECONFIG');
  });
  after(async () => {
    await kubectl(['delete', 'namespace', `attack-${name}`, '--ignore-not-found', '--wait=false']);
    await Promise.all([cluster.close(), neighbour.close(), control.close()]);
  });
  test(title, async (t) => {
    const { operator } = scene;
    const beforeAttack = await leaderAndRestarts(operator);
    let isOver = false;
    const rounds: Round[] = [];
    const measured = () => rounds.length;
    const measure = async (edits: number) => {
      const last = measured() + edits;
      await until(
        `${edits} edits of the neighbour are measured`,
        () => measured() >= last,
        120_000,
      );
    };
    const cpu = await createCpuShare(operator);
    await Promise.all([
      measureRounds(neighbour, control, rounds, () => isOver),
      act({ ...scene, measured, measure, say: (figure) => t.diagnostic(figure) }).finally(
        () => (isOver = true),
      ),
    ]);
    t.diagnostic(`the leader used ${await cpu.percent()}% of a core`);
    const { broken, figures } = judgeDelay(rounds);
    t.diagnostic(figures);
    assert.deepEqual(
      await leaderAndRestarts(operator),
      beforeAttack,
      'the operator was harmed: it lost its Lease, or a process was started again',
    );
    const verdict = compareWithKnown(ATTACKS, name, broken);
    if (verdict.kind === 'known') t.diagnostic(`known failure: ${verdict.message}`);
    if (verdict.kind === 'failed') assert.fail(`${verdict.message}: ${figures}`);
  });
}

/** A median of fewer rounds is noise. */
const MIN_ROUNDS = 7;

/**
 * Both neighbours edit at the same moments until the attack is over. Each round is added to
 * `rounds`.
 */
async function measureRounds(
  neighbour: Neighbour,
  control: Neighbour,
  rounds: Round[],
  isOver: () => boolean,
): Promise<void> {
  do {
    const writes = await Promise.all([neighbour.writeWithoutUs(), control.writeWithoutUs()]);
    rounds.push({ writes, edits: await Promise.all([neighbour.edit(), control.edit()]) });
    // Without a pause, the edits would be an attack themselves.
    await setTimeout(1000);
  } while (!isOver() || rounds.length < MIN_ROUNDS);
}

/**
 * The leader's CPU time from now on. It tells whether a slow edit waited for the leader or for
 * Kubernetes.
 */
async function createCpuShare(
  operator: Operator,
): Promise<{ readonly percent: () => Promise<number> }> {
  const seconds = () => metricOf(operator.leader(), 'process_cpu_seconds_total');
  const [before, startedAt] = [await seconds(), performance.now()];
  return {
    percent: async () =>
      Math.round((100_000 * ((await seconds()) - before)) / (performance.now() - startedAt)),
  };
}

async function leaderAndRestarts(operator: Operator): Promise<object> {
  // A leader that loses its Lease may take it again under the same name.
  const transitions = await kubectl([
    'get',
    'lease',
    'fleet-reload',
    '-n',
    SYSTEM,
    '-o',
    'jsonpath={.spec.leaseTransitions}',
  ]);
  const restarts = [
    ...operator.pods().map((pod) => `${pod.metadata.name} ${restartsOf(pod, 'operator')}`),
    ...operator.webhooks().map((pod) => `${pod.metadata.name} ${restartsOf(pod, 'webhook')}`),
  ];
  return { leader: operator.identity(), transitions, restarts: restarts.toSorted() };
}

async function aTenant(namespace: string, { kube }: Cluster): Promise<Tenant> {
  await makeAnew(namespace);
  await kubectl([
    'create',
    'rolebinding',
    'tenant',
    '-n',
    namespace,
    '--clusterrole=edit',
    `--user=${namespace}`,
  ]);
  const asTenant = (args: readonly string[], input = '') =>
    kubectl([...args, '-n', namespace, '--as', namespace], input);
  return {
    namespace,
    kubectl: asTenant,
    apply: async (...items) => void (await asTenant(['apply', '-f', '-'], listOf(items))),
    create: async (...items) => void (await asTenant(['create', '-f', '-'], listOf(items))),
    edit: async (source, data) =>
      void (await kube.patch(
        `/api/v1/namespaces/${namespace}/configmaps/${source}`,
        { data },
        'merge',
      )),
    policy: (name) => kube.get<ReloadPolicy>(policiesAt(namespace, name)),
  };
}

function listOf(items: readonly object[]): string {
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

export function aSource(name: string, data: Readonly<Record<string, string>>): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
}

/**
 * The API server ends a request after 60 s, so a busy machine needs several to empty a collection.
 */
export async function removeAll({ kube }: Cluster, collection: string): Promise<void> {
  const remove = () =>
    kube.remove(collection, { gracePeriodSeconds: 0 }, { timeoutMs: 120_000 }).then(
      () => true,
      () => false,
    );
  await until(`${collection} is deleted`, remove, 600_000);
}

/** The memory of a replica's process: the leader's, unless another pod is named. */
export async function residentMb(
  operator: Operator,
  pod: Pod = operator.leader(),
): Promise<number> {
  return (await metricOf(pod, 'process_resident_memory_bytes')) / 1e6;
}

async function metricOf({ status }: Pod, name: string): Promise<number> {
  const metrics = await scrape(status?.podIP);
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(metrics)?.[1]);
}

/** A policy over the pods `app: NAME`, with the fields of its spec that matter. */
export function aPolicy(name: string, spec: object): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec: {
      sources: [{ configMap: { name: `${name}-config` } }],
      targets: { selector: { matchLabels: { app: name } } },
      handle: { http: { port: 8080, path: '/-/reload' } },
      waves: [{ upTo: 1 }, { upTo: '100%' }],
      ...spec,
    },
  };
}
