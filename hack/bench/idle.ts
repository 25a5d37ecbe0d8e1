// Benchmarks the four pods of a default install that has nothing to do.

import { setTimeout as sleep } from 'node:timers/promises';
import { pidOf } from '../../test/support/containers.ts';
import { installOperator, type Operator, USUAL_LEASE } from '../../test/support/operator.ts';
import { type BenchCluster, bySize, type Figure, type Findings } from './findings.ts';
import { privateMb, threadsCpuMs } from './measure.ts';

/** In the first minute, the programs are still finishing their start. */
const SETTLE_MS = 60_000;
const IDLE_MS = 60_000;

export async function idleBench(cluster: BenchCluster): Promise<Findings> {
  const pids = listOurPids(await installOperator(cluster, USUAL_LEASE));
  const sumOf = (read: (pid: number) => number) => pids.reduce((sum, pid) => sum + read(pid), 0);
  await sleep(SETTLE_MS);
  const settledCpuMs = sumOf(threadsCpuMs);
  await sleep(IDLE_MS);
  const figures: readonly Figure[] = [
    ['CPU, % of a core', '', ((sumOf(threadsCpuMs) - settledCpuMs) * 100) / IDLE_MS],
    ['private memory, MB', '', sumOf(privateMb)],
  ];
  const description = `The sum of all ${pids.length} pods of the operator and the webhook, without a policy.`;
  const cells = bySize(new Map([['measured', figures]]));
  return { tables: [{ title: 'Idle', description, ...cells }], broken: [] };
}

/** The processes of all replicas of the operator and the webhook. */
export function listOurPids({ pods, webhooks }: Operator): readonly number[] {
  return [...pods(), ...webhooks()].flatMap((pod) =>
    (pod.status?.containerStatuses ?? []).map(({ name }) => pidOf(pod, name)),
  );
}
