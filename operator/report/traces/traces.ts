/** Each rollout is one OpenTelemetry trace. This file sends finished spans to a collector. */

import type { Clock, Log } from '../../../lib/process/process.ts';
import { Problem } from '../../../lib/text/problem.ts';
import type { Send } from './otlp.ts';
import type { Span } from './spans.ts';

/**
 * The collector's URL, from OpenTelemetry's variables. Null if traces are off. A Problem says why
 * the variables cannot be used.
 */
export function endpointIn(env: NodeJS.ProcessEnv): URL | Problem | null {
  const base = (env['OTEL_EXPORTER_OTLP_ENDPOINT'] ?? '').trim().replace(/\/$/, '');
  const text =
    (env['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'] ?? '').trim() || (base && `${base}/v1/traces`);
  const isDisabled =
    env['OTEL_SDK_DISABLED']?.toLowerCase() === 'true' || env['OTEL_TRACES_EXPORTER'] === 'none';
  if (text === '' || isDisabled) return null;
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    return new Problem('the endpoint is not an http:// or https:// address');
  const protocol = env['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL'] || env['OTEL_EXPORTER_OTLP_PROTOCOL'];
  if (protocol?.trim() === 'grpc')
    return new Problem(
      'traces are sent over HTTP, and not by gRPC: name the port for HTTP, usually 4318, and the protocol http/json',
    );
  return url;
}

export type Traces = Awaited<ReturnType<typeof createTraces>>;

const SEND_INTERVAL_MS = 5_000;
/** The library retries a batch within this time. A replica that stops waits for the batch. */
const TIMEOUT_MS = 10_000;
/** The timeout for the last spans of a replica that stops. */
const LAST_TIMEOUT_MS = 2_000;
/** Limits the memory that spans use while the collector is down. */
const MAX_BUFFERED_SPANS = 8_192;
const BATCH_SIZE = 512;

/**
 * Sends spans in batches, in the background. While the collector is away, the newest
 * MAX_BUFFERED_SPANS spans are kept. OpenTelemetry's BatchSpanProcessor is not used, because it
 * drops every batch that fails.
 */
export async function createTraces(
  url: URL,
  clock: Clock,
  log: Log,
  { timeoutMs = TIMEOUT_MS, lastTimeoutMs = LAST_TIMEOUT_MS } = {},
) {
  const { createSend } = await import('./otlp.ts');
  const [send, sendLast] = [createSend(url, timeoutMs), createSend(url, lastTimeoutMs)];
  let buffered: readonly Span[] = [];
  let sending: Promise<void> | null = null;
  let lastLoggedError: string | undefined;
  const cancel = clock.every(SEND_INTERVAL_MS, () => {
    sending ??= sendAll(send).finally(() => (sending = null));
  });
  return {
    add: (spans: readonly Span[]) => {
      if (spans.length > 0) buffered = [...buffered, ...spans].slice(-MAX_BUFFERED_SPANS);
    },
    stop: async () => {
      cancel();
      await sending;
      await sendAll(sendLast);
    },
  };

  async function sendAll(sendBatch: Send): Promise<void> {
    while (buffered.length > 0) {
      const batch = buffered.slice(0, BATCH_SIZE);
      const failure = await sendBatch(batch);
      if (failure !== null && failure.message !== lastLoggedError)
        log.warn({ message: failure.message }, 'traces could not be exported');
      lastLoggedError = failure?.message;
      // After an outage the batch is sent again later. A refused batch is dropped.
      if (failure !== null && !failure.isRefused) return;
      const sent = new Set(batch);
      buffered = buffered.filter((span) => !sent.has(span));
    }
  }
}
