import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { ExternalConfig } from '../crds/external-config.ts';
import type { Copy } from '../lib/kube/reflector.ts';
import { watchMetrics } from '../lib/kube/watch-metrics.ts';

/** Creates the metrics that this program serves at /metrics. */
export function createExternalMetrics(store: Copy<ExternalConfig>) {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  watchMetrics(registry).watches({ externalconfigs: store });
  new Gauge({
    name: 'external_config_ready',
    help: 'Whether the ConfigMap or Secret has what the server has: 0 while the last content stays.',
    labelNames: ['namespace', 'name'] as const,
    registers: [registry],
    collect() {
      this.reset();
      for (const { metadata, status } of store.list()) {
        const { namespace, name } = metadata;
        this.set({ namespace, name }, status?.conditions?.some((condition) => condition.status === 'True') ? 1 : 0);
      }
    },
  });
  return { text: () => registry.metrics(), contentType: registry.contentType };
}
