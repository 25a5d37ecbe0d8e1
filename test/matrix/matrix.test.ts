/**
 * The front page's promise, however a change arrives. A good change starts each pod once. A bad one reaches one pod, and goes back by itself. The
 * status never claims what the pods contradict. ONLY="kustomize crashes" picks the cells that have these words.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { suite } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { makeAnew } from '../support/fleet.ts';
import { kubectl } from '../support/kubectl.ts';
import { ask } from '../support/starting-fleet.ts';
import { type Stage, story } from '../support/story.ts';
import { until } from '../support/until.ts';

const PODS = 4;
/** The ConfigMap alone; with an annotation of the template; under a new name, and the old one is pruned; with another pod spec. */
const WAYS = ['edit', 'checksum', 'kustomize', 'release'] as const;
/** `hot` is a Deployment whose app reloads. */
const WORKLOADS = ['deployment', 'statefulset', 'hot'] as const;
const CHANGES = ['good', 'crashes', 'errors'] as const;
/** The gate `errors` needs minutes. With GATE=1 an HTTP gate finds the failed orders, in a short bake. */
const HAS_GATE = process.env['GATE'] === '1';

type Cell = {
  readonly way: (typeof WAYS)[number];
  readonly workload: (typeof WORKLOADS)[number];
  readonly change: (typeof CHANGES)[number];
};

const words = process.env['ONLY']?.split(' ').filter(Boolean) ?? [];
const CELLS = WAYS.flatMap((way) =>
  WORKLOADS.flatMap((workload) => CHANGES.map((change): Cell => ({ way, workload, change }))),
).filter((cell) => words.every((word) => Object.values<string>(cell).includes(word)));
assert.notEqual(CELLS.length, 0, `no cell has the words ${words.join(' ')}`);

suite('the promise holds for each way, workload and change', { concurrency: 3 }, () => {
  for (const cell of CELLS) story(Object.values(cell).join(' '), (stage) => play(stage, cell));
});

