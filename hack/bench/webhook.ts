/**
 * Benchmarks the admission webhook. It creates pods as dry runs, and reads the duration of each
 * webhook call from the API server's traces, which spans.ts collects.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Kube, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { kubectl } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { sidecarPolicy } from './fake-pods.ts';
import { type BenchCluster, type Findings, median, p99 } from './findings.ts';
import { waitUntil } from './measure.ts';
import { collectSpans, connectTraced, type Span } from './spans.ts';

const NAMESPACE = 'webhook';
const CREATES = Number(process.env.CREATES ?? 1000);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const WARM_UP_CREATES = 300;
const PROMISED_MS = 10;
const OPT_OUT = { 'fleetreload.dev/inject': 'false' };
/** hack/bench/run.sh makes the API server send its spans to this socket, every 5 s. */
const SPANS_SOCKET = 'dist/bench/spans.sock';
const SPAN_FLUSH_MS = 6_000;

type PodCase = { readonly name: string; readonly pod: PodManifest; readonly creates: number };

const APP = {
  name: 'app-0',
  image: 'localhost/none:1',
  volumeMounts: [{ name: 'conf', mountPath: '/etc/app' }],
};
const SMALL: PodCase = {
  name: 'small',
  creates: CREATES,
  pod: {
    metadata: { labels: { app: 'small' } },
    spec: {
      securityContext: { runAsUser: 101 },
      containers: [APP],
      volumes: [{ name: 'conf', configMap: { name: 'config-0' } }],
    },
  },
};
/** The pod has 900 variables, and is close to the largest spec that gets a sidecar. */
const LARGE: PodCase = { name: 'large', creates: Math.ceil(CREATES / 10), pod: largePod() };

/** Measures how long the API server waits for the webhook when it creates a pod. */
export async function webhookBench(cluster: BenchCluster): Promise<Findings> {
  const traced = await connectTraced();
  cluster.after(traced.close);
  const spans = await collectSpans(SPANS_SOCKET, isWebhookCall, cluster);
  await installOperator(cluster, USUAL_LEASE);
  await makePolicies(cluster);
  const rounds: Round[] = [];
  for (const podCase of [SMALL, LARGE]) {
    const isReady = async () => (await isInjected(traced, podCase.pod)) && spans.length > 0;
    await waitUntil(
      `a ${podCase.name} pod is injected, and the API server sends its spans`,
      isReady,
    );
    await runRound(traced, { ...podCase, creates: Math.min(WARM_UP_CREATES, podCase.creates) });
    for (let round = 1; round <= ROUNDS; round++) rounds.push(await runRound(traced, podCase));
  }
  await sleep(SPAN_FLUSH_MS);
  return findings(rounds, spans);
}

/** `injected` counts the pods that got the sidecar. Times are in ms since 1970. */
type Round = PodCase & {
  readonly startMs: number;
  readonly endMs: number;
  readonly injected: number;
};

async function runRound(kube: Kube, podCase: PodCase): Promise<Round> {
  const startMs = Date.now();
  // A pod that opts out must not reach the webhook. Otherwise the round has one call too many.
  if (await isInjected(kube, podCase.pod, OPT_OUT))
    throw new Error(`a ${podCase.name} pod that opts out has the sidecar`);
  let injected = 0;
  for (let i = 0; i < podCase.creates; i++) if (await isInjected(kube, podCase.pod)) injected += 1;
  return { ...podCase, startMs, endMs: Date.now(), injected };
}

/** Creates the pod as a dry run, which goes through admission and needs no node. */
async function isInjected(
  kube: Kube,
  { metadata, spec }: PodManifest,
  extraLabels: object = {},
): Promise<boolean> {
  const labels = { ...metadata?.labels, ...extraLabels };
  const body = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: 'tried-', labels },
    spec,
  };
  const created = await kube.create<PodManifest>(`/api/v1/namespaces/${NAMESPACE}/pods`, body, {
    query: { dryRun: 'All' },
  });
  return created.spec.initContainers?.[0]?.name === SIDECAR_CONTAINER;
}

/**
 * Matches the API server's span for a call of our webhook. The span has the events
 * `Request completed` and `Patch applied`.
 */
