import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { VERSION } from '../../../lib/process/process.ts';
import { NO_TIMEOUT_MS } from '../../../lib/process/testing/no-timeout.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { Problem } from '../../../lib/text/problem.ts';
import { idsOf, type Span } from './spans.ts';
import { createTraces, endpointIn } from './traces.ts';

const BASE = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel:4318/' };
const endpoints: readonly [string, NodeJS.ProcessEnv, string | null][] = [
  ['nothing is set', {}, null],
  ['the traces path is appended to the general endpoint', BASE, 'http://otel:4318/v1/traces'],
  [
    'a traces endpoint is used unchanged',
    { ...BASE, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://tempo/otlp' },
    'https://tempo/otlp',
  ],
  ['OpenTelemetry is turned off', { ...BASE, OTEL_SDK_DISABLED: 'true' }, null],
  ['only traces are turned off', { ...BASE, OTEL_TRACES_EXPORTER: 'none' }, null],
];
for (const [title, env, expected] of endpoints)
  test(`${expected ?? 'no traces'}: ${title}`, () => {
    const endpoint = endpointIn(env);
    assert.ok(!(endpoint instanceof Problem));
    assert.equal(endpoint?.href ?? null, expected);
  });

test('an unsupported protocol or endpoint is reported', () => {
  assert.match(
    JSON.stringify(endpointIn({ ...BASE, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' })),
    /not by gRPC/,
  );
  assert.match(
    JSON.stringify(endpointIn({ OTEL_EXPORTER_OTLP_ENDPOINT: 'otel:4318' })),
    /is not an http/,
  );
});

test('a span is sent as OTLP JSON', async (t) => {
  const { traces, clock, requests, server } = await start(t, {
    OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Bearer%20eA==',
    OTEL_RESOURCE_ATTRIBUTES: 'k8s.cluster.name=prod-eu',
  });
  traces.add([aSpan('wave 1')]);
  clock.turn(5_000);
  await once(server, 'answered');
  await traces.stop();
  assert.equal(requests[0]?.headers.authorization, 'Bearer eA==');
  const [{ resource, scopeSpans }] = JSON.parse(requests[0].body).resourceSpans as [
    {
      resource: { attributes: { key: string; value: { stringValue: string } }[] };
      scopeSpans: [{ spans: object[] }];
    },
  ];
  assert.deepEqual(
    Object.fromEntries(resource.attributes.map(({ key, value }) => [key, value.stringValue])),
    {
      'k8s.cluster.name': 'prod-eu',
      'service.name': 'fleet-reload',
      'service.version': VERSION,
    },
  );
  // In OTLP, kind 1 is INTERNAL and status code 2 is ERROR. Flags 257 mean sampled and not remote.
  assert.deepEqual(scopeSpans[0].spans[0], {
    traceId: idsOf({ uid: 'u', rollout: 3 }, 'wave 1', 'rollout').traceId,
    spanId: idsOf({ uid: 'u', rollout: 3 }, 'wave 1', 'rollout').spanId,
    parentSpanId: idsOf({ uid: 'u', rollout: 3 }, 'rollout', null).spanId,
    name: 'wave 1',
    kind: 1,
    flags: 257,
    startTimeUnixNano: '1000000000',
    endTimeUnixNano: '2000000000',
    attributes: [{ key: 'fleetreload.revision', value: { stringValue: 'r2' } }],
    status: { code: 2, message: 'web-1 refused r2' },
  });
});

test('the newest 8,192 spans are buffered while the collector is unavailable', async (t) => {
  const { traces, clock, requests, server, statuses, warnings } = await start(t);
  statuses.push(503);
  for (let i = 0; i < 90; i++)
    traces.add(Array.from({ length: 100 }, (_, j) => aSpan(`${i * 100 + j}`)));
  clock.turn(5_000);
  await once(server, 'answered');
  await traces.stop();
  const names = requests
    .slice(1)
    .flatMap(({ body }) =>
      [...body.matchAll(/"name":"([0-9]+)"/g)].map(([, name]) => Number(name)),
    );
  // The oldest 808 of the 9,000 spans were dropped.
  assert.deepEqual([names.length, names[0], names.at(-1)], [8_192, 808, 8_999]);
  assert.equal(warnings.length, 1);
});

test('spans that the collector refuses are not sent again', async (t) => {
  const { traces, clock, requests, statuses, warnings } = await start(t);
  statuses.push(400);
  traces.add([aSpan('wave 1')]);
  clock.turn(5_000);
  await traces.stop();
  assert.equal(requests.length, 1);
  assert.deepEqual(warnings, [{ message: 'answered 400' }]);
});

function aSpan(name: string): Span {
  return {
    ...idsOf({ uid: 'u', rollout: 3 }, name, 'rollout'),
    name,
    start: 1_000,
    end: 2_000,
    fields: { 'fleetreload.revision': 'r2' },
    error: 'web-1 refused r2',
  };
}

/**
 * Starts a collector and the exporter. The collector answers with each of `statuses` once, and then
 * with 200.
 */
async function start(t: TestContext, env: NodeJS.ProcessEnv = {}) {
  const requests: { readonly headers: IncomingHttpHeaders; readonly body: string }[] = [];
  const statuses: number[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push({ headers: request.headers, body });
      // This Retry-After is longer than the timeout, so the library gives up at once.
      const retryAfter = String((2 * NO_TIMEOUT_MS) / 1_000);
      response
        .writeHead(statuses.shift() ?? 200, { 'retry-after': retryAfter, connection: 'close' })
        .end('{}');
      server.emit('answered');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  Object.assign(process.env, env);
  t.after(() => {
    server.close();
    for (const name of Object.keys(env)) delete process.env[name];
  });
  const clock = turnedClock();
  const warnings: object[] = [];
  const log = {
    debug() {},
    info() {},
    warn: (fields: object) => void warnings.push(fields),
    error() {},
  };
  const traces = await createTraces(
    new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/traces`),
    clock,
    log,
    { timeoutMs: NO_TIMEOUT_MS, lastTimeoutMs: NO_TIMEOUT_MS },
  );
  return { traces, clock, requests, server, statuses, warnings };
}
