import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';

/** Returns the output of `doctor web-1` in the namespace `shop`, which has no label. */
async function checkPodWith(operatorArgs: readonly string[]): Promise<string> {
  const operator = {
    metadata: { name: 'fleet-reload', namespace: 'system' },
    spec: { template: { spec: { containers: [{ name: 'operator', args: operatorArgs }] } } },
  };
  const objects: Record<string, object> = {
    '/api/v1/namespaces/shop': { metadata: { name: 'shop' } },
    '/api/v1/namespaces/shop/pods/web-1': {
      metadata: { name: 'web-1', namespace: 'shop' },
      spec: { containers: [{ name: 'web' }] },
    },
  };
  const kube = {
    get: async (path: string) => objects[path] ?? null,
    list: async (path: string) => ({
      metadata: {},
      items: path === '/apis/apps/v1/deployments' ? [operator] : [],
    }),
    create: async () => ({ status: { allowed: true } }),
    close: async () => {},
  } as unknown as Kube;
  const outcomes: Outcome[] = [];
  const program = createProgram({
    open: async () => ({ namespace: 'shop', kube }),
    end: (it) => outcomes.push(it),
  });
  await program.parseAsync(['doctor', 'web-1'], { from: 'user' });
  assert.deepEqual(outcomes[0]?.stderr, []);
  return outcomes[0]?.stdout ?? '';
}

test('doctor POD names the Helm value that excludes the namespace, and asks for no label', async () => {
  const output = await checkPodWith(['--excluded-namespaces=blog,shop']);
  assert.match(output, /the Helm value excludedNamespaces lists shop/);
  assert.doesNotMatch(output, /kubectl label/);
});

test('doctor POD ignores the exclusions of an operator that does not watch the namespace', async () => {
  const output = await checkPodWith(['--namespaces=blog', '--excluded-namespaces=shop']);
  assert.doesNotMatch(output, /excludedNamespaces/);
});
