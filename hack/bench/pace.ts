/**
 * Benchmarks how long a user waits, with three pods, default probes and the default class. Each
 * install gets `pin`, a good edit, and an edit that fails every request but no probe. A plain mount
 * gets `kubectl rollout restart` and the good edit at the same time.
 * OPERATOR=shared measures the operator that is already installed.
 */

import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isUnproved } from '../../lib/model/reasons.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { apply, manifest } from '../../test/on-cluster/twin/stage/api.ts';
import { isReady, type Pod } from '../../test/support/containers.ts';
import { isShared, kubectl } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { plugin, program } from '../../test/support/plugin.ts';
import { API } from '../../test/support/shop.ts';
import { makeUnlabelled } from '../../test/support/test-app.ts';
import { createWebClient } from '../../test/third-party/apps/clients/http.ts';
import { secondsSince } from '../../test/third-party/apps/measure.ts';
import { startTraffic } from '../../test/third-party/apps/traffic.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';
import { waitUntil } from './measure.ts';
import { type AppOptions, appManifests, configManifest, PORT, REPLICAS } from './peers-app.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const TARGET_SECONDS = { good: 50, bad: 40, pin: 30 };
const GOOD = { version: 2, failingPaths: [] };
const BAD = { version: 3, failingPaths: ['/'] };

type Contender = AppOptions & { readonly name: string; readonly handle?: object };

const SIGNAL = { signal: { process: 'web' } };
const PLAIN: Contender = { name: 'plain', rereads: true, annotations: {} };
const RESTART: Contender = { name: 'restart', rereads: false, annotations: {} };
const RELOADING: readonly Contender[] = [
  { name: 'watch', rereads: true, annotations: { 'fleetreload.dev/delivery': 'Watch' } },
  { name: 'signal', rereads: false, annotations: {}, handle: SIGNAL },
  {
    name: 'log',
    rereads: false,
    annotations: {},
    handle: { ...SIGNAL, verify: { log: 'settings reloaded' } },
  },
];
const CONTENDERS = [PLAIN, RESTART, ...RELOADING];

type Install = Awaited<ReturnType<typeof installApp>>;
type Figures = {
  readonly restart: number;
  readonly good?: number;
  readonly bad?: number;
  readonly badPods?: number;
};

export async function paceBench(cluster: BenchCluster): Promise<Findings> {
  await installOperator(cluster, isShared() ? [] : USUAL_LEASE);
  // The bundling of the plugin is no part of `pin`.
  await program();
  const rounds: (readonly Figures[])[] = [];
  const loads: string[] = [];
  while (rounds.length < ROUNDS) {
    const installs = await Promise.all(CONTENDERS.map((it) => installApp(cluster, it)));
    rounds.push(await Promise.all(installs.map(measureInstall)));
    loads.push((loadavg()[1] ?? 0).toFixed(1));
  }
  const render = (figure: (own: Figures, plain: Figures) => number | undefined) =>
    CONTENDERS.map((_, i) => {
      const values = rounds.flatMap((all) => (all[i] && all[0] && figure(all[i], all[0])) ?? []);
      return values.length === 0 ? '-' : `${median(values)} (${values.join(', ')})`;
    });
  const later = (own: Figures, plain: Figures) =>
    own === plain ? undefined : own.restart - plain.restart;
  const table = {
    title: 'How long a user waits for three pods',
    description: `The median, and each round in brackets. One client sends 4 requests a second to the Service. The load average was ${loads.join(', ')}.`,
    columns: ['', 'target', ...CONTENDERS.map(({ name }) => name)],
    judged: CONTENDERS.slice(1).map(({ name }) => name),
    rows: [
      ['a good edit is on all pods, s', TARGET_SECONDS.good, ...render(({ good }) => good)],
      ['a bad edit is refused for good, s', TARGET_SECONDS.bad, ...render(({ bad }) => bad)],
      ['… pods that got it', 1, ...render(({ badPods }) => badPods)],
      ['`pin`, or `kubectl rollout restart`, s', '', ...render(({ restart }) => restart)],
      ['… more than `kubectl rollout restart`', TARGET_SECONDS.pin, ...render(later)],
    ],
  };
  return { tables: [table], broken: [] };
}

