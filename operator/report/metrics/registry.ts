/** The Prometheus metrics of the operator and of the webhook. */

import { X509Certificate } from 'node:crypto';
import { createRegistry, type Metered, watchMetrics } from '../../../lib/http/endpoints.ts';
import { type Counters, REFUSALS, type Refusal } from '../../link/counters.ts';
import type { WebhookState } from '../../observe/installation/observe-webhook.ts';
import type { ReviewResult } from '../../webhook/webhook.ts';
import { policyMetrics } from './policy-metrics.ts';
import type { countUnprotectedByNamespace } from './unprotected-workloads.ts';

export type Metrics = ReturnType<typeof createMetrics>;

const SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
const REVIEW_SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5];

/**
 * The operator's /metrics. Labels are bounded: they contain no pod and no free text.
 * A policy has about 20 series, and 45 after its first rollout. Only the leader has them. All other
 * series are fewer than 150.
 */
export function createMetrics(now: () => number = Date.now) {
  const metered = createRegistry();
  const { registry, gauge, counter, histogram } = metered;
  const policies = policyMetrics(metered, now);
  let queueDepth = () => 0;
  let countUnprotected = (): ReturnType<typeof countUnprotectedByNamespace> => [];
  let listBoundWithoutLabel = (): readonly string[] => [];

  const leader = gauge(
    'fleetreload_leader',
    [],
    'Whether this replica leads: 1 on one replica, 0 on the others.',
  );
  const reconciles = counter(
    'fleetreload_passes_total',
    ['result'],
    'Reconciles of a policy: observe, plan, record, publish. Leader only.',
  );
  const took = histogram(
    'fleetreload_pass_duration_seconds',
    [],
    'The duration of a reconcile, whether it succeeded or failed. Leader only.',
    SECONDS,
  );
  gauge(
    'fleetreload_queue_depth',
    [],
    'Policies that are due and wait for their reconcile. Leader only.',
    (depth) => depth.set(queueDepth()),
  );
  const waited = histogram(
    'fleetreload_queue_wait_seconds',
    [],
    'From when a policy was due to the start of its reconcile. Leader only.',
    SECONDS,
  );
  gauge(
    'fleetreload_unprotected_workloads',
    ['namespace', 'reason'],
    'Workloads that read config, and have no policy (NoPolicy), or one that would not stop a bad edit (NotProtected). Leader only.',
    (unprotected) => {
      for (const [namespace, counts] of countUnprotected())
        for (const [reason, count] of Object.entries(counts))
          if (count > 0) unprotected.set({ namespace, reason }, count);
    },
  );
  gauge(
    'fleetreload_role_binding_without_label',
    ['namespace'],
    'The namespace has lost the label, and the operator still has its RoleBinding for Secrets and logs. Leader only.',
    (bound) => {
      for (const namespace of listBoundWithoutLabel()) bound.set({ namespace }, 1);
    },
  );
  const webhookState = gauge(
    'fleetreload_webhook_state',
    ['state', 'port'],
    'Whether the API server reaches the webhook: 1 for reached, blocked, down (no Ready pod) or unknown (the dry run is rejected). Leader only.',
  );
  const messages = counter(
    'fleetreload_messages_total',
    ['receiver', 'result'],
    'Tries to send a message to a receiver: accepted, refused (a 3xx or 4xx), or away. What was not accepted is tried again. Leader only.',
  );
  // The series begin at 0, so that Prometheus sees the first increase.
  for (const result of ['done', 'failed']) reconciles.inc({ result }, 0);
  const recordCertificate = certificateMetrics(metered);

  return {
    registry,
    ...policies,
    counters: linkMetrics(metered),
    watches: watchMetrics(metered),
    leads: (isLeader: boolean) => leader.set(isLeader ? 1 : 0),
    reconciled: (result: 'done' | 'failed', tookMs: number) => {
      reconciles.inc({ result });
      took.observe(tookMs / 1000);
    },
    waited: (ms: number) => waited.observe(ms / 1000),
    /** Sets the function that returns the queue's depth at each scrape. */
    queue: (getDepth: () => number) => void (queueDepth = getDepth),
    /** Sets the function that counts unprotected workloads at each scrape. */
    unprotected: (count: typeof countUnprotected) => void (countUnprotected = count),
    boundWithoutLabel: (list: typeof listBoundWithoutLabel) => void (listBoundWithoutLabel = list),
    webhookChanged: (state: WebhookState, port: number) => {
      webhookState.reset();
      webhookState.set({ state, port }, 1);
    },
    messageSent: (receiver: string, result: 'accepted' | 'refused' | 'away') =>
      messages.inc({ receiver, result }),
    /** Records the operator's certificate, and the CA in `bundle` that signed it. Both are PEM. */
    serves: (cert: string, bundle: string) => {
      recordCertificate('serving', cert);
      const ca = findSigner(cert, bundle);
      if (ca !== undefined) recordCertificate('ca', ca);
    },
    /** Resets the gauges when the leadership ends. Counters stay. */
    forget: () => {
      policies.forget();
      webhookState.reset();
      queueDepth = () => 0;
      countUnprotected = () => [];
      listBoundWithoutLabel = () => [];
    },
  };
}

