/**
 * Benchmarks releases (new pod templates): how much longer one takes under a policy, and whether a
 * release that is held, because it was refused or awaits approval, causes API requests.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import {
  APPROVAL,
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
} from '../../test/support/released-workload.ts';
import { type Findings, median } from './findings.ts';
import { operatorsRequests } from './operator.ts';

const PODS = Number(process.env.PODS ?? 20);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
/**
 * The wait before requests are counted. The gate `errors` keeps reading logs for twice the bake
 * plus 90 s, and its last round may start up to 10 s later.
 */
const SETTLE_MS = 110_000;
const REST_MS = 30_000;
/** `target` turns the seconds without a policy into the most that are allowed with one. */
const CHANGES = [
  {
    change: 'a new version, the same config, s',
    valuesOf: (round: number) => ({ version: `v${round}` }),
    target: (seconds: number) => seconds + 3,
  },
  {
    change: 'a new version and new config, s',
    valuesOf: (round: number) => ({ version: `w${round}`, config: `${round + 1}` }),
    target: (seconds: number) => seconds * 1.1,
  },
];

export async function releasesBench(): Promise<Findings> {
  const cluster = await createCluster();
  try {
    await installOperator(cluster, USUAL_LEASE);
    const policy = { waves: [{ upTo: '100%', bake: '0s' }] };
    // Both workloads and their surge have to fit on a node with two cores.
    const shape = {
      values: { replicas: PODS, cpu: '20m' },
      spec: { strategy: { type: 'RollingUpdate' } },
      policy,
    };
    const plain = await createReleasedWorkload('restart', 'bench-plain', shape, cluster);
    await plain.kubectl('delete', 'reloadpolicy', 'web');
    const managed = await createReleasedWorkload('restart', 'bench-ours', shape, cluster);
    const rows = [];
    for (const { change, valuesOf, target } of CHANGES) {
      const rounds: { plain: number; managed: number }[] = [];
      for (let round = 2; round < 2 + ROUNDS; round++)
        rounds.push({
          plain: await timeRelease(plain, valuesOf(round)),
          managed: await timeRelease(managed, valuesOf(round)),
        });
      const plainSeconds = median(rounds.map((it) => it.plain));
      const managedSeconds = median(rounds.map((it) => it.managed));
      const ratio = managedSeconds / plainSeconds;
      rows.push([
        change,
        plainSeconds.toFixed(1),
        managedSeconds.toFixed(1),
        ratio.toFixed(2),
        target(plainSeconds).toFixed(1),
      ]);
    }
    const requests = await countRequestsWhileHeld(cluster);
    rows.push(['requests for two held Deployments at rest', '-', requests, '-', 0]);
    const description = `Kubernetes' default strategy, one wave, no bake. Median seconds of ${ROUNDS} rounds, until kubectl rollout status ends. Two held Deployments, one refused and one that waits for approval, caused ${requests} requests of the operator in ${REST_MS / 1000} s.`;
    return {
      tables: [
        {
          title: `A release of ${PODS} pods`,
          description,
          columns: ['change', 'without a policy', 'with one', 'ratio', 'target'],
          judged: ['with one'],
          rows,
        },
      ],
      broken: requests > 0 ? [`held Deployments caused ${requests} requests at rest`] : [],
    };
  } finally {
    await cluster.close();
  }
}

/** Returns seconds. Afterwards the old pods are gone, so that they do not slow the next round. */
async function timeRelease(
  testApp: ReleasedWorkload,
  values: Record<string, string>,
): Promise<number> {
  const start = performance.now();
  await testApp.upgrade(values, { wait: false });
  await testApp.kubectl('rollout', 'status', 'deployment/web', '--timeout=5m');
  const seconds = (performance.now() - start) / 1000;
  await sleep(5_000);
  return seconds;
}

/**
 * Holds two releases, and counts the operator's requests for them during REST_MS. One release is
 * waiting for an approval. The other has failed the HTTP gate of ORDERS, which rejects the config
 * `wrong`.
 */
async function countRequestsWhileHeld(cluster: Cluster): Promise<number> {
  const count = () =>
    operatorsRequests().filter(({ namespace }) => namespace.startsWith('bench-held')).length;
  const waiting = await createReleasedWorkload(
    'restart',
    'bench-held-waiting',
    { policy: APPROVAL },
    cluster,
  );
  const refused = await createReleasedWorkload(
    'restart',
    'bench-held-refused',
    { policy: ORDERS },
    cluster,
  );
  for (const testApp of [waiting, refused])
    await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
  await waiting.awaitsApproval();
  // Wait until both pods are serving version v1 with config 1 again.
  await refused.isRefused(...all(2, 'v1 1'));
  await sleep(SETTLE_MS);
  const before = count();
  await sleep(REST_MS);
  return count() - before;
}
