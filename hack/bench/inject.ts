import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { inject } from '../../lib/inject/inject.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import { type Findings, median, p99 } from './findings.ts';

const POLICIES = 1_000;
const ROUNDS = 2_000;
const PROMISED_MS = 10;
const OPTIONS = { image: 'localhost/fleet-reload-sidecar:dev', operator: 'fleet-reload.fleet-reload-system.svc:8443' };

/** Measures `inject` for one pod in a namespace with 1,000 policies. The webhook's JSON handling is not included. */
export function injectBench(): Findings {
  const policies = Array.from({ length: POLICIES }, (_, i) => aPolicy(i));
  const pods: Readonly<Record<string, PodManifest>> = {
    'a large pod, of the last policy': largePod(`app-${POLICIES - 1}`),
    'the same, injected before': injected(largePod(`app-${POLICIES - 1}`), policies),
    'the same, refused by its last container': withRefusedContainer(largePod(`app-${POLICIES - 1}`)),
    'a pod that no policy selects': largePod('nobody'),
  };
  const rows = Object.entries(pods).map(([name, pod]) => {
    const times = measureMs(() => inject(pod, policies, OPTIONS));
    return [name, times.length, inject(pod, policies, OPTIONS).kind, median(times).toFixed(2), p99(times).toFixed(2)];
  });
  const bytes = JSON.stringify(largePod('app-1')).length;
  const description = `\`inject()\` with ${POLICIES.toLocaleString('en')} policies in the namespace, a pod of 30 containers and 40 volumes (${Math.round(bytes / 1000)} kB of JSON), in ms by the clock. Promised, together with the webhook: ${PROMISED_MS} ms.`;
  return {
    tables: [{ title: 'Injection', description, columns: ['pod', 'rounds', 'answer', 'median', 'p99'], rows }],
    broken: [],
  };
}

function measureMs(run: () => unknown): readonly number[] {
  for (let i = 0; i < 100; i++) run();
  return Array.from({ length: ROUNDS }, () => {
    const start = performance.now();
    run();
    return performance.now() - start;
  });
}

function aPolicy(i: number): ReloadPolicy {
  const day = String(1 + (i % 28)).padStart(2, '0');
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: `app-${i}`, namespace: 'shop', uid: `uid-${i}`, resourceVersion: '1', creationTimestamp: `2026-01-${day}T00:00:00Z` },
    spec: {
      sources: Array.from({ length: 16 }, (_, s) => ({ configMap: { name: `config-${s}` } })),
      targets: {
        selector: {
          matchLabels: { app: `app-${i}` },
          matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['test', 'stage'] }],
        },
      },
      handle: { signal: { container: 'app-0', process: 'nginx' } },
    },
  });
}

function injected(pod: PodManifest, policies: readonly ReloadPolicy[]): PodManifest {
  const injection = inject(pod, policies, OPTIONS);
  if (injection.kind !== 'injected') throw new Error(`the large pod is not injected: ${injection.message}`);
  return injection.pod;
}

/** Adds a container that takes variables from a source, so that injection refuses the pod. */
function withRefusedContainer({ spec, ...pod }: PodManifest): PodManifest {
  const last = { name: 'last', envFrom: [{ configMapRef: { name: 'config-15' } }] };
  return { ...pod, spec: { ...spec, containers: [...spec.containers, last] } };
}

/** Returns a pod with 30 containers and 40 volumes. Half of the volumes use the sources `config-0` to `config-15`. */
export function largePod(app: string): PodManifest {
  const volumes = Array.from({ length: 40 }, (_, i) => ({
    name: `volume-${i}`,
    configMap: { name: i % 2 === 0 ? `config-${(i / 2) % 16}` : `other-${i}`, items: items(20), defaultMode: 0o644 },
  }));
  const containers = Array.from({ length: 30 }, (_, i) => ({
    name: `app-${i}`,
    image: 'registry.example.com/shop/app@sha256:0f8fad5bd9cb469fa16570867728950e0f8fad5bd9cb469fa16570867728950e',
    env: Array.from({ length: 100 }, (_, e) => ({
      name: `VARIABLE_${e}`,
      valueFrom: { configMapKeyRef: { name: `other-${e}`, key: `key-${e}` } },
    })),
    volumeMounts: Array.from({ length: 10 }, (_, m) => ({ name: `volume-${(i + m) % 40}`, mountPath: `/etc/app/${m}` })),
  }));
  return { metadata: { labels: { app, tier: 'front' } }, spec: { securityContext: { runAsUser: 101, fsGroup: 101 }, containers, volumes } };
}

function items(count: number) {
  return Array.from({ length: count }, (_, i) => ({ key: `key-${i}.conf`, path: `sites/${i}/key-${i}.conf` }));
}
