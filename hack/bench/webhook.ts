import { setTimeout as sleep } from 'node:timers/promises';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { SIDECAR_CONTAINER } from '../../lib/kube/pod-marks.ts';
import { type Cluster, createCluster } from '../../test/support/cluster.ts';
import { kubectl } from '../../test/support/kubectl.ts';
import { installOperator, type Operator } from '../../test/support/operator.ts';
import { sumHistograms, boundMs, type Histogram, parseHistogram, meanMs, since } from './histogram.ts';
import { type Findings, median, p99 } from './findings.ts';
import { collectSpans, connectTraced, type Span } from './spans.ts';
import { waitUntil } from './measure.ts';

const NAMESPACE = 'webhook';
const CREATES = Number(process.env.CREATES ?? 1000);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const WARM_UP = 300;
const PROMISED_MS = 10;
const INJECT_LABELS = { 'fleetreload.dev/inject': 'true' };
/** hack/make/bench.sh makes the API server send its spans to this socket, every 5 s. */
const SPANS_SOCKET = 'dist/bench/spans.sock';
const SPAN_FLUSH_MS = 6_000;

type PodCase = { readonly name: string; readonly pod: PodManifest; readonly creates: number };

const APP = { name: 'app-0', image: 'localhost/none:1', volumeMounts: [{ name: 'conf', mountPath: '/etc/app' }] };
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
/** The pod has about 330 kB, so the API server itself is slow with it. */
const LARGE: PodCase = { name: 'large', creates: Math.ceil(CREATES / 10), pod: largePod('large') };

/** Measures the time that the webhook adds to the creation of a pod, and compares it with pods that skip the webhook. */
export async function webhookBench(): Promise<Findings> {
  const cluster = await createCluster();
  const traced = await connectTraced();
  const collector = await collectSpans(SPANS_SOCKET, isWebhookCall);
  try {
    const operator = await installOperator(cluster);
    await makePolicies(cluster);
    const rounds: Round[] = [];
    for (const podCase of [SMALL, LARGE]) {
      await waitUntil(`a ${podCase.name} pod is injected, and the API server sends its spans`, async () => {
        return (await create(traced, podCase.pod, INJECT_LABELS)).isInjected && collector.spans.length > 0;
      });
      await createAlternately(traced, podCase.pod, Math.min(WARM_UP, podCase.creates));
      for (let round = 1; round <= ROUNDS; round++) rounds.push(await measure(traced, operator, podCase));
    }
    await sleep(SPAN_FLUSH_MS);
    return findings(rounds, collector.spans);
  } finally {
    collector.close();
    await traced.close();
    await cluster.kube.remove(`/api/v1/namespaces/${NAMESPACE}`);
    await cluster.close();
  }
}

type Created = { readonly isInjected: boolean; readonly ms: number };
/** `asking` are the pods with the inject label, and `others` those without it. `byWebhook` is the webhook's own measurement. */
type Round = {
  readonly name: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly asking: readonly Created[];
  readonly others: readonly Created[];
  readonly byWebhook: Histogram;
};

async function measure(kube: Kube, operator: Operator, { name, pod, creates }: PodCase): Promise<Round> {
  const before = await readWebhookHistogram(operator);
  const startMs = Date.now();
  const { asking, others } = await createAlternately(kube, pod, creates);
  return { name, startMs, endMs: Date.now(), asking, others, byWebhook: since(before, await readWebhookHistogram(operator)) };
}

/** Alternates between the two kinds of pods, so that both see the same load on the machine. */
async function createAlternately(kube: Kube, pod: PodManifest, times: number): Promise<Pick<Round, 'asking' | 'others'>> {
  const asking: Created[] = [];
  const others: Created[] = [];
  for (let i = 0; i < times; i++) {
    asking.push(await create(kube, pod, INJECT_LABELS));
    others.push(await create(kube, pod, {}));
  }
  return { asking, others };
}

/** Creates the pod as a dry run, which goes through admission and needs no node. */
async function create(kube: Kube, { metadata, spec }: PodManifest, extraLabels: Readonly<Record<string, string>>): Promise<Created> {
  const body = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: 'tried-', labels: { ...metadata?.labels, ...extraLabels } },
    spec,
  };
  const start = performance.now();
  const created = await kube.create<PodManifest>(`/api/v1/namespaces/${NAMESPACE}/pods`, body, { query: { dryRun: 'All' } });
  const ms = performance.now() - start;
  return { isInjected: created.spec.initContainers?.[0]?.name === SIDECAR_CONTAINER, ms };
}

/** Matches the API server's span for a call of our webhook. The span has the events `Request completed` and `Patch applied`. */
function isWebhookCall({ name, attributes }: Span): boolean {
  return name === 'Call mutating webhook' && attributes['webhook'] === 'inject.fleetreload.dev';
}

