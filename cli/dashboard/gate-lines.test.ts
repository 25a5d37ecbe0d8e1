/**
 * Tests the lines that the dashboard charts for metrics gates. Their points come from Prometheus,
 * through the API server's proxy.
 */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { parseSidecarLog } from '../cluster/sidecar-log.ts';
import { aPolicy, CANDIDATE, healthy, rolling, STABLE } from '../testing/objects.ts';
import { createGateLines } from './gate-lines.ts';
import { aLog } from './testing/api.ts';

const NOW = Date.parse('2026-11-02T10:45:00Z');
const withErrorsGate = (prometheus: object) => ({
  gates: { metrics: [{ name: 'errors', max: '0.01', prometheus }] },
});
const query = 'max(errors{pod=~"{{canary}}"}) - max(errors{pod=~"{{control}}"})';
const pods = [
  { name: 'web-a', ready: true, managed: true, report: parseSidecarLog(aLog(CANDIDATE, '7.1')) },
  { name: 'web-b', ready: true, managed: true, report: parseSidecarLog(aLog(STABLE, '6.1')) },
];

function aPrometheus(answer: () => Readable) {
  const requests: URL[] = [];
  const watch = async (path: string) => {
    requests.push(new URL(path, 'https://shop.example'));
    return answer();
  };
  return { requests, lines: createGateLines({ watch } as unknown as Kube) };
}

test('gate values are queried from one minute before the rollout, and the worst series is used', async () => {
  const result = [
    {
      values: [
        [10, '0.001'],
        [20, '0.002'],
      ],
    },
    {
      values: [
        [10, '0.003'],
        [20, 'NaN'],
      ],
    },
  ];
  const { requests, lines } = aPrometheus(() =>
    Readable.from([Buffer.from(JSON.stringify({ status: 'success', data: { result } }))]),
  );
  const policy = aPolicy(
    rolling,
    'web',
    withErrorsGate({ address: 'http://prometheus.monitoring:9090', query }),
  );
  assert.equal(await lines.read([{ policy, pods }], NOW), true);
  assert.equal(
    await lines.read([{ policy, pods }], NOW + 1_000),
    false,
    'it is asked every few seconds',
  );
  assert.deepEqual(lines.of(policy).get('errors'), {
    min: null,
    max: 0.01,
    points: [
      [10_000, 0.003],
      [20_000, 0.002],
    ],
  });
  assert.equal(requests.length, 1);
  assert.match(
    requests[0]?.pathname ?? '',
    /\/monitoring\/services\/prometheus:9090\/proxy\/api\/v1\/query_range$/,
  );
  const { searchParams } = requests[0] ?? new URL('');
  assert.equal(
    searchParams.get('query'),
    'max(errors{pod=~"(?:web-a)"}) - max(errors{pod=~"(?:web-b)"})',
  );
  assert.equal(Number(searchParams.get('start')) * 1000, Date.parse('2026-11-02T10:41:00Z'));
});

for (const [title, status, server] of [
  ['outside of the cluster', rolling, { address: 'https://prometheus.shop.example' }],
  [
    'with a token',
    rolling,
    {
      address: 'http://prometheus.monitoring:9090',
      token: { secret: { name: 'prometheus', key: 'token' } },
    },
  ],
  ['between rollouts', healthy, { address: 'http://prometheus.monitoring:9090' }],
] as const)
  test(`a Prometheus ${title} is not asked`, async () => {
    const { requests, lines } = aPrometheus(() => Readable.from([]));
    const policy = aPolicy(status, 'web', withErrorsGate({ ...server, query }));
    assert.equal(await lines.read([{ policy, pods }], NOW), false);
    assert.deepEqual([requests.length, lines.of(policy).size], [0, 0]);
  });

test('a user who may not query Prometheus gets no chart line', async () => {
  const { lines } = aPrometheus(() => {
    throw new Error('services/proxy is forbidden');
  });
  const policy = aPolicy(
    rolling,
    'web',
    withErrorsGate({ address: 'http://prometheus.monitoring:9090', query }),
  );
  assert.equal(await lines.read([{ policy, pods }], NOW), false);
});
