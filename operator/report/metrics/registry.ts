import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import { policyMetrics, type Standing } from './policy-metrics.ts';
import { reloadMetrics } from './reload-metrics.ts';
import { watchMetrics } from '../../../lib/kube/watch-metrics.ts';
import { X509Certificate } from 'node:crypto';
import { type Counters, type Refusal, REFUSALS } from '../../link/counters.ts';
import type { ReviewResult } from '../../webhook/webhook.ts';

export type Metrics = ReturnType<typeof createMetrics>;

/**
 * The operator's /metrics. Labels are bounded: they contain no pod and no free text.
 * A policy has about 20 series, and 45 after its first rollout. Only the leader has them. All other series are fewer than 150.
 */
export function createMetrics(now: () => number = Date.now) {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const { beginAtZero, gone: removeReloadSeries, ...reloads } = reloadMetrics(registry);
  const policies = policyMetrics(registry, now);
  const reconciles = reconcileMetrics(registry);

  return {
    registry,
    text: () => registry.metrics(),
    contentType: registry.contentType,
    counters: linkMetrics(registry),
    ...reloads,
    ...watchMetrics(registry),
    serves: certificateMetrics(registry).serves,
    ...messageMetrics(registry),
    leads: reconciles.leads,
    reconciled: reconciles.reconciled,
    waited: reconciles.waited,
    queue: reconciles.queue,
    setPolicy: (namespace: string, policy: string, standing: Standing) => {
      if (!policies.isKnown(namespace, policy)) beginAtZero(namespace, policy);
      policies.setPolicy(namespace, policy, standing);
    },
    /** Removes the series of a deleted policy. Otherwise they would pile up in a cluster that creates and deletes policies all day. */
    gone: (namespace: string, policy: string) => {
      policies.gone(namespace, policy);
      removeReloadSeries(namespace, policy);
    },
    /** Resets the gauges when the leadership ends. Counters stay. */
    forget: () => {
      policies.forget();
      reconciles.forget();
    },
  };
}

/** The webhook's /metrics. */
export function createWebhookMetrics() {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return {
    registry,
    text: () => registry.metrics(),
    contentType: registry.contentType,
    ...watchMetrics(registry),
    webhookServes: certificateMetrics(registry).webhookServes,
    ...injectionMetrics(registry),
  };
}

const SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

/** Metrics of the leader's loop: which replica leads, the queue, and the duration of reconciles. */
function reconcileMetrics(registry: Registry) {
  const registers = [registry];
  let depth = (): number => 0;

  const leader = new Gauge({ name: 'leader', help: 'Whether this replica leads: 1 on one replica, 0 on the others.', registers });
  const reconciles = new Counter({
    name: 'passes_total',
    help: 'Reconciles of a policy: observe, plan, record, publish. Leader only.',
    labelNames: ['result'] as const,
    registers,
  });
  const took = new Histogram({
    name: 'pass_duration_seconds',
    help: 'The duration of a reconcile, whether it succeeded or failed. Leader only.',
    buckets: SECONDS,
    registers,
  });
  const queued = new Gauge({
    name: 'queue_depth',
    help: 'Policies that are due and wait for their reconcile. Leader only.',
    registers,
    collect() {
      this.set(depth());
    },
  });
  const waited = new Histogram({
    name: 'queue_wait_seconds',
    help: 'From when a policy was due to the start of its reconcile. Leader only.',
    buckets: SECONDS,
    registers,
  });
  // The series begin at 0, so that Prometheus sees the first increase.
  for (const result of ['done', 'failed'] as const) reconciles.inc({ result }, 0);
  queued.set(0);

  return {
    leads: (isLeader: boolean) => leader.set(isLeader ? 1 : 0),
    reconciled: (result: 'done' | 'failed', tookMs: number) => {
      reconciles.inc({ result });
      took.observe(tookMs / 1000);
    },
    waited: (ms: number) => waited.observe(ms / 1000),
    /** Sets the function that returns the queue's depth at each scrape. */
    queue: (getDepth: () => number) => {
      depth = getDepth;
    },
    forget: () => {
      depth = () => 0;
    },
  };
}

function messageMetrics(registry: Registry) {
  const messages = new Counter({
    name: 'messages_total',
    help: 'Tries to tell a receiver of a rollout: accepted, refused (a 3xx or 4xx), or away. What was not accepted is tried again. Leader only.',
    labelNames: ['receiver', 'result'] as const,
    registers: [registry],
  });
  return { messageSent: (receiver: string, result: 'accepted' | 'refused' | 'away') => messages.inc({ receiver, result }) };
}

