import type { RawPod } from '../pods.ts';

export const many = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

/** Everything that people write of a pod is long, and there is much of it. `i`: no two are alike. */
export function aLargePod(i: number, long: string, count: number): RawPod {
  const annotations = {
    'fleetreload.dev/slot': `${long}${i}`,
    'fleetreload.dev/left-out': `${long}${i}`,
    more: `${long}${i}`,
  };
  const env = many(count, (n) => ({
    name: `V${n}`,
    valueFrom: { configMapKeyRef: { name: `${i}-${n}`, key: `${long.slice(0, 1_000)}${n}` } },
  }));
  return {
    metadata: {
      name: `web-${i}`,
      namespace: 'shop',
      uid: `${i}`,
      resourceVersion: '1',
      labels: {
        app: 'web',
        ...Object.fromEntries(many(count, (n) => [`${long.slice(0, 1_000)}${i}-${n}`, `${n}`])),
        'pod-template-hash': 'abc',
      },
      annotations,
      ownerReferences: [
        { controller: true, apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${long}${i}-abc` },
      ],
    },
    spec: {
      initContainers: [{ name: 'fleet-reload' }],
      containers: many(count, (n) => ({
        name: `app-${n}`,
        env:
          n === 0
            ? [...env, { name: 'S', valueFrom: { secretKeyRef: { name: long, key: 'a' } } }]
            : [],
      })),
    },
  };
}
