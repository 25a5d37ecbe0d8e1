/**
 * A real etcd, API server and controller manager, as processes of this user. KUBE_BIN is their
 * folder.
 */

import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { join, resolve } from 'node:path';
import type { Change } from '../../lib/kube/cache.ts';
import { connect, type Kube, type KubeObject } from '../../lib/kube/client.ts';
import { reflect } from '../../lib/kube/reflector.ts';
import { issue, makeAuthority } from '../../lib/pki/certificates.ts';
import { kubectl } from '../demo/kubectl.ts';
import { hostPort } from './host-port.ts';
import { HANG_MS, type Workspace } from './workspace.ts';

export type ControlPlane = {
  /** An admin's client. */
  readonly kube: Kube;
  readonly watch: <T extends KubeObject>(
    path: string,
    onChange: (change: Change<T>) => void,
  ) => void;
  /** Returns the file's path. */
  readonly writeKubeconfig: (name: string, token: string) => string;
};

const NO_LOG = { debug() {}, info() {}, warn() {}, error() {} };

const CONTROLLERS = [
  'clusterrole-aggregation',
  'deployment',
  'disruption',
  'garbagecollector',
  'namespace',
  'replicaset',
  'root-ca-cert-publisher',
  'serviceaccount',
  'validatingadmissionpolicy-status-controller',
];

/**
 * Resolves when pods can be created. From then on, KUBECONFIG of this process names the new
 * cluster.
 */
export async function startControlPlane(
  workspace: Workspace,
  apiServerFlags: Readonly<Record<string, string>> = {},
): Promise<ControlPlane> {
  const address = `${workspace.subnet}.1`;
  const port = hostPort(6443);
  const ca = await makeAuthority(Date.now());
  // The tests put a proxy on 127.0.0.1 in front of the API server.
  const serving = await issue(ca, [address, '127.0.0.1'], Date.now());
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const accountKey = workspace.write('sa.key', privateKey.export({ type: 'sec1', format: 'pem' }));
  const adminToken = randomUUID();
  const writeKubeconfig = (name: string, token: string) =>
    workspace.write(
      `${name}.kubeconfig`,
      renderKubeconfig(`https://${address}:${port}`, ca.cert, token),
    );
  const kubeconfig = writeKubeconfig('admin', adminToken);
  process.env['KUBECONFIG'] = kubeconfig;
  process.env['KUBECACHEDIR'] = join(workspace.folder, 'kubectl-cache');
  const kube = await connect({ version: 'local', kubeconfig, timeoutMs: HANG_MS });

  // etcd has no login, so it listens on sockets in the private folder.
  startComponent(workspace, 'etcd', {
    'listen-peer-urls': 'unix://peer:0',
    'listen-client-urls': 'unix://etcd:0',
    'advertise-client-urls': 'unix://etcd:0',
    'unsafe-no-fsync': true,
  });
  startComponent(workspace, 'kube-apiserver', {
    'etcd-servers': `unix://${workspace.folder}/etcd:0`,
    'bind-address': address,
    'advertise-address': address,
    'secure-port': port,
    // Endpoints must not have a loopback address.
    'endpoint-reconciler-type': 'none',
    'service-cluster-ip-range': '192.0.2.0/24',
    'tls-cert-file': workspace.write('api.crt', serving.cert),
    'tls-private-key-file': workspace.write('api.key', serving.key),
    'token-auth-file': workspace.write('tokens.csv', `${adminToken},admin,admin,system:masters`),
    'authorization-mode': 'Node,RBAC',
    'allow-privileged': true,
    'service-account-key-file': accountKey,
    'service-account-signing-key-file': accountKey,
    'service-account-issuer': 'https://kubernetes.default.svc',
    ...apiServerFlags,
  });
  // Our client asks first, because each start of kubectl takes CPU time from the API server.
  await workspace.waitFor('the API server', () => kube.get('/api/v1/namespaces/default'));
  await workspace.waitFor('a ready API server', () => kubectl('get', '--raw=/readyz'));
  startComponent(workspace, 'kube-controller-manager', {
    kubeconfig,
    controllers: CONTROLLERS.join(','),
    'secure-port': 0,
    'leader-elect': false,
    'root-ca-file': workspace.write('ca.crt', ca.cert),
    'use-service-account-credentials': true,
    'kube-api-qps': 300,
  });
  await workspace.waitFor('the controller manager', () =>
    kube.get('/api/v1/namespaces/default/serviceaccounts/default'),
  );
  const { signal } = workspace;
  const watch = <T extends KubeObject>(path: string, onChange: (change: Change<T>) => void) =>
    void reflect<T, T>({ kube, path, strip: (it) => it, onChange, signal, log: NO_LOG });
  return { kube, watch, writeKubeconfig };
}

function startComponent(
  workspace: Workspace,
  name: string,
  flags: Readonly<Record<string, string | number | boolean>>,
): void {
  const folder = process.env['KUBE_BIN'];
  if (!folder) throw new Error('Set KUBE_BIN to the folder that test/cluster/binaries.sh prints.');
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const env = { GOGC: process.env['GOGC'] };
  workspace.failOnExit(name, workspace.start(name, resolve(folder, name), args, env));
}

function renderKubeconfig(server: string, ca: string, token: string): string {
  return JSON.stringify({
    'current-context': 'local',
    contexts: [{ name: 'local', context: { cluster: 'local', user: 'local' } }],
    clusters: [{ name: 'local', cluster: { server, 'certificate-authority-data': btoa(ca) } }],
    users: [{ name: 'local', user: { token } }],
  });
}
