/**
 * The manifests and the file server of the model demo in main.ts. A ConfigMap holds only a
 * "pointer": the file `model.json`, with the URLs and checksums of one version of the model. The
 * sidecars download the files from the server that `startHost` starts.
 *
 * The demo has no image for the Triton inference server: its pods mount Triton from the host.
 */

import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { dirname, join } from 'node:path';
import { API_VERSION } from '../../../crds/kind.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { tritonFiles } from '../../../test/third-party/models/servers.ts';

export const NAMESPACE = 'scoring';
export const PORT = 8000;
/** A request in the Open Inference Protocol V2. */
export const SAMPLE = '{"inputs":[{"name":"x","shape":[1],"datatype":"FP32","data":[0]}]}';
const LABELS = { app: 'fraud' };

function manifest(apiVersion: string, kind: string, name: string, fields: object): object {
  return { apiVersion, kind, metadata: { name, namespace: NAMESPACE }, ...fields };
}

/** The ConfigMap that names the version to serve. */
export function pointerTo(version: string, { pointer }: Host): object {
  return manifest('v1', 'ConfigMap', 'fraud-model', { data: { 'model.json': pointer(version) } });
}

export function policyFor(address: string, { ca }: Host): readonly object[] {
  const fetch = { volume: 'models', hosts: [address], ca: { configMap: { name: 'models-ca' } } };
  const spec = {
    sources: [{ configMap: { name: 'fraud-model' } }],
    targets: { selector: { matchLabels: LABELS } },
    handle: {
      model: {
        server: 'Triton',
        port: PORT,
        samples: [SAMPLE],
        tolerance: '0.1',
        drain: '3s',
        fetch,
      },
      timeout: '40s',
      retries: 0,
    },
    waves: [
      { upTo: 1, bake: '8s' },
      { upTo: '50%', bake: '3s' },
      { upTo: '100%', bake: '1s' },
    ],
  };
  return [
    manifest('v1', 'ConfigMap', 'models-ca', { data: { 'ca.crt': ca } }),
    manifest(API_VERSION, 'ReloadPolicy', 'fraud', { spec }),
  ];
}

/**
 * `tritonFolder`: the folder that test/third-party/models/install.sh prints. Its server needs this
 * machine's Python and libraries.
 */
export function servers(tritonFolder: string, replicas: number): readonly object[] {
  const [python = ''] = readdirSync(join(tritonFolder, 'lib'));
  const server = `/triton/lib/${python}/site-packages/pytriton/tritonserver`;
  // The virtual environment may use another Python than the system's.
  const [, home = '/usr/bin'] =
    /^home = (.*)$/m.exec(readFileSync(join(tritonFolder, 'pyvenv.cfg'), 'utf8')) ?? [];
  const pythonPrefix = dirname(home);
  const fromHost = (name: string, path: string, mountPath: string) => ({
    name,
    mountPath,
    readOnly: true,
    source: { hostPath: { path } },
  });
  const mounts = [
    fromHost('usr', '/usr', '/usr'),
    fromHost('lib', '/usr/lib', '/lib'),
    fromHost('lib64', '/usr/lib64', '/lib64'),
    fromHost('triton', tritonFolder, '/triton'),
    ...(pythonPrefix === '/usr' ? [] : [fromHost('python', pythonPrefix, pythonPrefix)]),
    { name: 'pointer', mountPath: '/etc/fraud', source: { configMap: { name: 'fraud-model' } } },
    { name: 'models', mountPath: '/models', source: { emptyDir: {} } },
    { name: 'tmp', mountPath: '/tmp', source: { emptyDir: {} } },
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
    readinessProbe: {
      httpGet: { path: '/v2/models/fraud/ready', port: PORT },
      periodSeconds: 1,
      failureThreshold: 2,
    },
    volumeMounts: mounts.map(({ source: _source, ...mount }) => mount),
  };
  const volumes = mounts.map(({ name, source }) => ({ name, ...source }));
  const template = {
    metadata: { labels: LABELS },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 5,
      containers: [container],
      volumes,
    },
  };
  return [
    manifest('v1', 'Service', 'fraud', { spec: { selector: LABELS, ports: [{ port: PORT }] } }),
    manifest('apps/v1', 'Deployment', 'fraud', {
      spec: { replicas, selector: { matchLabels: LABELS }, template },
    }),
  ];
}

/** The body of each version's Python function. Null is a version with broken code. */
const VERSIONS: Readonly<Record<string, string | null>> = {
  1: 'return 1',
  2: 'return 1.05',
  3: null,
  4: 'return 5',
  5: 'time.sleep(90); return 1',
};

export type Host = {
  readonly ca: string;
  /** Starts to serve the files of a version, and returns the content of its `model.json`. */
  readonly pointer: (version: string) => string;
};

/** Starts an HTTPS server on this machine, from which the sidecars fetch the models' files. */
export async function startHost(address: string, signal: AbortSignal): Promise<Host> {
  const { ca, issue } = await testCa();
  const files = new Map<string, string>();
  const server = createServer(await issue([address]), ({ url = '' }, response) => {
    const text = files.get(url);
    response.writeHead(text === undefined ? 404 : 200).end(text);
  });
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  signal.addEventListener('abort', () => server.close());
  const { port } = server.address() as { readonly port: number };
  const pointer = (version: string) => {
    const listed = Object.entries(tritonFiles(VERSIONS[version] ?? null)).map(([path, text]) => {
      files.set(`/${version}/${path}`, text);
      return {
        path,
        uri: `https://${address}:${port}/${version}/${path}`,
        sha256: hash('sha256', text),
      };
    });
    return JSON.stringify({ name: 'fraud', version, files: listed });
  };
  return { ca, pointer };
}
