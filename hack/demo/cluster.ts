/**
 * Installs the demo, and finds the addresses of its pods. By default the cluster runs on this machine and has the images.
 * For another cluster, hack/make/demo-there.sh sets DEMO_REGISTRY (has the images) and DEMO_PROXY (a `kubectl proxy`).
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { helm, kubectl } from './kubectl.ts';
import { until } from './until.ts';

const { DEMO_REGISTRY: registry = 'localhost', DEMO_PROXY: proxy } = process.env;
const PROXIED_NAMESPACE_URL = `${proxy}/api/v1/namespaces/shop`;

/** With a proxy, each request goes through the user's API server, so the rate is lower. */
export const REQUESTS_A_SECOND = proxy === undefined ? 100 : 20;

/** Helm arguments that set the registry. The chart's default is `localhost`. */
const IMAGE_VALUES: readonly string[] = [
  '--set',
  `image.repository=${registry}/fleet-reload-operator,sidecar.image.repository=${registry}/fleet-reload-sidecar`,
];

/** Runs `kubectl apply`, after it has replaced the registry of the images in the files. */
async function applyFiles(...files: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'fleet-reload-demo-'));
  try {
    const file = join(folder, 'all.yaml');
    writeFileSync(file, files.map((it) => readFileSync(it, 'utf8').replaceAll('image: localhost/', `image: ${registry}/`)).join('\n---\n'));
    await kubectl('apply', '-f', file);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function serviceUrl(): Promise<string> {
  if (proxy !== undefined) return `${PROXIED_NAMESPACE_URL}/services/web:http/proxy/`;
  return `http://${await kubectl('get', 'service', 'web', '-n', 'shop', '-o', 'jsonpath={.spec.clusterIP}')}/`;
}

/** Returns the URL of each pod of the app that has an IP address. */
export async function podUrls(app: string): Promise<readonly string[]> {
  const { items } = JSON.parse(await kubectl('get', 'pods', '-n', 'shop', '-l', `app=${app}`, '-o', 'json')) as {
    readonly items: readonly { readonly metadata: { readonly name: string }; readonly status: { readonly podIP?: string } }[];
  };
  return items.flatMap(({ metadata, status: { podIP } }) => {
    if (podIP === undefined) return [];
    return proxy === undefined ? `http://${podIP}:8080/` : `${PROXIED_NAMESPACE_URL}/pods/${metadata.name}:8080/proxy/`;
  });
}

/** Installs the operator, the nginx pods and the plain pods. Throws if they do not become ready. */
export async function install(showProgress: (text: string) => void): Promise<void> {
  const rolledOut = (namespace: string, name: string) =>
    kubectl('rollout', 'status', `deployment/${name}`, '-n', namespace, '--timeout=120s');
  showProgress('the operator');
  const values = ['--set', 'jobGate=true', '--set', 'crds.keep=false', ...IMAGE_VALUES]; // nginx -t runs in a Job
  const options = ['-n', 'fleet-reload-system', '--create-namespace', '--wait', '--timeout=2m'];
  await helm('install', 'fleet-reload', 'charts/fleet-reload', ...values, ...options);
  await applyFiles(...manifests('1-namespace', '2-config', '3-policy'), 'hack/demo/checkout-policy.yaml');
  // Wait for the CA first. If an optional ConfigMap is missing when a pod starts, the kubelet retries only after a minute or more.
  await kubectl('wait', '--for=create', 'configmap/fleetreload-ca', '-n', 'shop', '--timeout=60s');
  showProgress('ten nginx pods with the sidecar, five plain pods, and a chart of four pods');
  await applyFiles(...manifests('4-web'), 'hack/demo/plain.yaml');
  await Promise.all([rolledOut('shop', 'web'), rolledOut('shop', 'plain'), installCheckout('version=v1', '2m')]);
  showProgress('the operator adopts the pods');
  if (!(await until(isAdopted, 60)))
    throw new Error(`the policy is not Healthy:\n${await kubectl('get', 'reloadpolicy', 'web', '-n', 'shop', '-o', 'yaml')}`);
}

/** Installs or upgrades hack/demo/chart, and waits for its pods. Throws if Helm fails. */
export async function installCheckout(values: string, timeout: string): Promise<void> {
  const options = ['-n', 'shop', '--set', `registry=${registry},${values}`, '--wait', `--timeout=${timeout}`];
  await helm('upgrade', '--install', 'checkout', 'hack/demo/chart', ...options);
}

function manifests(...names: readonly string[]): readonly string[] {
  return names.map((name) => `examples/nginx/${name}.yaml`);
}

async function isAdopted(): Promise<true | null> {
  const status = JSON.parse(
    (await kubectl('get', 'reloadpolicy', 'web', '-n', 'shop', '-o', 'jsonpath={.status}')) || '{}',
  ) as ReloadPolicyStatus;
  return status.phase === 'Healthy' && status.stableRevision !== undefined ? true : null;
}
