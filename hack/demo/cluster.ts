/**
 * Installs the demo in a cluster, and observes its rollouts: the policy's status, the operator's
 * log, the Reloads, and each pod. By default the cluster runs on this machine and has the images.
 * For another cluster, hack/install/demo.ts sets DEMO_IMAGES, and single pods are asked through
 * `kubectl proxy`. The load always comes from a pod.
 */

import { readFileSync } from 'node:fs';
import { type ImageRef, imageValues } from '../../cli/install/images.ts';
import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import {
  applyText,
  follow,
  helm,
  installOperator,
  kubectl,
  until,
  waitUntilAdopted,
} from './kubectl.ts';
import { fetchOnce, type Load, type LoadReport } from './load.ts';
import { buildLoadPod } from './load-pod.ts';
import { readQuickPolicy } from './quick-policy.ts';
import { live } from './screen.ts';

/** The app of each namespace, and how it is delivered. */
export type FleetApp = {
  /** The first words of the act's title. */
  readonly subject: string;
  readonly source: string;
  readonly policy: string;
  readonly install: (namespace: string) => Promise<void>;
  readonly deliverTypo: (namespace: string) => Promise<void>;
};

type Images = Readonly<Record<'operator' | 'sidecar' | 'demo', ImageRef>>;
const IMAGES = JSON.parse(process.env['DEMO_IMAGES'] ?? 'null') as Images | null;
const EXAMPLE = 'examples/nginx';

/** The URL of the namespace behind `kubectl proxy`, once `install` has started one. */
let proxy: string | undefined;

export const REQUESTS_A_SECOND = 100;

/** Returns the image that stands for an image of the embedded cluster. */
function replaceImage(local: string): string {
  if (IMAGES === null) return local;
  const { repository, tag } = local.includes('sidecar') ? IMAGES.sidecar : IMAGES.demo;
  return `${repository}:${tag}`;
}

async function startProxy(signal: AbortSignal): Promise<void> {
  const onLine = (line: string) => {
    const address = /127\.0\.0\.1:\d+/.exec(line)?.[0];
    if (address) proxy = `http://${address}/api/v1/namespaces/shop`;
  };
  follow(['proxy', '--port=0'], onLine, signal);
  if (!(await until(() => proxy, 30))) throw new Error('kubectl proxy did not start');
}

/** Reads a file, and replaces its images. */
function readManifests(file: string): string {
  return readFileSync(file, 'utf8').replaceAll(/(?<=image: )localhost\/\S+/g, replaceImage);
}

export async function applyFiles(...files: readonly string[]): Promise<void> {
  await applyText(files.map(readManifests).join('\n---\n'));
}

/** A release of hack/demo/chart in each namespace, with its own values. */
export const HELM_TENANTS: FleetApp = {
  subject: 'A helm upgrade with a typo',
  source: 'ConfigMap/checkout',
  policy: 'deployment-checkout',
  install: async (namespace) => {
    await kubectl('label', '--overwrite', 'namespace', namespace, 'fleetreload.dev/protect=true');
    await upgradeCheckout(namespace, `replicas=2,version=${namespace}`, '--wait');
  },
  deliverTypo: (namespace) =>
    upgradeCheckout(namespace, 'commit=9b07d31,more=keepalive_timeot 65;', '--reuse-values'),
};

async function createLoadPod(): Promise<void> {
  const ip = await kubectl('get', 'service/web', '-n', 'shop', '-o', 'jsonpath={.spec.clusterIP}');
  const image = replaceImage('localhost/fleet-reload-sidecar:dev');
  await applyText(JSON.stringify(buildLoadPod(image, `http://${ip}/`, REQUESTS_A_SECOND)));
  await kubectl('wait', '--for=condition=Ready', 'pod/load', '-n', 'shop', '--timeout=5m');
}

/** Starts the load in the pod that `install` created. A report throws if that pod has ended. */
export async function startLoadInPod(): Promise<Load> {
  const [url] = await podUrls('load');
  if (url === undefined) throw new Error('the pod shop/load is gone');
  const report = async () => JSON.parse(await askPod(url)) as LoadReport;
  await report();
  return { report };
}

/**
 * Returns a pod's answer. The timeout is long, because a slow API server is no fault of the pod.
 */
export function askPod(url: string): Promise<string> {
  return fetchOnce(url, 30_000);
}

/** Returns the URL of each pod of the app that has an IP address, and is not being deleted. */
export async function podUrls(app: string): Promise<readonly string[]> {
  const { items } = JSON.parse(
    await kubectl('get', 'pods', '-n', 'shop', '-l', `app=${app}`, '-o', 'json'),
  ) as {
    readonly items: readonly {
      readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
      readonly status: { readonly podIP?: string };
    }[];
  };
  return items.flatMap(({ metadata, status: { podIP } }) => {
    if (podIP === undefined || metadata.deletionTimestamp) return [];
    return proxy === undefined
      ? `http://${podIP}:8080/`
      : `${proxy}/pods/${metadata.name}:8080/proxy/`;
  });
}

