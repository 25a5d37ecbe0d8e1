/**
 * The app of the benchmarks `peers` and `pace`: a web server with an access log, a readiness probe
 * and a preStop hook.
 */

import { type Manifest, manifest } from '../../test/on-cluster/twin/stage/api.ts';
import { containerOf, POD_SECURITY } from '../../test/support/shop.ts';

export const REPLICAS = 3;
export const PORT = 8080;

/** The app answers each of the `failingPaths` with 500. */
export type AppConfig = { readonly version: number; readonly failingPaths: readonly string[] };

export type AppOptions = {
  /** The app reads its file for each request. Otherwise it does so at its start and on SIGHUP. */
  readonly rereads: boolean;
  readonly annotations: Readonly<Record<string, string>>;
  readonly probeSeconds?: number;
};

const SCRIPT = `
const read = () => JSON.parse(fs.readFileSync('/config/app.json', 'utf8'));
const rereads = process.argv[1] === 'reread';
let loaded = read();
process.title = 'web';
process.on('SIGHUP', () => {
  loaded = read();
  console.log('settings reloaded');
});
http.createServer(({ method, url }, response) => {
  const { version, failingPaths } = rereads ? read() : loaded;
  const status = failingPaths.includes(url) ? 500 : 200;
  if (url !== '/healthz') console.log(JSON.stringify({ method, path: url, status }));
  response.writeHead(status, { 'x-version': version }).end();
}).listen(${PORT});
process.on('SIGTERM', () => process.exit());`;

export function configManifest(config: AppConfig): Manifest {
  return manifest('v1', 'ConfigMap', 'web', { data: { 'app.json': JSON.stringify(config) } });
}

export function appManifests({
  rereads,
  annotations,
  probeSeconds = 2,
}: AppOptions): readonly Manifest[] {
  const labels = { app: 'web' };
  const container = {
    ...containerOf('web'),
    image: 'localhost/node:24',
    command: ['node', '--eval', SCRIPT, rereads ? 'reread' : 'once'],
    envFrom: [],
    readinessProbe: { httpGet: { path: '/healthz', port: PORT }, periodSeconds: probeSeconds },
    lifecycle: { preStop: { sleep: { seconds: 5 } } },
    // All installs and their surge have to fit on a node with two cores.
    resources: { requests: { cpu: '20m' } },
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
  };
  const volumes = [{ name: 'config', configMap: { name: 'web' } }];
  const spec = { securityContext: POD_SECURITY, containers: [container], volumes };
  const template = { metadata: { labels }, spec };
  return [
    configManifest({ version: 1, failingPaths: [] }),
    manifest('v1', 'Service', 'web', { spec: { selector: labels, ports: [{ port: PORT }] } }),
    manifest('apps/v1', 'Deployment', 'web', {
      metadata: { annotations },
      spec: { replicas: REPLICAS, selector: { matchLabels: labels }, template },
    }),
  ];
}