/** Adds up the histograms of both replicas, because the API server may call either one. */
async function readWebhookHistogram({ webhooks }: Operator): Promise<Histogram> {
  const pages = webhooks().map(async ({ status }) => await (await fetch(`http://${status?.podIP}:9090/metrics`)).text());
  return sumHistograms((await Promise.all(pages)).map((page) => parseHistogram(page, 'injection_duration_seconds')));
}

function findings(all: readonly Round[], spans: readonly Span[]): Findings {
  const rounds = all.map((round) => ({ ...round, calls: callsOf(round, spans) }));
  const ms = (value: number) => value.toFixed(1);
  const formatStatistic = (created: readonly Created[], statistic: (values: readonly number[]) => number) =>
    ms(statistic(created.map((each) => each.ms)));
  return {
    tables: [
      {
        title: 'Injection by the webhook',
        description: `Dry-run creates, one after another, in turn with as many of the same pod that does not ask for the sidecar; a row a round, times in ms. A small pod has one volume, a large one 30 containers, 40 volumes and 3,000 variables (330 kB). Answered: by the API server's own spans, from the review that it sends to the answer that it has read; then it applies the patch. By the webhook: its own histogram, of both replicas. Promised: an answer within ${PROMISED_MS} ms (p99).`,
        columns: [
          'pod',
          'calls',
          'answered: p50',
          'p99',
          'max',
          'with the patch: p50',
          'p99',
          'by the webhook: mean',
          'p99',
          'creating it: median',
          'p99',
          'without webhook: median',
          'p99',
        ],
        rows: rounds.map(({ name, asking, others, calls, byWebhook }) => {
          const answered = calls.map(({ startMs, endMs, events }) => (events['Request completed'] ?? endMs) - startMs);
          const patched = calls.map(({ startMs, endMs }) => endMs - startMs);
          return [
            name,
            calls.length,
            ms(median(answered)),
            ms(p99(answered)),
            ms(Math.max(...answered)),
            ms(median(patched)),
            ms(p99(patched)),
            meanMs(byWebhook).toFixed(2),
            boundMs(byWebhook, 0.99),
            formatStatistic(asking, median),
            formatStatistic(asking, p99),
            formatStatistic(others, median),
            formatStatistic(others, p99),
          ];
        }),
      },
    ],
    broken: rounds.flatMap(({ name, asking, others, calls }) => [
      ...(asking.every(({ isInjected }) => isInjected) ? [] : [`a ${name} pod that asked for the sidecar came without it`]),
      ...(others.some(({ isInjected }) => isInjected) ? [`a ${name} pod that did not ask for the sidecar has it`] : []),
      ...(calls.length === asking.length ? [] : [`the webhook was called ${calls.length} times for ${asking.length} ${name} pods`]),
    ]),
  };
}

/** Spans arrive seconds late, so they are matched to a round by their start times. */
function callsOf(round: Round, spans: readonly Span[]): readonly Span[] {
  return spans.filter(({ startMs }) => startMs >= round.startMs && startMs < round.endMs);
}

async function makePolicies({ kube }: Cluster): Promise<void> {
  await kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--timeout=120s']);
  await kube.create('/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  for (const app of ['small', 'large'])
    await kube.create(`/apis/fleetreload.dev/v1alpha1/namespaces/${NAMESPACE}/reloadpolicies`, {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: app },
      spec: {
        sources: Array.from({ length: 16 }, (_, i) => ({ configMap: { name: `config-${i}` } })),
        targets: { selector: { matchLabels: { app } } },
        handle: { signal: { container: 'app-0', process: 'nginx' } },
      },
    });
}

/** Returns a pod with 30 containers and 40 volumes. Half of the volumes use the sources `config-0` to `config-15`. */
function largePod(app: string): PodManifest {
  const volumes = Array.from({ length: 40 }, (_, i) => ({
    name: `volume-${i}`,
    configMap: { name: i % 2 === 0 ? `config-${(i / 2) % 16}` : `other-${i}`, items: items(20), defaultMode: 0o644 },
  }));
  const containers = Array.from({ length: 30 }, (_, i) => ({
    name: `app-${i}`,
    image: 'registry.example.com/shop/app@sha256:0f8fad5bd9cb469fa16570867728950e0f8fad5bd9cb469fa16570867728950e',
    env: Array.from({ length: 100 }, (_, e) => ({
      name: `VARIABLE_${e}`,
      valueFrom: { configMapKeyRef: { name: `other-${e}`, key: `key-${e}` } },
    })),
    volumeMounts: Array.from({ length: 10 }, (_, m) => ({ name: `volume-${(i + m) % 40}`, mountPath: `/etc/app/${m}` })),
  }));
  return { metadata: { labels: { app, tier: 'front' } }, spec: { securityContext: { runAsUser: 101, fsGroup: 101 }, containers, volumes } };
}

function items(count: number) {
  return Array.from({ length: count }, (_, i) => ({ key: `key-${i}.conf`, path: `sites/${i}/key-${i}.conf` }));
}
