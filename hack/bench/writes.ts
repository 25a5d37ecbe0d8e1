/**
 * Checks that the operator's API writes grow with the number of waves, and not with the number of
 * pods. Workloads of several sizes each get good edits, and edits that their sidecars refuse.
 */

import type { Reload } from '../../crds/reload.ts';
import { type KubeObject, reloadsAt } from '../../lib/kube/client.ts';
import { dialsFor, makePods, makeTenant } from './fake-pods.ts';
import { ACK_DELAY_MS, REFUSED_KEY } from './fake-sidecar.ts';
import type { BenchCluster, Findings } from './findings.ts';
import { waitUntil } from './measure.ts';
import { type ApiRequest, operatorsWrites, startOperator } from './operator.ts';
import { connectCrowd } from './sidecar-crowd.ts';

const SIZES = (process.env.SIZES ?? '10 100 1000').split(' ').map(Number);
const WAVES = [1, '50%', '100%'].map((upTo) => ({ upTo, bake: '2s' }));
const ROUNDS = Number(process.env.ROUNDS ?? 3);
/**
 * The operator refreshes pod counts at least 10 s after a rollout's last write. That write counts
 * as part of the rollout.
 */
const QUIET_MS = 13_000;
const EXPECTED_RESOURCES = ['reloadpolicies', 'reloads', 'events', 'configmaps'];

// The promised limits for one rollout.
const maxStatusWrites = (waves: number) => 2 * waves + 4;
const maxEvents = (waves: number) => waves + 2;
const MAX_SOURCE_EVENTS = 3;

type EditKind = 'good' | 'refused';

/**
 * Counts the operator's writes in a rollout, from the API server's audit log. The pods have fake
 * sidecars.
 */
export async function writesBench(cluster: BenchCluster): Promise<Findings> {
  const operator = await startOperator(cluster.kube);
  cluster.after(operator.stop);
  const workloads = [];
  for (const size of SIZES) workloads.push(await createWorkload(size, operator.link, cluster));
  const rollouts = [];
  for (let round = 1; round <= ROUNDS; round++)
    for (const kind of ['good', 'refused'] as const) {
      const before = operatorsWrites().length;
      // All workloads roll out at the same time. Each workload has its own namespace, which
      // identifies its writes in the log.
      const ended = await Promise.all(workloads.map((rollOut) => rollOut(kind, round)));
      await waitUntilNoWrites();
      const writes = operatorsWrites().slice(before);
      for (const { namespace, pods, waves, countSourceEvents } of ended) {
        const inNamespace = writes.filter((write) => write.namespace === namespace);
        rollouts.push({ pods, kind, waves, ...countWrites(inNamespace, countSourceEvents()) });
      }
    }
  const broken = rollouts.flatMap(
    ({ pods, kind, waves, statusWrites, events, sourceEvents, other }) => [
      ...(statusWrites > maxStatusWrites(waves)
        ? [`${statusWrites} writes in a ${kind} rollout of ${pods} pods in ${waves} waves`]
        : []),
      ...(events > maxEvents(waves)
        ? [`${events} Events in a ${kind} rollout of ${pods} pods in ${waves} waves`]
        : []),
      ...(sourceEvents > MAX_SOURCE_EVENTS
        ? [`${sourceEvents} Events on the ConfigMap in a ${kind} rollout of ${pods} pods`]
        : []),
      ...(other > 0
        ? [`${other} writes of another kind in a ${kind} rollout of ${pods} pods`]
        : []),
    ],
  );
  const description = `The highest count of ${ROUNDS} rollouts at each size (${SIZES.join(', ')} pods), by the API server's audit log, up to ${QUIET_MS / 1000} s of silence. Waves are those that opened. Promised: at most 2 per wave + 4 to policies and Reloads, Events at most 1 per wave + 2, at any size. The edited ConfigMap gets at most 3 more.`;
  const groups = Map.groupBy(rollouts, ({ kind, waves }) => `a ${kind} edit, until wave ${waves}`);
  const rows = [...groups].flatMap(([name, group]) => {
    const most = (count: 'waves' | keyof ReturnType<typeof countWrites>) =>
      Math.max(...group.map((it) => it[count]));
    return [
      [
        `${name}: writes to policy and Reload`,
        most('statusWrites'),
        maxStatusWrites(most('waves')),
      ],
      ['… Events on the policy', most('events'), maxEvents(most('waves'))],
      ['… Events on the ConfigMap', most('sourceEvents'), MAX_SOURCE_EVENTS],
      ['… other writes', most('other'), 0],
    ];
  });
  const columns = ['', 'measured', 'target'];
  return { tables: [{ title: 'Writes to the API server', description, columns, rows }], broken };
}

function countWrites(writes: readonly ApiRequest[], sourceEvents: number) {
  return {
    // Deletes come from garbage collection, and are not counted.
    statusWrites: writes.filter(
      ({ resource, verb }) => ['reloadpolicies', 'reloads'].includes(resource) && verb !== 'delete',
    ).length,
    events: writes.filter(({ resource }) => resource === 'events').length - sourceEvents,
    sourceEvents,
    other: writes.filter(({ resource }) => !EXPECTED_RESOURCES.includes(resource)).length,
  };
}

async function waitUntilNoWrites(): Promise<void> {
  let count = 0;
  let lastWriteAt = performance.now();
  const isQuiet = () => {
    const currentCount = operatorsWrites().filter(({ resource }) => resource !== 'leases').length;
    if (currentCount !== count) [count, lastWriteAt] = [currentCount, performance.now()];
    return performance.now() - lastWriteAt > QUIET_MS;
  };
  await waitUntil('the operator writes nothing any more', isQuiet);
}

/**
 * Returns a function that makes an edit, and waits for the end of its rollout. That function throws
 * if the outcome is unexpected.
 */
async function createWorkload(pods: number, link: string, cluster: BenchCluster) {
  const namespace = `writes-${pods}`;
  const { status, edit } = await makeTenant(cluster, namespace, WAVES);
  const reloads = await cluster.follow<Reload>(reloadsAt(namespace));
  const events = await cluster.follow<
    KubeObject & { readonly involvedObject: { readonly kind: string } }
  >(`/api/v1/namespaces/${namespace}/events`);
  const countOnSource = () =>
    events.list().filter(({ involvedObject }) => involvedObject.kind === 'ConfigMap').length;
  const names = Array.from({ length: pods }, (_, i) => `web-${i}`);
  const crowd = await connectCrowd(
    await dialsFor(cluster.kube, await makePods(namespace, names, { app: 'web' }), link),
    ACK_DELAY_MS,
  );
  cluster.after(crowd.close);
  await waitUntil(
    `${pods} sidecars are connected, and counted`,
    () => status().pods?.applied === pods,
  );
  return async (kind: EditKind, round: number) => {
    const key = `${namespace}/web-${(status().rollout ?? 0) + 1}`;
    const eventsBefore = countOnSource();
    await edit({ app: `${kind} ${round}`, [REFUSED_KEY]: kind === 'refused' ? 'yes' : null });
    await waitUntil(
      `the rollout ${key} ends`,
      () => reloads.get(key)?.status?.outcome !== undefined,
    );
    const { outcome, waves = [] } = reloads.get(key)?.status ?? {};
    if (outcome !== (kind === 'good' ? 'Succeeded' : 'RolledBack'))
      throw new Error(`a ${kind} rollout of ${pods} pods: ${outcome}`);
    return {
      namespace,
      pods,
      waves: waves.length,
      countSourceEvents: () => countOnSource() - eventsBefore,
    };
  };
}