/** The webhook's /metrics. */
export function createWebhookMetrics() {
  const metered = createRegistry();
  const { registry, counter, histogram } = metered;
  const reviews = counter(
    'fleetreload_injections_total',
    ['result'],
    'Reviews of new pods in namespaces that have opted in. Each replica of the webhook.',
  );
  const took = histogram(
    'fleetreload_injection_duration_seconds',
    [],
    'From the whole review to the answer. Each replica of the webhook.',
    REVIEW_SECONDS,
  );
  const recordCertificate = certificateMetrics(metered);
  return {
    registry,
    watches: watchMetrics(metered),
    webhookServes: (cert: string) => recordCertificate('webhook', cert),
    reviewed: (result: ReviewResult, tookMs: number) => {
      reviews.inc({ result });
      took.observe(tookMs / 1000);
    },
  };
}

/** The sidecars' streams. Only the leader has any: the others refuse with `not_leader`. */
function linkMetrics({ gauge, counter }: Metered): Counters {
  const streams = gauge('fleetreload_link_streams', [], 'Sidecars connected.');
  const accepted = counter('fleetreload_link_accepted_total', [], 'Streams accepted.');
  const refused = counter(
    'fleetreload_link_refused_total',
    ['reason'],
    'Streams refused. busy, unknown_pod, review_failed and not_leader are dialled again.',
  );
  const ended = counter('fleetreload_link_ended_total', ['reason'], 'Streams ended.');
  const ignored = counter(
    'fleetreload_link_ignored_frames_total',
    ['frame'],
    'Frames that matched nothing in flight.',
  );
  const outranked = counter(
    'fleetreload_link_outranked_total',
    ['by'],
    'Pods that reported a higher epoch than ours: in a hello, or in an ack.',
  );
  const acks = counter(
    'fleetreload_link_acks_total',
    ['outcome'],
    'Acks of pods, by proof, or refused. Unlike reload_total, also without a reload.',
  );
  const reviews = counter(
    'fleetreload_link_token_reviews_total',
    [],
    'TokenReviews sent to the API server.',
  );
  const sent = counter('fleetreload_link_sent_bytes_total', [], 'Bytes of files sent to sidecars.');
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

/**
 * The validity of certificates. `serving` is this replica's, `ca` is the CA that signed it, and
 * `webhook` is the webhook's.
 */
function certificateMetrics({ gauge }: Metered) {
  const which =
    'serving, ca (which signed it), webhook (of each replica of the webhook). Each replica.';
  const start = gauge(
    'fleetreload_certificate_start_timestamp_seconds',
    ['certificate'],
    `When a certificate becomes valid: ${which}`,
  );
  const expiry = gauge(
    'fleetreload_certificate_expiry_timestamp_seconds',
    ['certificate'],
    `When a certificate expires: ${which}`,
  );
  return (certificate: 'serving' | 'ca' | 'webhook', pem: string): void => {
    const { validFrom, validTo } = new X509Certificate(pem);
    start.set({ certificate }, Date.parse(validFrom) / 1000);
    expiry.set({ certificate }, Date.parse(validTo) / 1000);
  };
}

/**
 * This function is not in lib/pki, because the webhook would then load the library that signs
 * certificates.
 */
function findSigner(cert: string, bundle: string): string | undefined {
  const cas = bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return cas.find((ca) => new X509Certificate(cert).verify(new X509Certificate(ca).publicKey));
}
