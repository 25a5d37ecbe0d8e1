/**
 * A test app is an app with sidecars on the real cluster: its pods, its source and its policy.
 * Tests use it to edit the source, wait for the rollout, and check which apps reloaded.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Cluster } from './cluster.ts';
import { keepLogs } from './cluster-text.ts';
import { isReady, linesOf, type Pod } from './containers.ts';
import { HANG_TIMEOUT, kubectl } from './kubectl.ts';
import type { Operator } from './operator.ts';
import { podsAreLetIn } from './pods-let-in.ts';
import { stays } from './stays.ts';
import { until } from './until.ts';

/** The pods of a test app in their own namespace, with one policy named `web`. */
export type TestApp = {
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly operator: Operator;
  /** How many pods the test app began with. */
  readonly replicas: number;
  /** The policy's status. It is empty until the first reconcile. */
  readonly status: (policy?: string) => ReloadPolicyStatus;
  /** Every status of `web` since the start, oldest first. */
  readonly statuses: () => readonly ReloadPolicyStatus[];
  readonly until: (
    what: string,
    holds: (status: ReloadPolicyStatus) => boolean | Promise<boolean>,
  ) => Promise<ReloadPolicyStatus>;
  /** Applies the source with this content, and returns its new resourceVersion. */
  readonly edit: (
    content: string,
    annotations?: Readonly<Record<string, string>>,
  ) => Promise<string>;
  /** Edits the source, waits for the rollout to end, and returns its Reload. */
  readonly rollOut: (content: string) => Promise<Reload>;
  /** Waits until this rollout has ended and its Reload has an outcome. */
  readonly ended: (rollout: number) => Promise<Reload>;
  readonly reload: (rollout: number) => Promise<Reload | null>;
  readonly events: () => Promise<readonly Event[]>;
  /** The pods that are not terminating, sorted by name. */
  readonly pods: () => readonly Pod[];
  readonly pod: (name: string) => Pod;
  /** The number of reloads in the log of each pod's app. */
  readonly reloadCounts: () => ReloadCounts;
  /**
   * The reloads since `before`, once the logs have at least `total` of them. The container runtime
   * may write a line to the log after the rollout has ended.
   */
  readonly waitForReloads: (before: ReloadCounts, total: number) => Promise<ReloadCounts>;
  /** Asserts for one second that there are pods, and that no app has reloaded since `before`. */
  readonly assertNoReloadsSince: (before: ReloadCounts) => Promise<void>;
  /** The version that each pod's app serves at this moment. */
  readonly serving: (timeoutMs?: number) => Promise<Serving>;
  /**
   * Waits until every pod serves this version. An old nginx worker may accept one more
   * connection while it exits.
   */
  readonly serves: (version: string) => Promise<void>;
  /** Applies the original policy again. */
  readonly applyPolicy: () => Promise<void>;
  /** `kubectl patch` of the policy's spec. */
  readonly patch: (spec: object) => Promise<void>;
  /** Like `patch`, and waits until the operator has seen the new spec. */
  readonly patchAndWait: (spec: object) => Promise<void>;
  readonly scale: (replicas: number) => Promise<void>;
  /** Waits until every pod is Ready and its sidecar is connected to the current leader. */
  readonly waitForReadyPods: (replicas: number) => Promise<void>;
};

/** How many times each app was told to reload, by pod name. */
export type ReloadCounts = Readonly<Record<string, number>>;
/** The version that each app serves, by pod name. */
type Serving = Readonly<Record<string, string>>;
type Event = { readonly type: string; readonly reason: string; readonly message: string };

/** Describes a test app: its manifests, and how to query it. */
export type Kind = {
  readonly replicas: number;
  /**
   * YAML without `metadata.namespace`. `pods` is applied after the operator has adopted the source,
   * so that no pod waits for its files.
   */
  readonly manifests: { readonly policy: string; readonly pods: string };
  /** Builds the ConfigMap or Secret that holds `content`. */
  readonly source: (content: string, annotations: Readonly<Record<string, string>>) => object;
  /** The initial content of the source. */
  readonly first: string;
  /** The name of the app's container. */
  readonly container: string;
  /** Matches the line that the app logs for each reload. */
  readonly reloadLogPattern: RegExp;
  /** Asks the pod at this IP address for its version. */
  readonly serves: (ip: string, timeoutMs?: number) => Promise<string>;
};

