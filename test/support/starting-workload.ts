import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Cluster } from './cluster.ts';
import { keepLogs } from './cluster-text.ts';
import { isReady, type Pod, SOME_CPU } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { makeAnew } from './test-app.ts';
import { hasDefaultTimings } from './timings.ts';
import { HANG_MS, PROBE_TIMEOUT_SECONDS, until } from './until.ts';

type Status = NonNullable<ReloadPolicy['status']>;

/** Pods without a sidecar that read their config only at startup, and are restarted in waves. */
export type StartingWorkload = {
  readonly namespace: string;
  readonly status: () => Status;
  /** The pods that are not terminating. */
  readonly pods: () => readonly Pod[];
  /** Every pod seen so far, by uid. */
  readonly seen: () => ReadonlyMap<string, Pod>;
  readonly apply: (manifest: object | string) => Promise<string>;
  readonly edit: (version: string) => Promise<string>;
  readonly until: (what: string, holds: (status: Status) => boolean) => Promise<void>;
  /** Waits until there are exactly this many pods, and all are Ready. */
  readonly waitForReadyPods: (replicas: number) => Promise<void>;
  /** Each pod's HTTP response: see starting-app.ts. */
  readonly responses: (timeoutMs?: number) => Promise<readonly string[]>;
  readonly close: () => Promise<void>;
};

export type Shape = {
  readonly kind?: 'Deployment' | 'StatefulSet';
  readonly replicas: number;
  /** Extra fields for the policy's spec. */
  readonly policy?: object;
  /** Extra fields for the workload's spec. */
  readonly workload?: object;
  /** The policy has only `targets`. */
  readonly smallest?: boolean;
  /** The policy is created after the workload. */
  readonly adopted?: boolean;
  /** A Secret from which the app takes variables. */
  readonly secret?: { readonly metadata: { readonly name: string } };
  /** The app has no variable from its config, which a hot reload would refuse. */
  readonly filesAlone?: boolean;
};

export async function createStartingWorkload(
  namespace: string,
  shape: Shape,
  cluster: Cluster,
): Promise<StartingWorkload> {
  await makeAnew(namespace);
  const seen = new Map<string, Pod>();
  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
  );
  const all = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) => {
    seen.set(pod.metadata.uid, pod);
    keepLogs(pod);
  });
  const apply = (manifest: object | string) =>
    kubectl(
      ['apply', '-n', namespace, '-f', '-'],
      typeof manifest === 'string' ? manifest : JSON.stringify(manifest),
    );
  const pods = () =>
    all
      .list()
      .filter(
        ({ metadata }) =>
          metadata.deletionTimestamp === undefined && metadata.labels?.['app'] === 'web',
      );
  const status = () => policies.get(`${namespace}/web`)?.status ?? {};
  const testApp: StartingWorkload = {
    namespace,
    status,
    pods,
    seen: () => seen,
    apply,
    edit: (version) =>
      apply({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'web-config' },
        data: { version },
      }),
    until: async (what, holds) => {
      await until(what, () => holds(status())).catch((error: unknown) => {
        throw new Error(`${String(error)}: ${JSON.stringify(status(), null, 1)}`);
      });
    },
    waitForReadyPods: (replicas) =>
      until(
        `${replicas} pods are Ready`,
        () =>
          pods().length === replicas && pods().every((pod) => isReady(pod) && hasController(pod)),
      ),
    responses: (timeoutMs) =>
      Promise.all(pods().map((pod) => ask(`http://${pod.status?.podIP}:8080/`, timeoutMs))),
    close: async () =>
      void (await kubectl([
        'delete',
        'namespace',
        namespace,
        '--ignore-not-found',
        '--wait=false',
      ])),
  };
  await testApp.edit('1');
  if (shape.secret) await apply(shape.secret);
  const makePolicy = async () => {
    await apply(policyOf(shape));
    await testApp.until(
      'the policy has a stable revision',
      ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
    );
  };
  if (!shape.adopted) await makePolicy();
  await apply(workloadOf(shape));
  await testApp.waitForReadyPods(shape.replicas);
  if (shape.adopted) await makePolicy();
  return testApp;
}

/**
 * False for a detached pod, which its Deployment controls directly while it waits for its
 * replacement.
 */
function hasController({ metadata }: Pod): boolean {
  if (metadata.labels?.['pod-template-hash']?.startsWith('detached-')) return false;
  return (
    metadata.ownerReferences?.some(({ controller, kind }) => controller && kind !== 'Deployment') ??
    false
  );
}

/** Returns the response body, or `failed: …` on an error. */
export function ask(url: string, timeoutMs = 2_000): Promise<string> {
  return new Promise((resolve) => {
    const request = get(url, { agent: false, timeout: timeoutMs }, (response) => {
      let body = '';
      response.on('data', (part: Buffer) => (body += part.toString()));
      response.on('end', () =>
        resolve(response.statusCode === 200 ? body : `failed: ${response.statusCode}`),
      );
    });
    request.on('timeout', () => request.destroy(new Error('timeout')));
    request.on('error', (error) => resolve(`failed: ${error.message}`));
  });
}

function policyOf({ policy, smallest = false }: Shape): object {
  const targets = { selector: { matchLabels: { app: 'web' } } };
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec: smallest
      ? { targets }
      : {
          sources: [{ configMap: { name: 'web-config' } }],
          targets,
          handle: { restart: hasDefaultTimings() ? {} : { timeout: '30s' } },
          waves: [
            { upTo: 1, bake: '2s' },
            { upTo: '100%', bake: '1s' },
          ],
          ...policy,
        },
  };
}

function workloadOf({
  kind = 'Deployment',
  replicas,
  workload,
  filesAlone = false,
  secret,
  policy = {},
}: Shape): object {
  const { handle } = policy as { readonly handle?: object };
  const reloads = handle !== undefined && !('restart' in handle);
  const script = readFileSync(`${import.meta.dirname}/starting-app.ts`, 'utf8');
  const labels = { app: 'web' };
  const locked = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  const template = {
    metadata: { labels },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 5,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65532,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'app',
          image: 'localhost/node:24',
          command: ['node', '--input-type=module-typescript', '-e', script],
          ...(!filesAlone && {
            env: [
              {
                name: 'VERSION',
                valueFrom: { configMapKeyRef: { name: 'web-config', key: 'version' } },
              },
            ],
          }),
          ...(secret && { envFrom: [{ secretRef: { name: secret.metadata.name } }] }),
          resources: SOME_CPU,
          readinessProbe: {
            httpGet: { path: '/', port: 8080 },
            periodSeconds: 1,
            timeoutSeconds: reloads ? PROBE_TIMEOUT_SECONDS : HANG_MS / 1000,
            failureThreshold: 1,
          },
          securityContext: locked,
          volumeMounts: [
            { name: 'config', mountPath: '/config' },
            { name: 'config', mountPath: '/alone/version', subPath: 'version' },
          ],
        },
      ],
      volumes: [{ name: 'config', configMap: { name: 'web-config' } }],
    },
  };
  const spec = { replicas, selector: { matchLabels: { app: 'web' } }, template, ...workload };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  };
  return {
    apiVersion: 'v1',
    kind: 'List',
    items: [
      service,
      {
        apiVersion: 'apps/v1',
        kind,
        metadata: { name: 'web' },
        spec: { ...spec, ...(kind === 'StatefulSet' && { serviceName: 'web' }) },
      },
    ],
  };
}
