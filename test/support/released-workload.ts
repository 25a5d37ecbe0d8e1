/**
 * Installs releasing-app.ts with Helm, for tests of releases. A release is a new pod template,
 * which may arrive together with a config edit.
 */

import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Cluster } from './cluster.ts';
import { keepLogs } from './cluster-text.ts';
import { isReady, type Pod } from './containers.ts';
import { kubectl, onCluster } from './kubectl.ts';
import { createRequest } from './requests.ts';
import { ask } from './starting-workload.ts';
import { makeAnew } from './test-app.ts';
import { until } from './until.ts';

type Status = NonNullable<ReloadPolicy['status']>;
type Values = Readonly<Record<string, string | number | boolean>>;

/** An app and its config in a user's own chart, `release-chart`, and a policy beside it. */
export type ReleasedWorkload = {
  readonly namespace: string;
  readonly status: () => Status;
  readonly pods: () => readonly Pod[];
  /** The pods' responses, sorted. `v1 1` means app version v1 with config 1. */
  readonly responses: () => Promise<readonly string[]>;
  /** Waits until the pods give exactly these responses. */
  readonly comesTo: (...responses: readonly string[]) => Promise<void>;
  /**
   * `helm upgrade`, which keeps the values that are not given. `wait: false`: it does not wait for
   * the pods.
   */
  readonly upgrade: (values: Values, options?: { readonly wait?: boolean }) => Promise<void>;
  readonly helm: (...args: readonly string[]) => Promise<string>;
  readonly kubectl: (...args: readonly string[]) => Promise<string>;
  readonly until: (what: string, holds: (status: Status) => boolean) => Promise<void>;
  /** The number of pods that give this response. */
  readonly count: (response: string) => Promise<number>;
  /** How many pods were ever created. */
  readonly started: () => number;
  /** The fewest Ready pods at any moment since the install. */
  readonly fewestReady: () => number;
  readonly scale: (replicas: number) => Promise<string>;
  /** Waits until the second wave of `APPROVAL` is awaiting approval. */
  readonly awaitsApproval: () => Promise<void>;
  readonly approve: () => Promise<void>;
  /** Waits until the rollout is rolled back and the pods give these responses. */
  readonly isRefused: (...responses: readonly string[]) => Promise<void>;
};

/** How an edit reaches the app: by replacing its pods, or by a hot reload over HTTP. */
export type Way = 'restart' | 'hot';

/** The chart's `values`, and extra fields for the specs of the policy and the workload (`spec`). */
export type Shape = { readonly values?: Values; readonly policy?: object; readonly spec?: object };

/** The second wave waits for a person. */
export const APPROVAL = {
  waves: [
    { upTo: 1, bake: '1s' },
    { upTo: '100%', bake: '1s', approval: 'Required' },
  ],
};
/** An HTTP gate that fails if the version or the config contains `wrong`. */
export const ORDERS = {
  gates: { http: [{ name: 'order', port: 8080, path: '/order', interval: '1s' }] },
  waves: [
    { upTo: 1, bake: '5s' },
    { upTo: '100%', bake: '1s' },
  ],
};

export const all = (count: number, response: string) =>
  Array.from({ length: count }, () => response);

const CHART = `${import.meta.dirname}/release-chart`;
const HANDLES = {
  restart: { restart: { timeout: '30s' } },
  hot: { http: { port: 8080, path: '/-/reload' }, timeout: '5s' },
};

export async function createReleasedWorkload(
  way: Way,
  namespace: string,
  { values = {}, policy = {}, spec = {} }: Shape,
  cluster: Cluster,
) {
  await makeAnew(namespace);
  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
  );
  const uids = new Set<string>();
  // Negative until the install has finished, so that the initial start does not count.
  let fewestReady = Number.NEGATIVE_INFINITY;
  const followed = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) => {
    keepLogs(pod);
    uids.add(pod.metadata.uid);
    if (fewestReady > 0) fewestReady = Math.min(fewestReady, pods().filter(isReady).length);
  });
  const status = () => policies.get(`${namespace}/web`)?.status ?? {};
  const pods = (): readonly Pod[] =>
    followed.list().filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const run = (...args: readonly string[]) => kubectl([...args, '-n', namespace]);
  const helm = (...args: readonly string[]) => onCluster('helm', ...args, '-n', namespace);
  const toSetFlags = (given: Values) =>
    Object.entries(given).flatMap(([key, value]) => [
      typeof value === 'string' ? '--set-string' : '--set',
      `${key}=${value}`,
    ]);
  const waitFor = async (what: string, holds: () => boolean | Promise<boolean>) => {
    await until(what, holds, 180_000).catch(async (error: unknown) => {
      throw new Error(
        `${String(error)}: ${JSON.stringify([await testApp.responses(), status()], null, 1)}`,
      );
    });
  };
  const testApp: ReleasedWorkload = {
    namespace,
    status,
    pods,
    responses: async () =>
      (
        await Promise.all(
          pods().map((pod) =>
            isReady(pod) ? ask(`http://${pod.status?.podIP}:8080/`) : Promise.resolve('not Ready'),
          ),
        )
      ).toSorted(),
    comesTo: (...responses) =>
      waitFor(
        `the pods say ${responses.join(', ')}`,
        async () => (await testApp.responses()).join() === responses.toSorted().join(),
      ),
    upgrade: async (given, { wait = true } = {}) =>
      void (await helm(
        'upgrade',
        'web',
        CHART,
        '--reuse-values',
        ...toSetFlags(given),
        ...(wait ? ['--wait', '--timeout=3m'] : []),
      )),
    helm,
    kubectl: run,
    until: (what, holds) => waitFor(what, () => holds(status())),
    count: async (response) => (await testApp.responses()).filter((it) => it === response).length,
    started: () => uids.size,
    fewestReady: () => fewestReady,
    scale: (replicas) => run('scale', 'deployment/web', `--replicas=${replicas}`),
    awaitsApproval: () =>
      testApp.until('a wave waits for approval', ({ reasons = [] }) =>
        reasons.some((it) => it.reason === 'AwaitingApproval'),
      ),
    approve: async () => {
      await testApp.awaitsApproval();
      await createRequest({ namespace }, { action: 'Approve', rollout: status().rollout, wave: 2 });
    },
    isRefused: async (...responses) => {
      await testApp.until(
        'the rollout went back',
        ({ phase, outcome }) => phase === 'Degraded' && outcome === 'RolledBack',
      );
      await testApp.comesTo(...responses);
    },
  };
  const policyManifest = {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace },
    spec: {
      sources: [{ configMap: { name: 'web-config' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: HANDLES[way],
      waves: [
        { upTo: 1, bake: '1s' },
        { upTo: '100%', bake: '1s' },
      ],
      ...policy,
    },
  };
  await kubectl(['apply', '-f', '-'], JSON.stringify(policyManifest));
  const app = stripTypeScriptTypes(readFileSync(`${import.meta.dirname}/releasing-app.ts`, 'utf8'));
  await helm(
    'install',
    'web',
    CHART,
    '--set-json',
    `app=${JSON.stringify(app)}`,
    '--set-json',
    `spec=${JSON.stringify(spec)}`,
    ...toSetFlags(values),
    '--wait',
    '--timeout=3m',
  );
  await testApp.until(
    'the policy has a stable revision',
    ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
  );
  fewestReady = pods().filter(isReady).length;
  return testApp;
}
