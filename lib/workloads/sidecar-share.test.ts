import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripAutoscaler } from './namespace-limits.ts';
import { readSidecarShare, sayAutoscaling } from './sidecar-share.ts';
import { workloadId } from './workload-id.ts';

const utilisation = { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } };
const METRICS = {
  utilisation: { type: 'Resource', resource: utilisation },
  value: { type: 'Resource', resource: { name: 'cpu', target: { type: 'AverageValue' } } },
  container: { type: 'ContainerResource', containerResource: { ...utilisation, container: 'app' } },
};

for (const [metric, appCpu, sidecarCpu, min, expected] of [
  ['utilisation', '100m', '5m', 0, /^pods of CloneSet web are Burstable/],
  ['utilisation', '100m', '200m', 0, /cpu request hides load .* so restart them$/],
  ['utilisation', '100m', '50m', 50, /cpu request hides load .* LimitRange/],
  ['utilisation', '200m', '200m', 200, /cpu request hides load .* LimitRange/],
  ['utilisation', '4', '200m', 0, /^$/],
  ['value', '100m', '200m', 0, /^$/],
  ['container', '100m', '200m', 0, /^$/],
] as const)
  test(`with a ${metric} metric, a sidecar of ${sidecarCpu} beside ${appCpu} gives ${expected}`, () => {
    const limits = { cpu: '200m', memory: '104Mi' };
    const resources = { limits, requests: { ...limits, cpu: sidecarCpu } };
    const sidecarShare = readSidecarShare({
      containers: [{ name: 'app', resources: { limits: { cpu: appCpu, memory: '1Gi' } } }],
      initContainers: [
        {
          name: 'fleet-reload',
          restartPolicy: 'Always',
          resources,
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
        },
      ],
    });
    const pod = { owner: workloadId('CloneSet', 'web'), ...(sidecarShare && { sidecarShare }) };
    const autoscaler = stripAutoscaler({
      metadata: { name: 'web', uid: 'a', resourceVersion: '1' },
      spec: {
        maxReplicas: 3,
        scaleTargetRef: { kind: 'CloneSet', name: 'web' },
        metrics: [METRICS[metric]],
      },
    });
    const notes = sayAutoscaling([pod, pod], [autoscaler], { cpu: { min } });
    assert.match(notes.join('\n'), expected);
    assert.ok(notes.length <= 1);
  });
