import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasSecret } from './pod-spec.ts';
import { stripPod } from './pods.ts';

for (const [volume, annotations, expected, what] of [
  [{ csi: { driver: 'secrets-store.csi.k8s.io' } }, {}, true, 'a CSI volume'],
  [{ emptyDir: {} }, { 'vault.hashicorp.com/agent-inject': 'true' }, true, "Vault's agent"],
  [{ persistentVolumeClaim: { claimName: 'data' } }, {}, false, 'a claim'],
] as const)
  test(`the app of a pod with ${what} is ${expected ? 'never quoted' : 'quoted'}`, () => {
    const metadata = { name: 'web', uid: 'a', resourceVersion: '1', annotations };
    const pod = stripPod({ metadata, spec: { volumes: [{ name: 'v', ...volume }] } });
    assert.equal(hasSecret(pod), expected);
  });
