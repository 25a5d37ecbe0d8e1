/** Builds oversized pods, to test the limits on what the operator caches of a pod. */

import type { RawPod } from '../pods.ts';

export const many = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

/**
 * A pod with `count` containers, and about as many labels and variables. `padding` lengthens its
 * annotations, label keys and references. `podIndex` makes these differ from pod to pod.
 */
export function aLargePod(podIndex: number, padding: string, count: number): RawPod {
  const annotations = {
    'fleetreload.dev/slot': `${padding}${podIndex}`,
    'fleetreload.dev/left-out': `${padding}${podIndex}`,
    more: `${padding}${podIndex}`,
  };
  const env = many(count, (n) => ({
    name: `V${n}`,
    valueFrom: {
      configMapKeyRef: { name: `${podIndex}-${n}`, key: `${padding.slice(0, 1_000)}${n}` },
    },
  }));
  return {
    metadata: {
      name: `web-${podIndex}`,
      namespace: 'shop',
      uid: `${podIndex}`,
      resourceVersion: '1',
      labels: {
        app: 'web',
        ...Object.fromEntries(
          many(count, (n) => [`${padding.slice(0, 1_000)}${podIndex}-${n}`, `${n}`]),
        ),
        'pod-template-hash': 'abc',
      },
      annotations,
      ownerReferences: [
        {
          controller: true,
          apiVersion: 'apps/v1',
          kind: 'ReplicaSet',
          name: `${padding}${podIndex}-abc`,
        },
      ],
    },
    spec: {
      initContainers: [
        { name: 'fleet-reload', volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }] },
      ],
      containers: many(count, (n) => ({
        name: `app-${n}`,
        env:
          n === 0
            ? [...env, { name: 'S', valueFrom: { secretKeyRef: { name: padding, key: 'a' } } }]
            : [],
      })),
    },
  };
}

/** A lookalike of our sidecar names one volume 4,000 times, and that volume has 50,000 sources. */
export function aHeavyPodSpec(container: object = {}) {
  const filled = many(4_000, (i) => ({ name: `${i}`, sources: [{}] }));
  const lookalike = {
    ...container,
    name: 'fleet-reload',
    env: [{ name: 'FLEETRELOAD_VOLUMES', value: JSON.stringify(filled) }],
    volumeMounts: [{ name: 'v', mountPath: '/fleet/live/undefined' }],
  };
  return {
    initContainers: [lookalike],
    containers: [{ ...container, name: 'app' }],
    volumes: [
      { name: 'v', projected: { sources: many(50_000, () => ({ secret: { name: 'a' } })) } },
    ],
  };
}
