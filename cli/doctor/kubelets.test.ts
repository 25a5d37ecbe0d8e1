import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { renderFinding } from './checks.ts';
import { checkKubelets } from './kubelets.ts';

const RELOADING = aPolicy({
  sources: [{ configMap: { name: 'web-config' } }],
  handle: { signal: { process: 'web' } },
});

async function check(versions: readonly string[], policies = [RELOADING]): Promise<string> {
  const items = versions.map((kubeletVersion, i) => ({
    metadata: { name: `node-${i + 1}` },
    status: { nodeInfo: { kubeletVersion } },
  }));
  const kube = { list: async () => ({ metadata: {}, items }) } as unknown as Kube;
  return (await checkKubelets(kube, policies)).map(renderFinding).join('');
}

test("doctor names the kubelets 1.35.0 to 1.35.3, also with a vendor's suffix", async () => {
  const output = await check(['v1.35.0', 'v1.35.4', 'v1.35.3-eks-1', 'v1.35.1+k3s1', 'v1.35.2']);
  assert.match(output, /^✗ /);
  assert.match(output, /node-1 \(v1.35.0\), node-3 \(v1.35.3\), node-4 \(v1.35.1\) and 1 more to/);
});

test('other kubelets get no finding', async () =>
  assert.equal(await check(['v1.34.3', 'v1.35.4', 'v1.35.10', 'v1.35.31', 'v1.36.0']), ''));

test('without a policy that adds a sidecar, such a kubelet is no failure', async () =>
  assert.match(await check(['v1.35.0'], []), /^\? .*node-1/));

test('a user who may not list nodes gets no finding', async () => {
  const kube = { list: () => Promise.reject(new Error('forbidden')) };
  assert.deepEqual(await checkKubelets(kube, [RELOADING]), []);
});
