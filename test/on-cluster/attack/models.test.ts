import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { kubectl } from '../../support/kubectl.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod } from './pods.ts';

const FILE_SHA256 = createHash('sha256').update('fine').digest('hex');

/**
 * A hostile file server with redirects and an endless response, and a model server that accepts
 * every request. The script also makes the folder of version 7 a symlink out of the volume.
 */
const SERVER = `
  const [https, http, fs] = [require('https'), require('http'), require('fs')];
  const ways = { '/elsewhere': 'https://elsewhere.example/fine', '/cloud': 'http://169.254.169.254/latest/', '/api': 'https://kubernetes.default.svc/version' };
  const endless = (to) => { while (to.write(Buffer.alloc(65536))); to.once('drain', () => endless(to)).on('error', () => {}); };
  https.createServer({ key: fs.readFileSync('/conf/tls.key'), cert: fs.readFileSync('/conf/tls.crt') }, ({ url }, to) => {
    if (ways[url]) return to.writeHead(302, { location: ways[url] }).end();
    if (url === '/endless') return endless(to);
    to.end('fine');
  }).listen(8443);
  http.createServer((_, to) => to.end('{}')).listen(8000);
  if (!fs.existsSync('/models/fraud-7')) fs.symlinkSync('/tmp', '/models/fraud-7');
`;

/** A script that lists unexpected files in the volume and in the symlink's target. */
const LIST_STRAY_FILES = `['/tmp', '/models'].flatMap((at) => fs.readdirSync(at, { recursive: true })).filter((path) => !/^[.]fleet-reload|^fraud-7$/.test(path)).join()`;

/**
 * Each row is a model version with one file. The sidecar is told to download `uri` from SERVER to
 * `path`, and must refuse with a message that matches `refused`.
 */
const ATTACKS = [
  { version: '2', uri: '/fine', path: '../../escaped', refused: /path below the version's folder/ },
  {
    version: '3',
    uri: '/elsewhere',
    path: '1/m',
    refused: /elsewhere\.example is not one of handle\.model\.fetch\.hosts/,
  },
  {
    version: '4',
    uri: '/cloud',
    path: '1/m',
    refused: /leads to http:\/\/169\.254\.169\.254, and only HTTPS is followed/,
  },
  {
    version: '5',
    uri: '/api',
    path: '1/m',
    refused: /kubernetes\.default\.svc is not one of handle\.model\.fetch\.hosts/,
  },
  { version: '6', uri: '/endless', path: '1/m', refused: /larger than the 1048576 bytes/ },
  { version: '7', uri: '/fine', path: '1/m', refused: /fraud-7: volume "models": ENOTDIR/ },
] as const;

attack(
  'a tenant names model files with path traversal, a foreign host or endless content: each is refused, and nothing is written outside the volume',
  async ({ tenant }) => {
    const host = `models.${tenant.namespace}.svc`;
    const { ca, issue } = await testCa();
    const { key, cert } = await issue([host]);
    const fetch = {
      volume: 'models',
      hosts: [host],
      maxSize: '1Mi',
      ca: { configMap: { name: 'web-config', key: 'ca.crt' } },
    };
    const handle = { timeout: '10s', retries: 0, model: { server: 'V2', port: 8000, fetch } };
    const pointer = (version: string, files: readonly object[] = []) => ({
      'model.json': JSON.stringify({ name: 'fraud', version, files }),
    });
    const file = (path: string, uri: string) => ({
      path,
      uri: `https://${host}:8443${uri}`,
      sha256: FILE_SHA256,
    });
    await tenant.apply(
      aSource('web-config', {
        ...pointer('1'),
        'ca.crt': ca,
        'tls.key': String(key),
        'tls.crt': String(cert),
      }),
      aPolicy('web', { handle, preflight: { maxGrowth: '99999%' } }),
      aService('models'),
    );
    await until(
      'the source is adopted',
      async () => (await tenant.policy('web'))?.status?.stableRevision !== undefined,
      60_000,
    );
    await tenant.apply(aModelServer());
    await until(
      'the pod is on the first version',
      async () => (await tenant.policy('web'))?.status?.phase === 'Healthy',
      120_000,
    );

    for (const { version, uri, path, refused } of ATTACKS) {
      await tenant.edit('web-config', pointer(version, [file(path, uri)]));
      await until(
        `version ${version} is refused`,
        async () => refused.test((await tenant.policy('web'))?.status?.message ?? ''),
        60_000,
      );
    }
    const written = await kubectl([
      'exec',
      '-n',
      tenant.namespace,
      'web',
      '-c',
      'app',
      '--',
      'node',
      '-p',
      LIST_STRAY_FILES,
    ]);
    assert.equal(written.trim(), '');
  },
);

function aService(name: string): object {
  const spec = {
    selector: { app: 'web' },
    publishNotReadyAddresses: true,
    ports: [{ port: 8443 }],
  };
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec };
}

function aModelServer(): object {
  const pod = aTargetPod('web', [{ name: 'models', mountPath: '/models' }]) as {
    readonly spec: PodSpec;
  };
  const { containers, volumes } = pod.spec;
  const [container] = containers;
  const spec = {
    ...pod.spec,
    terminationGracePeriodSeconds: 0,
    containers: [{ ...container, command: ['node', '-e', SERVER] }],
    volumes: [...volumes, { name: 'models', emptyDir: {} }],
  };
  return { ...pod, spec };
}

type PodSpec = { readonly containers: readonly object[]; readonly volumes: readonly object[] };
