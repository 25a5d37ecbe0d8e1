import { createCluster } from '../../test/support/cluster.ts';
import { kubectl } from '../../test/support/kubectl.ts';
import { installOperator } from '../../test/support/operator.ts';
import { createStartingFleet, type StartingFleet } from '../../test/support/starting-fleet.ts';
import { type Findings, median } from './findings.ts';
import { waitUntil } from './measure.ts';

const PODS = Number(process.env.PODS ?? 20);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const HANDLES = {
  'hot reload': { http: { port: 8080, path: '/', method: 'GET' } },
  restart: { restart: { timeout: '5m' } },
};

type Rollout = { readonly handle: string; readonly seconds: number };

/** Compares a hot reload with a restart: the same edit, the same number of pods, one wave, on a real node. */
export async function rolloutBench(): Promise<Findings> {
  const cluster = await createCluster();
  const fleets: [handle: string, fleet: StartingFleet][] = [];
  try {
    await installOperator(cluster);
    for (const [name, handle] of Object.entries(HANDLES)) {
      const policy = { handle, waves: [{ upTo: '100%', bake: '0s' }] };
      fleets.push([
        name,
        await createStartingFleet(`bench-${name.replace(' ', '-')}`, { replicas: PODS, policy, filesAlone: true }, cluster),
      ]);
    }
    const rollouts: Rollout[] = [];
    for (let round = 1; round <= ROUNDS; round++)
      for (const [handle, fleet] of fleets) {
        rollouts.push({ handle, seconds: await rollOut(fleet, `${round + 1}`) });
        if (handle === 'restart') rollouts.push({ handle: 'kubectl rollout restart', seconds: await restartByHand(fleet) });
      }
    return findings(rollouts);
  } finally {
    for (const [, fleet] of fleets) await fleet.close();
    await cluster.close();
  }
}

/** Returns seconds. */
async function rollOut(fleet: StartingFleet, version: string): Promise<number> {
  const { rollout = 0 } = fleet.status();
  const start = performance.now();
  await fleet.edit(version);
  await waitUntil(`${fleet.namespace} has the edit`, () => fleet.status().rollout === rollout + 1 && fleet.status().outcome !== undefined);
  const seconds = (performance.now() - start) / 1000;
  const { outcome, message } = fleet.status();
  if (outcome !== 'Succeeded') throw new Error(`the rollout in ${fleet.namespace} ended ${outcome}: ${message}`);
  return seconds;
}

/** The baseline: `kubectl rollout restart`, with the same strategy. Returns seconds. */
async function restartByHand({ namespace, whole }: StartingFleet): Promise<number> {
  const start = performance.now();
  await kubectl(['rollout', 'restart', 'deployment/web', '-n', namespace]);
  await kubectl(['rollout', 'status', 'deployment/web', '-n', namespace, '--timeout=5m']);
  const seconds = (performance.now() - start) / 1000;
  await whole(PODS);
  return seconds;
}

function findings(rollouts: readonly Rollout[]): Findings {
  const rows = [...Map.groupBy(rollouts, ({ handle }) => handle)].map(([handle, rounds]) => {
    const seconds = rounds.map((round) => round.seconds);
    return [handle, median(seconds).toFixed(1), Math.max(...seconds).toFixed(1)];
  });
  return {
    tables: [
      {
        title: `A rollout to ${PODS} pods in one wave`,
        description: `On one node, ${ROUNDS} rounds, the two in turn. Seconds from kubectl apply until the rollout has succeeded.`,
        columns: ['handle', 'median s', 'longest s'],
        rows,
      },
    ],
    broken: [],
  };
}
