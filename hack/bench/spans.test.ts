/** Tests the decoder of OpenTelemetry traces with protobuf messages that are encoded by hand. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spansIn } from './spans.ts';

/** The field numbers of the message Span. */
const SPAN = { traceId: 1, name: 5, kind: 6, start: 7, end: 8, attributes: 9, events: 11 };
/** The low three bits of a field's tag. A varint has 0. */
const WIRE_TYPE = { fixed64: 1, lengthDelimited: 2 };

const NOON_MS = Date.UTC(2026, 0, 1, 12);

test('a span is found with its times, its texts and what it reached, whatever stands around it', () => {
  const span = [
    bytes(SPAN.traceId, 'a trace id'),
    bytes(SPAN.name, 'Call mutating webhook'),
    varint(SPAN.kind, 3),
    time(SPAN.start, NOON_MS),
    time(SPAN.end, NOON_MS + 4.5),
    bytes(SPAN.attributes, [bytes(1, 'webhook'), bytes(2, [bytes(1, 'inject.fleetreload.dev')])]),
    bytes(SPAN.attributes, [bytes(1, 'attempt'), bytes(2, [varint(3, 300)])]),
    bytes(SPAN.events, [time(1, NOON_MS + 3.25), bytes(2, 'Request completed')]),
    Buffer.from([133, 1, 1, 0, 0, 0]), // field 16, of four bytes
  ];
  assert.deepEqual(spansIn(aRequest([span])), [
    {
      name: 'Call mutating webhook',
      startMs: NOON_MS,
      endMs: NOON_MS + 4.5,
      attributes: { webhook: 'inject.fleetreload.dev', attempt: '' },
      events: { 'Request completed': NOON_MS + 3.25 },
    },
  ]);
});

test('a request has spans of several places, and each of them several', () => {
  const named = (name: string) => [
    bytes(SPAN.name, name),
    time(SPAN.start, NOON_MS),
    time(SPAN.end, NOON_MS),
  ];
  const request = Buffer.concat([
    aRequest([named('a'), named('b')]),
    aRequest([]),
    aRequest([named('c')]),
  ]);
  assert.deepEqual(
    spansIn(request).map(({ name }) => name),
    ['a', 'b', 'c'],
  );
});

test('a request that breaks off is an error, and no shorter list', () => {
  const request = aRequest([
    [bytes(SPAN.name, 'a'), time(SPAN.start, NOON_MS), time(SPAN.end, NOON_MS)],
  ]);
  assert.throws(() => spansIn(request.subarray(0, -3)), /breaks off/);
});

/** An ExportTraceServiceRequest with one resource and one scope. */
function aRequest(spans: readonly (readonly Buffer[])[]): Buffer {
  const scope = spans.map((span) => bytes(2, span));
  return bytes(1, [bytes(1, 'a resource'), bytes(2, [bytes(1, 'a scope'), ...scope])]);
}

function bytes(field: number, value: string | readonly Buffer[]): Buffer {
  const content = typeof value === 'string' ? Buffer.from(value) : Buffer.concat(value);
  return Buffer.concat([
    Buffer.from([(field << 3) | WIRE_TYPE.lengthDelimited, ...encodeVarint(content.length)]),
    content,
  ]);
}

function varint(field: number, value: number): Buffer {
  return Buffer.from([field << 3, ...encodeVarint(value)]);
}

function time(field: number, ms: number): Buffer {
  const value = Buffer.alloc(9, (field << 3) | WIRE_TYPE.fixed64);
  value.writeBigUInt64LE(BigInt(ms * 1000) * 1000n, 1);
  return value;
}

function encodeVarint(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...encodeVarint(value >>> 7)];
}
