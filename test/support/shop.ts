/**
 * Fixtures for tests of the label `fleetreload.dev/protect`. A "shop" is a namespace with small
 * busybox workloads, for which the operator generates the policies.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isReady, type Pod, SOME_CPU } from './containers.ts';
import { kubectl } from './kubectl.ts';
import type { Stage } from './story.ts';
import { makeUnlabelled } from './test-app.ts';
import { until } from './until.ts';

export const API = 'fleetreload.dev/v1alpha1';

/** The spec of a ReloadClass with short bakes. */
export const QUICK = {
  waves: [
    { upTo: 1, bake: '1s' },
    { upTo: '100%', bake: '1s' },
  ],
};

/** The annotations of a workload that wants its pods replaced for edits, although they hold state. */
export const RESTARTS = { 'fleetreload.dev/delivery': 'Restart' };

export const configOf = (name: string, version: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { version },
});

export const READINESS = { tcpSocket: { port: 8080 }, periodSeconds: 1 };

/** A container that reads `version` from the ConfigMap `name`, and exits if the value is `bad`. */
export const containerOf = (name: string) => ({
  name: 'app',
  image: 'localhost/busybox:1',
  command: ['sh', '-c', '[ "$version" != bad ] && exec httpd -f -p 8080'],
  readinessProbe: READINESS,
  envFrom: [{ configMapRef: { name } }],
  resources: SOME_CPU,
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
});

export const POD_SECURITY = {
  runAsNonRoot: true,
  runAsUser: 65532,
  seccompProfile: { type: 'RuntimeDefault' },
};

/** All workloads have the same labels, so only their kind and name tell their pods apart. */
export function workloadOf(
  name: string,
  { kind = 'Deployment', replicas = 2, annotations = {}, more = {} } = {},
) {
  const labels = { app: 'shop' };
  const spec = {
    terminationGracePeriodSeconds: 0,
    securityContext: POD_SECURITY,
    containers: [containerOf(name)],
  };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, annotations },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
      ...more,
    },
  };
}

/**
 * A pod template whose app serves the files of the ConfigMap `web`, and does not start on `bad`.
 */
export function servingTemplate(name: string) {
  const container = {
    ...containerOf('web'),
    command: ['sh', '-c', '! grep -q bad /files/version && exec httpd -f -p 8080 -h /files'],
    envFrom: [],
    volumeMounts: [{ name: 'files', mountPath: '/files' }],
  };
  const spec = {
    ...workloadOf('web').spec.template.spec,
    containers: [container],
    volumes: [{ name: 'files', configMap: { name: 'web' } }],
  };
  return { metadata: { labels: { app: 'shop', template: name } }, spec };
}

/** Such as `blue 1`: the name of the pod's `servingTemplate`, and the version that it serves. */
export async function askPod(pod: Pod): Promise<string> {
  if (!isReady(pod)) return 'not Ready';
  const version = await fetch(`http://${pod.status?.podIP}:8080/version`, {
    signal: AbortSignal.timeout(5000),
  })
    .then((response) => response.text())
    .catch(() => '?');
  return `${pod.metadata.labels?.['template']} ${version}`;
}

/** A namespace with a class of its own, which has the namespace's name. */
export async function createShop({ namespace, cluster, t }: Stage, classSpec: object = QUICK) {
  await makeUnlabelled(namespace);
  const run = (...args: readonly string[]) => kubectl([...args, '-n', namespace]);
  const apply = (...items: readonly object[]) =>
    kubectl(
      ['apply', '-n', namespace, '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
  const setClass = (spec: object) =>
    apply({ apiVersion: API, kind: 'ReloadClass', metadata: { name: namespace }, spec });
  await setClass(classSpec);
  t.after(() =>
    kubectl(['delete', 'reloadclass', namespace, '--ignore-not-found']).catch((error: unknown) => {
      // A story that uninstalls us has deleted the CRD, and the class with it.
      if (!String(error).includes("doesn't have a resource type")) throw error;
    }),
  );
  await run('annotate', 'namespace', namespace, `fleetreload.dev/class=${namespace}`);
  const seen = new Map<string, Pod>();
  const allPods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) =>
    seen.set(pod.metadata.uid, pod),
  );
  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/${API}/namespaces/${namespace}/reloadpolicies`,
  );
  const pods = () =>
    allPods.list().filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const status = (policy = 'deployment-web') =>
    policies.get(`${namespace}/${policy}`)?.status ?? {};
  const names = () =>
    policies
      .list()
      .map(({ metadata }) => metadata.name)
      .toSorted()
      .join();
  const wait = (what: string, holds: () => boolean | Promise<boolean>) => until(what, holds);
  return {
    run,
    apply,
    setClass,
    /** Every pod seen so far, by uid. */
    seen,
    pods,
    status,
    wait,
    /** `value` is the suffix for `kubectl label`: `=true` sets the label, and `-` removes it. */
    protect: (value = '=true') =>
      run('label', 'namespace', namespace, `fleetreload.dev/protect${value}`),
    /** Waits until the policies' names, sorted and joined with commas, equal `expected`. */
    hasPolicies: (expected: string) =>
      wait(`the policies are ${expected || 'gone'}`, () => names() === expected),
    isWhole: (count: number) =>
      wait(`${count} pods are Ready`, () => pods().length === count && pods().every(isReady)),
    /** Waits until the sorted answers of all pods are these: see `askPod`. */
    answers: async (...expected: readonly string[]) => {
      const ask = async () => (await Promise.all(pods().map(askPod))).toSorted().join();
      const isMet = async () => pods().every(isReady) && (await ask()) === expected.join();
      await until(`the pods answer ${expected.join()}`, isMet, 180_000).catch(
        async (error: unknown) => {
          throw new Error(`${String(error)}. They answer ${await ask()}`);
        },
      );
    },
    /** The value that each pod started with. */
    versions: async () =>
      (
        await Promise.all(
          pods().map(({ metadata }) =>
            kubectl([
              'exec',
              '-n',
              namespace,
              metadata.name,
              '--',
              'sh',
              '-c',
              'echo $version',
            ]).catch(() => '?'),
          ),
        )
      )
        .map((it) => it.trim())
        .join(),
  };
}

export function isPinned({ metadata }: Pod): boolean {
  return metadata.annotations?.['fleetreload.dev/revision'] !== undefined;
}

export function protectionOf({
  conditions,
}: NonNullable<ReloadPolicy['status']>): string | undefined {
  return conditions?.find(({ type }) => type === 'Protected')?.reason;
}
