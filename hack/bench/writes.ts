import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { dialsFor, makeNamespace, makePods, sidecarPolicy } from './fake-pods.ts';
import type { Findings } from './findings.ts';
import { type ApiRequest, operatorsWrites, startOperator } from './operator.ts';
import { ACK_DELAY_MS, REFUSED_KEY } from './fake-sidecar.ts';
import { connectCrowd } from './sidecar-crowd.ts';
import { waitUntil } from './measure.ts';

const SIZES = (process.env.SIZES ?? '10 100 1000').split(' ').map(Number);
const WAVES = [1, '50%', '100%'].map((upTo) => ({ upTo, bake: '2s' }));
const ROUNDS = Number(process.env.ROUNDS ?? 3);
/** The operator refreshes pod counts at least 10 s after a rollout's last write. That write counts as part of the rollout. */
const QUIET_MS = 13_000;

/** Counts the operator's writes in a rollout, from the API server's audit log. The pods have fake sidecars. */
export async function writesBench(): Promise<Findings> {
  const cluster = await createCluster();
  const operator = await startOperator(cluster.kube);
  const fleets = [];
  try {
    for (const size of SIZES) fleets.push(await createFleet(size, operator.link, cluster));
    const counted: RolloutWrites[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      counted.push(...(await rollOut(fleets, 'good', round)), ...(await rollOut(fleets, 'refused', round)));
    }
    return findings(counted);
  } finally {
    for (const { close } of fleets) await close();
    await operator.stop();
    await cluster.close();
  }
}

type Kind = 'good' | 'refused';

type Fleet = {
  readonly size: number;
  readonly namespace: string;
  readonly edit: (data: Readonly<Record<string, string>>) => Promise<void>;
  readonly status: () => NonNullable<ReloadPolicy['status']>;
  readonly reload: (rollout: number) => Reload | undefined;
  readonly close: () => Promise<void>;
};

/** The measurements of one rollout. */
type RolloutWrites = {
  readonly size: number;
  readonly kind: Kind;
  readonly waves: number;
  readonly writes: readonly ApiRequest[];
};

/** Rolls out to all fleets at the same time. Each fleet has its own namespace, which identifies its writes in the log. */
async function rollOut(fleets: readonly Fleet[], kind: Kind, round: number): Promise<readonly RolloutWrites[]> {
  const before = operatorsWrites().length;
  const rollouts = await Promise.all(
    fleets.map(async (fleet) => {
      const rollout = (fleet.status().rollout ?? 0) + 1;
      await fleet.edit({ app: `${kind} ${round}`, ...(kind === 'refused' && { [REFUSED_KEY]: 'yes' }) });
      const ended = () => fleet.reload(rollout)?.status?.outcome !== undefined;
      await waitUntil(`rollout ${rollout} of ${fleet.size} pods ends`, ended);
      return { fleet, reload: fleet.reload(rollout) };
    }),
  );
  await waitUntilNoWrites();
  const writes = operatorsWrites().slice(before);
  return rollouts.map(({ fleet: { size, namespace }, reload }) => {
    const outcome = reload?.status?.outcome;
    if (outcome !== (kind === 'good' ? 'Succeeded' : 'RolledBack')) throw new Error(`a ${kind} rollout of ${size} pods: ${outcome}`);
    const waves = reload?.status?.waves?.length ?? 0;
    return { size, kind, waves, writes: writes.filter((write) => write.namespace === namespace) };
  });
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

function findings(counted: readonly RolloutWrites[]): Findings {
  const groups = Map.groupBy(counted, ({ size, kind }) => `${size} ${kind}`);
  const rows = [...groups.values()].map((rounds) => {
    const [first] = rounds;
    const max = (isMatch: (write: ApiRequest) => boolean) => Math.max(...rounds.map(({ writes }) => writes.filter(isMatch).length));
    const isPolicy = ({ resource }: ApiRequest) => resource === 'reloadpolicies';
    const isReload = ({ resource }: ApiRequest) => resource === 'reloads';
    const isEvent = ({ resource }: ApiRequest) => resource === 'events';
    const isContent = ({ resource }: ApiRequest) => resource === 'configmaps';
    return {
      pods: first?.size ?? 0,
      kind: first?.kind ?? 'good',
      waves: Math.min(...rounds.map(({ waves }) => waves)),
      policy: max(isPolicy),
      reload: max(isReload),
      // Deletes come from garbage collection, and are not counted.
      both: max((write) => (isPolicy(write) || isReload(write)) && write.verb !== 'delete'),
      events: max(isEvent),
      contents: max(isContent),
      other: max((write) => !isPolicy(write) && !isReload(write) && !isEvent(write) && !isContent(write)),
    };
  });
  const broken = rows.flatMap(({ pods, kind, waves, both, events, other }) => [
    ...(both > 2 * waves + 4 ? [`${both} writes in a ${kind} rollout of ${pods} pods in ${waves} waves`] : []),
    ...(events > waves + 2 ? [`${events} Events in a ${kind} rollout of ${pods} pods in ${waves} waves`] : []),
    ...(other > 0 ? [`${other} writes of another kind in a ${kind} rollout of ${pods} pods`] : []),
  ]);
  return {
    tables: [
      {
        title: 'Writes to the API server',
        description: `The most of ${ROUNDS} rollouts each, by the API server's audit log, up to ${QUIET_MS / 1000} s of silence. Waves are those that opened. Promised: at most 2 per wave + 4 to policies and Reloads, Events at most 1 per wave + 2, at any size.`,
        columns: Object.keys(rows[0] ?? {}),
        rows: rows.map((row) => Object.values(row)),
      },
    ],
    broken,
  };
}

async function createFleet(size: number, link: string, { kube, follow }: Cluster): Promise<Fleet> {
  const namespace = `writes-${size}`;
  await makeNamespace(kube, namespace);
  const source = `/api/v1/namespaces/${namespace}/configmaps`;
  await kube.create(source, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data: { app: 'first' } });
  const policies = `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`;
  await kube.create(policies, sidecarPolicy('web', { waves: WAVES }));
  const store = await follow<ReloadPolicy>(policies);
  const reloads = await follow<Reload>(`/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloads`);
  const status = () => store.get(`${namespace}/web`)?.status ?? {};
  await waitUntil('the source is adopted', () => status().stableRevision !== undefined);

  const names = Array.from({ length: size }, (_, i) => `web-${i}`);
  const pods = await makePods(namespace, names, { app: 'web' });
  const crowd = await connectCrowd(await dialsFor(kube, pods, link), ACK_DELAY_MS);
  await waitUntil(`${size} sidecars are connected, and counted`, () => status().pods?.applied === size);
  return {
    size,
    namespace,
    status,
    edit: (data) => kube.patch(`${source}/web`, { data: { [REFUSED_KEY]: null, ...data } }, 'merge'),
    reload: (rollout) => reloads.get(`${namespace}/web-${rollout}`),
    close: async () => {
      crowd.close();
      await kube.remove(`/api/v1/namespaces/${namespace}`);
    },
  };
}
