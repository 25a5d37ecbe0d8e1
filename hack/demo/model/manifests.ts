import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Host } from './files.ts';

/** The demo's manifests: the ConfigMap with `model.json`, its policy, and the Triton servers. Triton is mounted from this machine. */

export const NAMESPACE = 'scoring';
export const PORT = 8000;
/** A request in the Open Inference Protocol V2. */
export const SAMPLE = '{"inputs":[{"name":"x","shape":[1],"datatype":"FP32","data":[0]}]}';
const LABELS = { app: 'fraud' };

export function pointerTo(version: string, { pointer }: Host): object {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'fraud-model', namespace: NAMESPACE },
    data: { 'model.json': pointer(version) },
  };
}

export function policyFor(address: string, { ca }: Host): readonly object[] {
  const fetch = { volume: 'models', hosts: [address], ca: { configMap: { name: 'models-ca' } } };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'models-ca', namespace: NAMESPACE }, data: { 'ca.crt': ca } },
    {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'fraud', namespace: NAMESPACE },
      spec: {
        sources: [{ configMap: { name: 'fraud-model' } }],
        targets: { selector: { matchLabels: LABELS } },
        handle: {
          model: { server: 'Triton', port: PORT, samples: [SAMPLE], tolerance: 0.1, drain: '3s', fetch },
          timeout: '40s',
          retries: 0,
        },
        waves: [
          { upTo: 1, bake: '8s' },
          { upTo: '50%', bake: '3s' },
          { upTo: '100%', bake: '1s' },
        ],
      },
    },
  ];
}

/** `tritonFolder`: the folder that test/models/install.sh prints. Its server needs this machine's Python and libraries. */
export function servers(tritonFolder: string, replicas: number): readonly object[] {
  const [python = ''] = readdirSync(join(tritonFolder, 'lib'));
  const server = `/triton/lib/${python}/site-packages/pytriton/tritonserver`;
  // The virtual environment may use another Python than the system's.
  const [, home = '/usr/bin'] = /^home = (.*)$/m.exec(readFileSync(join(tritonFolder, 'pyvenv.cfg'), 'utf8')) ?? [];
  const pythonPrefix = dirname(home);
  const hostMounts = {
    usr: ['/usr', '/usr'],
    lib: ['/usr/lib', '/lib'],
    lib64: ['/usr/lib64', '/lib64'],
    triton: [tritonFolder, '/triton'],
    ...(pythonPrefix !== '/usr' && { python: [pythonPrefix, pythonPrefix] as const }),
  } as const;
  const [mounts, volumes] = [
    Object.entries(hostMounts).map(([name, [, mountPath]]) => ({ name, mountPath, readOnly: true })),
    Object.entries(hostMounts).map(([name, [path]]) => ({ name, hostPath: { path } })),
  ];
  const options = [
    '--model-repository /models',
    `--backend-directory ${server}/backends`,
    '--model-control-mode explicit',
    `--http-port ${PORT}`,
    '--allow-grpc false --allow-metrics false',
  ];
  const container = {
    name: 'triton',
    image: 'localhost/busybox:1',
    command: ['sh', '-c', `exec ${server}/bin/tritonserver ${options.join(' ')}`],
    env: [
      { name: 'PATH', value: '/triton/bin:/usr/bin:/bin' },
      { name: 'LD_LIBRARY_PATH', value: `${pythonPrefix}/lib:/usr/lib/x86_64-linux-gnu` },
    ],
    // A pod gets traffic only after its server has loaded the model.
    readinessProbe: { httpGet: { path: '/v2/models/fraud/ready', port: PORT }, periodSeconds: 1, failureThreshold: 2 },
    volumeMounts: [
      ...mounts,
      { name: 'pointer', mountPath: '/etc/fraud' },
      { name: 'models', mountPath: '/models' },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
  const podVolumes = [
    { name: 'pointer', configMap: { name: 'fraud-model' } },
    { name: 'models', emptyDir: {} },
    { name: 'tmp', emptyDir: {} },
  ];
  const template = {
    metadata: { labels: { ...LABELS, 'fleetreload.dev/inject': 'true' } },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 5,
      containers: [container],
      volumes: [...volumes, ...podVolumes],
    },
  };
  return [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'fraud', namespace: NAMESPACE },
      spec: { selector: LABELS, ports: [{ port: PORT }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'fraud', namespace: NAMESPACE },
      spec: { replicas, selector: { matchLabels: LABELS }, template },
    },
  ];
}