/**
 * Recreates the namespace first, unless `isThere` says that the caller has already called
 * `makeAnew`.
 */
export async function createTestApp(
  namespace: string,
  kind: Kind,
  cluster: Cluster,
  operator: Operator,
  { isThere = false }: { readonly isThere?: boolean } = {},
): Promise<TestApp> {
  if (!isThere) await makeAnew(namespace);
  const statuses: ReloadPolicyStatus[] = [];
  const apiPath = `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}`;
  const policies = await cluster.follow<ReloadPolicy>(
    `${apiPath}/reloadpolicies`,
    ({ metadata, status }) => {
      if (metadata.name === 'web' && status) statuses.push(status);
    },
  );
  const all = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, keepLogs);

  const apply = (text: string, ...args: readonly string[]) =>
    kubectl(['apply', '-n', namespace, '-f', '-', ...args], text);
  const pods = () =>
    all
      .list()
      .filter(
        ({ metadata }) =>
          metadata.deletionTimestamp === undefined && metadata.labels?.['app'] === 'web',
      )
      .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const status = (policy = 'web') => policies.get(`${namespace}/${policy}`)?.status ?? {};
  const testApp: TestApp = {
    namespace,
    cluster,
    operator,
    replicas: kind.replicas,
    status,
    statuses: () => statuses,
    pods,
    until: async (what, holds) => {
      await until(what, () => holds(status()));
      return status();
    },
    edit: async (content, annotations = {}) => {
      const source = kind.source(content, annotations);
      return (
        await apply(JSON.stringify(source), '-o', 'jsonpath={.metadata.resourceVersion}')
      ).trim();
    },
    rollOut: async (content) => {
      const next = (status().rollout ?? 0) + 1;
      await testApp.edit(content);
      return await testApp.ended(next);
    },
    ended: async (rollout) => {
      await testApp.until(
        `rollout ${rollout} has ended`,
        (it) => it.rollout === rollout && it.outcome !== undefined,
      );
      // The operator writes the Reload after the policy's status.
      await until(
        `Reload web-${rollout} says so`,
        async () => (await testApp.reload(rollout))?.status?.outcome !== undefined,
      );
      return (await testApp.reload(rollout)) as Reload;
    },
    reload: (rollout) => cluster.kube.get<Reload>(`${apiPath}/reloads/web-${rollout}`),
    events: async () =>
      (
        await cluster.kube.list<Event>(`/api/v1/namespaces/${namespace}/events`, {
          query: POLICY_EVENTS,
        })
      ).items,
    pod: (name) => {
      const pod = pods().find(({ metadata }) => metadata.name === name);
      if (!pod) throw new Error(`there is no pod ${name}`);
      return pod;
    },
    reloadCounts: () =>
      Object.fromEntries(
        pods().map((pod) => [
          pod.metadata.name,
          linesOf(pod, kind.container).filter((line) => kind.reloadLogPattern.test(line)).length,
        ]),
      ),
    waitForReloads: async (before, total) => {
      const reloads = () => since(before, testApp.reloadCounts());
      const sum = () => counts(reloads()).reduce((a, b) => a + b, 0);
      await until(`the apps have logged ${total} reloads`, () => sum() >= total);
      return reloads();
    },
    assertNoReloadsSince: (before) =>
      stays(
        'nobody is told to reload',
        () => {
          const reloads = counts(since(before, testApp.reloadCounts()));
          return reloads.length > 0 && reloads.every((count) => count === 0);
        },
        1000,
      ),
    serving: async (timeoutMs) =>
      Object.fromEntries(
        await Promise.all(
          pods().map(
            async ({ metadata, status: podStatus }) =>
              [metadata.name, await kind.serves(podStatus?.podIP ?? '', timeoutMs)] as const,
          ),
        ),
      ),
    serves: (version) =>
      until(`every pod serves ${version}`, async () => {
        const versions = Object.values(await testApp.serving());
        return versions.length > 0 && versions.every((it) => it === version);
      }),
    applyPolicy: async () => void (await apply(kind.manifests.policy)),
    patch: async (spec) =>
      void (await kubectl([
        'patch',
        'reloadpolicy',
        'web',
        '-n',
        namespace,
        '--type=merge',
        '-p',
        JSON.stringify({ spec }),
      ])),
    patchAndWait: async (spec) => {
      await testApp.patch(spec);
      const policy = await cluster.kube.get<ReloadPolicy>(`${apiPath}/reloadpolicies/web`);
      await testApp.until(
        'the operator has seen the patch',
        (it) => it.observedGeneration === policy?.metadata.generation,
      );
    },
    scale: async (replicas) =>
      void (await kubectl(['scale', '-n', namespace, 'deployment/web', `--replicas=${replicas}`])),
    waitForReadyPods: (replicas) =>
      until(`${replicas} pods of ${namespace} are Ready and connected`, () => {
        const connected = operator.connected(namespace);
        return (
          pods().length === replicas &&
          pods().every((pod) => isReady(pod) && connected.has(pod.metadata.name))
        );
      }),
  };

  await testApp.edit(kind.first);
  await testApp.applyPolicy();
  await testApp.until(
    'the operator has adopted the source',
    ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
  );
  await apply(kind.manifests.pods);
  await testApp.waitForReadyPods(kind.replicas);
  if (kind.replicas === 0) await podsAreLetIn(namespace);
  else await waitUntilOperatorSeesReady(testApp);
  return testApp;
}

