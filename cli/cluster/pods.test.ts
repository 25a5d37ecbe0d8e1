import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { observePods } from './pods.ts';
import { aPolicy, CANDIDATE, rolling, STABLE } from '../testing/objects.ts';

const sources = (digest: string) => [{ kind: 'ConfigMap' as const, name: 'web', digest }];
const [OLD, NEW] = ['0'.repeat(16), '1'.repeat(16)];
const status = {
  ...rolling,
  revisions: [
    { name: STABLE, sources: sources(OLD) },
    { name: CANDIDATE, sources: sources(NEW) },
  ],
};

function aPod(name: string, configMap: string, annotations: Readonly<Record<string, string>> = {}) {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', uid: '1', controller: true }];
  return {
    metadata: { name, namespace: 'shop', uid: name, labels: { app: 'web', 'pod-template-hash': '5d9c7b' }, annotations, ownerReferences },
    spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: configMap } }] }] },
    status: { phase: 'Running' },
  };
}

test('of pods that restart in waves, each is shown with the revision that it is pinned to', async () => {
  const slot = { 'fleetreload.dev/place': 'a' };
  const pods = [aPod('web-1', `web-${NEW}`, slot), aPod('web-2', `web-${OLD}`, slot), aPod('web-3', 'web')];
  const kube = { list: async () => ({ metadata: {}, items: pods }) } as unknown as Kube;
  const policy = aPolicy(status, 'web', { sources: [], handle: { restart: {} } });
  const targetPods = await observePods({ kube, namespace: 'shop' } as never, policy);
  assert.deepEqual(
    targetPods.map(({ name, managed, report }) => [name, managed, typeof report === 'object' && report?.running]),
    [
      ['web-1', true, { revision: CANDIDATE, proof: 'Booted' }],
      ['web-2', true, { revision: STABLE, proof: 'Booted' }],
      ['web-3', true, { revision: '', proof: 'reads the live objects' }],
    ],
  );
});
