import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { parse, parseAllDocuments, stringify } from 'yaml';
import type { Kind } from './fleet.ts';

/**
 * Builds a fleet from the manifests in examples/nginx, so that the tests also cover the example.
 * The caller sets the replicas, the waves and `maxUnavailable`.
 */
export function nginxFleet({ replicas, ...spec }: { readonly replicas: number } & Spec): Kind {
  const policy = parse(read('3-policy.yaml')) as Manifest;
  const [deployment] = parseAllDocuments(read('4-web.yaml')).map(
    (document) => document.toJS() as Manifest,
  );
  return {
    replicas,
    manifests: {
      policy: stringify({
        ...policy,
        metadata: { name: policy.metadata.name },
        spec: { ...policy.spec, ...spec },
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
};
type Manifest = {
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>>;
};

/** An nginx config that serves its version. */
export function page(version: string, more = ''): string {
  return pageWith(version, 'return 200 "ready\\n";', more);
}

/** A config with an unknown directive. nginx rejects it and keeps the old one. */
export function badPage(version: string): string {
  return page(version, 'keepalive_timeot 65;');
}

/** A valid config with a rate limit: the first two probes pass, and the third gets a 503. */
export function slowPoison(version: string): string {
  const limit = 'limit_req_zone $binary_remote_addr zone=health:32k rate=6r/m;\n';
  return (
    limit +
    pageWith(
      version,
      'limit_req zone=health burst=1 nodelay; try_files /none @ready;',
      'location @ready { return 200 "ready\\n"; }',
    )
  );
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

/** Reads the X-Config header over a new connection, so that a worker from the latest reload answers. */
function versionAt(ip: string): Promise<string> {
  return new Promise((resolve) => {
    get({ host: ip, port: 8080, path: '/', agent: false, timeout: 5000 }, (response) => {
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
