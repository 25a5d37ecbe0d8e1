import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { versionsOf } from './versions.ts';

const cluster: Cluster = {
  namespace: 'shop',
  kube: { get: async () => ({ metadata: { resourceVersion: '7' } }) } as unknown as Kube,
};

test('of a policy that names no sources, those are looked at that the operator has found: else an edit that nobody has seen yet would pass for done', async () => {
  const observedSources = [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '6' }];
  const policy = { spec: { sources: [] }, status: { observedSources } } as unknown as ReloadPolicy;
  assert.deepEqual([...(await versionsOf(cluster, policy))], [['ConfigMap/web-config', '7']]);
});