/**
 * The operator's watch of pods may lag behind ours, and a wave counts only pods that have started.
 * The metrics have the current count. The status has it up to 10 s later.
 */
function waitUntilOperatorSeesReady({ namespace, operator, replicas }: TestApp): Promise<void> {
  const series = `fleetreload_fleet_pods{namespace="${namespace}",policy="web",state="ready"} ${replicas}\n`;
  return until(`the operator sees ${replicas} Ready pods`, async () =>
    (await operator.metrics().catch(() => '')).includes(series),
  );
}

const POLICY_EVENTS = { fieldSelector: 'involvedObject.kind=ReloadPolicy,involvedObject.name=web' };

/** Deletes and recreates the namespace, with the label `fleetreload.dev/protect=manual`. */
export function makeAnew(namespace: string): Promise<void> {
  return recreateNamespace(namespace, { 'fleetreload.dev/protect': 'manual' });
}

/** Like `makeAnew`, but the namespace has not opted in. */
export function makeUnlabelled(namespace: string): Promise<void> {
  return recreateNamespace(namespace, {});
}

async function recreateNamespace(name: string, ownLabels: object): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted', ...ownLabels };
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } };
  await kubectl(['delete', 'namespace', name, '--ignore-not-found', `--timeout=${HANG_TIMEOUT}`]);
  await kubectl(['apply', '-f', '-'], JSON.stringify(namespace));
}

/** Maps every pod name to the same value, as in `each(reloads, 1)`. */
export function each<T>(
  pods: Readonly<Record<string, unknown>>,
  value: T,
): Readonly<Record<string, T>> {
  return Object.fromEntries(Object.keys(pods).map((name) => [name, value]));
}

/** The increase of each count since `before`. A new pod starts at 0. */
export function since(before: ReloadCounts, now: ReloadCounts): ReloadCounts {
  return Object.fromEntries(
    Object.entries(now).map(([name, count]) => [name, count - (before[name] ?? 0)]),
  );
}

/** Counts without names, in order: `[0, 0, 1]`. */
export function counts(reloads: ReloadCounts): readonly number[] {
  return Object.values(reloads).toSorted((a, b) => a - b);
}