function isWebhookCall({ name, attributes }: Span): boolean {
  return (
    name === 'Call mutating webhook' && attributes['webhook'] === 'inject.webhook.fleetreload.dev'
  );
}

function findings(all: readonly Round[], spans: readonly Span[]): Findings {
  const rounds = all.map((round) => ({ ...round, calls: callsOf(round, spans) }));
  const rows = rounds.map(({ name, calls }) => {
    const latenciesMs = calls.map(
      ({ startMs, endMs, events }) => (events['Request completed'] ?? endMs) - startMs,
    );
    return [
      `a ${name} pod`,
      calls.length,
      ...[median(latenciesMs), p99(latenciesMs), Math.max(...latenciesMs)].map((ms) =>
        ms.toFixed(1),
      ),
      PROMISED_MS,
    ];
  });
  const description = `Dry-run creates, one after another; a row for each round. A small pod has one volume, a large one 15 containers, 40 volumes and 900 variables. The times are from the API server's own spans: from the review that it sends to the answer that it has read. Promised: an answer within ${PROMISED_MS} ms (p99).`;
  return {
    tables: [
      {
        title: 'Injection by the webhook',
        description,
        columns: ['pod', 'calls', 'median ms', 'p99 ms', 'longest ms', 'target'],
        judged: ['p99 ms'],
        rows,
      },
    ],
    broken: rounds.flatMap(({ name, creates, injected, calls }) => [
      ...(injected === creates ? [] : [`a ${name} pod came without the sidecar`]),
      ...(calls.length === creates
        ? []
        : [`the webhook was called ${calls.length} times for ${creates} ${name} pods`]),
    ]),
  };
}

/** Spans arrive seconds late, so they are matched to a round by their start times. */
function callsOf(round: Round, spans: readonly Span[]): readonly Span[] {
  return spans.filter(({ startMs }) => startMs >= round.startMs && startMs < round.endMs);
}

async function makePolicies({ kube, after }: BenchCluster): Promise<void> {
  await kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--timeout=120s']);
  await kube.create('/api/v1/namespaces', {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: NAMESPACE, labels: { 'fleetreload.dev/protect': 'manual' } },
  });
  after(() => kube.remove(`/api/v1/namespaces/${NAMESPACE}`));
  const sources = Array.from({ length: 16 }, (_, i) => ({ configMap: { name: `config-${i}` } }));
  const spec = { sources, handle: { signal: { container: 'app-0', process: 'nginx' } } };
  for (const { name } of [SMALL, LARGE])
    await kube.create(pathIn(POLICIES, NAMESPACE), sidecarPolicy(name, spec));
}

/**
 * Returns a pod with 15 containers and 40 volumes. Half of the volumes use the sources `config-0`
 * to `config-15`.
 */
function largePod(): PodManifest {
  const items = Array.from({ length: 20 }, (_, i) => ({
    key: `key-${i}.conf`,
    path: `sites/${i}/key-${i}.conf`,
  }));
  const volumes = Array.from({ length: 40 }, (_, i) => ({
    name: `volume-${i}`,
    configMap: {
      name: i % 2 === 0 ? `config-${(i / 2) % 16}` : `other-${i}`,
      items,
      defaultMode: 0o644,
    },
  }));
  const containers = Array.from({ length: 15 }, (_, i) => ({
    name: `app-${i}`,
    image:
      'registry.example.com/shop/app@sha256:0f8fad5bd9cb469fa16570867728950e0f8fad5bd9cb469fa16570867728950e',
    env: Array.from({ length: 60 }, (_, e) => ({
      name: `VARIABLE_${e}`,
      valueFrom: { configMapKeyRef: { name: `other-${e}`, key: `key-${e}` } },
    })),
    volumeMounts: Array.from({ length: 10 }, (_, m) => ({
      name: `volume-${(i + m) % 40}`,
      mountPath: `/etc/app/${m}`,
    })),
  }));
  const spec = { securityContext: { runAsUser: 101, fsGroup: 101 }, containers, volumes };
  return { metadata: { labels: { app: 'large', tier: 'front' } }, spec };
}