/**
 * Installs the operator and three apps: `web` (nginx with the sidecar), `checkout` (a Helm chart),
 * and `plain` (an ordinary ConfigMap mount, for contrast). Throws if they do not become ready.
 */
export async function install(signal: AbortSignal): Promise<void> {
  if (IMAGES) await startProxy(signal);
  const images = IMAGES ? imageValues(IMAGES.operator, IMAGES.sidecar) : [];
  const rolledOut = (name: string) =>
    kubectl('rollout', 'status', `deployment/${name}`, '-n', 'shop', '--timeout=5m');
  live('the operator');
  // `nginx -t` runs in a Job.
  await installOperator('--set', 'jobGate=true', '--set', 'crds.keep=false', ...images);
  await applyFiles(`${EXAMPLE}/1-namespace.yaml`, `${EXAMPLE}/2-config.yaml`);
  await applyText(JSON.stringify(readQuickPolicy()));
  await kubectl('label', '--overwrite', 'namespace', 'shop', 'fleetreload.dev/protect=true');
  // Wait for the CA first. If an optional ConfigMap is missing when a pod starts, the kubelet
  // retries only after a minute or more.
  await kubectl('wait', '--for=create', 'configmap/fleetreload-ca', '-n', 'shop', '--timeout=60s');
  live('ten nginx pods with the sidecar, five plain pods, and a chart of four pods');
  await applyFiles(`${EXAMPLE}/4-web.yaml`, 'hack/demo/plain.yaml');
  await Promise.all([
    rolledOut('web'),
    rolledOut('plain'),
    installCheckout('version=v1', '5m'),
    createLoadPod(),
  ]);
  live('the operator adopts the pods');
  await waitUntilAdopted('web', 'shop', 60);
}

/** Installs or upgrades hack/demo/chart, and waits for its pods. Throws if Helm fails. */
export async function installCheckout(values: string, timeout: string): Promise<void> {
  await upgradeCheckout('shop', values, '--wait', `--timeout=${timeout}`);
}

async function upgradeCheckout(namespace: string, values: string, ...flags: readonly string[]) {
  const image = replaceImage('localhost/nginx:1');
  const options = ['-n', namespace, '--set', `image=${image},${values}`, ...flags];
  await helm('upgrade', '--install', 'checkout', 'hack/demo/chart', ...options);
}

export type Observer = {
  readonly status: () => ReloadPolicyStatus;
  /** The acks of the pods in the operator's log, oldest first. */
  readonly answers: () => readonly LoggedAck[];
  readonly serving: () => ReturnType<typeof countServing>;
};

/** A line in the operator's log with the answer of a pod to an edit. */
export type LoggedAck = {
  readonly msg: 'pod applied' | 'pod refused';
  readonly pod: string;
  readonly revision: string;
  readonly attempt: string;
  /** When the sidecar told the app to reload, in ms since 1970. Null if it did not. */
  readonly firedAt: number | null;
  /** The time from `firedAt` until the reload was verified. */
  readonly tookMs: number | null;
};

export function createObserver(signal: AbortSignal): Observer {
  let status: ReloadPolicyStatus = {};
  const logLines: string[] = [];
  const onStatus = (line: string) => line && (status = JSON.parse(line) as ReloadPolicyStatus);
  const operatorPods = ['-n', 'fleet-reload-system', '-l', 'app.kubernetes.io/name=fleet-reload'];
  follow(
    ['get', 'reloadpolicy', 'web', '-n', 'shop', '--watch', '-o', 'jsonpath={.status}{"\\n"}'],
    onStatus,
    signal,
  );
  follow(
    ['logs', ...operatorPods, '--tail=-1', '--follow', '--max-log-requests=10'],
    (line) => logLines.push(line),
    signal,
  );
  return {
    status: () => status,
    answers: () => parseAcks(logLines),
    serving: async () => countServing(await podUrls('web')),
  };
}

/** Returns each ack once, although a restarted `kubectl logs` repeats its lines. */
export function parseAcks(logLines: readonly string[]): readonly LoggedAck[] {
  const acks = new Map<string, LoggedAck>();
  for (const line of logLines) {
    const ack = /"pod (applied|refused)"/.test(line) ? (JSON.parse(line) as LoggedAck) : null;
    if (ack) acks.set(`${ack.msg} ${ack.pod} ${ack.revision} ${ack.attempt}`, ack);
  }
  return [...acks.values()];
}

export async function readReload(rollout: number): Promise<Reload> {
  return JSON.parse(
    await kubectl('get', 'reload', `web-${rollout}`, '-n', 'shop', '-o', 'json'),
  ) as Reload;
}

/** Asks each pod, and returns the number of pods for each version, such as `v2 → 10`. */
export async function countServing(urls: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const versionAt = async (url: string) => (await askPod(url)).split(' ')[0] ?? '';
  const versions = await Promise.all(urls.map((url) => versionAt(url).catch(() => 'no answer')));
  return new Map(
    [...new Set(versions)]
      .toSorted()
      .map((version) => [version, versions.filter((other) => other === version).length]),
  );
}
