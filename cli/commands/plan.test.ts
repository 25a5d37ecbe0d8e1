import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import type { Kube } from '../../lib/kube/client.ts';
import { DETACHED_PREFIX } from '../../lib/kube/pod-marks.ts';
import { aPolicy, healthy } from '../testing/objects.ts';
import { plan } from './plan.ts';

/** A Ready pod of the Deployment web. `label` is the value of its label pod-template-hash. */
function aPod(name: string, hash: string, label = hash) {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${hash}`, controller: true }];
  return {
    metadata: { name, uid: name, generateName: `web-${hash}-`, labels: { app: 'web', 'pod-template-hash': label }, ownerReferences },
    status: { phase: 'Running', containerStatuses: [{ name: 'app', ready: true }] },
  };
}

for (const [surge, message] of [
  [aPod('web-c', 'v1', `${DETACHED_PREFIX}v1`), 'a detached pod serves until its successor is Ready'],
  [aPod('web-c', 'v2'), 'a release has made a pod of the new template'],
] as const)
  test(`the plan for 2 replicas has 2 pods: ${message}`, async () => {
    const objects: Readonly<Record<string, object>> = {
      'reloadpolicies/web': aPolicy(healthy, 'web', { handle: { restart: {} } }),
      'configmaps/web-config': { data: { workers: '2' } },
      'deployments/web': { spec: { replicas: 2 } },
    };
    const kube = {
      get: async (path: string) => objects[path.split('/').slice(-2).join('/')] ?? null,
      list: async (path: string) => ({ items: path.endsWith('/pods') ? [aPod('web-a', 'v1'), aPod('web-b', 'v1'), surge] : [] }),
      close: async () => {},
    } as unknown as Kube;
    const program = new Command();
    let printed = '';
    plan.add(program, { open: async () => ({ kube, namespace: 'shop' }), end: ({ stdout }) => void (printed = stdout) });
    await program.parseAsync(['plan', 'web'], { from: 'user' });
    assert.match(printed, /100% +2 .*At most 1 of 2 pods.*now 2 of 2 are Ready/s);
  });
