import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spansIn } from './spans.ts';

const NOON_MS = Date.UTC(2026, 0, 1, 12);

test('a span is found with its times, its texts and what it reached, whatever stands around it', () => {
  const span = [
    bytes(1, 'a trace id'),
    bytes(5, 'Call mutating webhook'),
    varint(6, 3),
    time(7, NOON_MS),
    time(8, NOON_MS + 4.5),
    bytes(9, [bytes(1, 'webhook'), bytes(2, [bytes(1, 'inject.fleetreload.dev')])]),
    bytes(9, [bytes(1, 'attempt'), bytes(2, [varint(3, 300)])]),
    bytes(11, [time(1, NOON_MS + 3.25), bytes(2, 'Request completed')]),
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
  const named = (name: string) => [bytes(5, name), time(7, NOON_MS), time(8, NOON_MS)];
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
  const request = aRequest([[bytes(5, 'a'), time(7, NOON_MS), time(8, NOON_MS)]]);
  assert.throws(() => spansIn(request.subarray(0, -3)), /breaks off/);
});

function aRequest(spans: readonly (readonly Buffer[])[]): Buffer {
  const scope = spans.map((span) => bytes(2, span));
  return bytes(1, [bytes(1, 'a resource'), bytes(2, [bytes(1, 'a scope'), ...scope])]);
}

function bytes(field: number, value: string | readonly Buffer[]): Buffer {
  const content = typeof value === 'string' ? Buffer.from(value) : Buffer.concat(value);
  return Buffer.concat([Buffer.from([(field << 3) | 2, ...sevenBits(content.length)]), content]);
}

function varint(field: number, value: number): Buffer {
  return Buffer.from([field << 3, ...sevenBits(value)]);
}

function time(field: number, ms: number): Buffer {
  const value = Buffer.alloc(9, (field << 3) | 1);
  value.writeBigUInt64LE(BigInt(ms * 1000) * 1000n, 1);
  return value;
}

function sevenBits(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...sevenBits(value >>> 7)];
}
