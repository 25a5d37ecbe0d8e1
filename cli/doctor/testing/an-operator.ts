import type { Operator } from '../../cluster/operators.ts';

/** A healthy operator for tests: two Ready replicas in the namespace `system`. */
export function anOperator(overrides: Partial<Operator> = {}): Operator {
  return {
    namespace: 'system',
    name: 'my-fleet-reload',
    version: '0.1.0',
    sidecarImage: 'sidecar:1',
    sidecarPullSecrets: [],
    lease: 'my-fleet-reload',
    webhook: 'my-fleet-reload',
    namespaces: null,
    excludedNamespaces: [],
    usesSecrets: true,
    ready: 2,
    replicas: 2,
    webhookReady: 2,
    webhookPort: '9443',
    ...overrides,
  };
}
