/**
 * The adapter to OpenTelemetry's exporter. Import this file only with `import()`: most operators
 * send no traces.
 */

import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import {
  detectResources,
  envDetector,
  type Resource,
  resourceFromAttributes,
} from '@opentelemetry/resources';
import { VERSION } from '../../../lib/process/process.ts';
import { reasonOf } from '../../../lib/text/one-line.ts';
import type { Span } from './spans.ts';

/** `isRefused`: the collector would refuse the same spans again. */
type SendFailure = { readonly message: string; readonly isRefused: boolean };

/** Sends one batch. Resolves to null if the collector took it, and never rejects. */
export type Send = (spans: readonly Span[]) => Promise<SendFailure | null>;

/**
 * The library reads headers and resource attributes from the `OTEL_*` variables of the process. It
 * retries a batch for up to `timeoutMs`.
 */
export function createSend(url: URL, timeoutMs: number): Send {
  const exporter = new OTLPTraceExporter({ url: url.href, timeoutMillis: timeoutMs });
  const resource = resourceFromAttributes({ 'service.name': 'fleet-reload' })
    .merge(detectResources({ detectors: [envDetector] }))
    .merge(resourceFromAttributes({ 'service.version': VERSION }));
  return (spans) =>
    new Promise((resolve) => {
      const batch = spans.map((span) => toReadableSpan(span, resource));
      exporter.export(batch, ({ error }) => resolve(error === undefined ? null : toFailure(error)));
    });
}

function toFailure(error: Error): SendFailure {
  const { code } = error as { code?: unknown };
  if (typeof code !== 'number') return { message: reasonOf(error), isRefused: false };
  return { message: `answered ${code}`, isRefused: code < 500 && code !== 429 };
}

type ReadableSpan = Parameters<OTLPTraceExporter['export']>[0][number];

/** Values of OpenTelemetry's enums SpanKind, SpanStatusCode and TraceFlags. */
const [INTERNAL, UNSET, ERROR, SAMPLED] = [0, 0, 2, 1];

/**
 * No Tracer makes our spans: their ids and times come from the rollout, so that the next leader
 * continues the same trace.
 */
function toReadableSpan(
  { traceId, spanId, parentId, name, start, end, fields, error }: Span,
  resource: Resource,
): ReadableSpan {
  return {
    name,
    kind: INTERNAL,
    spanContext: () => ({ traceId, spanId, traceFlags: SAMPLED }),
    ...(parentId !== null && {
      parentSpanContext: { traceId, spanId: parentId, traceFlags: SAMPLED },
    }),
    startTime: toHrTime(Math.min(start, end)),
    endTime: toHrTime(end),
    duration: toHrTime(Math.max(0, end - start)),
    ended: true,
    status: error === null ? { code: UNSET } : { code: ERROR, message: error },
    attributes: Object.fromEntries(
      Object.entries(fields).filter(([, value]) => value !== undefined),
    ),
    resource,
    instrumentationScope: { name: 'fleet-reload', version: VERSION },
    links: [],
    events: [],
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0,
  };
}

function toHrTime(ms: number): [seconds: number, nanos: number] {
  const whole = Math.round(ms);
  return [Math.floor(whole / 1000), (whole % 1000) * 1e6];
}
