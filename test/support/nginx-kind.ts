import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { parseAllDocuments, stringify } from 'yaml';
import { readQuickPolicy } from '../../hack/demo/quick-policy.ts';
import { type Pod, pidOf } from './containers.ts';
import type { Kind } from './test-app.ts';
import { PROBE_TIMEOUT_SECONDS } from './until.ts';

/**
 * Builds a test app from the manifests in examples/nginx, so that the tests also cover the example.
 * The caller sets the replicas, the waves and `maxUnavailable`.
 */
export function nginxKind({
  replicas,
  timeout,
  ...spec
}: { readonly replicas: number } & Spec): Kind {
  const policy = readQuickPolicy();
  const [deployment] = parseAllDocuments(read('4-web.yaml')).map(
    (document) => document.toJS() as Manifest,
  );
  // A probe that is answered late must not roll a good edit back.
  for (const { readinessProbe } of deployment?.spec.template?.spec.containers ?? [])
    readinessProbe.timeoutSeconds = PROBE_TIMEOUT_SECONDS;
  const handle = { ...policy.spec.handle, ...(timeout !== undefined && { timeout }) };
  return {
    replicas,
    manifests: {
      policy: stringify({
        ...policy,
        metadata: { name: policy.metadata.name },
        spec: { ...policy.spec, handle, ...spec },
      }),
      pods: stringify({
        ...deployment,
        metadata: { name: deployment?.metadata.name },
        spec: { ...deployment?.spec, replicas },
      }),
    },
    source: (content, annotations) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'web-config', annotations },
      data: { 'default.conf': content },
    }),
    first: page('v1'),
    container: 'nginx',
    reloadLogPattern: /signal 1 \(SIGHUP\) received/,
    serves: versionAt,
  };
}

type Spec = {
  readonly waves: readonly { readonly upTo: number | string; readonly bake: string }[];
  readonly maxUnavailable: string | number;
  /** `handle.timeout`. A refusal shows only after this time. The default is the demo's 3 s. */
  readonly timeout?: string;
};
type Manifest = {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly template?: { readonly spec: { readonly containers: readonly Container[] } };
  };
};
type Container = { readonly readinessProbe: { timeoutSeconds?: number } };

/** An nginx config that serves its version. */
export function page(version: string, more = ''): string {
  return pageWith(version, 'return 200 "ready\\n";', more);
}

/** A config with an unknown directive. nginx rejects it and keeps the old one. */
export function badPage(version: string): string {
  return page(version, 'keepalive_timeot 65;');
}

const POISON_FILE = '/tmp/poison';

/** A valid config that passes its probes until the test calls `releasePoison`. */
export function slowPoison(version: string): string {
  return pageWith(version, `if (-f ${POISON_FILE}) { return 503; } return 200 "ready\\n";`, '');
}

/** From now on, this pod fails its probes while it runs a `slowPoison` config. */
export function releasePoison(pod: Pod): void {
  writeFileSync(`/proc/${pidOf(pod, 'nginx')}/root${POISON_FILE}`, '');
}

function pageWith(version: string, healthz: string, more: string): string {
  return `server {
  listen 8080;
  ${more}
  add_header X-Config ${version} always;
  location = /healthz { access_log off; ${healthz} }
  location / { return 200 "${version} $hostname\\n"; }
}
`;
}

/**
 * Reads the X-Config header over a new connection, so that a worker from the latest reload answers.
 */
function versionAt(ip: string, timeoutMs = 5000): Promise<string> {
  return new Promise((resolve) => {
    get({ host: ip, port: 8080, path: '/', agent: false, timeout: timeoutMs }, (response) => {
      response.resume();
      resolve(String(response.headers['x-config']));
    })
      .on('timeout', function (this: { destroy: () => void }) {
        this.destroy();
      })
      .on('error', (error) => resolve(`no answer: ${error.message}`));
  });
}

function read(file: string): string {
  return readFileSync(`${import.meta.dirname}/../../examples/nginx/${file}`, 'utf8');
}
