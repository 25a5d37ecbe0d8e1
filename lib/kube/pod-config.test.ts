import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Metadata } from './client.ts';
import { readPodConfig } from './pod-config.ts';

const SLOW = { initialDelaySeconds: 20, periodSeconds: 15, failureThreshold: 4 };
const SLOW_TIMES = { delayMs: 20_000, failureMs: 61_000 };

for (const [probes, hasSidecar, expected, why] of [
  [{ livenessProbe: {} }, false, { delayMs: 0, failureMs: 31_000 }, "have Kubernetes' defaults"],
  [{ livenessProbe: SLOW }, false, SLOW_TIMES, 'follow the liveness probe'],
  [{ readinessProbe: SLOW }, false, undefined, 'leave out readiness if the pod is replaced'],
  [{ livenessProbe: {}, readinessProbe: SLOW }, true, SLOW_TIMES, 'count readiness for a reload'],
] as const)
  test(`a pod's probe times ${why}`, () => {
    const spec = { containers: [{ name: 'app', image: 'web', ...probes }] };
    assert.deepEqual(readPodConfig({} as Metadata, spec, hasSidecar).probes, expected);
  });
