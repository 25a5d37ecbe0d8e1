import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { CANARY } from './canary.ts';
import { SOME_CPU } from './containers.ts';
import type { Kind } from './test-app.ts';
import { PROBE_TIMEOUT_SECONDS } from './until.ts';

export type NodeKindOptions = {
  readonly replicas: number;
  /** YAML of `spec.waves`. */
  readonly waves: string;
  readonly maxUnavailable: number;
  /** How long the app takes to reload. */
  readonly reloadMs: number;
  readonly source: 'ConfigMap' | 'Secret';
  /** The app watches its files, and gets no reload request. */
  readonly watches?: boolean;
  /** `handle.timeout`. The operator gives up on a silent sidecar 5 s after this time. */
  readonly timeout?: string;
  /** The pods have a readiness probe, so a reload bakes until that could have failed. */
  readonly isProbed?: boolean;
  /** The pods refer to a Secret that is not a source, so the sidecar does not know of it. */
  readonly hasOtherSecret?: boolean;
};

/**
 * Pods that run reload-app.ts. They reload on an HTTP request or a file change, and report their
 * version over HTTP.
 */
export function nodeKind({
  replicas,
  waves,
  maxUnavailable,
  reloadMs,
  source,
  watches = false,
  timeout = '6s',
  isProbed = true,
  hasOtherSecret = false,
}: NodeKindOptions): Kind {
  const secret = source === 'Secret';
  return {
    replicas,
    manifests: {
      policy: `
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec:
  sources: [{ ${secret ? 'secret' : 'configMap'}: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle:
    ${watches ? 'fileWatch: {}' : 'http: { port: 8080, path: /-/reload }'}
    verify: { http: { port: 8080, path: /version, jsonPath: $.version, equals: { source: web-config, key: version } } }
    timeout: ${timeout}
    retries: 0
  waves: ${waves}
  maxUnavailable: ${maxUnavailable}
`,
      pods: podsOf({ replicas, reloadMs, source, watches, isProbed, hasOtherSecret }),
    },
    source: (content, annotations) => ({
      apiVersion: 'v1',
      kind: source,
      metadata: { name: 'web-config', annotations },
      [secret ? 'stringData' : 'data']: {
        'app.json': content,
        version: (JSON.parse(content) as { version: string }).version,
        ...(secret && { password: CANARY }),
      },
    }),
    first: appConfig('v1'),
    container: 'app',
    reloadLogPattern: /^told /,
    serves: versionAt,
  };
}

/**
 * Builds the app's config. `more` adds fields such as `refuse` (an error message) or `health`: see
 * reload-app.ts.
 */
export function appConfig(version: string, more: object = {}): string {
  return JSON.stringify({ version, ...more });
}

function versionAt(ip: string, timeoutMs = 5000): Promise<string> {
  return new Promise((resolve) => {
    get(
      { host: ip, port: 8080, path: '/version', agent: false, timeout: timeoutMs },
      (response) => {
        let body = '';
        response.on('data', (part: Buffer) => (body += part.toString()));
        response.on('end', () => resolve((JSON.parse(body) as { version: string }).version));
      },
    )
      .on('timeout', function (this: { destroy: () => void }) {
        this.destroy();
      })
      .on('error', (error) => resolve(`no answer: ${error.message}`));
  });
}

type Pods = Required<Omit<NodeKindOptions, 'waves' | 'maxUnavailable' | 'timeout'>>;

const READINESS_PROBE = `{ httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1, timeoutSeconds: ${PROBE_TIMEOUT_SECONDS}, failureThreshold: 1 }`;

function podsOf({ replicas, reloadMs, source, watches, isProbed, hasOtherSecret }: Pods): string {
  const secret = source === 'Secret';
  const folder = secret ? 'secrets' : 'configmaps';
  const script = readFileSync(`${import.meta.dirname}/reload-app.ts`, 'utf8').replaceAll(
    /^/gm,
    '    ',
  );
  return `
apiVersion: v1
kind: ConfigMap
metadata: { name: app }
data:
  app.ts: |
${script}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext: { runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
      initContainers:
        - name: fleet-reload
          image: localhost/fleet-reload-sidecar:dev
          restartPolicy: Always
          startupProbe: { httpGet: { path: /startup, port: 9902 }, periodSeconds: 1, failureThreshold: 86400 }
          securityContext: &locked { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: web-config, mountPath: /fleet/volumes/${folder}/web-config }
            - { name: web-config-stable, mountPath: /fleet/bootstrap/${folder}/web-config, readOnly: true }
            - { name: fleet-state, mountPath: /fleet/state }
            - { name: fleet-token, mountPath: /fleet/token, readOnly: true }
            - { name: fleet-ca, mountPath: /fleet/ca, readOnly: true }
      containers:
        - name: app
          image: localhost/node:24
          command: [node, /srv/app.ts]
          env: [{ name: RELOAD_MS, value: "${reloadMs}" }, { name: WATCHES, value: "${watches}" }]
          ${hasOtherSecret ? 'envFrom: [{ secretRef: { name: db, optional: true } }]' : ''}
          resources: ${JSON.stringify(SOME_CPU)}
          ${isProbed ? `readinessProbe: ${READINESS_PROBE}` : ''}
          securityContext: *locked
          volumeMounts:
            - { name: web-config, mountPath: /config, subPath: files, readOnly: true }
            - { name: app, mountPath: /srv, readOnly: true }
      volumes:
        - { name: web-config, emptyDir: { medium: Memory, sizeLimit: 4Mi } }
        - { name: web-config-stable, ${secret ? 'secret: { secretName: web-config-stable' : 'configMap: { name: web-config-stable'}, optional: true } }
        - { name: fleet-state, emptyDir: { sizeLimit: 8Mi } }
        - name: fleet-token
          projected: { sources: [{ serviceAccountToken: { audience: fleetreload.dev, expirationSeconds: 3600, path: token } }] }
        - { name: fleet-ca, configMap: { name: fleetreload-ca, optional: true } }
        - { name: app, configMap: { name: app } }
`;
}