/** The sidecars' streams. Only the leader has any: the others refuse with `not_leader`. */
function linkMetrics(registry: Registry): Counters {
  const registers = [registry];
  const streams = new Gauge({ name: 'link_streams', help: 'Sidecars connected.', registers });
  const accepted = new Counter({ name: 'link_accepted_total', help: 'Streams accepted.', registers });
  const refused = new Counter({
    name: 'link_refused_total',
    help: 'Streams refused. busy, unknown_pod, review_failed and not_leader are dialled again.',
    labelNames: ['reason'] as const,
    registers,
  });
  const ended = new Counter({ name: 'link_ended_total', help: 'Streams ended.', labelNames: ['reason'] as const, registers });
  const ignored = new Counter({
    name: 'link_ignored_frames_total',
    help: 'Frames that matched nothing in flight.',
    labelNames: ['frame'] as const,
    registers,
  });
  const outranked = new Counter({
    name: 'link_outranked_total',
    help: 'Pods that had seen a higher epoch than ours: as they dialled (hello), or as they refused what we told them (ack).',
    labelNames: ['by'] as const,
    registers,
  });
  const acks = new Counter({
    name: 'link_acks_total',
    help: 'Answers of pods, by proof, or refused. Also where nothing had to be fired, which reload_total leaves out.',
    labelNames: ['outcome'] as const,
    registers,
  });
  const reviews = new Counter({ name: 'link_token_reviews_total', help: 'TokenReviews asked of the API server.', registers });
  const sent = new Counter({ name: 'link_sent_bytes_total', help: 'Bytes of files sent to sidecars.', registers });
  // Prometheus sees no increase in a series that begins at 1.
  for (const reason of Object.keys(REFUSALS) as Refusal[]) refused.inc({ reason }, 0);

  return {
    streams: (open) => streams.set(open),
    accepted: () => accepted.inc(),
    refused: (reason) => refused.inc({ reason }),
    ended: (reason) => ended.inc({ reason }),
    ignored: (frame) => ignored.inc({ frame }),
    outranked: (by) => outranked.inc({ by }),
    acked: (outcome) => acks.inc({ outcome }),
    reviewed: () => reviews.inc(),
    sentBytes: (bytes) => sent.inc(bytes),
  };
}

/** The validity of certificates. `serving` is this replica's, `ca` is the CA that signed it, and `webhook` is the webhook's. */
function certificateMetrics(registry: Registry) {
  const registers = [registry];
  const start = new Gauge({
    name: 'certificate_start_timestamp_seconds',
    help: 'From when a certificate is good: serving, ca (which signed it), webhook (of each replica of the webhook). Each replica.',
    labelNames: ['certificate'] as const,
    registers,
  });
  const expiry = new Gauge({
    name: 'certificate_expiry_timestamp_seconds',
    help: 'When a certificate expires: serving, ca (which signed it), webhook (of each replica of the webhook). Each replica.',
    labelNames: ['certificate'] as const,
    registers,
  });
  const record = (certificate: 'serving' | 'ca' | 'webhook', { validFrom, validTo }: X509Certificate) => {
    start.set({ certificate }, Date.parse(validFrom) / 1000);
    expiry.set({ certificate }, Date.parse(validTo) / 1000);
  };
  return {
    /** Records the operator's certificate, and the CA in `bundle` that signed it. Both are PEM. */
    serves: (cert: string, bundle: string) => {
      const serving = new X509Certificate(cert);
      record('serving', serving);
      const ca = certificatesIn(bundle).find(({ publicKey }) => serving.verify(publicKey));
      if (ca !== undefined) record('ca', ca);
    },
    webhookServes: (cert: string) => record('webhook', new X509Certificate(cert)),
  };
}

function certificatesIn(bundle: string): readonly X509Certificate[] {
  return (bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((pem) => new X509Certificate(pem));
}

function injectionMetrics(registry: Registry) {
  const registers = [registry];
  const reviews = new Counter({
    name: 'injections_total',
    help: 'Reviews of pods that ask for the sidecar. Each replica of the webhook.',
    labelNames: ['result'] as const,
    registers,
  });
  const took = new Histogram({
    name: 'injection_duration_seconds',
    help: 'From the whole review to the answer. Each replica of the webhook.',
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5],
    registers,
  });
  return {
    reviewed: (result: ReviewResult, tookMs: number) => {
      reviews.inc({ result });
      took.observe(tookMs / 1000);
    },
  };
}
