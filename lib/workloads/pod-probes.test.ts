import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPodProbes } from './pod-probes.ts';
import type { Container } from './pod-spec.ts';

const SLOW = { initialDelaySeconds: 20, periodSeconds: 15, failureThreshold: 4 };
const SLOW_TIMES = { delayMs: 20_000, failureMs: 61_000 };

for (const [probes, hasSidecar, expected, why] of [
  [{ livenessProbe: {} }, false, { delayMs: 0, failureMs: 31_000 }, "have Kubernetes' defaults"],
  [{ livenessProbe: SLOW }, false, SLOW_TIMES, 'follow the liveness probe'],
  [{ readinessProbe: SLOW }, false, undefined, 'leave out readiness if the pod is replaced'],
  [
    { livenessProbe: {}, readinessProbe: SLOW },
    true,
    { ...SLOW_TIMES, readiness: { failureMs: 61_000, recoveryMs: 16_000 } },
    'count readiness for a reload',
  ],
  [
    { livenessProbe: SLOW, readinessProbe: { successThreshold: 2 } },
    true,
    { ...SLOW_TIMES, readiness: { failureMs: 31_000, recoveryMs: 21_000 } },
    'keep readiness apart from liveness',
  ],
  [
    { livenessProbe: { timeoutSeconds: 30 } },
    false,
    { delayMs: 0, failureMs: 100_000 },
    'allow for probes that hang for longer than their period',
  ],
] as const)
  test(`a pod's probe times ${why}`, () => {
    const spec = { containers: [{ name: 'app', image: 'web', ...probes }] };
    assert.deepEqual(readPodProbes(spec, hasSidecar).probes, expected);
  });

type Probe = NonNullable<Container['readinessProbe']>;
const TCP = { tcpSocket: { port: 80 } };
const HOST = [{ name: 'Host', value: 'shop' }];
const REQUESTS: readonly (readonly [readonly Probe[], object | null, string])[] = [
  [[TCP], [{ kind: 'tcp', port: 80, timeoutMs: 1_000 }], 'repeats a TCP probe'],
  [
    [{ httpGet: { port: 'web', path: 'up', scheme: 'HTTPS', httpHeaders: HOST } }],
    [{ kind: 'https', port: 8443, timeoutMs: 1_000, path: '/up', headers: HOST }],
    'repeats an HTTP probe on a named port',
  ],
  [
    [{ grpc: { port: 9000, service: 'shop' } }, { grpc: { port: 9001 }, timeoutSeconds: 2 }],
    [
      { kind: 'grpc', port: 9000, timeoutMs: 1_000, service: 'shop' },
      { kind: 'grpc', port: 9001, timeoutMs: 2_000, service: '' },
    ],
    'repeats gRPC probes, with or without a service',
  ],
  [[TCP, { exec: { command: ['true'] } }], null, 'repeats nothing if one probe is a command'],
  [[{ httpGet: { port: 80, host: 'db' } }], null, 'asks no other host'],
  [[{ httpGet: { port: 'typo' } }], null, 'asks no unknown port'],
  [[{ httpGet: { port: 80, path: '/'.repeat(2_000) } }], null, 'gets no huge probe'],
];

for (const [probes, expected, why] of REQUESTS)
  test(`the sidecar ${why}`, () => {
    const ports = [{ name: 'web', containerPort: 8443 }];
    const containers = probes.map((readinessProbe, i) => ({
      name: `app-${i}`,
      ports,
      readinessProbe,
    }));
    const { probeRequests = 'null' } = readPodProbes({ containers }, true);
    assert.deepEqual(JSON.parse(probeRequests), expected);
  });
