/**
 * Benchmarks ExternalConfigs, which copy config from another server into a ConfigMap. The servers
 * run on the host, and the operator and the app run in a real cluster.
 */

import { createHmac } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { kubectl } from '../../test/support/kubectl.ts';
import { machine } from '../../test/support/machine.ts';
import { applyOperator, SYSTEM, USUAL_LEASE } from '../../test/support/operator.ts';
import {
  consulAt,
  etcdAt,
  startServer,
  startSpringConfig,
} from '../../test/third-party/partners/servers.ts';
import { sidecarPolicy } from './fake-pods.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';

const NAMESPACE = 'bench-external';
const ROUNDS = Number(process.env.ROUNDS ?? 5);
const WEBHOOK_SECRET = 's3cret';
const KEY = 'shop/application.properties';
const TIMEOUT_MS = 60_000;

/** Writes a version to the external server, and resolves when that server has it. */
type Change = (version: number) => Promise<void>;
type ExternalSource = {
  readonly name: string;
  readonly promisedMs: number;
  readonly from: object;
  readonly change: Change;
};

/**
 * Measures the time from a change in etcd, Consul or Git (behind Spring Cloud Config) until the
 * first pod serves it.
 */
export async function externalBench(cluster: BenchCluster): Promise<Findings> {
  const hostIp = machine();
  cluster.after(() =>
    kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--wait=false']),
  );
  await applyOperator([...USUAL_LEASE, 'externalConfig.enabled=true', `egress.allow={${hostIp}}`]);
  const rows: (readonly (string | number)[])[] = [];
  const starts = [
    () => startStore(cluster, etcdAt(hostIp)),
    () => startStore(cluster, consulAt(hostIp)),
    () => startGit(cluster, hostIp),
  ];
  for (const start of starts) {
    const { name, promisedMs, from, change } = await start();
    await change(0);
    await kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--timeout=120s']);
    await kubectl(['apply', '-n', NAMESPACE, '-f', '-'], manifests(from));
    await kubectl([
      'wait',
      '-n',
      NAMESPACE,
      'externalconfig/shop',
      '--for=condition=Ready',
      '--timeout=60s',
    ]);
    await kubectl([
      'wait',
      '-n',
      NAMESPACE,
      '--for=create',
      'configmap/fleetreload-ca',
      '--timeout=60s',
    ]);
    await kubectl(['apply', '-n', NAMESPACE, '-f', '-'], DEPLOYMENT);
    await kubectl(['rollout', 'status', '-n', NAMESPACE, 'deployment/shop', '--timeout=120s']);
    await kubectl([
      'wait',
      '-n',
      NAMESPACE,
      'rp/shop',
      '--for=jsonpath={.status.pods.applied}=3',
      '--timeout=60s',
    ]);
    const durationsMs: number[] = [];
    for (let version = 1; version <= ROUNDS; version++)
      durationsMs.push(await msUntilFirstPodServes(change, version));
    rows.push([
      name,
      Math.round(median(durationsMs)),
      Math.round(Math.max(...durationsMs)),
      promisedMs,
    ]);
  }
  const columns = ['change', 'median ms', 'longest ms', 'target'];
  const description = `Until the first of three pods serves it, by a handle that reloads. ${ROUNDS} rounds.`;
  return {
    tables: [
      {
        title: 'From a change elsewhere to the canary',
        description,
        columns,
        judged: ['median ms'],
        rows,
      },
    ],
    broken: [],
  };
}

async function startStore(
  cluster: BenchCluster,
  store: ReturnType<typeof etcdAt>,
): Promise<ExternalSource> {
  await startServer(cluster, store);
  const { name, address, put } = store;
  const change: Change = (version) => put(KEY, textOf(version));
  return {
    name: `a key in ${name}`,
    promisedMs: 1_000,
    from: { [name]: { address, key: KEY } },
    change,
  };
}

async function startGit(cluster: BenchCluster, hostIp: string): Promise<ExternalSource> {
  const { address, commit } = await startSpringConfig(
    cluster,
    hostIp,
    'shop.properties',
    textOf(-1),
  );
  const webhookServiceIp = await kubectl([
    'get',
    'service',
    '-n',
    SYSTEM,
    'fleet-reload-external',
    '-o',
    'jsonpath={.spec.clusterIP}',
  ]);
  const headers = {
    'x-hub-signature-256': `sha256=${createHmac('sha256', WEBHOOK_SECRET).update('{}').digest('hex')}`,
  };
  const change: Change = async (version) => {
    commit(textOf(version));
    // Announce the push with a signed webhook, as GitHub would.
    await fetch(`http://${webhookServiceIp}/refresh/${NAMESPACE}/shop`, {
      method: 'POST',
      headers,
      body: '{}',
    });
  };
  const from = { springCloudConfig: { address, application: 'shop' } };
  return { name: 'a push to Git, with a webhook', promisedMs: 2_000, from, change };
}

async function msUntilFirstPodServes(change: Change, version: number): Promise<number> {
  // Wait until the previous rollout is over.
  await sleep(5_000);
  const ips = (
    await kubectl(['get', 'pods', '-n', NAMESPACE, '-o', 'jsonpath={.items[*].status.podIP}'])
  ).split(' ');
  const start = performance.now();
  await change(version);
  const serves = async (ip: string) =>
    (await (await fetch(`http://${ip}:8080/`)).text()) === textOf(version);
  while (!(await Promise.all(ips.map(serves))).includes(true)) {
    if (performance.now() - start > TIMEOUT_MS) throw new Error(`no pod serves version ${version}`);
    await sleep(10);
  }
  return performance.now() - start;
}

function textOf(version: number): string {
  return `version=${version}\n`;
}

function manifests(from: object): string {
  const spec = {
    from,
    to: { configMap: { name: 'shop-config' } },
    // Polling is effectively off, so only a watch or the webhook can deliver the change.
    refresh: '24h',
    refreshOn: [{ webhook: { secret: { name: 'hook' } } }],
  };
  const policy = {
    sources: [{ configMap: { name: 'shop-config' } }],
    handle: { http: { port: 8080, path: '/', method: 'GET' } },
    waves: [{ upTo: 1, bake: '1s' }, { upTo: '100%' }],
  };
  const items = [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: NAMESPACE, labels: { 'fleetreload.dev/protect': 'manual' } },
    },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'hook' },
      stringData: { webhookSecret: WEBHOOK_SECRET },
    },
    {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ExternalConfig',
      metadata: { name: 'shop' },
      spec,
    },
    sidecarPolicy('shop', policy),
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

/** An app that responds with the content of its config file. */
const APP_SCRIPT = `
const read = () => fs.readFileSync('/config/application.properties');
http.createServer((_, to) => to.end(read())).listen(8080);
process.on('SIGTERM', () => process.exit());`;
const APP = {
  name: 'shop',
  image: 'localhost/node:24',
  command: ['node', '--eval', APP_SCRIPT],
  readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1 },
  volumeMounts: [{ name: 'config', mountPath: '/config' }],
};
const TEMPLATE = {
  metadata: { labels: { app: 'shop' } },
  spec: { containers: [APP], volumes: [{ name: 'config', configMap: { name: 'shop-config' } }] },
};
const DEPLOYMENT = JSON.stringify({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'shop' },
  spec: { replicas: 3, selector: { matchLabels: { app: 'shop' } }, template: TEMPLATE },
});
