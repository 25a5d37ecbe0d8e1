/**
 * Benchmarks a change of the operator's leader during a rollout, for hot reloads and for restarts.
 */

import type { Pod } from '../../test/support/containers.ts';
import { appConfig, nodeKind } from '../../test/support/node-kind.ts';
import { installOperator, type Operator, USUAL_LEASE } from '../../test/support/operator.ts';
import {
  createStartingWorkload,
  type StartingWorkload,
} from '../../test/support/starting-workload.ts';
import { createTestApp, since, type TestApp } from '../../test/support/test-app.ts';
import { until } from '../../test/support/until.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 5);
const MAX_REPEATS = 10;
const PODS = 8;
/** The leader is killed when this number of pods has the edit. */
const PODS_BEFORE_KILL = 3;
const PROMISED_SECONDS = 5;
const TIMEOUT_MS = 300_000;

type Round = {
  /** From the kill until another replica leads. */
  readonly takeoverMs: number;
  /** From the kill until the next pod gets the edit. */
  readonly nextPodMs: number;
  /** The number of pods that were reloaded or replaced more than once. */
  readonly twice: number;
};

/**
 * Kills the leader during a rollout. Measures the time until another replica leads, and until the
 * next pod gets the edit.
 */
export async function failoverBench(cluster: BenchCluster): Promise<Findings> {
  const operator = await installOperator(cluster, USUAL_LEASE);
  const kind = nodeKind({
    replicas: PODS,
    waves: '[{ upTo: 100%, bake: 0s }]',
    maxUnavailable: 1,
    reloadMs: 700,
    source: 'ConfigMap',
  });
  const hotReloadApp = await createTestApp('bench-failover-hot', kind, cluster, operator);
  const hotReloads = await runRounds((version) => measureHotReload(hotReloadApp, `v${version}`));
  await cluster.kube.remove(`/api/v1/namespaces/${hotReloadApp.namespace}`);
  const waves = [{ upTo: '100%', bake: '0s' }];
  const restartApp = await createStartingWorkload(
    'bench-failover-new',
    { replicas: PODS, policy: { waves } },
    cluster,
  );
  cluster.after(restartApp.close);
  const restarts = await runRounds((version) => measureRestart(restartApp, operator, version));

  const description = `\`kill -9\` of its process when ${PODS_BEFORE_KILL} of ${PODS} pods have had their turn, ${ROUNDS} rounds. Seconds until another replica leads, and until the next pod is told, or the next pod is replaced.`;
  const columns = [
    'handle',
    'leads: median s',
    'longest',
    'next pod: median s',
    'longest',
    'twice',
    'target',
  ];
  const rows = [toRow('hot reload', hotReloads), toRow('restart', restarts)];
  // Only hot reloads count. A pod that is created without a leader starts on stable, so it may be
  // replaced twice.
  const broken = hotReloads
    .filter(({ twice }) => twice > 0)
    .map(({ twice }) => `${twice} pods were told twice`);
  return {
    tables: [
      {
        title: 'The leader is killed in the middle of a rollout',
        description,
        columns,
        judged: ['next pod: median s', 'longest'],
        rows,
      },
    ],
    broken,
  };
}

/**
 * On a busy machine an app may respond too late, and the edit is rolled back. Such a round is null,
 * and is repeated.
 */
async function runRounds(
  runRound: (version: string) => Promise<Round | null>,
): Promise<readonly Round[]> {
  const rounds: Round[] = [];
  let repeats = 0;
  for (let version = 2; rounds.length < ROUNDS; version++) {
    const round = await runRound(`${version}`);
    if (round !== null) rounds.push(round);
    else repeats += 1;
    if (repeats > MAX_REPEATS) throw new Error(`the edit was rolled back in ${repeats} rounds`);
  }
  return rounds;
}

async function measureHotReload(testApp: TestApp, version: string): Promise<Round | null> {
  await testApp.operator.settle();
  await testApp.waitForReadyPods(PODS);
  const reloadsBefore = testApp.reloadCounts();
  const rollout = (testApp.status().rollout ?? 0) + 1;
  const reloadCounts = () => Object.values(since(reloadsBefore, testApp.reloadCounts()));
  const totalReloads = () => reloadCounts().reduce((all, count) => all + count, 0);
  await testApp.edit(appConfig(version));
  const times = await killWhen(testApp.operator, totalReloads);
  const { status } = await testApp.ended(rollout);
  const twice = reloadCounts().filter((count) => count > 1).length;
  return status?.outcome === 'Succeeded' ? { ...times, twice } : null;
}

async function measureRestart(
  testApp: StartingWorkload,
  operator: Operator,
  version: string,
): Promise<Round | null> {
  await operator.settle();
  await testApp.waitForReadyPods(PODS);
  const { rollout = 0 } = testApp.status();
  const before = testApp.pods().map(({ metadata }) => metadata.uid);
  const podsSeenBefore = testApp.seen().size;
  await testApp.edit(version);
  const times = await killWhen(
    operator,
    () => before.filter((uid) => isReplaced(testApp.seen().get(uid))).length,
  );
  await testApp.until(
    'the rollout has ended',
    (status) => status.rollout === rollout + 1 && status.outcome !== undefined,
  );
  await testApp.waitForReadyPods(PODS);
  // `seen` has every pod that has ever existed. The rollout should add exactly PODS new ones.
  const twice = testApp.seen().size - podsSeenBefore - PODS;
  return testApp.status().outcome === 'Succeeded' ? { ...times, twice } : null;
}

/** Returns true if the operator has detached or deleted the pod. */
function isReplaced(pod: Pod | undefined): boolean {
  return (
    pod?.metadata.deletionTimestamp !== undefined ||
    pod?.metadata.labels?.['pod-template-hash']?.startsWith('detached-') === true
  );
}

/** Kills the leader when `count` reaches PODS_BEFORE_KILL. */
async function killWhen(
  operator: Operator,
  count: () => number,
): Promise<Pick<Round, 'takeoverMs' | 'nextPodMs'>> {
  await until('enough pods have the edit', () => count() >= PODS_BEFORE_KILL, TIMEOUT_MS);
  const leader = operator.identity();
  operator.killLeader();
  const killedAt = performance.now();
  const elapsedMs = () => performance.now() - killedAt;
  await until('another replica leads', () => operator.identity() !== leader, TIMEOUT_MS);
  const [takeoverMs, countAtTakeover] = [elapsedMs(), count()];
  await until('the next pod has the edit', () => count() > countAtTakeover, TIMEOUT_MS);
  return { takeoverMs, nextPodMs: elapsedMs() };
}

function toRow(handle: string, rounds: readonly Round[]) {
  const seconds = (values: readonly number[]) =>
    [median(values), Math.max(...values)].map((ms) => (ms / 1000).toFixed(1));
  const twice = rounds.reduce((sum, round) => sum + round.twice, 0);
  return [
    handle,
    ...seconds(rounds.map(({ takeoverMs }) => takeoverMs)),
    ...seconds(rounds.map(({ nextPodMs }) => nextPodMs)),
    twice,
    PROMISED_SECONDS,
  ];
}