/** The pods start before their policy, so that `pin` has to replace them. */
async function installApp({ kube, follow, after }: BenchCluster, contender: Contender) {
  const namespace = `pace-${contender.name}`;
  const run = (...args: readonly string[]) => kubectl([...args, '-n', namespace]);
  await makeUnlabelled(namespace);
  after(() => kube.remove(`/api/v1/namespaces/${namespace}`));
  for (const object of appManifests({ ...contender, probeSeconds: 10 }))
    await apply(kube, object, namespace);
  const pods = await follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
  const policies = await follow<ReloadPolicy>(
    `/apis/${API}/namespaces/${namespace}/reloadpolicies`,
  );
  await waitUntil(`${namespace} is Ready`, () => pods.list().filter(isReady).length === REPLICAS);

  const progress = () => progressOf(policies.list()[0]?.status);
  if (contender.handle !== undefined) {
    const targets = { workload: { kind: 'Deployment', name: 'web' } };
    const spec = { targets, sources: [{ configMap: { name: 'web' } }], handle: contender.handle };
    await apply(kube, manifest(API, 'ReloadPolicy', 'web', { spec }), namespace);
  }
  if (contender !== PLAIN) {
    await run('label', 'namespace', namespace, `${PROTECT_LABEL}=true`);
    await waitUntil(`${namespace} has a policy`, () => progress()?.stable != null);
  }
  const client = createWebClient(
    await run('get', 'service/web', '-o', 'jsonpath={.spec.clusterIP}'),
    PORT,
  );
  return { kube, contender, namespace, run, pods, progress, client };
}

async function measureInstall(install: Install): Promise<Figures> {
  const { contender, client, progress } = install;
  const stopTraffic = startTraffic(client, () => 0);
  try {
    const restart = await measureRestart(install);
    if (contender === RESTART) return { restart };
    const good = await measureEdit(install, GOOD, (reached) => reached === REPLICAS);
    if (contender === PLAIN) return { restart, good: good.seconds };

    await waitUntil('the good edit is stable', () => progress()?.candidate === null);
    assert.equal(progress()?.outcome, 'Succeeded');
    const bad = await measureEdit(install, BAD, () => {
      const { quarantined = [], outcome } = progress() ?? {};
      return outcome === 'RolledBack' && quarantined.some(({ reason }) => !isUnproved(reason));
    });
    return { restart, good: good.seconds, bad: bad.seconds, badPods: bad.reached };
  } finally {
    await stopTraffic();
  }
}

async function measureRestart({ contender, namespace, run }: Install): Promise<number> {
  const startedAt = performance.now();
  if (contender === PLAIN) {
    await run('rollout', 'restart', 'deployment/web');
    await run('rollout', 'status', 'deployment/web', '--timeout=10m');
  } else {
    const { status, stderr } = await plugin(['pin', '--all', '-n', namespace], { maxMs: 600_000 });
    assert.equal(status, 0, stderr);
  }
  return secondsSince(startedAt);
}

/** `isDone` gets the number of pods that have served the edit. */
async function measureEdit(
  { kube, namespace, pods, client }: Install,
  config: Parameters<typeof configManifest>[0],
  isDone: (reached: number) => boolean,
) {
  // A pod that is still terminating would get requests, and count as reached.
  await waitUntil(`${namespace} has only its new pods`, () => pods.list().length === REPLICAS);
  const startedAt = performance.now();
  await apply(kube, configManifest(config), namespace);
  const reached = new Set<string>();
  const ask = async ({ metadata: { name }, status }: Pod) => {
    const version = await client.readVersion({ name, ip: status?.podIP ?? '' }).catch(() => null);
    if (version === config.version) reached.add(name);
  };
  await waitUntil(`version ${config.version} has ended in ${namespace}`, async () => {
    const others = pods.list().filter(({ metadata }) => !reached.has(metadata.name));
    await Promise.all(others.map(ask));
    return isDone(reached.size);
  });
  return { seconds: secondsSince(startedAt), reached: reached.size };
}
