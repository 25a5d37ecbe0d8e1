/**
 * Runs the benchmarks, and prints each result beside the promised value.
 *
 *     node hack/bench/main.ts [plan] [errors] [verify-log] [sidecar] [fleet] [writes] [scale]
 *       [tenants] [link] [dashboard] [rollout] [start] [releases] [upgrade] [failover] [webhook]
 *       [external] [shared] [peers] [pace] [auto] [plugin] [idle] [install]
 *
 * `plugin` takes POLICIES=500, and COMMANDS='^status|page', a pattern for its rows.
 * Variables: ROUNDS=1, SIZES='10 100' (`writes`), WORKLOADS='500 5000' NAMESPACES=500 (`scale`; 0
 * skips that part), LINK_SIZES=10000 (`link`), BASELINE=folder (`link`, `plugin`), SHARED_SIZES='1
 * 100' (`shared`), POLICIES=100 EDITS=10 (`tenants`), FLEET_STAGES='25 175' FLEET_LIMIT=25
 * FLEET_BAKE=8 (`fleet`, which starts its control planes from KUBE_BIN), and
 * NODE_FLAGS='--max-semi-space-size=2' for the operator. `writes`, `scale`, `tenants`, `link`,
 * `dashboard` and `plugin` need their own control plane. `rollout`, `start`, `releases`, `upgrade`,
 * `failover`, `webhook`, `external`, `shared`, `peers`, `pace`, `auto`, `idle` and `install` need
 * a cluster. hack/bench/run.sh starts both. The exit code is 1 if a benchmark throws, or a count
 * exceeds its limit. Times never change the exit code. dist/bench/measurements.md has the last
 * result of each benchmark, as the table of docs/operations/measurements.md.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { createCluster } from '../../test/support/cluster.ts';
import { autoBench } from './auto.ts';
import { dashboardBench } from './dashboard.ts';
import { errorsBench } from './errors.ts';
import { externalBench } from './external.ts';
import { failoverBench } from './failover.ts';
import { type BenchCluster, type Findings, renderRows, renderTable } from './findings.ts';
import { fleetBench } from './fleet.ts';
import { idleBench } from './idle.ts';
import { installBench } from './install.ts';
import { linkBench } from './link.ts';
import { paceBench } from './pace.ts';
import { peersBench } from './peers.ts';
import { planBench } from './plan.ts';
import { pluginBench } from './plugin.ts';
import { podBench } from './pod.ts';
import { releasesBench } from './releases.ts';
import { rolloutBench } from './rollout.ts';
import { scaleBench } from './scale.ts';
import { sharedBench } from './shared.ts';
import { startBench } from './start.ts';
import { tenantsBench } from './tenants.ts';
import { upgradeBench } from './upgrade.ts';
import { verifyLogBench } from './verify-log.ts';
import { webhookBench } from './webhook.ts';
import { writesBench } from './writes.ts';

const ROWS_FOLDER = 'dist/bench/rows';
const TABLE_HEAD = '| benchmark | what | measured | target |\n|---|---|---|---|\n';

const BENCHES: Readonly<Record<string, () => Findings | Promise<Findings>>> = {
  plan: planBench,
  errors: errorsBench,
  'verify-log': verifyLogBench,
  sidecar: podBench,
  fleet: fleetBench,
  writes: () => runOnCluster(writesBench),
  scale: scaleBench,
  tenants: () => runOnCluster(tenantsBench),
  link: linkBench,
  dashboard: dashboardBench,
  plugin: () => runOnCluster(pluginBench),
  idle: () => runOnCluster(idleBench),
  rollout: () => runOnCluster(rolloutBench),
  start: () => runOnCluster(startBench),
  releases: releasesBench,
  upgrade: () => runOnCluster(upgradeBench),
  failover: () => runOnCluster(failoverBench),
  webhook: () => runOnCluster(webhookBench),
  external: () => runOnCluster(externalBench),
  shared: () => runOnCluster(sharedBench),
  peers: () => runOnCluster(peersBench),
  pace: () => runOnCluster(paceBench),
  install: () => runOnCluster(installBench),
  auto: () => runOnCluster(autoBench),
};

// `process.exit` runs the exit handlers, which kill the child processes.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

const requested = process.argv.slice(2);
const unknown = requested.find((name) => !Object.hasOwn(BENCHES, name));
if (unknown !== undefined) {
  console.error(`there is no bench '${unknown}': ${Object.keys(BENCHES).join(' ')}`);
  process.exit(2);
}
const memoryGib = Math.round(totalmem() / 2 ** 30);
console.log(
  `${cpus().length} × ${cpus()[0]?.model.trim()}, ${memoryGib} GiB, Linux ${release()}, Node ${process.version}`,
);
const broken: string[] = [];
for (const [name, bench] of Object.entries(BENCHES)) {
  if (requested.length > 0 && !requested.includes(name)) continue;
  // This row stays if the process crashes or is killed.
  saveRows(name, { tables: [], broken: [`${name} did not finish`] });
  const findings = await runBench(name, bench);
  saveRows(name, findings);
  for (const table of findings.tables) console.log(`\n${renderTable(table)}`);
  broken.push(...findings.broken);
}
for (const promise of broken) console.error(`\nbroken: ${promise}`);
// A benchmark that threw may have left timers and child processes.
if (broken.length > 0) process.exit(1);

async function runBench(
  name: string,
  bench: () => Findings | Promise<Findings>,
): Promise<Findings> {
  try {
    return await bench();
  } catch (error) {
    console.error(error);
    return { tables: [], broken: [`${name} threw ${String(error)}`] };
  }
}

function saveRows(name: string, findings: Findings): void {
  mkdirSync(ROWS_FOLDER, { recursive: true });
  writeFileSync(`${ROWS_FOLDER}/${name}.md`, `${renderRows(name, findings).join('\n')}\n`);
  const files = Object.keys(BENCHES).map((it) => `${ROWS_FOLDER}/${it}.md`);
  const rows = files.filter(existsSync).map((file) => readFileSync(file, 'utf8'));
  writeFileSync('dist/bench/measurements.md', TABLE_HEAD + rows.join(''));
}

async function runOnCluster(
  bench: (cluster: BenchCluster) => Promise<Findings>,
): Promise<Findings> {
  const cluster = await createCluster();
  const cleanups: (() => unknown)[] = [cluster.close];
  try {
    return await bench({ ...cluster, after: (cleanup) => void cleanups.unshift(cleanup) });
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}
