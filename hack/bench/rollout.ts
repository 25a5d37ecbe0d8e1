/**
 * Benchmarks how long a rollout takes with real pods: by hot reload, by our replacement of pods,
 * and by `kubectl rollout restart` as the baseline.
 */

import { kubectl } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import {
  createStartingWorkload,
  type StartingWorkload,
} from '../../test/support/starting-workload.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';
import { waitUntil } from './measure.ts';

const PODS = Number(process.env.PODS ?? 20);
const ROUNDS = Number(process.env.ROUNDS ?? 3);

/**
 * Compares a hot reload with a restart: the same edit, the same number of pods, one wave, on a real
 * node.
 */
export async function rolloutBench(cluster: BenchCluster): Promise<Findings> {
  await installOperator(cluster, USUAL_LEASE);
  const createWorkload = async (namespace: string, handle: object) => {
    const policy = { handle, waves: [{ upTo: '100%', bake: '0s' }] };
    // `filesAlone`: the app takes no environment variables from its config, so it can hot reload.
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: PODS, policy, filesAlone: true },
      cluster,
    );
    cluster.after(testApp.close);
    return testApp;
  };
  const reloading = await createWorkload('bench-hot-reload', {
    http: { port: 8080, path: '/', method: 'GET' },
  });
  const restarting = await createWorkload('bench-restart', { restart: { timeout: '5m' } });
  const seconds = {
    'hot reload': [] as number[],
    restart: [] as number[],
    'kubectl rollout restart': [] as number[],
  };
  for (let round = 1; round <= ROUNDS; round++) {
    seconds['hot reload'].push(await rollOut(reloading, `${round + 1}`));
    seconds.restart.push(await rollOut(restarting, `${round + 1}`));
    seconds['kubectl rollout restart'].push(await restartByHand(restarting));
  }
  const rows = Object.entries(seconds).map(([handle, each]) => [
    handle,
    median(each).toFixed(1),
    Math.max(...each).toFixed(1),
  ]);
  const description = `On one node, ${ROUNDS} rounds, the two in turn. Seconds from kubectl apply until all pods have the edit.`;
  const columns = ['handle', 'median s', 'longest s'];
  return {
    tables: [{ title: `A rollout to ${PODS} pods in one wave`, description, columns, rows }],
    broken: [],
  };
}

/**
 * Edits the config, and returns the seconds until all pods have the edit. The bake does not count:
 * without `verify`, it waits for the handle's timeout and for the probe.
 */
async function rollOut(testApp: StartingWorkload, version: string): Promise<number> {
  const { rollout = 0 } = testApp.status();
  const start = performance.now();
  await testApp.edit(version);
  const hasEnded = () => testApp.status().outcome !== undefined;
  await waitUntil(
    `${testApp.namespace} has the edit`,
    () =>
      testApp.status().rollout === rollout + 1 &&
      (testApp.status().bakeStartTime !== undefined || hasEnded()),
  );
  const seconds = (performance.now() - start) / 1000;
  await waitUntil(`the rollout in ${testApp.namespace} has ended`, hasEnded);
  const { outcome, message } = testApp.status();
  if (outcome !== 'Succeeded')
    throw new Error(`the rollout in ${testApp.namespace} ended ${outcome}: ${message}`);
  return seconds;
}

/** The baseline: `kubectl rollout restart`, with the same strategy. Returns seconds. */
async function restartByHand({ namespace, waitForReadyPods }: StartingWorkload): Promise<number> {
  const start = performance.now();
  await kubectl(['rollout', 'restart', 'deployment/web', '-n', namespace]);
  await kubectl(['rollout', 'status', 'deployment/web', '-n', namespace, '--timeout=5m']);
  const seconds = (performance.now() - start) / 1000;
  await waitForReadyPods(PODS);
  return seconds;
}
