/** Collects the API server's own traces, which show how long it waited for our webhook. */

import { rmSync } from 'node:fs';
import { createServer } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { findCredentials } from '../../lib/kube/credentials.ts';
import type { BenchCluster } from './findings.ts';

/**
 * A W3C `traceparent` header with the sampled flag. All requests share one trace, so spans are
 * matched by their times.
 */
const TRACEPARENT = `00-${'1'.repeat(32)}-${'1'.repeat(16)}-01`;

/**
 * Returns a client whose requests the API server traces. The API server does that only for admins.
 */
export async function connectTraced(): Promise<Kube> {
  const credentials = await findCredentials();
  const read = async () => {
    const credential = await credentials.read();
    return { ...credential, headers: { ...credential.headers, traceparent: TRACEPARENT } };
  };
  return connectAs({ ...credentials, read }, { version: 'bench' });
}

/** The bytes before each gRPC message: a compression flag and the length. */
const GRPC_PREFIX_BYTES = 5;

/**
 * Receives OTLP over gRPC at `unix://SOCKET`, until the benchmark ends. The returned list grows by
 * the spans that `isWanted` accepts.
 */
export async function collectSpans(
  socket: string,
  isWanted: (span: Span) => boolean,
  { after }: BenchCluster,
): Promise<readonly Span[]> {
  const spans: Span[] = [];
  const server = createServer();
  server.on('stream', (stream) => {
    void buffer(stream).then((message) => {
      spans.push(...spansIn(message.subarray(GRPC_PREFIX_BYTES)).filter(isWanted));
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end(Buffer.alloc(GRPC_PREFIX_BYTES)); // An empty response accepts all spans.
    });
  });
  rmSync(socket, { force: true }); // A killed run leaves its socket behind.
  await new Promise<void>((resolve, reject) =>
    server.once('error', reject).listen(socket, resolve),
  );
  after(() => server.close());
  return spans;
}

/** An OpenTelemetry span. Times are in ms since 1970, with a precision of 0.25 µs. */
export type Span = {
  readonly name: string;
  readonly startMs: number;
  readonly endMs: number;
  /** Only attributes with string values are read. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The time of each event, by its name. */
  readonly events: Readonly<Record<string, number>>;
};

/** The protobuf field numbers of the OTLP messages. */
const FIELDS = {
  request: { resourceSpans: 1 },
  resourceSpans: { scopeSpans: 2 },
  scopeSpans: { spans: 2 },
  span: { name: 5, startTime: 7, endTime: 8, attributes: 9, events: 11 },
  attribute: { key: 1, value: 2 },
  anyValue: { string: 1 },
  event: { time: 1, name: 2 },
};
const WIRE_TYPES = { varint: 0, fixed64: 1, lengthDelimited: 2, fixed32: 5 };

/**
 * Decodes an ExportTraceServiceRequest. It reads a few fields by their protobuf numbers and skips
 * the rest, so it needs no schema.
 */
export function spansIn(request: Buffer): readonly Span[] {
  const resourceSpans = fieldValues(request, FIELDS.request.resourceSpans);
  const scopeSpans = resourceSpans.flatMap((each) =>
    fieldValues(each, FIELDS.resourceSpans.scopeSpans),
  );
  return scopeSpans.flatMap((each) => fieldValues(each, FIELDS.scopeSpans.spans)).map(spanOf);
}

function spanOf(span: Buffer): Span {
  return {
    name: textOf(span, FIELDS.span.name),
    startMs: timeOf(span, FIELDS.span.startTime),
    endMs: timeOf(span, FIELDS.span.endTime),
    attributes: Object.fromEntries(
      fieldValues(span, FIELDS.span.attributes).map((attribute) => [
        textOf(attribute, FIELDS.attribute.key),
        textOf(lastFieldValue(attribute, FIELDS.attribute.value), FIELDS.anyValue.string),
      ]),
    ),
    events: Object.fromEntries(
      fieldValues(span, FIELDS.span.events).map((event) => [
        textOf(event, FIELDS.event.name),
        timeOf(event, FIELDS.event.time),
      ]),
    ),
  };
}

function textOf(message: Buffer, field: number): string {
  return lastFieldValue(message, field).toString('utf8');
}

function timeOf(message: Buffer, field: number): number {
  return Number(lastFieldValue(message, field).readBigUInt64LE()) / 1e6;
}

/** In protobuf, the last value of a field wins, and an empty field may be left out. */
function lastFieldValue(message: Buffer, field: number): Buffer {
  return fieldValues(message, field).at(-1) ?? Buffer.alloc(0);
}

function fieldValues(message: Buffer, field: number): readonly Buffer[] {
  const values: Buffer[] = [];
  for (let offset = 0; offset < message.length; ) {
    const [tag, afterTag] = varint(message, offset);
    const fieldNumber = tag >>> 3;
    const wireType = tag & 7;
    const [from, to] = valueOffsets(message, afterTag, wireType);
    if (to > message.length) throw new Error('a protobuf message breaks off');
    if (fieldNumber === field) values.push(message.subarray(from, to));
    offset = to;
  }
  return values;
}

/** Returns the offsets of a value, which depend on its wire type. */
function valueOffsets(
  message: Buffer,
  offset: number,
  wireType: number,
): [from: number, to: number] {
  switch (wireType) {
    case WIRE_TYPES.varint:
      return [offset, varint(message, offset)[1]];
    case WIRE_TYPES.fixed64:
      return [offset, offset + 8];
    case WIRE_TYPES.lengthDelimited: {
      const [length, from] = varint(message, offset);
      return [from, from + length];
    }
    case WIRE_TYPES.fixed32:
      return [offset, offset + 4];
    default:
      throw new Error(`protobuf has no wire type ${wireType}`);
  }
}

/**
 * Reads a varint: seven bits in each byte, lowest first. The result is exact up to 2^53, which is
 * enough for tags and lengths.
 */
function varint(message: Buffer, offset: number): [value: number, after: number] {
  let value = 0;
  for (let scale = 1; ; scale *= 128) {
    const byte = message[offset++];
    if (byte === undefined) throw new Error('a protobuf message breaks off');
    value += (byte & 127) * scale;
    if (byte < 128) return [value, offset];
  }
}