async function play(stage: Stage, cell: Cell): Promise<void> {
  const { namespace } = stage;
  const apply = (...items: readonly object[]) =>
    kubectl(
      ['apply', '-n', namespace, '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
  const waitFor = (what: string, holds: (now: Seen) => boolean, ms = 180_000) =>
    // Each poll also sends orders, so the pause sets their rate.
    until(what, async () => holds(await observe(stage)) || sleep(500, false), ms);
  await makeAnew(namespace);
  await kubectl(['label', 'namespace', namespace, 'fleetreload.dev/inject=true']);
  const old = manifestsOf(cell, 'old');
  await apply(old.config, old.policy);
  await waitFor(
    'the policy has a stable revision',
    ({ status }) => status.stableRevision !== undefined,
  );
  await apply(old.workload);
  await waitFor('all pods serve the old config', (now) => now.isReady && allServe(now, 'old'));
  const before = new Set((await observe(stage)).pods.map(({ uid }) => uid));

  await apply(...Object.values(manifestsOf(cell, cell.change)));
  if (cell.way === 'kustomize')
    await kubectl(['delete', 'configmap', '-n', namespace, old.config.metadata.name]);
  const started = new Set<string>();
  // Only a person can give a StatefulSet its old pod spec back.
  const canGoBack = cell.workload !== 'statefulset' || cell.way !== 'release';
  const hasEnded = (now: Seen) => {
    const { status, isReady, pods } = now;
    const changed = pods.filter(({ config }) => config === cell.change);
    // Until the operator has seen the change, the status is about the old config.
    const isSeen = (status.rollout ?? 0) > 0;
    assert.ok(
      !(isSeen && isReady && pods.some(({ config }) => config === 'old')),
      'Ready while pods have the old config',
    );
    if (cell.change !== 'good') {
      assert.ok(changed.length <= 1, `the change reached ${changed.length} pods`);
      assert.ok(
        status.outcome !== 'RolledBack' || !changed.some(({ serves }) => serves),
        'RolledBack while a pod serves the change',
      );
      return status.phase === 'Degraded' && (!canGoBack || allServe(now, 'old'));
    }
    for (const { uid, config } of pods)
      if (config !== undefined && !before.has(uid)) started.add(uid);
    assert.ok(started.size <= PODS, `${started.size} pods were started for ${PODS}`);
    assert.ok(
      pods.filter(({ serves }) => serves).length >= PODS - 1,
      'more than one pod is unavailable',
    );
    return isReady && allServe(now, 'good');
  };
  await waitFor(
    cell.change === 'good' ? 'all pods serve the change' : 'the change is refused',
    hasEnded,
    420_000,
  );
}

/** What a pipeline applies. Each workload has Kubernetes' default strategy. */
function manifestsOf({ way, workload, change }: Cell, value: string) {
  const hash = value === 'old' ? '7c8d9bk4t2' : 'g5h6f2m9t8';
  const name = way === 'kustomize' ? `web-config-${hash}` : 'web-config';
  const selector = { matchLabels: { app: 'web' } };
  const annotations = {
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': '8080',
    ...(way === 'checksum' && { checksum: hash }),
  };
  const container = {
    name: 'web',
    image: 'localhost/node:24',
    command: [
      'node',
      '--input-type=module-typescript',
      '-e',
      readFileSync(`${import.meta.dirname}/app.ts`, 'utf8'),
    ],
    env: [{ name: 'VERSION', value: way === 'release' && value !== 'old' ? '2.0' : '1.0' }],
    resources: { requests: { cpu: '10m' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 2, timeoutSeconds: 3 },
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
  };
  const pod = {
    terminationGracePeriodSeconds: 1,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes: [{ name: 'config', configMap: { name } }],
  };
  const policy = {
    targets: { selector },
    waves: [
      { upTo: 1, bake: change === 'errors' && !HAS_GATE ? '2m' : '25s' },
      { upTo: '100%', bake: '3s' },
    ],
    ...(HAS_GATE && {
      gates: { http: [{ name: 'orders', port: 8080, path: '/orders', interval: '2s' }] },
    }),
    ...(workload === 'hot' && {
      sources: [{ configMap: { name } }],
      handle: { http: { port: 8080, path: '/reload' } },
    }),
  };
  return {
    config: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value } },
    policy: {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web' },
      spec: policy,
    },
    workload: {
      apiVersion: 'apps/v1',
      kind: workload === 'statefulset' ? 'StatefulSet' : 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: PODS,
        selector,
        template: { metadata: { labels: selector.matchLabels, annotations }, spec: pod },
      },
    },
  };
}

type Seen = Awaited<ReturnType<typeof observe>>;
type State = { readonly running?: object; readonly terminated?: { readonly message?: string } };
type AppPod = {
  readonly metadata: { readonly uid: string; readonly deletionTimestamp?: string };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly { ready: boolean; state: State; lastState: State }[];
  };
};

/** Reads the status first, and then asks the pods: what the status claims must be true by then. */
async function observe({ namespace, cluster: { kube } }: Stage) {
  const policy = await kube.get<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies/web`,
  );
  const { status = {}, metadata } = policy ?? {};
  const { items } = await kube.list<AppPod>(`/api/v1/namespaces/${namespace}/pods`);
  const pods = await Promise.all(
    items.filter((pod) => pod.metadata.deletionTimestamp === undefined).map(askPod),
  );
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return {
    status,
    pods,
    isReady: status.observedGeneration === metadata?.generation && ready?.status === 'True',
  };
}

/** `config` is what the app runs, or ran when it ended. */
async function askPod({
  metadata: { uid },
  status: { podIP, containerStatuses: [app] = [] },
}: AppPod) {
  const answer = app?.state.running ? await ask(`http://${podIP}:8080/`) : 'failed: not running';
  if (answer.startsWith('failed:'))
    return {
      uid,
      serves: false,
      config: (app?.state.terminated ?? app?.lastState.terminated)?.message,
    };
  for (let i = 0; i < 4; i++) void ask(`http://${podIP}:8080/orders`);
  return { uid, serves: app?.ready === true, config: answer };
}

function allServe({ pods }: Seen, value: string): boolean {
  return pods.length === PODS && pods.every(({ serves, config }) => serves && config === value);
}
